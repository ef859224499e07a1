import { nodeConfig, readFleet } from "@meridian/fleet/file";
import { counted } from "@meridian/input";
import { recoverByForce, type Recovery } from "@meridian/server";
import { type NodeConfig, readNodeConfig } from "@meridian/server/config";

import type { Output } from "../command/options.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";

/** Options for `member recover`. */
export interface RecoverChoice {
  readonly config?: string;
  readonly fleet?: string;
  readonly node?: string;
  readonly dryRun?: true;
  readonly acceptLoss?: true;
  readonly output: Output;
}

/** `meridian member recover`: makes a stopped member the only voter of its cluster. */
export async function recover(choice: RecoverChoice): Promise<ExitCode> {
  const { dryRun = false, acceptLoss = false, output } = choice;
  if (dryRun === acceptLoss) {
    throw usageError(
      "run with --dry-run to see what would be lost, then confirm with --accept-loss",
    );
  }
  const config = configOf(choice);
  if (output !== "json") note(`reading the data of ${config.node}`);
  const recovery = await recoverByForce(config, dryRun);
  if (output === "json") await printJson({ ...recovery, done: !dryRun });
  else await print(`${linesOf(recovery, dryRun).join("\n")}\n`);
  return exitCodes.ok;
}

function configOf({ config, fleet, node }: RecoverChoice): NodeConfig {
  if (config !== undefined && fleet === undefined) return readNodeConfig(config);
  if (config === undefined && fleet !== undefined && node !== undefined) {
    return nodeConfig(readFleet(fleet), node);
  }
  throw usageError(
    "specify the surviving node as for `meridian server`: --config, or --fleet and --node",
  );
}

function linesOf(recovery: Recovery, isDryRun: boolean): readonly string[] {
  const { cluster, node, incarnation, lastIndex, lastWriteMs, znodes, sessions } = recovery;
  const { removed, ahead, tables, silent } = recovery;
  const time = lastWriteMs === 0 ? "" : `, written ${new Date(lastWriteMs).toISOString()}`;
  return [
    `kept: ${counted(znodes, "znode")} up to index ${lastIndex}${time}`,
    ...tables.map((path) => `kept: ${path}, which is newer in another region`),
    `lost: all writes that ${cluster} acknowledged after index ${lastIndex}`,
    ...ahead.map(
      ({ holder, index }) => `lost: later writes that ${holder} holds, up to index ${index}`,
    ),
    ...silent.map(
      (region) => `unknown: ${region} is not responding; it may have newer zones or access rules`,
    ),
    `ended: ${counted(sessions, "session")}, with ephemeral znodes, locks and leases`,
    `removed: ${removed.join(", ") || "no member"}`,
    isDryRun
      ? "nothing was changed"
      : `${node} is now the only voter of ${cluster}, in incarnation ${incarnation}: start it`,
  ];
}
