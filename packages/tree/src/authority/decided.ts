/** How far the tree has imported the history of a root's authoritative backend. */
export interface BackendPosition {
  /** Name of the root. */
  readonly root: string;
  /** Sequence number of the region's last transaction in the backend. */
  readonly number: number;
  /** Revision of the backend up to which the tree has all changes. */
  readonly revision: number;
}

/** Marks a command whose changes a backend committed before the command was logged. */
export interface Decided extends BackendPosition {
  /** The lowest numbers that these nodes may assign to their next sequential children. */
  readonly sequences: readonly { readonly path: string; readonly next: number }[];
  /** The lowest versions that the written nodes may have afterwards. Requires `versions`. */
  readonly versions?: readonly { readonly path: string; readonly version: number }[];
}
