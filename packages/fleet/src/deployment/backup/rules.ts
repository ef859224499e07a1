import type { Remark } from "@meridian/input";
import type { NodeConfig } from "@meridian/server/config";
import { clusterOf } from "@meridian/server/topology";

import { isWithin } from "../footprint.ts";
import type { Fleet, FleetNode } from "../layout.ts";

/** Returns the name of a region's backup agent. */
export function agentName(region: string): string {
  return `${region}-backup`;
}

/** Whether a node votes and holds a tree, so that its region needs a backup agent. */
export function isVoter({ role }: FleetNode): boolean {
  return role === "regional-voter" || role === "global-voter";
}

/** Finds the settings under `backup` that cannot work with the fleet's nodes: errors. */
export function* backupFaults(
  { document: { backup }, nodes }: Fleet,
  configs: readonly NodeConfig[],
): Iterable<Remark> {
  if (backup === undefined) return;
  const voters = nodes.filter(isVoter);
  const taken = voters
    .map(({ region }) => agentName(region))
    .find((name) => nodes.some(({ set }) => set === name));
  if (taken !== undefined) {
    const message = `a set has the name of the agent ${taken}: rename its group or its region`;
    yield { path: "backup", message };
  }
  const locations = voters.map((node) => backup.to.replaceAll("{region}", clusterOf(node)));
  const { data } = configs.find((it) => locations.some((to) => isIn(to, it.data))) ?? {};
  if (data !== undefined) {
    const message = `would be lost with the data directory ${data}: choose another disk, or S3`;
    yield { path: "backup.to", message };
  }
  if (backup.tls !== undefined && configs.every(({ tls }) => typeof tls !== "object")) {
    const message = "the nodes have no certificates: remove this key, or set `certificates`";
    yield { path: "backup.tls", message };
  }
}

/** Finds the choice that `backup` lacks if the nodes encrypt their data. It keeps no node down. */
export function* backupChoices(
  { document: { backup } }: Fleet,
  configs: readonly NodeConfig[],
): Iterable<Remark> {
  if (backup === undefined || backup.key !== undefined) return;
  if (configs.every(({ encryption }) => encryption === undefined)) return;
  const message =
    "the nodes encrypt their data, but the backups would be plain text: " +
    "add `key`, with a file from `meridian backup key`, or write `key: off`";
  yield { path: "backup", message };
}

function isIn(path: string, directory: string | undefined): boolean {
  return directory !== undefined && isWithin(path, directory);
}
