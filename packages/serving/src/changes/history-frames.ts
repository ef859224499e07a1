import {
  type EdgeConsumer,
  type HistoryEntry,
  isAsked,
  selectedBy,
  type Transaction,
} from "@meridian/tree";
import type { IOpenChanges } from "@meridian/wire";
import type { ChangePacker, FrameContent } from "./change-packer.ts";
import type { ServingNode } from "../serving-node.ts";
import type { Bookmarks } from "./bookmarks.ts";
import { copyNotice } from "./copy-notice.ts";
import { edgeOf, withinEdge } from "./edge-filter.ts";
import { costOf, isApart } from "./frame-sizes.ts";
import type { OversizedChanges } from "./oversized-changes.ts";
import type { StreamAccess } from "./stream-access.ts";
import type { Refusal } from "../refusal.ts";
import type { TracedChange } from "../traces/traces.ts";

/**
 * While another region lags by more than this many indexes, a frame that has reached
 * `frameBytesMin` ends at the next aligned index (see `isApart`). Regions that resume from
 * different indexes therefore soon receive identical frames, which are encoded only once.
 */
const backlogIndexes = 256;
const frameBytesMin = 16 * 1024;

/** What the consumers of a node share to make frames. */
interface Packing {
  readonly packer: ChangePacker;
  readonly oversized: OversizedChanges;
}

/** The transactions after index `from`, up to index `to`. */
interface Batch {
  readonly from: number;
  readonly to: number;
  readonly indexes: readonly number[];
  readonly costBytes: number;
  /** Whether consumers with the same filter share this batch. */
  readonly isShared: boolean;
}

/** Changes for one frame. */
export interface NextTransactions {
  /** The index up to which the history has been read. */
  readonly to: number;
  readonly content: FrameContent;
  readonly costBytes: number;
  /** The changes that belong to recorded traces. */
  readonly traces: readonly TracedChange[];
}

/** Turns a node's history into the frames for one consumer: it filters, cuts and packs them. */
export class HistoryFrames {
  /** Whether the consumer is in another region and reads packed frames. */
  readonly isFar: boolean;
  readonly #feed: Packing;
  readonly #member: ServingNode;
  readonly #open: IOpenChanges;
  readonly #bookmarks: Bookmarks;
  /** The edge's details; undefined unless the consumer is an edge. */
  readonly #edge: EdgeConsumer | undefined;
  /** The test for the paths that a consuming cluster stores, and the key of that selection. */
  readonly #selected: { readonly has: (path: string) => boolean; readonly key: string } | undefined;

  constructor(feed: Packing, member: ServingNode, open: IOpenChanges, bookmarks: Bookmarks) {
    const { selection } = open;
    this.isFar = open.unpacks && open.region !== member.place.region;
    this.#feed = feed;
    this.#member = member;
    this.#open = open;
    this.#bookmarks = bookmarks;
    this.#edge = edgeOf(open);
    this.#selected = selection && { has: selectedBy(selection), key: JSON.stringify(selection) };
  }

  /**
   * Reads the transactions for one frame, from at most one part of the history. The cost is zero if
   * no change passes the filter. Returns undefined if the consumer needs a snapshot. All
   * transactions of one local index stay together, because a cursor cannot point between them.
   */
  next(
    access: StreamAccess,
    from: number,
    bytesMax: number,
  ): NextTransactions | Refusal | undefined {
    const indexes: number[] = [];
    const { tree } = this.#member;
    const history = tree.changesSince(from);
    if (history.outcome !== "continue") return undefined;
    const [entries, isWhole] = this.#lessWithheld(history.transactions, from, access);
    const transactions: Transaction[] = [];
    let costBytes = 0;
    let read = from;
    let isShared = isWhole;
    let isAll = history.next === undefined;
    const evenBytes = this.#isBacklog(from) ? Math.min(frameBytesMin, bytesMax) : bytesMax;
    for (const { index, transaction } of entries) {
      if (index !== read && costBytes >= (isApart(read, index) ? evenBytes : bytesMax)) {
        isAll = false;
        break;
      }
      read = index;
      const asked = this.#filter(transaction);
      const passed = asked ? access.pass(tree, asked) : copyNotice(tree, transaction, this.#open);
      // The key includes the region, and residency treats all callers in a region alike.
      isShared &&= passed === asked || (access.seesAll(tree) && asked !== undefined);
      if (passed === undefined) continue;
      if ("code" in passed) return passed;
      indexes.push(index);
      costBytes += costOf(passed);
      transactions.push(passed);
    }
    const to = isAll ? tree.appliedIndex : read;
    if (costBytes === 0) return { to, content: {}, costBytes, traces: [] };
    return this.#pack(access, transactions, { from, to, indexes, costBytes, isShared });
  }

  /** What another cluster is sent of some history, and whether that is the same for all regions. */
  #lessWithheld(
    entries: readonly HistoryEntry[],
    from: number,
    { region }: StreamAccess,
  ): readonly [readonly HistoryEntry[], boolean] {
    const admissions = this.#member.tree.ranges.admissionsAfter(from);
    if (admissions === undefined || !this.#open.ownOnly) return [entries, true];
    const due = entries.map(({ index, transaction }) => {
      return { index, transaction: admissions.lessWithheld(region, index, transaction) };
    });
    return [due, false];
  }

  /** Packs the transactions at `indexes` into a frame's content; undefined if they do not fit. */
  #pack(
    { identities }: StreamAccess,
    transactions: readonly Transaction[],
    { from, to, indexes, costBytes, isShared }: Batch,
  ): NextTransactions | undefined {
    const { packer, oversized } = this.#feed;
    const following = { open: this.#open, identities };
    const end = { costBytes, index: indexes.at(-1) ?? from };
    if (oversized.detect(following, transactions, end)) return undefined;
    const isBackup = this.#open.takesInventory;
    const content =
      isShared && !isBackup
        ? packer.transactions(this.#keyOf(from, to), transactions, costBytes, this.isFar)
        : packer.unshared(transactions, isBackup);
    return { to, content, costBytes, traces: this.#tracesOf(from, indexes) };
  }

  #isBacklog(from: number): boolean {
    return this.isFar && this.#member.tree.appliedIndex - from > backlogIndexes;
  }

  /** The cache key for this consumer's changes between two indexes. */
  #keyOf(from: number, to: number): string {
    const { ownOnly, prefixes, region } = this.#open;
    const { tree } = this.#member;
    const within = tree.isRestricted ? region : "";
    const edge = tree.sparesEdges ? this.#edge : prefixes.length > 0 && this.#edge !== undefined;
    // A path may contain spaces and commas.
    return (
      JSON.stringify([ownOnly, from, to, prefixes, within, edge]) + (this.#selected?.key ?? "")
    );
  }

  /** The changes after index `from` that belong to recorded traces. */
  #tracesOf(from: number, indexes: readonly number[]): readonly TracedChange[] {
    const traces = this.#member.tracedSince?.(from, this.#open.ownOnly) ?? [];
    return traces.length === 0 ? traces : traces.filter(({ index }) => indexes.includes(index));
  }

  #filter(transaction: Transaction): Transaction | undefined {
    const { ownOnly, prefixes } = this.#open;
    if (ownOnly && transaction.origin !== this.#member.place.cluster) {
      if (this.#member.tree.asksAcks) this.#bookmarks.isAwaited ||= this.#isAwaiting(transaction);
      return undefined;
    }
    const { tree } = this.#member;
    const permitted = this.#edge ? withinEdge(tree, transaction, this.#edge) : transaction;
    const selected = this.#selected;
    if (permitted === undefined || (prefixes.length === 0 && !selected)) return permitted;
    if (permitted.changes.length === 0) return permitted;
    const filter = { prefixes, edge: this.#edge };
    const changes = permitted.changes.filter(({ path }) => {
      return selected?.has(path) !== false && isAsked(filter, path);
    });
    return changes.length === 0 ? undefined : { ...permitted, changes };
  }

  /** Whether the consumer's region acknowledges a transaction only after it is replicated here. */
  #isAwaiting({ origin, changes }: Transaction): boolean {
    const { tree } = this.#member;
    if (origin !== this.#open.region) return false;
    return changes.some(({ path }) => tree.ownership(path).zone.acks !== undefined);
  }
}
