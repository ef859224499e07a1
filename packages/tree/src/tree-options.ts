import type { PageArchive } from "./history/page-archive.ts";
import type { ValueStore } from "./nodes/stored-value.ts";
import type { TreeLimits } from "./state.ts";

/** Options for a tree. */
export interface TreeOptions {
  /** The cluster's incarnation. Defaults to 1. */
  readonly incarnation?: number | undefined;
  readonly limits?: Partial<TreeLimits> | undefined;
  /**
   * Store for the part of the history that does not fit in memory. Only one tree may use it at a
   * time.
   */
  readonly archive?: PageArchive | undefined;
  /** Store for large values and old revisions. Without it, they stay in memory. */
  readonly values?: ValueStore | undefined;
}
