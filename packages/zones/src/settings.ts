import type { ConflictPolicy } from "@meridian/merge";

/** The record of a zone's last move. */
export interface MovedHome {
  /** The previous home. */
  readonly from: string;
  /** Incarnation of the old home's history at the time when the current home took over. */
  readonly incarnation: number;
  /** Last index of the old home's history that the current home had when it took over. */
  readonly index: number;
  /** Log index that the current home had reached before its first write in the zone. */
  readonly since: number;
  /** Offset added to the current home's indexes, so that fencing tokens do not decrease. */
  readonly fence: number;
  /** The old home's fencing token offset, if it had one. */
  readonly fenceBefore?: number;
  /**
   * Whether the old home was lost. Its unreplicated writes are recorded in its journal when it
   * returns.
   */
  readonly isLost?: boolean;
  /** The `id` of the move. */
  readonly id?: string;
}

/** The policy of all paths at or below a prefix. The longest prefix wins. */
export interface ZoneSettings extends ResidencySettings, AckSettings, EdgeSettings {
  /** The zone's path prefix. One component may be `{region}`, which stands for any region. */
  readonly prefix: string;
  /** How writes are ordered: by a group, by the home region, or by each region on its own. */
  readonly consistency: "strict" | "regional" | "eventual";
  /**
   * The region that owns a regional zone, or the group that owns a strict one, by default the
   * global tier. `{region}` means the region named in the path.
   */
  readonly home?: string;
  /** In eventual zones, how concurrent writes from different regions are merged. */
  readonly conflict?: ConflictPolicy;
  /** For the `region-priority` policy, the regions in descending order of priority. */
  readonly priority?: readonly string[];
  /** In strict zones, how a region handles writes while it is cut off. */
  readonly degraded?: "refuse" | "provisional";
  /**
   * Regions whose mirrors serve reads. A strict zone with a home defaults to none, and reaches no
   * other region. Other zones reach all regions that their `residency` permits.
   */
  readonly replicate?: "all" | "none" | readonly string[];
  /**
   * Who serves the strict reads of a strict zone: its `owner` (the default) or, with `local`, the
   * regions in `replicate`. Writes then wait for those regions.
   */
  readonly strictReads?: "owner" | "local";
  /** The move that is in progress, if any. */
  readonly moving?: {
    readonly to: string;
    readonly id: string;
    /** Whether the move created this zone from a template. A rollback then removes the zone. */
    readonly isNew?: boolean;
    /**
     * Set if the servers drive the move. Otherwise it is driven by a client that runs an older
     * release.
     */
    readonly isDriven?: boolean;
    /** Set while a takeover from a lost home compares the copies. */
    readonly isLost?: boolean;
  };
  /** The residency that an eventual zone gets, once its data has been copied there. */
  readonly nextResidency?: readonly string[];
  /** The record of the last move. */
  readonly moved?: MovedHome;
  /** Clusters that keep a mirror because the zone is moving to them, or has left them. */
  readonly copiedBy?: readonly string[];
  /** The former homes that still serve etcd stores in the zone, by root. */
  readonly stores?: Readonly<Record<string, string>>;
  /** Minimum fencing token offset, inherited from the zones that covered these paths before. */
  readonly fence?: number;
}

/** The settings to change. A zone that does not exist is created. */
export type ZoneChange = Partial<Omit<ZoneSettings, "prefix">>;

/** The residency settings of a zone, as given by callers. */
export interface ResidencySettings {
  /** Regions that may store the zone's data and znode names. `all` lifts the restriction. */
  readonly residency?: "all" | readonly string[];
  /**
   * How callers in other regions are handled. With `routed`, the default, a permitted region serves
   * them.
   */
  readonly outside?: "routed" | "refused";
}

/** Settings that control when writes to a regional or eventual zone are acknowledged. */
export interface AckSettings {
  /**
   * Number of other regions that must have a write on disk before it is acknowledged, or `all` for
   * every other region. The default, `async`, waits for none.
   */
  readonly acks?: "async" | "all" | number;
  /**
   * What a write does when too few regions are reachable: `wait` until the deadline (default), or
   * `fail` at once. Either way the error is UNKNOWN, and the write is not rolled back.
   */
  readonly acksShort?: "fail" | "wait";
}

/** The edge replication setting of a zone, as given by callers. */
export interface EdgeSettings {
  /**
   * How much of the zone the edges store. With `mirror` (the default), they store everything. With
   * `on-demand`, they store the parts that their clients read. With `none`, they store nothing, and
   * regional clusters serve those clients instead.
   */
  readonly edge?: "mirror" | "on-demand" | "none";
}
