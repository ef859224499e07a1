import { faultOfVoters, globalCluster } from "@meridian/tree";
import * as z from "zod";

import { clusterOf, type Role, tierOf } from "./role.ts";
import type { Member } from "./settings.ts";

/** The parts of a configuration that describe groups. */
export interface GroupedConfig {
  readonly role: Role;
  readonly region: string;
  readonly memberOf?: string | undefined;
  readonly failback?: unknown;
  readonly cluster: readonly Member[];
  readonly global: readonly Member[];
  readonly groups?: Readonly<Record<string, readonly Member[]>> | undefined;
  readonly regions: Readonly<Record<string, readonly Member[]>>;
}

/** The `failback` of a node's configuration. */
export const failbackSchema: z.ZodType<{ readonly dwellMs: number }> = z
  .strictObject({
    dwellMs: z
      .int()
      .min(1_000)
      .max(86_400_000)
      .default(60_000)
      .describe("How long the primary must have been current, without a break."),
  })
  .describe("Returns the lead of a group or of the global tier to its primary. Off by default.");

/** The members of each group that a configuration names, the global tier included. */
export function groupsIn(config: GroupedConfig): ReadonlyMap<string, readonly Member[]> {
  const groups = new Map(Object.entries({ ...config.groups, [globalCluster]: config.global }));
  const own = clusterOf(config);
  if (tierOf(config.role) !== "global") return groups;
  const others = groups
    .get(own)
    ?.filter((it) => config.cluster.every(({ node }) => node !== it.node));
  return groups.set(own, [...config.cluster, ...(others ?? [])]);
}

/** Finds the keys about groups that cannot work. */
export function* rulesOfGroups(
  config: GroupedConfig,
): Iterable<{ path: readonly string[]; message: string }> {
  for (const key of ["memberOf", "failback"] as const) {
    if (config[key] === undefined || tierOf(config.role) === "global") continue;
    yield { path: [key], message: "applies only to global voters and witnesses; remove this key" };
  }
  if (config.groups?.[globalCluster] !== undefined) {
    yield { path: ["groups", globalCluster], message: "list the global tier under `global`" };
  }
  const groups = groupsIn(config);
  for (const name of groups.keys()) {
    const message = name === globalCluster ? undefined : faultOf(name, groups, config);
    if (message === undefined) continue;
    yield { path: name === config.memberOf ? ["memberOf"] : ["groups", name], message };
  }
}

function faultOf(
  name: string,
  groups: ReturnType<typeof groupsIn>,
  { regions }: GroupedConfig,
): string | undefined {
  const members = groups.get(name) ?? [];
  if (groups.get(globalCluster)?.length === 0)
    return "a group needs the global tier: list it under `global`";
  const all = [...groups.values(), ...Object.values(regions)].flat();
  if (all.some(({ region }) => region === name))
    return `${name} names a region: choose another name`;
  const twice = members.find((it) => all.some((other) => other !== it && other.node === it.node));
  if (twice)
    return `${twice.node} is in two clusters: rename it, or set its \`memberOf\` to ${name}`;
  const odd = members.find(({ role, group }) => tierOf(role) !== "global" || group === undefined);
  if (odd) return `${odd.node} must be a global-voter or a witness, with a site in \`group\``;
  const voters = members.map(({ region, role, group = "" }) => {
    return { region, group, isWitness: role === "witness" };
  });
  return faultOfVoters(name, voters);
}
