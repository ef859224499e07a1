import { isGroupMember } from "@meridian/admin";

import type { DataOptions } from "../data/options.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { askNewNode, lookAtFleet } from "./fleet.ts";
import { planRemoval, tellAdded, tellRemoved, withZoneTable } from "./region.ts";
import { noteOldTables } from "./old-tables.ts";

/** Options for `group remove`. */
export interface RemovalOptions extends DataOptions {
  readonly dryRun?: boolean;
  readonly force?: boolean;
}

/** `meridian group ls`: lists the groups with their sites and zones. */
export async function list(options: DataOptions): Promise<ExitCode> {
  // Only a group's leader knows its present members, as after a forced promotion.
  const { nodes, zones = [] } = await lookAtFleet(options);
  await noteOldTables(nodes);
  const strict = zones.filter(({ consistency }) => consistency === "strict");
  const names = new Set(nodes.filter(isGroupMember).map(({ cluster }) => cluster));
  const groups = [...names].sort().map((name) => {
    const regionsOf = (role: string): readonly string[] => {
      const members = nodes.filter((it) => it.cluster === name && it.role === role);
      return [...new Set(members.map(({ region }) => region))];
    };
    const own = strict.filter(({ home }) => (home || "global") === name).map((it) => it.prefix);
    return { name, sites: regionsOf("global-voter"), witnesses: regionsOf("witness"), zones: own };
  });
  const rows = groups.map((it) => [it.name, it.sites.join(), it.witnesses.join(), it.zones.length]);
  if (options.output === "json") await printJson({ groups });
  else await print(table(["GROUP", "SITES", "WITNESSES", "ZONES"], rows));
  return exitCodes.ok;
}

/** `meridian group add`: adds a group and all its members, given the address of one of them. */
export async function add(name: string, address: string, options: DataOptions): Promise<ExitCode> {
  const { nodes } = await askNewNode(address, options);
  const voters = nodes
    .filter((node) => node.cluster === name && isGroupMember(node))
    .map((node) => ({ ...node, isWitness: node.role === "witness" }));
  if (voters.length === 0)
    throw usageError(`the node at ${address} is not in group ${name}; check its \`memberOf\``);
  const added = await withZoneTable(options, ({ groups }) => groups.add(name, voters));
  return await tellAdded(added, options);
}

/** `meridian group remove`: removes a group, or lists what must be done first. */
export async function remove(name: string, options: RemovalOptions): Promise<ExitCode> {
  const { dryRun = false, force = false } = options;
  const change = await withZoneTable(options, async ({ groups }) => {
    const plan = await planRemoval(groups, name, force);
    return dryRun ? plan : await groups.remove(name, { force });
  });
  return await tellRemoved(change, dryRun, options);
}
