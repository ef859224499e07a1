import { type Directory, originsOf } from "@meridian/client/rules";
import { MeridianError } from "@meridian/wire";

import { putQuota, type Quota, type QuotaClient, quotas, removeQuota } from "./quota-table.ts";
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

/** Like `putQuota`, but also returns the quota that it has replaced. */
export async function replaceQuota(client: QuotaClient, quota: Quota): Promise<QuotaChange> {
  if (quota.path.includes("{region}")) {
    const message = `a quota has no template: set one for each region, instead of ${quota.path}`;
    throw new MeridianError("BAD_ARGUMENTS", message);
  }
  const before = (await quotas(client)).find(({ path }) => path === quota.path);
  return { before, quotas: await putQuota(client, quota) };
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

/** The zones below a quota's path that other clusters write, where its count is not exact. */
export function uncoveredZones(path: string, directory: Directory): readonly string[] {
  const own = originsOf(directory.zones.policyOf(path), directory).join();
  const apart = directory.zones
    .zonesBelow(path, directory.regions)
    .filter((zone) => originsOf(zone, directory).join() !== own);
  return [...new Set(apart.map(({ prefix }) => prefix))];
}
