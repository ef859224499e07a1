import { regionTemplate } from "@meridian/tree";

import {
  editTable,
  readTable,
  type TableCallOptions,
  type TableClient,
  type TableNode,
} from "./table-node.ts";

/** Path of the node that stores the subtree quotas, as a JSON array of `Quota`. */
export const quotasPath = "/meridian/quotas";

/** Limits on a subtree. At least one of `nodesMax` and `bytesMax` must be set. */
export interface Quota {
  readonly path: string;
  /** Maximum number of nodes, including the subtree's root. Unlimited if absent. */
  readonly nodesMax?: number | undefined;
  /** Maximum total size of data and paths, in bytes. Unlimited if absent. */
  readonly bytesMax?: number | undefined;
  /** Whether `{region}` in the path stands for each region. `putQuota` sets it. */
  readonly template?: true;
}

/** A client that reads and writes the quota table. */
export type QuotaClient = TableClient;

/** Deadline and abort signal for a quota call. */
export type QuotaCallOptions = TableCallOptions;

/** Returns the configured quotas in table order. Rejects with the same errors as `Meridian.get`. */
export async function quotas(
  client: QuotaClient,
  options: QuotaCallOptions = {},
): Promise<readonly Quota[]> {
  return quotasIn(await readTable(client, quotasPath, options));
}

/**
 * Adds or replaces the quota for a path and returns all quotas. The quota binds once the path's
 * owner has the table and has counted the existing nodes; see `notEnforcing`.
 * @throws {MeridianError} BAD_ARGUMENTS for an invalid quota; OVERLOADED if every attempt conflicts
 * with another writer; otherwise the same errors as `Meridian.set`.
 */
export function putQuota(
  client: QuotaClient,
  quota: Quota,
  options: QuotaCallOptions = {},
): Promise<readonly Quota[]> {
  return editQuotas(client, options, (known) => withQuota(known, quota));
}

/** Returns a table in which a quota replaces that of its path, or else is the last. */
export function withQuota(known: readonly Quota[], given: Quota): readonly Quota[] {
  const quota: Quota = given.path.includes(regionTemplate) ? { ...given, template: true } : given;
  const at = known.findIndex(({ path }) => path === quota.path);
  return at === -1 ? [...known, quota] : known.with(at, quota);
}

/** Removes the quota for a path, if there is one. Rejects with the same errors as `putQuota`. */
export function removeQuota(
  client: QuotaClient,
  path: string,
  options: QuotaCallOptions = {},
): Promise<readonly Quota[]> {
  return editQuotas(client, options, (known) => known.filter((quota) => quota.path !== path));
}

function quotasIn(node: TableNode | undefined): readonly Quota[] {
  // The tree validates the table on write, so the cast is safe.
  return node === undefined || node.text === "" ? [] : (JSON.parse(node.text) as readonly Quota[]);
}

/** Replaces the table by compare-and-set, and returns it. */
export async function editQuotas(
  client: QuotaClient,
  options: QuotaCallOptions,
  change: (known: readonly Quota[]) => readonly Quota[],
): Promise<readonly Quota[]> {
  const written = await editTable(client, quotasPath, options, (node) => {
    const known = quotasIn(node);
    const wanted = change(known);
    return wanted.length === 0 && known.length === 0 ? undefined : wanted;
  });
  return written ?? [];
}
