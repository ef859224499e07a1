import {
  canHandOver,
  checkFleet,
  checkRollable,
  leadersOf,
  runUpgrade,
  upgradeOrder,
  upgradeProgress,
} from "@meridian/fleet/deployment";
import { type FleetNode, readFleetText } from "@meridian/fleet/file";
import { counted } from "@meridian/input";
import { certificateAt } from "@meridian/security";

import type { Output } from "../command/options.ts";
import { commandCertificates } from "../connection/certificates.ts";
import { accessTo } from "../connection/fleet-access.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { lookAtFleet } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";

/** Options for `fleet upgrade`. */
export interface UpgradeChoice extends PlatformChoice {
  /**
   * Shell command that replaces a node. The placeholders `{node}`, `{host}`, `{address}` and
   * `{region}` are expanded.
   */
  readonly command: string;
  readonly dryRun?: true;
  /** Timeout in seconds for each node to recover. */
  readonly wait: number;
  readonly output: Output;
}

/** `meridian fleet upgrade`: replaces all nodes one at a time, resuming any unfinished upgrade. */
export async function upgrade(file: string, choice: UpgradeChoice): Promise<ExitCode> {
  const { nodes } = await checkFleet(file, readFleetText(file), (it) => presentedBy(it, choice));
  const progress = upgradeProgress(file, nodes);
  const { begun, done, left } = progress;
  const platform = platformOf(nodes, choice);
  if (choice.dryRun === true) {
    const fleet = await lookAtFleet(platform);
    checkRollable(fleet);
    const leaders = leadersOf(fleet);
    const order = upgradeOrder(left, leaders);
    if (choice.output === "json") await printJson({ done, order: order.map(({ name }) => name) });
    else {
      for (const node of order) {
        const { name, region, memberOf } = node;
        const isAlone = !canHandOver(node, nodes);
        const how = isAlone
          ? `${memberOf ?? region} will be briefly unavailable: no other voter can take over`
          : "leader: transfers leadership first";
        await print(leaders.has(name) ? `${name}  (${how})\n` : `${name}\n`);
      }
    }
    return exitCodes.ok;
  }
  if (done.length > 0)
    note(`resuming the upgrade of ${begun}: ${counted(done.length, "node")} done`);
  const finished = await runUpgrade(accessTo(platform), progress, {
    command: choice.command,
    waitSeconds: choice.wait,
    onHandOver: (node, to) => note(`${node} is transferring leadership to ${to}`),
    onCommand: (node, command) => note(`${node}: ${command}`),
    onBack: (node, count) => note(`${node} has rejoined (${count} of ${nodes.length})`),
  });
  if (choice.output === "json") await printJson({ done: finished });
  else
    await print(
      `${counted(finished.length, "node")} ${finished.length === 1 ? "is" : "are"} upgraded\n`,
    );
  if (choice.output !== "json" && !(await isFinalized(platform))) {
    note("after verifying the upgrade, run `meridian fleet finalize`");
  }
  return exitCodes.ok;
}

async function presentedBy(
  { address, addressFrom = {} }: FleetNode,
  { region = "" }: UpgradeChoice,
): Promise<Buffer | undefined> {
  const tls = commandCertificates();
  // The node may not have TLS yet. If it is down, the upgrade itself says so.
  return tls && (await certificateAt(addressFrom[region] ?? address, tls).catch(() => undefined));
}

/**
 * Whether all nodes report that no feature awaits `fleet finalize`, as is the case after a plain
 * restart.
 */
async function isFinalized(platform: PlatformChoice): Promise<boolean> {
  const fleet = await lookAtFleet(platform).catch(() => undefined);
  return fleet?.nodes.every(({ status }) => status?.lacking.length === 0) === true;
}

/** Uses the fleet file's addresses, unless the caller gave a topology file or endpoints. */
function platformOf(
  nodes: readonly FleetNode[],
  { topology, endpoints, region }: UpgradeChoice,
): PlatformChoice {
  if (topology !== undefined || endpoints !== undefined) return { topology, endpoints, region };
  const serving = nodes.filter(({ role }) => role !== "witness");
  return { endpoints: serving.map(({ address }) => address).join(","), region };
}
