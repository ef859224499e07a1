import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { counted, OperatorError } from "@meridian/input";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { lookAtFleet, withChannel } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { type FleetNode, readFleet } from "./fleet.ts";
import { fillCommand, runCommand } from "./node-command.ts";
import {
  canHandOver,
  leadersOf,
  type UpgradeActions,
  upgradeFleet,
  upgradeOrder,
} from "./rolling-upgrade.ts";

/** Options of `fleet upgrade`. */
export interface UpgradeChoice extends PlatformChoice {
  /** Shell command that replaces a node. Expands `{node}`, `{host}`, `{address}` and `{region}`. */
  readonly command: string;
  readonly dryRun?: true;
  /** Seconds for each node to come back. */
  readonly wait: number;
  readonly output: Output;
}

/** Progress of an unfinished upgrade, stored next to the fleet file. */
interface Progress {
  readonly begun: string;
  readonly done: readonly string[];
}

const pollMs = 500;
const transferMs = 30_000;

/** `meridian fleet upgrade`: replaces all nodes one at a time, resuming any unfinished upgrade. */
export async function upgrade(file: string, choice: UpgradeChoice): Promise<ExitCode> {
  const { nodes } = readFleet(file);
  const record = `${file}.upgrade`;
  const { begun, done } = progressIn(record);
  const left = nodes.filter(({ name }) => !done.includes(name));
  const platform = platformOf(nodes, choice);
  if (choice.dryRun === true) {
    const leaders = leadersOf(await lookAtFleet(platform));
    const order = upgradeOrder(left, leaders);
    if (choice.output === "json") await printJson({ done, order: order.map(({ name }) => name) });
    else {
      for (const node of order) {
        const { name, region } = node;
        const isAlone = !canHandOver(node, nodes);
        const how = isAlone ? `${region} pauses: no other can lead` : "leads: hands over first";
        await print(leaders.has(name) ? `${name}  (${how})\n` : `${name}\n`);
      }
    }
    return exitCodes.ok;
  }
  if (done.length > 0)
    note(`goes on with the upgrade of ${begun}: ${counted(done.length, "node")} done`);
  const finished = [...done];
  const actions = actionsFor(platform, choice, ({ name }) => {
    finished.push(name);
    writeFileSync(record, `${JSON.stringify({ begun, done: finished })}\n`);
    note(`${name} is back (${finished.length} of ${nodes.length})`);
  });
  try {
    await upgradeFleet(left, actions);
  } catch (error) {
    if (error instanceof OperatorError) throw error;
    const message = `${(error as Error).message}; the same command goes on from here`;
    throw new CommandError(exitCodes.unavailable, "REGION_UNAVAILABLE", message);
  }
  rmSync(record, { force: true });
  if (choice.output === "json") await printJson({ done: finished });
  else
    await print(
      `${counted(finished.length, "node")} ${finished.length === 1 ? "is" : "are"} upgraded\n`,
    );
  return exitCodes.ok;
}

function progressIn(record: string): Progress {
  if (!existsSync(record)) return { begun: new Date().toISOString(), done: [] };
  return JSON.parse(readFileSync(record, "utf8")) as Progress;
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

function actionsFor(
  platform: PlatformChoice,
  { command, wait }: UpgradeChoice,
  onDone: UpgradeActions["onDone"],
): UpgradeActions {
  let deadlineMs = Infinity;
  return {
    onDone,
    look: () => lookAtFleet(platform),
    nowMs: () => performance.now(),
    async transfer({ address, node }, to) {
      note(`${node} hands over to ${to}`);
      const request = { node: to, region: "" };
      await withChannel(address, (channel) =>
        channel.transferLeadership(request, { deadlineMs: transferMs }),
      );
    },
    async replace(node) {
      const filled = fillCommand(command, { ...node, node: node.name });
      note(`${node.name}: ${filled}`);
      const { code } = await runCommand(filled);
      if (code !== 0) throw new Error(`the command for ${node.name} ended with ${code}`);
      deadlineMs = performance.now() + wait * 1_000;
    },
    async pause(waitingFor) {
      if (performance.now() > deadlineMs) {
        throw new Error(`after ${wait} s still waiting for ${waitingFor}`);
      }
      await sleep(pollMs);
    },
  };
}
