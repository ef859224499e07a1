import type { Gap, Lack, Numbering, Position } from "@meridian/tree";
import type { Encodable, IBookmark, IOpenChanges } from "@meridian/wire";
import { type RecentChanges, recentChanges } from "@meridian/zones";
import type { Clock } from "../clock.ts";
import type { ServingNode } from "../serving-node.ts";
import { ageOf } from "../status.ts";
import { follows } from "./stream-opening.ts";

/** Interval at which this region's replication positions are sent to another region. */
const seenPeriodMs = 2_000;
/** Period after a full bookmark in which small frames to other regions carry only the position. */
const briefMs = 50;

/** Writes the bookmarks of one change stream. */
export class Bookmarks {
  /** Whether clients in the consumer's region are waiting for confirmation of replicated writes. */
  isAwaited = false;
  readonly #member: ServingNode;
  readonly #clock: Clock;
  #open: Pick<IOpenChanges, "ownOnly" | "unpacks" | "prefixes" | "takesInventory"> = {
    ownOnly: false,
    unpacks: false,
    prefixes: [],
    takesInventory: false,
  };
  #isFar = false;
  #echoMs = 0;
  #echoedAtMs = 0;
  /** When the consumer was last sent a full bookmark. */
  #toldAtMs = -Infinity;
  /** The `zonesSeen` with which recent changes were last sent. */
  #zonesTold = 0;
  #seenToldAtMs = -Infinity;
  /** The index after which an edge has yet to hear of lacking ranges. */
  #lacksToldAt = 0;
  /** The size of the numbering that a cluster was last sent. */
  #numberingTold = 0;
  /** The index before which a cluster or an edge has heard of all gaps. */
  #gapsToldAt = 0;

  constructor(member: ServingNode, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
  }

  /** Takes note of the request, and of the index at which the stream begins. */
  begin(open: IOpenChanges, index: number, isFar: boolean): void {
    this.#open = open;
    this.#lacksToldAt = index;
    this.#isFar = isFar;
  }

  /** Takes note of a probe, whose time later bookmarks return. */
  echo(sentAtMs: number): void {
    this.#echoMs = sentAtMs;
    this.#echoedAtMs = this.#clock.nowMs();
  }

  /** The numbering, if the consumer is a cluster that has yet to hear of it. */
  newNumbering(): Numbering | undefined {
    if (!this.#open.ownOnly || !this.#open.unpacks) return undefined;
    const { jumps, hasHashedLeases } = this.#member.tree;
    const size = 2 * jumps.length + Number(hasHashedLeases);
    if (size === this.#numberingTold) return undefined;
    const { place, incarnation } = this.#member;
    this.#numberingTold = size;
    return { origin: place.cluster, incarnation, jumps, hasHashedLeases };
  }

  /** The least that a bookmark says: a position, and the table that a cluster needs to pass it. */
  placeAt(index: number): { readonly position: Position; readonly neededEpoch: number } {
    const { place, incarnation, tree } = this.#member;
    const neededEpoch = tree.holding.zones.placements.returns?.[place.cluster] ?? 0;
    return { position: { cluster: place.cluster, incarnation, index }, neededEpoch };
  }

  /** The bookmark at an index. With `brief`, only its place, if a full one was sent recently. */
  at(index: number, brief: boolean): Encodable<IBookmark> {
    const { gaps: all } = this.#member.tree.authorities;
    // A consumer passes over a bookmark without an echo.
    if (all.length === 0 || !this.#open.unpacks || this.#echoMs === 0)
      return this.#at(index, brief);
    const isNew = (gap: Gap): boolean => this.#gapsToldAt <= gap.index && gap.index < index;
    const gaps = all.filter((gap) => isNew(gap) && follows(this.#open, gap));
    for (const gap of gaps) this.#gapsToldAt = Math.max(this.#gapsToldAt, gap.index + 1);
    return gaps.length === 0 ? this.#at(index, brief) : { ...this.#at(index, false), gaps };
  }

  #at(index: number, brief: boolean): Encodable<IBookmark> {
    const { tree } = this.#member;
    const least = this.placeAt(index);
    // The ages are valid only for a consumer that has received everything. A consumer that is ahead
    // is following a history that this cluster has lost.
    const isAll = index === tree.appliedIndex;
    // The ages of other clusters would dominate a small frame, and this consumer receives none of
    // their data.
    const { ownOnly } = this.#open;
    if (brief && ownOnly && this.#isFar && this.#clock.nowMs() - this.#toldAtMs < briefMs) {
      return least;
    }
    this.#toldAtMs = this.#clock.nowMs();
    const { position, neededEpoch } = least;
    const mirrored = ownOnly ? [] : tree.cursors().values();
    const others = [...mirrored].map((cursor) => {
      return { ...cursor, index: this.#member.reach(cursor) };
    });
    const ages = (isAll ? [position, ...others] : []).map(({ cluster, ...place }) => {
      const all = this.#member.backendAges?.(cluster, place.index);
      const backends = all?.filter((subtree) => follows(this.#open, subtree));
      return { ...place, origin: cluster, ageMs: ageOf(this.#member, cluster), backends };
    });
    const echoMs = this.#echoMs;
    const heldMs = Math.ceil(this.#clock.nowMs() - this.#echoedAtMs);
    const isForMirror = isAll && ownOnly;
    const seen = isForMirror ? this.#seen() : [];
    const quorumAgeMs = ownOnly ? this.#quorumAgeMs() : 0;
    const zonesSeen = isForMirror ? 1 + tree.zones().version : 0;
    const told = { position, neededEpoch, echoMs, heldMs, ages, seen, zonesSeen, quorumAgeMs };
    if (seen.length > 0) this.#addChanges(told);
    if (ownOnly) this.#addLeader(told);
    if (this.#open.takesInventory) this.#addTime(told);
    // No range has ever been lacking in a tree that was never torn.
    return tree.copies.hasTorn
      ? { ...told, lacks: this.#lacks(index), isMerging: tree.ranges.isMerging() }
      : told;
  }

  /** Dates the ages for a backup, whose machine may have a wrong clock. */
  #addTime(bookmark: { readonly position: Position; timeMs?: number }): void {
    bookmark.timeMs = Math.floor(this.#clock.wallMs());
  }

  /** Names a leader in another region, which has every change earlier than this node. */
  #addLeader(bookmark: { readonly position: Position; leader?: string }): void {
    const { leader, place, topology } = this.#member;
    if (leader === undefined || leader === place.node) return;
    const region = topology?.find(({ node }) => node === leader)?.region ?? place.region;
    if (region !== place.region) bookmark.leader = leader;
  }

  /** Tells once for each table which ranges have changed, so that acks of other zones count. */
  #addChanges(bookmark: { readonly zonesSeen: number; recentChanges?: RecentChanges }): void {
    const { tree } = this.#member;
    if (bookmark.zonesSeen === this.#zonesTold || !tree.asksAcks) return;
    this.#zonesTold = bookmark.zonesSeen;
    bookmark.recentChanges = recentChanges(tree.holding.zones.placements);
  }

  /** How long ago a group's quorum was last confirmed; 0 if that is not known. */
  #quorumAgeMs(): number {
    const provenMs = this.#member.place.tier === "global" ? this.#member.quorumAgeMs : undefined;
    return provenMs === undefined ? 0 : Math.max(1, Math.ceil(provenMs));
  }

  /** For an edge, the ranges that were lacking since the last bookmark. */
  #lacks(index: number): readonly Lack[] {
    if (!this.#open.unpacks || this.#open.ownOnly) return [];
    const all = this.#member.tree.ranges.lacks.since(this.#lacksToldAt);
    this.#lacksToldAt = index;
    // A residency may withhold the name at which the copy stands.
    return all.map((lack) => ({ ...lack, afterPath: "" }));
  }

  /** Periodically reports how far other clusters are replicated. See `EventualZones.forget`. */
  #seen(): readonly Position[] {
    const nowMs = this.#clock.nowMs();
    const { tree } = this.#member;
    if (nowMs - this.#seenToldAtMs < seenPeriodMs && !tree.asksAcks) return [];
    this.#seenToldAtMs = nowMs;
    this.isAwaited = false;
    // A region must not acknowledge the writes that it passes over.
    const unkept = tree.ranges.lacks.all.filter(({ prefix }) => {
      const { cluster, zone } = tree.ownership(prefix);
      return cluster !== undefined && zone.acks !== undefined;
    });
    return [...tree.cursors().values()].map((cursor) => {
      const isKept = !unkept.some(({ origin }) => origin === cursor.cluster);
      return { ...cursor, index: isKept ? this.#member.reach(cursor) : 0 };
    });
  }
}
