import {
  ChangeFollower,
  type Clock,
  type LinkTraffic,
  type Log,
  type FollowOptions,
  type Settlement,
  type TracedChange,
} from "@meridian/serving";
import { invariant } from "@meridian/transport";
import {
  type CopyProgress,
  gapOf,
  hasLongPath,
  heapOfChanges,
  Holding,
  type LastSync,
  type Numbering,
  parseZones,
  type Position,
  type ZoneSelection,
  zonesPath,
} from "@meridian/tree";
import {
  Command,
  type IBookmark,
  type IRangePart,
  type ISeedRemote,
  type ITransaction,
} from "@meridian/wire";
import { type PulledCommand, rulesFor } from "./pulled-commands.ts";
import { RangeRequests } from "./range-requests.ts";
import { splitAtRewrites } from "./rewritten-keys.ts";
import { worstHeapOfPaths } from "../proposals/proposals.ts";
import type { Replica } from "../replica.ts";
import { Arrivals, type Proposed } from "./arrivals.ts";
import { subtreeAges } from "./subtree-ages.ts";

/** The dependencies of `Puller`. */
export interface PullerOptions {
  /** The cluster whose changes are pulled. */
  readonly origin: string;
  /** The region of the member that pulls the changes. */
  readonly region: string;
  readonly source: Pick<FollowOptions, "producers" | "follow" | "view">;
  /**
   * Whether to begin with a copy that replaces this region's eventual zones after a long partition.
   */
  readonly replaces: boolean;
  /** With `replaces`: the znodes that this region has created after this point are kept. */
  readonly lastSync?: LastSync | undefined;
  readonly replica: Replica;
  readonly settlement?: Settlement;
  /** Whether the region has no room for changes from other clusters. Defaults to false. */
  readonly isExhausted?: () => boolean;
  /** See `PullingOptions.copyHeldBytesMax`. */
  readonly heldBytesMax?: number | undefined;
  readonly clock: Clock;
  readonly log: Log;
  /** Called when the origin reports how far it has replicated other clusters. */
  readonly onSeen?: () => void;
}

/**
 * Number of indexes by which the cursor must advance without changes before it is written to the
 * log. Writing it avoids rereading those indexes.
 */
const bareCursorIndexes = 10_000;

/** Interval at which a region repeats its mark, for the owner's members that have missed it. */
const confirmMs = 400;

/** The default for `heldBytesMax`: about 60,000 small nodes. */
const heldBytesDefault = 32 * 1024 * 1024;
/** The two shares of a copy are applied in one command, and then take four times as much heap. */
const heldShare = 1 / 8;
/** The heap of changes that every member can apply. */
const harmlessBytes = 1024 * 1024;
/** The most heap per encoded byte of a change's content, which an ACL of short entries takes. */
const heapPerEncodedByte = 32;

/**
 * Pulls the changes of one other cluster into this cluster's log. It runs on the leader,
 * for one term. The cursor is replicated with the tree, and a proposal takes effect only if the
 * cursor is at the position that the proposal expects, so each change is applied exactly once, even
 * across leader changes.
 *
 * As long as this member remains the leader, everything that it has proposed will be applied. A new
 * stream therefore resumes after the last proposal; starting at the cursor would deliver the
 * pending changes again.
 */
export class Puller {
  readonly #options: PullerOptions;
  readonly #follower: ChangeFollower;
  readonly #ranges: RangeRequests;
  readonly #term: number;
  /** The zones that the present stream was asked for. */
  #selection: ZoneSelection | undefined;
  /**
   * Index up to which this leader has proposed changes. Equals the cursor if nothing is pending.
   */
  #proposed: { readonly index: number; readonly incarnation: number };
  readonly #unapplied: Proposed[] = [];
  readonly #arrivals: Arrivals;
  /**
   * Whether a snapshot is being applied. The cursor advances only when the snapshot is complete.
   */
  #seeding = false;
  /** Number of the snapshot's last proposed part, or 0 before its first. */
  #part = 0;
  /**
   * How far the origin has replicated other clusters. All its earlier writes are in this region's
   * log, or have been proposed.
   */
  #seen: ReadonlyMap<string, Position> = new Map();
  #isMerging = false;
  /** What the present stream was last told to be committed, and when. */
  #confirmed = { index: 0, atMs: -Infinity };
  /** The origin's numbering, until it is proposed. */
  #numbering: Numbering | undefined;
  /** The origin's latest report of what it has persisted. */
  #report: IBookmark | undefined;
  /** Log index at which the full resync (see `replaces`) ends, once it is proposed. */
  #copiedAt = Infinity;
  /**
   * Whether a proposal had no effect, in which case the pending ones after it will have none
   * either.
   */
  #broken = false;
  /** Whether a proposal has failed. Nothing that came after it on its stream may be taken. */
  #hasDropped = false;
  /** Whether the next transaction is too costly here, so that a snapshot must take its place. */
  #needsCopy = false;

  /** The replica must be the leader and must have applied all entries from earlier terms. */
  constructor(options: PullerOptions) {
    this.#options = options;
    const { origin, region, clock, log } = options;
    invariant(options.replica.isSettled, "a puller starts on a settled leader");
    this.#term = options.replica.soft.term;
    this.#proposed = this.#cursor();
    this.#arrivals = new Arrivals(origin, options.replica, clock, {
      unapplied: this.#unapplied,
      isOpen: () => !this.#broken && !this.#hasDropped,
      isSeeding: () => this.#seeding,
      take: this.#takeApart.bind(this),
      onEmpty: () => this.#follower.resume(),
    });
    this.#ranges = new RangeRequests(origin);
    this.#follower = new ChangeFollower({
      consumer: `${options.replica.tree.cluster} from ${origin}`,
      region,
      ownOnly: true,
      selection: () => (this.#selection = options.replica.tree.holding.selection()),
      ...options.source,
      settlement: options.settlement,
      from: () => this.#begin(),
      copied: () => (this.#part === 0 ? undefined : this.#copy),
      needsWhole: () => this.#canWait,
      onSeed: (seed, costBytes) => {
        this.#arrivals.add({ bytes: costBytes, take: () => this.#onSeed(seed, costBytes) });
      },
      onTransactions: (transactions, costBytes, to, traces) => {
        this.#arrivals.addTransactions(to, transactions, costBytes, traces);
      },
      onRange: (part, at, costBytes) => {
        this.#follower.request(this.#ranges.onPart(part, clock.nowMs()));
        this.#arrivals.add({
          bytes: costBytes,
          take: () => this.#take(at, [], costBytes, [], part),
        });
      },
      onBookmark: (bookmark, askedAtMs) => {
        this.#arrivals.add({ bytes: 0, take: () => this.#takeBookmark(bookmark, askedAtMs) });
      },
      onNumbering: (numbering) => {
        this.#numbering = numbering;
        this.#proposeNumbering();
      },
      // This region's clients are waiting for the position that the origin reports.
      onHeard: (bookmark) => {
        this.#arrivals.onHeard(bookmark);
        if (bookmark.seen.length === 0) return;
        const { zonesSeen, recentChanges } = this.#report ?? {};
        const isKnown = recentChanges !== undefined && zonesSeen === bookmark.zonesSeen;
        this.#report =
          isKnown && !bookmark.recentChanges ? { ...bookmark, recentChanges } : bookmark;
        options.onSeen?.();
      },
      mayTake: () => this.#arrivals.isEmpty,
      clock,
      log,
    });
  }

  get connected(): boolean {
    return this.#follower.connected;
  }

  /** When the origin was last known to be reachable, even if its mirror is stale. */
  get contactAtMs(): number {
    return this.#follower.contactAtMs;
  }

  get traffic(): LinkTraffic {
    return this.#follower.traffic;
  }

  /** The origin's latest report of what it has persisted; undefined while it is disconnected. */
  get report(): IBookmark | undefined {
    return this.connected ? this.#report : undefined;
  }

  /** Whether the full resync (see `replaces`) is complete. */
  get isCopied(): boolean {
    return !this.#broken && this.#options.replica.tree.appliedIndex >= this.#copiedAt;
  }

  /** Index up to which the origin has replicated a cluster, as far as this region knows. */
  seenOf(cluster: string): number {
    return this.#seen.get(cluster)?.index ?? 0;
  }

  /** Whether the origin awaits a copy of eventual data, which may have values deleted here. */
  get isMerging(): boolean {
    return this.#isMerging;
  }

  /** Returns credit for applied entries, and checks whether the proposals took effect. */
  onTurnEnd(): void {
    const { appliedIndex } = this.#options.replica.tree;
    const { index, incarnation } = this.#cursor();
    let costBytes = 0;
    let last: Proposed | undefined;
    let counted = incarnation === this.#proposed.incarnation || this.#unapplied.length > 0;
    while ((this.#unapplied[0]?.logIndex ?? Infinity) <= appliedIndex) {
      last = this.#unapplied.shift() as Proposed;
      costBytes += last.costBytes;
      counted &&= last.to <= index;
    }
    this.#arrivals.pauseAfter(last);
    this.#follower.credit(costBytes);
    if (this.#unapplied.length === 0) counted &&= this.#isInStep(index);
    if (counted) this.#arrivals.takeDue();
    else this.#broken = true;
    if (this.#broken) this.#follower.restart("the replication cursor does not match the stream");
    else if (this.#options.replica.tree.ranges.lacks.all.length > 0) this.#askRanges();
    if (this.#numbering !== undefined) this.#proposeNumbering();
    if (this.#options.settlement?.isInUse === true) this.#confirm(this.#options.settlement);
  }

  /** Confirms a write at once if it waits for this region, and other progress now and then. */
  #confirm(settlement: Settlement): void {
    const { origin, region, replica, clock } = this.#options;
    const owed = settlement.owedTo(origin);
    const cursor = replica.tree.cursors().get(origin);
    if (owed === undefined || cursor === undefined || !this.connected) return;
    const index = replica.contact.coverage.reach(cursor);
    const atMs = clock.nowMs();
    const last = this.#confirmed;
    const isOwed = owed > last.index && index > last.index;
    if (!isOwed && atMs - last.atMs < confirmMs) return;
    this.#confirmed = { index, atMs };
    this.#follower.confirm({ name: region, owner: origin, incarnation: cursor.incarnation, index });
  }

  /** If the proposal fails, the stream begins again, and so brings the numbering again. */
  #proposeNumbering(): void {
    const numbering = this.#numbering;
    const { replica } = this.#options;
    if (numbering === undefined) return;
    this.#numbering = undefined;
    if (!replica.tree.authorities.numberings.includes(numbering))
      this.#propose({ numbering }, 0, 0);
  }

  /** Asks for the ranges that the tree lacks. A snapshot brings them too. */
  #askRanges(): void {
    const { replica, clock } = this.#options;
    if (this.#seeding || !this.connected) return;
    this.#follower.request(this.#ranges.due(replica.tree, clock.nowMs()));
  }

  /** Asks for the zones that a new table has this cluster store. Call this before `onTurnEnd`. */
  onZones(): void {
    if (!this.#selects(this.#options.replica.tree.holding)) this.#follower.reopen();
  }

  #selects(holding: Holding): boolean {
    return JSON.stringify(holding.selection()) === JSON.stringify(this.#selection);
  }

  /** Whether the first part of a snapshot has a table under which the rest would lack zones. */
  #bringsOtherZones({ afterPath, nodes }: ISeedRemote): boolean {
    const node = afterPath === "" ? nodes.find(({ path }) => path === zonesPath) : undefined;
    const table = node && parseZones(Buffer.from(node.data).toString());
    if (typeof table !== "object") return false;
    return !this.#selects(new Holding(table, this.#options.replica.tree.holding));
  }

  stop(): void {
    this.#arrivals.stop();
    this.#follower.stop();
  }

  /** The snapshot that has arrived in part, if there is one. */
  get #copy(): CopyProgress | undefined {
    return this.#options.replica.tree.copies.all.get(this.#options.origin);
  }

  /**
   * Whether to wait while the origin's eventual zones are torn. A copy that has torn those of this
   * region never waits, or regions that copy each other in a circle would wait forever.
   */
  get #canWait(): boolean {
    return !this.#options.replica.tree.holding.isGroup && !this.#copy?.torn.includes("merged");
  }

  /** Whether the tree has taken everything that was proposed, given its cursor's index. */
  #isInStep(index: number): boolean {
    if (!this.#seeding) return index === this.#proposed.index && this.#copy === undefined;
    return this.#part === 0 || (this.#copy?.parts ?? 0) >= this.#part;
  }

  #cursor(): { readonly index: number; readonly incarnation: number } {
    const { origin, replica } = this.#options;
    const { tree } = replica;
    const cursor = tree.cursors().get(origin) ?? { index: 0, incarnation: 0 };
    // Changes from before a region's return are ignored, so the region is copied again.
    return tree.excludes(origin, cursor.index) ? { ...cursor, index: 0 } : cursor;
  }

  #begin(): Position {
    this.#arrivals.restart();
    this.#confirmed = { index: 0, atMs: -Infinity };
    this.#ranges.reset();
    for (const proposed of this.#unapplied) proposed.costBytes = 0;
    const isCertain = this.#unapplied.length > 0 && !this.#seeding && !this.#broken;
    if (!isCertain) this.#proposed = this.#cursor();
    const replaces = this.#options.replaces && !this.isCopied;
    const copy = isCertain ? undefined : this.#copy;
    const isCopying = replaces || copy !== undefined || this.#needsCopy;
    this.#seeding = isCopying;
    this.#copiedAt = replaces ? Infinity : this.#copiedAt;
    // Parts that are still on their way through the log arrive again, and the tree ignores them.
    this.#part = copy?.replaces === replaces && copy.id !== "" ? copy.parts : 0;
    this.#broken = false;
    this.#hasDropped = false;
    this.#seen = new Map();
    if (isCopying) return { cluster: this.#options.origin, incarnation: 0, index: 0 };
    const { index, incarnation } = this.#proposed;
    return { cluster: this.#options.origin, incarnation, index };
  }

  #onSeed(seed: ISeedRemote, costBytes: number): void {
    const { heldBytesMax = Math.min(heldBytesDefault, this.#fittingBytes) } = this.#options;
    if (this.#isUnderOtherZones(seed)) {
      this.#follower.restart("the snapshot was taken with a different zone table");
      return;
    }
    this.#seeding = true;
    const to = seed.last ? seed.index : 0;
    const replaces = this.#options.replaces && this.#copiedAt === Infinity;
    this.#part = seed.afterPath === "" ? 1 : this.#part + 1;
    const isKeeping = replaces && !this.#options.replica.lacking().has("safe-defaults");
    const lastSync = isKeeping ? this.#options.lastSync : undefined;
    const rules = { replaces, lastSync, heldBytesMax, guardsWrites: true, ...this.#deletionBound };
    const seedRemote = { ...seed, ...rules, part: this.#part };
    if (!this.#propose({ seedRemote, large: hasLongPath(seed.nodes) }, to, costBytes)) return;
    this.#needsCopy = false;
    if (this.#bringsOtherZones(seed)) this.#broken = true;
    if (seed.last) this.#endSeed(seed, replaces);
  }

  /** How much of a copy the smallest member can apply at once, for each share. */
  get #fittingBytes(): number {
    return Math.ceil(heldShare * this.#options.replica.proposals.commandBytes);
  }

  /** A member of the previous release would ignore the bound, and so diverge. */
  get #deletionBound(): Pick<ISeedRemote, "deletedBytesMax"> {
    const bytes = this.#fittingBytes;
    const isBound = bytes < Infinity && !this.#options.replica.lacking().has("safe-defaults");
    return { deletedBytesMax: isBound ? Math.max(1, bytes) : 0 };
  }

  #endSeed(seed: ISeedRemote, replaces: boolean): void {
    if (replaces) this.#copiedAt = this.#unapplied.at(-1)?.logIndex ?? Infinity;
    this.#seeding = false;
    this.#proposed = { index: seed.index, incarnation: seed.incarnation };
  }

  /** Whether the tree would refuse a snapshot because of the zone table that it was taken under. */
  #isUnderOtherZones({ zonesSeen, origin }: ISeedRemote): boolean {
    const { tree } = this.#options.replica;
    if (zonesSeen === 0 || tree.ownership(zonesPath).cluster === origin) return false;
    return zonesSeen !== 1 + tree.zones().version;
  }

  #takeBookmark(bookmark: IBookmark, askedAtMs: number): void {
    if (bookmark.seen.length > 0 && !this.#seeding && !this.#broken) {
      this.#isMerging = bookmark.isMerging;
      this.#seen = new Map(bookmark.seen.map((position) => [position.cluster, position]));
    }
    const asOfMs = askedAtMs - this.#producerAgeMs(bookmark.ages);
    this.#onBookmark(bookmark.position?.index ?? 0, asOfMs, bookmark.echoMs);
    this.#onBackends(bookmark, askedAtMs);
  }

  #onBookmark(index: number, asOfMs: number, stampMs: number): void {
    const { origin, replica } = this.#options;
    if (this.#seeding || this.#broken) return;
    if (replica.tree.ranges.lacks.all.length > 0) this.#askRanges();
    if (index - this.#proposed.index > bareCursorIndexes || this.#passesMove(index))
      this.#take(index, [], 0);
    // All changes before this bookmark have been proposed. Once they are applied, the mirror is as
    // fresh as the bookmark.
    replica.contact.freshness.note(origin, this.#proposed.index, asOfMs, stampMs);
    replica.contact.coverage.note({ cluster: origin, ...this.#proposed }, index);
  }

  /** Takes over how far the origin lags in single subtrees, and which writes it has missed. */
  #onBackends(bookmark: IBookmark, askedAtMs: number): void {
    const { origin, replica, clock } = this.#options;
    const { gaps, position, echoMs } = bookmark;
    if (this.#seeding || this.#broken) return;
    const told = subtreeAges(replica, origin, bookmark, clock.nowMs());
    const backends = told?.map(({ path, ageMs }) => ({ path, ageMs, index: this.#proposed.index }));
    if (backends) replica.contact.freshness.noteBackends(origin, backends, askedAtMs, echoMs);
    for (const { path, index: originIndex } of gaps) {
      const known = replica.tree.authorities.gaps.find((gap) => gap.path === path);
      if (known?.originIndex === originIndex) continue;
      // Watchers that begin from now on must get a position behind the gap.
      if (position && this.#proposed.index <= originIndex) this.#take(position.index, [], 0);
      const govern = gapOf({ path, index: replica.lastIndex, origin, originIndex });
      if (this.#proposed.index <= originIndex || !this.#propose({ govern }, 0, 0)) return;
    }
  }

  /**
   * Whether the cursor would pass a move to or from a group. Watchers get their positions from the
   * cursors, and a group keeps none of the history before a zone came to it.
   */
  #passesMove(index: number): boolean {
    if (this.#selection === undefined) return false;
    const { origin, replica } = this.#options;
    return replica.tree.zonesInForce.some(({ home, moved }) => {
      if (moved === undefined || (home !== origin && moved.from !== origin)) return false;
      const point = home === origin ? moved.since + 1 : moved.index;
      return this.#proposed.index < point && point <= index;
    });
  }

  /** Proposes transactions in as many entries as their keys need. The first bears the cost. */
  #takeApart(
    to: number,
    transactions: readonly ITransaction[],
    costBytes: number,
    traces: readonly TracedChange[] = [],
  ): void {
    const runs = splitAtRewrites(this.#options.replica.tree, transactions);
    for (const [at, run] of runs.entries()) {
      const isLast = at === runs.length - 1;
      const end = isLast ? to : (run.at(-1)?.index ?? to);
      this.#take(end, run, at === 0 ? costBytes : 0, isLast ? traces : []);
      if (this.#proposed.index !== end) return;
    }
  }

  #take(
    to: number,
    transactions: readonly ITransaction[],
    costBytes: number,
    traces: readonly TracedChange[] = [],
    range?: IRangePart,
  ): void {
    const { origin, replica } = this.#options;
    const { incarnation, index: from } = this.#proposed;
    if (isTooCostly(replica, transactions)) {
      this.#needsCopy = true;
      this.#drop("a transaction is too large for the memory of this cluster's smallest member");
      return;
    }
    const part = range && { ...range, ...this.#deletionBound };
    const applyRemote = { origin, incarnation, from, to, transactions, range: part };
    const large =
      hasLongPath(range?.nodes ?? []) || transactions.some(({ changes }) => hasLongPath(changes));
    const pathsHeap = range === undefined ? worstHeapIn(transactions) : 0;
    if (!this.#propose({ applyRemote, large }, to, costBytes, pathsHeap)) return;
    this.#proposed = { index: to, incarnation };
    replica.traced?.arrived(this.#unapplied.at(-1)?.logIndex ?? 0, traces);
  }

  /** `pathsHeap` bounds the heap of the changes apart from their content, or is 0 if unknown. */
  #propose(operation: PulledCommand, to: number, costBytes: number, pathsHeap = 0): boolean {
    const { replica, clock } = this.#options;
    if (costBytes > 0 && this.#options.isExhausted?.() === true)
      return this.#drop("a member of this region is out of disk space or memory");
    const timeMs = Math.floor(clock.wallMs());
    const bytes = Command.encode({ timeMs, ...rulesFor(operation), ...operation });
    const heapBytesMax = pathsHeap && pathsHeap + heapPerEncodedByte * bytes.byteLength;
    const logIndex = replica.proposeBytes(bytes, heapBytesMax || undefined);
    if (logIndex === undefined) {
      // The leader was deposed or has too much uncommitted data. Resume from here after a pause.
      return this.#drop("the region's log is not accepting entries");
    }
    invariant(
      replica.soft.term === this.#term,
      "a puller proposes only in the term in which it started",
    );
    const lastIndex = this.#unapplied.at(-1)?.logIndex ?? 0;
    invariant(logIndex > lastIndex, "pulled changes enter the log in order");
    this.#unapplied.push({ logIndex, to, costBytes, bytes: costBytes, atMs: clock.nowMs() });
    return true;
  }

  #drop(reason: string): false {
    this.#hasDropped = true;
    this.#follower.restart(reason);
    return false;
  }

  /** Age of the producer's own view, since the producer may be a follower. */
  #producerAgeMs(ages: readonly { readonly origin: string; readonly ageMs: number }[]): number {
    return ages.find((age) => age.origin === this.#options.origin)?.ageMs ?? Infinity;
  }
}

/** Whether transactions, which their home could apply, take more heap than a command has here. */
function isTooCostly({ proposals }: Replica, transactions: readonly ITransaction[]): boolean {
  const count = { znodes: 0, pathLength: 0 };
  for (const { changes } of transactions) {
    count.znodes += changes.length;
    for (const { path } of changes) count.pathLength += path.length;
  }
  const heapBytes = heapOfChanges(count);
  return heapBytes > harmlessBytes && heapBytes > proposals.commandBytes;
}

/** The most heap that the changes of transactions can take, apart from their content. */
function worstHeapIn(transactions: readonly ITransaction[]): number {
  let bytes = 0;
  for (const { changes } of transactions)
    for (const { path } of changes) bytes += worstHeapOfPaths(path.length);
  return bytes;
}
