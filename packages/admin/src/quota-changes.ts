import { type Directory, originsOf } from "@meridian/client/rules";
import { expandPrefix, isWithin, quotasInForce } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";

import {
  editQuotas,
  type Quota,
  type QuotaClient,
  quotas,
  removeQuota,
  withQuota,
} from "./quota-table.ts";
import { notEnforcing, type QuotaUsageOptions } from "./quota-usage.ts";

/** The quotas after a change, and the one that it has replaced. */
export interface QuotaChange {
  readonly quotas: readonly Quota[];
  readonly before: Quota | undefined;
}

/** The platform in which a quota is awaited, and the bounds of the wait. */
export interface EnforcementWait extends QuotaUsageOptions {
  readonly topology: Parameters<typeof notEnforcing>[0];
  readonly directory: Directory;
  /** Defaults to `enforcementMs`. */
  readonly waitMs?: number | undefined;
  readonly nowMs: () => number;
  readonly sleep: (ms: number) => Promise<unknown>;
}

/** The default wait for a new quota to be enforced. */
export const enforcementMs = 10_000;
const pollMs = 100;

/** New bounds of a quota. One that is absent stays as it is, and `Infinity` lifts one. */
export type QuotaBounds = Omit<Quota, "template">;

/**
 * Changes the given bounds of a path's quota. A region's path starts with those of its template.
 * Rejects with the same errors as `putQuota`.
 */
export async function changeQuota(
  client: QuotaClient,
  { path, nodesMax, bytesMax }: QuotaBounds,
  regions: readonly string[],
): Promise<QuotaChange> {
  let before: Quota | undefined;
  const table = await editQuotas(client, {}, (known) => {
    before = [...known, ...quotasInForce(known, regions)].find((it) => it.path === path);
    const quota = {
      path,
      nodesMax: boundOf(nodesMax ?? before?.nodesMax),
      bytesMax: boundOf(bytesMax ?? before?.bytesMax),
    };
    if ((quota.nodesMax ?? quota.bytesMax) !== undefined) return withQuota(known, quota);
    const message = `${path} would have no bound left: set one, or remove the quota`;
    throw new MeridianError("BAD_ARGUMENTS", message);
  });
  return { before, quotas: table };
}

function boundOf(bound: number | undefined): number | undefined {
  return bound === Infinity ? undefined : bound;
}

/** Like `awaitEnforcement`, for each quota in force that the entry at a path stands for. */
export async function awaitEntry(
  table: readonly Quota[],
  path: string,
  wait: EnforcementWait,
): Promise<readonly string[]> {
  const { regions } = wait.directory;
  const paths = expandPrefix(path, regions);
  const meant = quotasInForce(table, regions).filter((quota) => paths.includes(quota.path));
  const late = await Promise.all(meant.map((quota) => awaitEnforcement(quota, wait)));
  return [...new Set(late.flat())];
}

/** Like `removeQuota`, but rejects with NO_NODE if the path has no quota. */
export async function removeKnownQuota(
  client: QuotaClient,
  path: string,
): Promise<readonly Quota[]> {
  const known = (await quotas(client)).map((quota) => quota.path);
  if (known.includes(path)) return await removeQuota(client, path);
  const others = known.join(", ") || "none";
  throw new MeridianError("NO_NODE", `no quota is set on ${path}; existing quotas: ${others}`);
}

/** Waits until a quota is enforced. Returns the clusters that have not confirmed that in time. */
export async function awaitEnforcement(
  quota: Quota,
  wait: EnforcementWait,
): Promise<readonly string[]> {
  const { topology, directory, waitMs = enforcementMs } = wait;
  const untilMs = wait.nowMs() + waitMs;
  const awaitAll = async (clusters: readonly string[]): Promise<readonly string[]> => {
    const late = await notEnforcing(topology, quota, clusters, wait);
    if (late.length === 0 || wait.nowMs() >= untilMs) return late;
    await wait.sleep(pollMs);
    return await awaitAll(late);
  };
  return await awaitAll(originsOf(directory.zones.policyOf(quota.path), directory));
}

/** The zones below a quota's path that other clusters write, and that no other quota bounds. */
export function uncoveredZones(
  path: string,
  directory: Directory,
  table: readonly Quota[],
): readonly string[] {
  const originsAt = (at: string) => originsOf(directory.zones.policyOf(at), directory).join();
  const inForce = quotasInForce(table, directory.regions);
  const apart = expandPrefix(path, directory.regions).flatMap((root) => {
    return directory.zones.zonesBelow(root, directory.regions).filter((zone) => {
      const origins = originsOf(zone, directory).join();
      const bounds = (at: string) => isWithin(zone.prefix, at) && originsAt(at) === origins;
      return originsAt(root) !== origins && !inForce.some((quota) => bounds(quota.path));
    });
  });
  return [...new Set(apart.map(({ prefix }) => prefix))];
}
