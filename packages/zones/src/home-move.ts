import { quote } from "./path.ts";
import type { MovedHome } from "./settings.ts";

/**
 * An in-progress move of a zone to another home. The old home accepts no writes to the zone until
 * the move completes or is cancelled.
 */
export interface Moving {
  /** The new home. In old data, the present one means that a client has only closed the zone. */
  readonly to: string;
  /** Identifies the attempt, so that a member does not end a later attempt by mistake. */
  readonly id: string;
  /**
   * Whether the move created this zone from a template. If the move is cancelled, the zone is
   * deleted.
   */
  readonly isNew?: boolean;
  /** Set for every move but a takeover. Without it, a leader of 0.6.0 waits before it joins. */
  readonly isDriven?: boolean;
  /**
   * Whether a takeover is comparing the copies. A region with this table acknowledges no more
   * writes of the old home.
   */
  readonly isLost?: boolean;
  /** Whether the zone is the root of a store, whose sessions and revisions move with it. */
  readonly isStore?: boolean;
}

/** The record of the move that brought a zone to its current home. */
export interface Moved extends MovedHome {
  /** The incarnation of the new home in which `since` counts. Defaults to 1. */
  readonly sinceIncarnation?: number;
  /** Digest of the zone when the old home stopped. Absent if that home was lost. */
  readonly digest?: string;
  /**
   * Set if a store has moved with the zone: a revision of the old home at or after its last write.
   * Doors report earlier ones as compacted.
   */
  readonly revision?: number;
}

/** The settings of a zone that is moving or has moved to another home. */
export interface HomeMoves {
  readonly moving?: Moving;
  readonly moved?: Moved;
  /**
   * The minimum offset for fencing tokens, inherited from the zones that covered these paths
   * before.
   */
  readonly fence?: number;
  /**
   * Clusters that store the zone for a move to or from a group: the new home before the move, and
   * the old one for as long as its clients need it.
   */
  readonly copiedBy?: readonly string[];
  /**
   * The former homes that serve the zone's etcd stores, by root. A store's revisions and leases are
   * those of one log, so it stays behind and forwards its writes.
   */
  readonly stores?: Readonly<Record<string, string>>;
}

/** Returns the offset added to the owner's indexes to form a zone's fencing tokens. */
export function fenceOf({ fence = 0, moved }: HomeMoves): number {
  return Math.max(fence, moved?.fence ?? 0);
}

/** A point in the log of a cluster. */
interface LogPoint {
  readonly incarnation: number;
  readonly index: number;
}

/** Size of the range that each incarnation's log indexes occupy in fencing tokens. */
const indexesPerIncarnation = 2 ** 43;

/**
 * Returns the fencing token of a node created at the given log point, in a zone with offset
 * `fence`.
 */
export function tokenAt({ incarnation, index }: LogPoint, fence: number): number {
  return fence + (incarnation - 1) * indexesPerIncarnation + index;
}

/**
 * Returns the offset to add to the new home's indexes, so that each of a zone's fencing tokens
 * exceeds all that the old home issued. `old` is where the old home stopped, and `now` is where the
 * new home starts.
 */
export function fenceAfter(zone: HomeMoves, old: LogPoint, now: LogPoint): number {
  return Math.max(0, tokenAt(old, fenceOf(zone)) - tokenAt(now, 0));
}

/** The fields of a zone that determine where it can move. */
interface Homed extends HomeMoves {
  readonly consistency: string;
  readonly home: string;
  readonly residency?: readonly string[];
}

/** The keys of a zone that describe moves. */
export const moveKeys: readonly (keyof HomeMoves)[] = [
  "moving",
  "moved",
  "fence",
  "copiedBy",
  "stores",
];

/** Parses the keys of a zone that describe moves, or describes what is wrong with them. */
export function parseMoves(fields: ReadonlyMap<string, unknown>, zone: Homed): HomeMoves | string {
  const fence = fields.get("fence");
  if (fence !== undefined && !isCount(fence)) return "fence must be a non-negative integer";
  const copies = parseCopies(Object.fromEntries(fields));
  if (typeof copies === "string") return copies;
  const moves = parseMove(fields, { ...zone, ...copies });
  if (typeof moves === "string") return moves;
  return { ...moves, ...(fence !== undefined && { fence }), ...copies };
}

function parseCopies({ copiedBy, stores }: HomeMoves): HomeMoves | string {
  if (copiedBy !== undefined && !(Array.isArray(copiedBy) && copiedBy.every(isName))) {
    return "copiedBy must be an array of clusters";
  }
  if (stores !== undefined && !(stores instanceof Object && Object.values(stores).every(isName))) {
    return "stores must map paths to clusters";
  }
  return { ...(copiedBy && { copiedBy }), ...(stores && { stores }) };
}

function parseMove(fields: ReadonlyMap<string, unknown>, zone: Homed): HomeMoves | string {
  const [moving, moved] = moveKeys.map((key) => fields.get(key));
  if (moving === undefined && moved === undefined) return {};
  const isClosed = zone.consistency === "eventual" && isMoving(moving, (to) => to === "");
  if (isClosed && moved === undefined) return { moving };
  return parseHomedMove(moving, moved, zone);
}

function parseHomedMove(moving: unknown, moved: unknown, zone: Homed): HomeMoves | string {
  if (zone.home === "" || zone.home.includes("{")) {
    return "moving and moved require a zone with a named home";
  }
  if (moving !== undefined && !isMoving(moving, isName)) {
    return "moving must have a region name in `to`, and an `id`";
  }
  const fault = moving === undefined ? undefined : faultOfNewHome(zone, moving.to);
  if (fault !== undefined) return fault;
  if (moved !== undefined && !isMoved(moved)) {
    return (
      "moved must have a region name in `from`, and numbers in incarnation, index, " +
      "since and fence"
    );
  }
  return { ...(moving && { moving }), ...(moved && { moved }) };
}

function faultOfNewHome({ home, residency, copiedBy = [] }: Homed, to: string): string | undefined {
  // The table does not have the sites of a group. They are checked before it copies the zone.
  if (residency?.includes(to) !== false || [home, ...copiedBy].includes(to)) return undefined;
  return `the residency ${quote(residency.join(","))} excludes the new home, ${to}`;
}

function isMoving(value: unknown, isHome: (to: unknown) => boolean): value is Moving {
  if (typeof value !== "object" || value === null) return false;
  const { to, id } = value as Partial<Moving>;
  return isHome(to) && typeof id === "string";
}

function isMoved(value: unknown): value is Moved {
  if (typeof value !== "object" || value === null) return false;
  const { from, incarnation, index, since, fence, revision = 0 } = value as Partial<Moved>;
  return isName(from) && [incarnation, index, since, fence, revision].every(isCount);
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}

function isName(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}
