import { bytesOf, capOf, listOf, millisecondsOf, retentionOf } from "@meridian/input";
import type { StoreDraft } from "@meridian/tree";

import type { StoreConfig } from "./stores-schema.ts";

/** A store of a file, with the fields of the admin API. An empty `autoCompaction` means off. */
export interface DesiredStore extends StoreDraft {
  readonly allowAll?: boolean | undefined;
  readonly home?: string | undefined;
  readonly quotaBytes?: number | undefined;
  readonly strictReads?: "local" | "owner" | undefined;
}

/** Converts a file's `stores`. Nothing else interprets their keys. */
export function desiredStores(
  stores: Readonly<Record<string, StoreConfig>> = {},
): readonly DesiredStore[] {
  return Object.entries(stores).map(([name, store]) => {
    const { root = `/stores/${name}`, quota, allow, clientCerts, watchProgress, ...rest } = store;
    const { maxShare = "none", maxConnections = "none", maxWatches = "none", ...more } = rest;
    const { autoCompactionMode: mode, autoCompactionRetention: retention, ...same } = more;
    return {
      ...same,
      name,
      root,
      quotaBytes: bytesOf(quota ?? "none"),
      allow: allow?.flatMap(listOf),
      noClientCerts: clientCerts === "none",
      progressMs: watchProgress === undefined ? undefined : millisecondsOf(watchProgress),
      autoCompaction: retention === undefined ? undefined : retentionOf(retention, mode),
      percentMax: capOf(maxShare, "percent") || undefined,
      connectionsMax: capOf(maxConnections, "count") || undefined,
      watchesMax: capOf(maxWatches, "count") || undefined,
    };
  });
}
