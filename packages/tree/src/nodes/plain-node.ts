import type { Stat } from "./stat.ts";
import type { StoredValue } from "./stored-value.ts";

/**
 * A snapshot node in its most common form: persistent, with no owner, access control list, stamp or
 * null data. The snapshot reader reuses one object for all of them, to avoid an extra allocation
 * per node.
 */
export interface PlainNode extends Omit<
  Stat,
  "ephemeralOwner" | "numChildren" | "fencingToken" | "former" | "origin" | "vector"
> {
  /** The path, which is ASCII only. */
  readonly path: string;
  /** The sequence number for the next sequential child. */
  readonly nextSequence: number;
  /**
   * Buffer that holds the data. The receiver must copy the data, because the buffer may be reused.
   */
  readonly bytes: Uint8Array;
  /** A view of the same bytes. */
  readonly view: DataView;
  readonly dataAt: number;
}

/** A plain node in a live tree, for a reader that encodes it immediately. */
export interface HeldNode extends Omit<PlainNode, "view"> {
  readonly numChildren: number;
  /** Set if `bytes` would have to be read from here. */
  readonly stored: StoredValue | undefined;
}
