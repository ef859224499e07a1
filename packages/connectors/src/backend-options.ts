import type { BackendTransaction } from "@meridian/backends";
import { isWithin } from "@meridian/doors/etcd-protocol";

import type { SourcePlace } from "./source-place.ts";

/** The address and scope of a backend. */
export interface BackendOptions {
  /** The backend's kind and address, without credentials. */
  readonly name: string;
  /** Meridian path at which the backend's root is mounted. */
  readonly root: string;
  /** Key prefix or path to sync in the backend, or "" for everything. */
  readonly part: string;
  /** See `Backend`. */
  readonly servers: number;
  /** Returns the servers and credentials. Called once per connection. */
  readonly place: () => Promise<SourcePlace>;
}

/** Minimum TTL of the leader's leases, long enough to outlast several elections. */
const leaseMsMin = 40_000;

/** Returns the lease TTL for a session's nodes. Sessions with similar timeouts share a lease. */
export function leaseMsFor(timeoutMs: number): number {
  return leaseMsMin * 2 ** Math.max(0, Math.ceil(Math.log2((2 * timeoutMs) / leaseMsMin)));
}

/**
 * Returns a test for whether a transaction depends on a path. A backend without an ordered change
 * stream exposes only the latest state, so the state of such a path is delivered after the
 * transaction.
 */
export function dependence(
  { unchanged = [], existing = [], below = [] }: BackendTransaction,
  written: Iterable<string>,
): (path: string) => boolean {
  const paths = new Set([...written, ...unchanged, ...existing]);
  return (path) => paths.has(path) || below.some((top) => isWithin(path, top));
}

/** Maps values with bounded concurrency. */
export async function mapSome<From, To>(
  values: readonly From[],
  map: (value: From) => Promise<To>,
  openMax = 64,
): Promise<To[]> {
  const mapped: To[] = [];
  for (let from = 0; from < values.length; from += openMax) {
    mapped.push(...(await Promise.all(values.slice(from, from + openMax).map(map))));
  }
  return mapped;
}
