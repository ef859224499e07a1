import type { ConflictPolicy } from "@meridian/merge";
import type { AckSettings } from "./zone-acks.ts";
import type { EdgeSettings } from "./zone-edge.ts";
import type { ResidencySettings } from "./zone-residency.ts";

/** How a zone came to its present home. */
export interface MovedHome {
  /** The home before. */
  readonly from: string;
  /** What the present home had of the history of the old one when it took over. */
  readonly incarnation: number;
  readonly index: number;
  /** Index that the log of the present home had reached before its first write in the zone. */
  readonly since: number;
  /** Added to indexes of the present home for fencing tokens. */
  readonly fence: number;
  /** What the old home added to its own indexes. Absent: nothing. */
  readonly fenceBefore?: number;
  /** The old home was gone: what only that one had is in its journal once it is back. */
  readonly isLost?: boolean;
  /** The `id` of the move. */
  readonly id?: string;
}

/** The policy of all paths at or below a prefix. The longest prefix wins. */
export interface ZoneSettings extends ResidencySettings, AckSettings, EdgeSettings {
  /** May have one component `{region}`, which stands for any region. */
  readonly prefix: string;
  readonly consistency: "strict" | "regional" | "eventual";
  /** Regional zones: the region that owns it; `{region}`: the one named in the path. */
  readonly home?: string;
  /** Eventual zones: what becomes of values that regions write at the same time. */
  readonly conflict?: ConflictPolicy;
  /** `region-priority`: whose value wins, the most important region first. */
  readonly priority?: readonly string[];
  /** Strict zones: what a region does with writes while it is cut off. */
  readonly degraded?: "refuse" | "provisional";
  /**
   * Regions whose copies serve reads. All regions get the data nevertheless: `residency` keeps it
   * out of them.
   */
  readonly replicate?: "all" | "none" | readonly string[];
  /** Regional zones: a move to another home that is under way. */
  readonly moving?: {
    readonly to: string;
    readonly id: string;
    /** The move made this zone out of a template. If the move is taken back, the zone ends. */
    readonly isNew?: boolean;
    /** The servers drive the move. Absent: a client of an earlier release does. */
    readonly isDriven?: boolean;
  };
  /** Regional zones: how it came to its present home. */
  readonly moved?: MovedHome;
  /** Added to indexes for fencing tokens at least: what zones that ruled its paths before added. */
  readonly fence?: number;
}
