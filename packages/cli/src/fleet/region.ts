import type { Meridian, RegionChange, RegionMember } from "@meridian/client";
import { hasCode, line } from "@meridian/input";
import { zonesPath } from "@meridian/tree";

import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { askNewNode } from "./fleet.ts";

/** Options for `region remove`. */
export interface RemoveFlags {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

/**
 * `meridian region add`: adds a region and all its members, given the address of one of its nodes.
 */
export async function add(name: string, address: string, options: DataOptions): Promise<ExitCode> {
  const { nodes } = await askNewNode(address, options);
  const members = nodes
    .filter(({ cluster, role }) => cluster === name && role.startsWith("regional"))
    .map(({ node, address: own, addressFrom, role }): RegionMember => {
      return { node, address: own, addressFrom, isObserver: role === "regional-observer" };
    });
  if (members.length === 0)
    throw usageError(`the node at ${address} does not belong to region ${name}`);
  const added = await withZoneTable(options, ({ regions }) => regions.add(name, members));
  return await tellAdded(added, options);
}

/** `meridian region remove`: removes a region, or lists what must be done first. */
export async function remove(
  name: string,
  { dryRun = false, yes = false }: RemoveFlags,
  options: DataOptions,
): Promise<ExitCode> {
  const change = await withZoneTable(options, async ({ regions }) => {
    const plan = await planRemoval(regions, name, yes);
    const { silent } = plan;
    const loss =
      `no response from ${silent.join(", ")}: ` + `writes that exist only in ${name} will be lost`;
    for (const region of plan.torn)
      note(`${region} is amid a resync of ${name}: unless that ends, it may keep half of a multi`);
    if (silent.length > 0 && !yes && !dryRun) throw usageError(`${loss}; confirm with --yes`);
    if (silent.length > 0) note(loss);
    if (dryRun) return plan;
    if (!silent.includes(name))
      note(`${name} stops accepting writes and replicates its last ones to the other regions`);
    return await regions.remove(name, { force: yes });
  });
  return await tellRemoved(change, dryRun, options);
}

/** Checks a removal, and prints each obstacle that `force` overrides. Throws if others remain. */
export async function planRemoval(
  clusters: Pick<Meridian["regions" | "groups"], "remove">,
  name: string,
  force: boolean,
): Promise<RegionChange> {
  const unforced = await clusters.remove(name, { dryRun: true });
  const isForced = force && unforced.obstacles.length > 0;
  const plan = isForced ? await clusters.remove(name, { dryRun: true, force }) : unforced;
  const { obstacles } = plan;
  if (obstacles.length > 0) throw usageError(`cannot remove ${name}: ${obstacles.join("; ")}`);
  for (const obstacle of unforced.obstacles) note(`overriding: ${obstacle}`);
  return plan;
}

/** Reports that a region or a group was added. */
export function tellAdded(added: RegionChange, options: DataOptions): Promise<ExitCode> {
  if (added.silent.length > 0)
    note(`${added.silent.join(", ")} will be updated after reconnecting`);
  return tell(added, "was added", options);
}

/** Reports that a region or a group was removed, or can be. */
export function tellRemoved(
  change: RegionChange,
  isDryRun: boolean,
  options: DataOptions,
): Promise<ExitCode> {
  const what = isDryRun ? "can be removed" : "was removed, and its nodes can be stopped";
  return tell(change, what, options);
}

async function tell(
  change: RegionChange,
  what: string,
  { output }: DataOptions,
): Promise<ExitCode> {
  if (output === "json") await printJson(change);
  else await print(line`${change.region} ${what}\n`);
  return exitCodes.ok;
}

/**
 * Like `withMeridian`, for a change of regions or groups. The change has a deadline of its own, so
 * the owner of the zone table must first answer a read within `--timeout`.
 */
export function withZoneTable<T>(
  options: DataOptions,
  work: (meridian: Meridian) => Promise<T>,
): Promise<T> {
  return withMeridian(options, async (meridian) => {
    if (options.timeout !== undefined) {
      await meridian.exists(zonesPath, { consistency: "strict" }).catch((error: unknown) => {
        // A denial is an answer too. The change is authorized by other rules.
        if (!hasCode(error, "PERMISSION_DENIED")) throw error;
      });
    }
    return await work(meridian);
  });
}
