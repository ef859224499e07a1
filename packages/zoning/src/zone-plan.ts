import type { ZoneSettings } from "@meridian/zones";
import type { ZoneRange } from "./zone-ranges.ts";

/** A znode whose data is incompatible with a zone change. */
export interface Misfit {
  readonly path: string;
  readonly reason: string;
}

/** The expected effects of a zone change. */
export interface ZonePlan {
  readonly prefix: string;
  /** The zone that currently covers the prefix. Its own prefix may be shorter. */
  readonly before: ZoneSettings | undefined;
  /**
   * The zone after the change, or undefined if it would be deleted, in which case its parent zone
   * applies.
   */
  readonly after: ZoneSettings | undefined;
  /** Number of znodes that were checked. */
  readonly nodes: number;
  /** Up to ten reasons why the change would be rejected. Empty if it can be applied. */
  readonly misfits: readonly Misfit[];
  /** Further effects, one sentence each. */
  readonly effects: readonly string[];
  /** The paths whose owner, mirrors or kind of values would change. Set only by `Zones.plan`. */
  readonly ranges?: readonly ZoneRange[];
}
