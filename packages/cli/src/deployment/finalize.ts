import { counted } from "@meridian/input";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { lookAtFleet } from "../fleet/fleet.ts";
import { findGroup } from "../fleet/group.ts";
import { print, printJson } from "../output/print.ts";

/** Timeout per cluster. A new leader needs a moment to contact all members. */
const timeout = 15_000;

/**
 * `meridian fleet finalize`: lets every cluster start writing the data formats of its current
 * release.
 * @throws {CommandError} unless all nodes respond and run the same release.
 */
export async function finalize(choice: PlatformChoice, output: Output): Promise<ExitCode> {
  const { nodes, clusters, unreachable } = await lookAtFleet(choice);
  if (unreachable.length > 0) {
    const message = `cannot finalize: ${unreachable.join(", ")} must be reachable or removed`;
    throw new CommandError(exitCodes.unavailable, "REGION_UNAVAILABLE", message);
  }
  const versions = [...new Set(nodes.map(({ status }) => status?.version))];
  if (versions.length > 1) {
    const each = nodes.map(({ node, status }) => `${node} ${status?.version}`).join(", ");
    const message = `cannot finalize: upgrade all nodes first (${each})`;
    throw new CommandError(exitCodes.conflict, "CHANGE_REFUSED", message);
  }
  const finalized: string[] = [];
  // The global tier comes last: all clusters must read the zone tables that it then writes.
  for (const cluster of Object.keys(clusters).reverse()) {
    const group = await findGroup({ ...choice, cluster, timeout }, ({ hint }) => {
      return hint === "mixed-versions" || hint === "in-flight";
    });
    if ((await group.operator.finalize()).changed) finalized.unshift(cluster);
  }
  const [version] = versions;
  if (output === "json") await printJson({ version, finalized });
  else if (finalized.length === 0)
    await print(`all clusters are already finalized at ${version}\n`);
  else await print(`finalized ${counted(finalized.length, "cluster")} at ${version}\n`);
  return exitCodes.ok;
}
