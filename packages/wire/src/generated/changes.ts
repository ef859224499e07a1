/* oxlint-disable */
// Generated from protos/meridian/v1/changes.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader } from "protobufjs/minimal.js";
import type { Writer } from "../writer.ts";
import { EMPTY, codec, readNested, readString } from "../codec.ts";
import type { Codec, Encodable, Method } from "../codec.ts";
import { readUint64 } from "../integers.ts";
import {
  readNumbering,
  readPosition,
  readSettleMark,
  type INumbering,
  type IPosition,
  type ISettleMark,
  writeNumbering,
  writePosition,
  writeSettleMark,
} from "./common.ts";
import {
  readLack,
  readLoss,
  readRangePart,
  readSeedRemote,
  readTransaction,
  type ILack,
  type ILoss,
  type IRangePart,
  type ISeedRemote,
  type ITransaction,
  writeLack,
  writeLoss,
  writeRangePart,
  writeSeedRemote,
  writeTransaction,
} from "./log.ts";

/** The outcome of opening a stream. */
export const OpenOutcome = {
  /** Never sent. */
  UNSPECIFIED: 0,
  /** The stream continues from the requested position. */
  CONTINUE: 1,
  /** The position is too old. A snapshot follows, and then the later changes. */
  COMPACTED: 2,
  /** The position belongs to an abandoned history. Reopen the stream from `fork`, or from index 0. */
  FORKED: 3,
  /**
   * Another cluster owns the prefixes, or the position belongs to a cluster other than the
   * producer.
   */
  MOVED: 4,
  /** The consumer is not allowed to follow these changes. */
  DENIED: 5,
  /** A snapshot would not reflect `after` yet. Try again, or try another member. */
  BEHIND: 6,
} as const;
/** A value of OpenOutcome. Decoded fields may contain other values from newer senders. */
export type OpenOutcome = (typeof OpenOutcome)[keyof typeof OpenOutcome];

/** A frame from the consumer to the producer. */
export interface IFollowFrame {
  /** Opens the stream. Set only in the first frame. */
  readonly open: IOpenChanges | undefined;
  /** Flow control credit: the number of additional bytes of changes that the producer may send. */
  readonly creditBytes: number;
  /** The consumer's monotonic clock in milliseconds. The producer echoes it in later bookmarks. */
  readonly sentAtMs: number;
  /** The subtrees read since the last report. Sent only by edges that mirror part of the tree. */
  readonly reads: readonly IPartReads[];
  /** Reports that the consumer has caught up after a snapshot, which the producer may now release. */
  readonly releasesCopy: boolean;
  /** Asks for the next parts of ranges. Only the platform's own clusters may. */
  readonly ranges: readonly IRangeRequest[];
  /** How far the consumer has committed the stream, if its region serves strict reads. */
  readonly committed: ISettleMark | undefined;
}
/** Codec of FollowFrame. */
export const FollowFrame: Codec<IFollowFrame> = codec(
  "FollowFrame",
  writeFollowFrame,
  readFollowFrame,
);

export function writeFollowFrame(m: Encodable<IFollowFrame>, w: Writer): void {
  if (m.open !== undefined) {
    const start = w.begin(10);
    writeOpenChanges(m.open, w);
    w.end(start);
  }
  if (m.creditBytes !== undefined && m.creditBytes !== 0) {
    w.uint64(16, m.creditBytes);
  }
  if (m.sentAtMs !== undefined && m.sentAtMs !== 0) {
    w.uint64(24, m.sentAtMs);
  }
  if (m.reads !== undefined)
    for (const item of m.reads) {
      const start = w.begin(34);
      writePartReads(item, w);
      w.end(start);
    }
  if (m.releasesCopy !== undefined && m.releasesCopy !== false) {
    w.bool(40, m.releasesCopy);
  }
  if (m.ranges !== undefined)
    for (const item of m.ranges) {
      const start = w.begin(50);
      writeRangeRequest(item, w);
      w.end(start);
    }
  if (m.committed !== undefined) {
    const start = w.begin(58);
    writeSettleMark(m.committed, w);
    w.end(start);
  }
}

export function readFollowFrame(r: Reader): IFollowFrame {
  let openValue: IOpenChanges | undefined;
  let creditBytesValue = 0;
  let sentAtMsValue = 0;
  const readsValue: IPartReads[] = [];
  let releasesCopyValue = false;
  const rangesValue: IRangeRequest[] = [];
  let committedValue: ISettleMark | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        openValue = readNested(r, readOpenChanges);
        break;
      case 16:
        creditBytesValue = readUint64(r);
        break;
      case 24:
        sentAtMsValue = readUint64(r);
        break;
      case 34:
        readsValue.push(readNested(r, readPartReads));
        break;
      case 40:
        releasesCopyValue = r.uint32() !== 0;
        break;
      case 50:
        rangesValue.push(readNested(r, readRangeRequest));
        break;
      case 58:
        committedValue = readNested(r, readSettleMark);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    open: openValue,
    creditBytes: creditBytesValue,
    sentAtMs: sentAtMsValue,
    reads: readsValue,
    releasesCopy: releasesCopyValue,
    ranges: rangesValue,
    committed: committedValue,
  };
}

/** How often a subtree is read. */
export interface IPartReads {
  /** Root of the subtree. */
  readonly path: string;
  /** Number of reads, with older reads weighted less. */
  readonly reads: number;
}
/** Codec of PartReads. */
export const PartReads: Codec<IPartReads> = codec("PartReads", writePartReads, readPartReads);

export function writePartReads(m: Encodable<IPartReads>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.reads !== undefined && m.reads !== 0) {
    w.uint64(16, m.reads);
  }
}

export function readPartReads(r: Reader): IPartReads {
  let pathValue = "";
  let readsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        readsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, reads: readsValue };
}

/** Selects the changes to stream, and the position to start from. */
export interface IOpenChanges {
  /** Name of the consumer, shown on status pages: a cluster, an edge or a user. */
  readonly consumer: string;
  /** Region of the consumer, used to enforce residency. */
  readonly region: string;
  /**
   * Position in the producing cluster to resume after. With index 0, the stream starts with a full
   * snapshot.
   */
  readonly from: IPosition | undefined;
  /** Streams only the changes that originated in the producing cluster, not those it replicated. */
  readonly ownOnly: boolean;
  /** Streams only paths at or below one of these prefixes. If empty, streams all paths. */
  readonly prefixes: readonly string[];
  /** Whether the consumer supports `ChangeFrame.packed`. */
  readonly unpacks: boolean;
  /** Whether the consumer mirrors only the most frequently read subtrees. */
  readonly chooses: boolean;
  /**
   * Set by edges that support the `edge` zone policy. An edge that omits it is sent a new snapshot
   * when it must hold less data.
   */
  readonly edge: IEdgeParts | undefined;
  /**
   * Omits znodes whose access control lists hide them from the caller. If false, the stream is
   * complete: servers and admins receive such znodes, and any other caller's stream ends with
   * PERMISSION_DENIED at the first one.
   */
  readonly skipsHidden: boolean;
  /** Whether the consumer is taking a backup, and reads `ChangeFrame.inventory`. */
  readonly takesInventory: boolean;
  /** Asks the producer to keep a snapshot, and the changes after it, if the stream is lost. */
  readonly resumesCopies: boolean;
  /** The kept snapshot that the consumer is reading, or catching up from: its `SeedRemote.copy`. */
  readonly copy: string;
  /**
   * How many parts of that snapshot the consumer has; 0 once it has all. If the producer no longer
   * has the next part, it sends a new snapshot, whose first part has an empty `after_path`.
   */
  readonly copiedParts: number;
  /** The zones that a consuming cluster stores. If unset, it stores all. */
  readonly selection: IZoneSelection | undefined;
  /**
   * Positions that a snapshot must reflect. Those of abandoned histories, and of clusters that the
   * producer does not follow, are ignored.
   */
  readonly after: readonly IPosition[];
  /** Set by a region that takes STALE in place of a snapshot with part of a third region's resync. */
  readonly needsWhole: boolean;
}
/** Codec of OpenChanges. */
export const OpenChanges: Codec<IOpenChanges> = codec(
  "OpenChanges",
  writeOpenChanges,
  readOpenChanges,
);

export function writeOpenChanges(m: Encodable<IOpenChanges>, w: Writer): void {
  if (m.consumer !== undefined && m.consumer !== "") {
    w.string(10, m.consumer);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(18, m.region);
  }
  if (m.from !== undefined) {
    const start = w.begin(26);
    writePosition(m.from, w);
    w.end(start);
  }
  if (m.ownOnly !== undefined && m.ownOnly !== false) {
    w.bool(32, m.ownOnly);
  }
  if (m.prefixes !== undefined)
    for (const item of m.prefixes) {
      w.string(42, item);
    }
  if (m.unpacks !== undefined && m.unpacks !== false) {
    w.bool(48, m.unpacks);
  }
  if (m.chooses !== undefined && m.chooses !== false) {
    w.bool(56, m.chooses);
  }
  if (m.edge !== undefined) {
    const start = w.begin(66);
    writeEdgeParts(m.edge, w);
    w.end(start);
  }
  if (m.skipsHidden !== undefined && m.skipsHidden !== false) {
    w.bool(72, m.skipsHidden);
  }
  if (m.takesInventory !== undefined && m.takesInventory !== false) {
    w.bool(80, m.takesInventory);
  }
  if (m.resumesCopies !== undefined && m.resumesCopies !== false) {
    w.bool(88, m.resumesCopies);
  }
  if (m.copy !== undefined && m.copy !== "") {
    w.string(98, m.copy);
  }
  if (m.copiedParts !== undefined && m.copiedParts !== 0) {
    w.uint64(104, m.copiedParts);
  }
  if (m.selection !== undefined) {
    const start = w.begin(114);
    writeZoneSelection(m.selection, w);
    w.end(start);
  }
  if (m.after !== undefined)
    for (const item of m.after) {
      const start = w.begin(122);
      writePosition(item, w);
      w.end(start);
    }
  if (m.needsWhole !== undefined && m.needsWhole !== false) {
    w.bool(160, m.needsWhole);
  }
}

export function readOpenChanges(r: Reader): IOpenChanges {
  let consumerValue = "";
  let regionValue = "";
  let fromValue: IPosition | undefined;
  let ownOnlyValue = false;
  const prefixesValue: string[] = [];
  let unpacksValue = false;
  let choosesValue = false;
  let edgeValue: IEdgeParts | undefined;
  let skipsHiddenValue = false;
  let takesInventoryValue = false;
  let resumesCopiesValue = false;
  let copyValue = "";
  let copiedPartsValue = 0;
  let selectionValue: IZoneSelection | undefined;
  const afterValue: IPosition[] = [];
  let needsWholeValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        consumerValue = readString(r);
        break;
      case 18:
        regionValue = readString(r);
        break;
      case 26:
        fromValue = readNested(r, readPosition);
        break;
      case 32:
        ownOnlyValue = r.uint32() !== 0;
        break;
      case 42:
        prefixesValue.push(readString(r));
        break;
      case 48:
        unpacksValue = r.uint32() !== 0;
        break;
      case 56:
        choosesValue = r.uint32() !== 0;
        break;
      case 66:
        edgeValue = readNested(r, readEdgeParts);
        break;
      case 72:
        skipsHiddenValue = r.uint32() !== 0;
        break;
      case 80:
        takesInventoryValue = r.uint32() !== 0;
        break;
      case 88:
        resumesCopiesValue = r.uint32() !== 0;
        break;
      case 98:
        copyValue = readString(r);
        break;
      case 104:
        copiedPartsValue = readUint64(r);
        break;
      case 114:
        selectionValue = readNested(r, readZoneSelection);
        break;
      case 122:
        afterValue.push(readNested(r, readPosition));
        break;
      case 160:
        needsWholeValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    consumer: consumerValue,
    region: regionValue,
    from: fromValue,
    ownOnly: ownOnlyValue,
    prefixes: prefixesValue,
    unpacks: unpacksValue,
    chooses: choosesValue,
    edge: edgeValue,
    skipsHidden: skipsHiddenValue,
    takesInventory: takesInventoryValue,
    resumesCopies: resumesCopiesValue,
    copy: copyValue,
    copiedParts: copiedPartsValue,
    selection: selectionValue,
    after: afterValue,
    needsWhole: needsWholeValue,
  };
}

/** The parts of `on-demand` zones that an edge mirrors. */
export interface IEdgeParts {
  /** Roots of the copied subtrees. */
  readonly paths: readonly string[];
}
/** Codec of EdgeParts. */
export const EdgeParts: Codec<IEdgeParts> = codec("EdgeParts", writeEdgeParts, readEdgeParts);

export function writeEdgeParts(m: Encodable<IEdgeParts>, w: Writer): void {
  if (m.paths !== undefined)
    for (const item of m.paths) {
      w.string(10, item);
    }
}

export function readEdgeParts(r: Reader): IEdgeParts {
  const pathsValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathsValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { paths: pathsValue };
}

/** A frame from the producer to the consumer. */
export interface IChangeFrame {
  /** The response to `open`. Set only in the first frame. */
  readonly opened: IOpened | undefined;
  /** Part of the snapshot that follows COMPACTED. */
  readonly seed: ISeedRemote | undefined;
  /** Changes as whole transactions, in order. */
  readonly transactions: readonly ITransaction[];
  /** The stream's progress. Sent several times a second, even if nothing changes. */
  readonly bookmark: IBookmark | undefined;
  /** Credit that this frame has consumed. The consumer returns it after processing the frame. */
  readonly costBytes: number;
  /**
   * Replaces `seed` and `transactions` between regions: an encoded ChangeFrame with only those
   * fields, compressed with deflate.
   */
  readonly packed: Uint8Array;
  /** The changes up to the bookmark that belong to recorded traces. */
  readonly traces: readonly ITracedChange[];
  /**
   * The current inventory. Sent before the first change, and whenever it changes. Without
   * `takes_inventory` it has only `withheld`, and is first sent when the stream omits a zone.
   */
  readonly inventory: IInventory | undefined;
  /** A requested part of a range, as it is at the bookmark's position. */
  readonly range: IRangePart | undefined;
  /** For a cluster: the producer's numbering, ahead of the changes that depend on it. */
  readonly numbering: INumbering | undefined;
  /** For clusters and edges, how far each zone with local strict reads is settled. */
  readonly settled: readonly ISettleMark[];
  /**
   * For a client, with `seed` or `transactions`: the new version of the producer's zone table, or 0
   * if the table has not changed.
   */
  readonly zonesVersion: number;
}
/** Codec of ChangeFrame. */
export const ChangeFrame: Codec<IChangeFrame> = codec(
  "ChangeFrame",
  writeChangeFrame,
  readChangeFrame,
);

export function writeChangeFrame(m: Encodable<IChangeFrame>, w: Writer): void {
  if (m.opened !== undefined) {
    const start = w.begin(10);
    writeOpened(m.opened, w);
    w.end(start);
  }
  if (m.seed !== undefined) {
    const start = w.begin(18);
    writeSeedRemote(m.seed, w);
    w.end(start);
  }
  if (m.transactions !== undefined)
    for (const item of m.transactions) {
      const start = w.begin(26);
      writeTransaction(item, w);
      w.end(start);
    }
  if (m.bookmark !== undefined) {
    const start = w.begin(34);
    writeBookmark(m.bookmark, w);
    w.end(start);
  }
  if (m.costBytes !== undefined && m.costBytes !== 0) {
    w.uint64(40, m.costBytes);
  }
  if (m.packed !== undefined && m.packed.length > 0) {
    w.bytes(50, m.packed);
  }
  if (m.traces !== undefined)
    for (const item of m.traces) {
      const start = w.begin(58);
      writeTracedChange(item, w);
      w.end(start);
    }
  if (m.inventory !== undefined) {
    const start = w.begin(66);
    writeInventory(m.inventory, w);
    w.end(start);
  }
  if (m.range !== undefined) {
    const start = w.begin(74);
    writeRangePart(m.range, w);
    w.end(start);
  }
  if (m.numbering !== undefined) {
    const start = w.begin(82);
    writeNumbering(m.numbering, w);
    w.end(start);
  }
  if (m.settled !== undefined)
    for (const item of m.settled) {
      const start = w.begin(90);
      writeSettleMark(item, w);
      w.end(start);
    }
  if (m.zonesVersion !== undefined && m.zonesVersion !== 0) {
    w.uint32(96, m.zonesVersion);
  }
}

export function readChangeFrame(r: Reader): IChangeFrame {
  let openedValue: IOpened | undefined;
  let seedValue: ISeedRemote | undefined;
  const transactionsValue: ITransaction[] = [];
  let bookmarkValue: IBookmark | undefined;
  let costBytesValue = 0;
  let packedValue: Uint8Array = EMPTY;
  const tracesValue: ITracedChange[] = [];
  let inventoryValue: IInventory | undefined;
  let rangeValue: IRangePart | undefined;
  let numberingValue: INumbering | undefined;
  const settledValue: ISettleMark[] = [];
  let zonesVersionValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        openedValue = readNested(r, readOpened);
        break;
      case 18:
        seedValue = readNested(r, readSeedRemote);
        break;
      case 26:
        transactionsValue.push(readNested(r, readTransaction));
        break;
      case 34:
        bookmarkValue = readNested(r, readBookmark);
        break;
      case 40:
        costBytesValue = readUint64(r);
        break;
      case 50:
        packedValue = r.bytes();
        break;
      case 58:
        tracesValue.push(readNested(r, readTracedChange));
        break;
      case 66:
        inventoryValue = readNested(r, readInventory);
        break;
      case 74:
        rangeValue = readNested(r, readRangePart);
        break;
      case 82:
        numberingValue = readNested(r, readNumbering);
        break;
      case 90:
        settledValue.push(readNested(r, readSettleMark));
        break;
      case 96:
        zonesVersionValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    opened: openedValue,
    seed: seedValue,
    transactions: transactionsValue,
    bookmark: bookmarkValue,
    costBytes: costBytesValue,
    packed: packedValue,
    traces: tracesValue,
    inventory: inventoryValue,
    range: rangeValue,
    numbering: numberingValue,
    settled: settledValue,
    zonesVersion: zonesVersionValue,
  };
}

/** The information that a backup needs in addition to the changes. */
export interface IInventory {
  /** All parts of the followed paths that the stream currently omits. */
  readonly withheld: readonly IWithheld[];
  /** The producer's position in its own history, and in that of each cluster that it mirrors. */
  readonly reached: readonly IPosition[];
  /** Entries of the conflict journal that this stream has not sent yet, oldest first. */
  readonly losses: readonly ILoss[];
  /** The jumps of the doors' revisions, for each of those clusters that has any. */
  readonly numberings: readonly INumbering[];
  /**
   * The producer's time and ages when the stream opened, which are those of its snapshot. Only in
   * the first inventory of a stream.
   */
  readonly opened: IBookmark | undefined;
}
/** Codec of Inventory. */
export const Inventory: Codec<IInventory> = codec("Inventory", writeInventory, readInventory);

export function writeInventory(m: Encodable<IInventory>, w: Writer): void {
  if (m.withheld !== undefined)
    for (const item of m.withheld) {
      const start = w.begin(10);
      writeWithheld(item, w);
      w.end(start);
    }
  if (m.reached !== undefined)
    for (const item of m.reached) {
      const start = w.begin(18);
      writePosition(item, w);
      w.end(start);
    }
  if (m.losses !== undefined)
    for (const item of m.losses) {
      const start = w.begin(26);
      writeLoss(item, w);
      w.end(start);
    }
  if (m.numberings !== undefined)
    for (const item of m.numberings) {
      const start = w.begin(34);
      writeNumbering(item, w);
      w.end(start);
    }
  if (m.opened !== undefined) {
    const start = w.begin(42);
    writeBookmark(m.opened, w);
    w.end(start);
  }
}

export function readInventory(r: Reader): IInventory {
  const withheldValue: IWithheld[] = [];
  const reachedValue: IPosition[] = [];
  const lossesValue: ILoss[] = [];
  const numberingsValue: INumbering[] = [];
  let openedValue: IBookmark | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        withheldValue.push(readNested(r, readWithheld));
        break;
      case 18:
        reachedValue.push(readNested(r, readPosition));
        break;
      case 26:
        lossesValue.push(readNested(r, readLoss));
        break;
      case 34:
        numberingsValue.push(readNested(r, readNumbering));
        break;
      case 42:
        openedValue = readNested(r, readBookmark);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    withheld: withheldValue,
    reached: reachedValue,
    losses: lossesValue,
    numberings: numberingsValue,
    opened: openedValue,
  };
}

/** A zone that a stream omits. */
export interface IWithheld {
  /** Root of the zone, or the followed path if it is inside the zone. */
  readonly path: string;
  /**
   * Why the zone is omitted. "residency": the producer's region may not hold it. "caller": the
   * caller's region may not hold it. "tier": the global tier holds only strict zones. "uncopied":
   * the producer has not mirrored the zone's home yet. "group": the producer does not store this
   * zone of a group. "edge": the producer is an edge that does not mirror it. "resync", for a
   * backup: the producer has had to copy the zone anew, and the changes that follow omit writes.
   */
  readonly cause: string;
  /** Cluster that owns the zone; empty for an eventual zone. */
  readonly home: string;
  /** Regions that may hold the zone, or empty for all. */
  readonly residency: readonly string[];
}
/** Codec of Withheld. */
export const Withheld: Codec<IWithheld> = codec("Withheld", writeWithheld, readWithheld);

export function writeWithheld(m: Encodable<IWithheld>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.cause !== undefined && m.cause !== "") {
    w.string(18, m.cause);
  }
  if (m.home !== undefined && m.home !== "") {
    w.string(26, m.home);
  }
  if (m.residency !== undefined)
    for (const item of m.residency) {
      w.string(34, item);
    }
}

export function readWithheld(r: Reader): IWithheld {
  let pathValue = "";
  let causeValue = "";
  let homeValue = "";
  const residencyValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        causeValue = readString(r);
        break;
      case 26:
        homeValue = readString(r);
        break;
      case 34:
        residencyValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, cause: causeValue, home: homeValue, residency: residencyValue };
}

/** A change that belongs to a recorded trace. */
export interface ITracedChange {
  /** Log index of the change in the producing cluster. */
  readonly index: number;
  /** W3C trace context, in the format of the `traceparent` header. */
  readonly traceparent: string;
}
/** Codec of TracedChange. */
export const TracedChange: Codec<ITracedChange> = codec(
  "TracedChange",
  writeTracedChange,
  readTracedChange,
);

export function writeTracedChange(m: Encodable<ITracedChange>, w: Writer): void {
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(8, m.index);
  }
  if (m.traceparent !== undefined && m.traceparent !== "") {
    w.string(18, m.traceparent);
  }
}

export function readTracedChange(r: Reader): ITracedChange {
  let indexValue = 0;
  let traceparentValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        indexValue = readUint64(r);
        break;
      case 18:
        traceparentValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { index: indexValue, traceparent: traceparentValue };
}

/** The response to `open`. */
export interface IOpened {
  /** The outcome of opening the stream. */
  readonly outcome: number;
  /** The producer's current position. */
  readonly position: IPosition | undefined;
  /**
   * For FORKED, the last position that both histories share. For MOVED, `cluster` names the cluster
   * to follow instead. For BEHIND, the position that the producer has not reached.
   */
  readonly fork: IPosition | undefined;
  /**
   * The most frequently read subtrees across all edges. Sent only to edges that mirror part of the
   * tree.
   */
  readonly popular: readonly IPartReads[];
}
/** Codec of Opened. */
export const Opened: Codec<IOpened> = codec("Opened", writeOpened, readOpened);

export function writeOpened(m: Encodable<IOpened>, w: Writer): void {
  if (m.outcome !== undefined && m.outcome !== 0) {
    w.uint32(8, m.outcome);
  }
  if (m.position !== undefined) {
    const start = w.begin(18);
    writePosition(m.position, w);
    w.end(start);
  }
  if (m.fork !== undefined) {
    const start = w.begin(26);
    writePosition(m.fork, w);
    w.end(start);
  }
  if (m.popular !== undefined)
    for (const item of m.popular) {
      const start = w.begin(34);
      writePartReads(item, w);
      w.end(start);
    }
}

export function readOpened(r: Reader): IOpened {
  let outcomeValue = 0;
  let positionValue: IPosition | undefined;
  let forkValue: IPosition | undefined;
  const popularValue: IPartReads[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        outcomeValue = r.uint32();
        break;
      case 18:
        positionValue = readNested(r, readPosition);
        break;
      case 26:
        forkValue = readNested(r, readPosition);
        break;
      case 34:
        popularValue.push(readNested(r, readPartReads));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { outcome: outcomeValue, position: positionValue, fork: forkValue, popular: popularValue };
}

/** Confirms that all changes up to a position have been sent. */
export interface IBookmark {
  /** The confirmed position in the producing cluster. */
  readonly position: IPosition | undefined;
  /**
   * The latest `sent_at_ms` that the producer has received, or 0 if this bookmark reports only the
   * position.
   */
  readonly echoMs: number;
  /** Time since the producer received that `sent_at_ms`, in milliseconds. */
  readonly heldMs: number;
  /** Staleness of the producer's mirrors of other clusters. */
  readonly ages: readonly IOriginAge[];
  /**
   * How far the producer has replicated each cluster. All changes that the producer wrote before
   * reaching these positions have been sent. Sent periodically, and only to regions.
   */
  readonly seen: readonly IPosition[];
  /**
   * Milliseconds since the producer last confirmed a quorum, whether or not it has applied all
   * entries; 0 if unknown. Sent only from the global tier to regions.
   */
  readonly quorumAgeMs: number;
  /**
   * 1 + the version of the producer's zone table, which decides what it has kept of the changes up
   * to `seen`. Sent with the ages to a consumer with `own_only`.
   */
  readonly zonesSeen: number;
  /** For an edge: the ranges that the producer lacks, or has lacked since the last bookmark. */
  readonly lacks: readonly ILack[];
  /** Whether the producer has yet to copy eventual data, and so still needs all tombstones. */
  readonly isMerging: boolean;
  /** Sent with the first `seen` under each table, if a zone asks for acknowledgements. */
  readonly recentChanges: IRecentChanges | undefined;
  /**
   * For a cluster: the epoch of a zone table that it needs before it passes `position`, because a
   * range has since returned to the producer, or is withheld from a region.
   */
  readonly neededEpoch: number;
  /** For a cluster: the producer's leader, if that is in another region than the producer. */
  readonly leader: string;
  /** For clusters and edges: the gaps before `position` that this stream has not named yet. */
  readonly gaps: readonly IBackendGap[];
  /**
   * For a backup: the producer's clock when it measured `ages`, in milliseconds since 1970. 0 for
   * other consumers.
   */
  readonly timeMs: number;
}
/** Codec of Bookmark. */
export const Bookmark: Codec<IBookmark> = codec("Bookmark", writeBookmark, readBookmark);

export function writeBookmark(m: Encodable<IBookmark>, w: Writer): void {
  if (m.position !== undefined) {
    const start = w.begin(10);
    writePosition(m.position, w);
    w.end(start);
  }
  if (m.echoMs !== undefined && m.echoMs !== 0) {
    w.uint64(16, m.echoMs);
  }
  if (m.heldMs !== undefined && m.heldMs !== 0) {
    w.uint32(24, m.heldMs);
  }
  if (m.ages !== undefined)
    for (const item of m.ages) {
      const start = w.begin(34);
      writeOriginAge(item, w);
      w.end(start);
    }
  if (m.seen !== undefined)
    for (const item of m.seen) {
      const start = w.begin(322);
      writePosition(item, w);
      w.end(start);
    }
  if (m.quorumAgeMs !== undefined && m.quorumAgeMs !== 0) {
    w.uint64(328, m.quorumAgeMs);
  }
  if (m.zonesSeen !== undefined && m.zonesSeen !== 0) {
    w.uint64(336, m.zonesSeen);
  }
  if (m.lacks !== undefined)
    for (const item of m.lacks) {
      const start = w.begin(346);
      writeLack(item, w);
      w.end(start);
    }
  if (m.isMerging !== undefined && m.isMerging !== false) {
    w.bool(352, m.isMerging);
  }
  if (m.recentChanges !== undefined) {
    const start = w.begin(362);
    writeRecentChanges(m.recentChanges, w);
    w.end(start);
  }
  if (m.neededEpoch !== undefined && m.neededEpoch !== 0) {
    w.uint64(368, m.neededEpoch);
  }
  if (m.leader !== undefined && m.leader !== "") {
    w.string(378, m.leader);
  }
  if (m.gaps !== undefined)
    for (const item of m.gaps) {
      const start = w.begin(442);
      writeBackendGap(item, w);
      w.end(start);
    }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    w.uint64(448, m.timeMs);
  }
}

export function readBookmark(r: Reader): IBookmark {
  let positionValue: IPosition | undefined;
  let echoMsValue = 0;
  let heldMsValue = 0;
  const agesValue: IOriginAge[] = [];
  const seenValue: IPosition[] = [];
  let quorumAgeMsValue = 0;
  let zonesSeenValue = 0;
  const lacksValue: ILack[] = [];
  let isMergingValue = false;
  let recentChangesValue: IRecentChanges | undefined;
  let neededEpochValue = 0;
  let leaderValue = "";
  const gapsValue: IBackendGap[] = [];
  let timeMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        positionValue = readNested(r, readPosition);
        break;
      case 16:
        echoMsValue = readUint64(r);
        break;
      case 24:
        heldMsValue = r.uint32();
        break;
      case 34:
        agesValue.push(readNested(r, readOriginAge));
        break;
      case 322:
        seenValue.push(readNested(r, readPosition));
        break;
      case 328:
        quorumAgeMsValue = readUint64(r);
        break;
      case 336:
        zonesSeenValue = readUint64(r);
        break;
      case 346:
        lacksValue.push(readNested(r, readLack));
        break;
      case 352:
        isMergingValue = r.uint32() !== 0;
        break;
      case 362:
        recentChangesValue = readNested(r, readRecentChanges);
        break;
      case 368:
        neededEpochValue = readUint64(r);
        break;
      case 378:
        leaderValue = readString(r);
        break;
      case 442:
        gapsValue.push(readNested(r, readBackendGap));
        break;
      case 448:
        timeMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    position: positionValue,
    echoMs: echoMsValue,
    heldMs: heldMsValue,
    ages: agesValue,
    seen: seenValue,
    quorumAgeMs: quorumAgeMsValue,
    zonesSeen: zonesSeenValue,
    lacks: lacksValue,
    isMerging: isMergingValue,
    recentChanges: recentChangesValue,
    neededEpoch: neededEpochValue,
    leader: leaderValue,
    gaps: gapsValue,
    timeMs: timeMsValue,
  };
}

/** An upper bound on the staleness of a mirror. */
export interface IOriginAge {
  /** The mirrored cluster. */
  readonly origin: string;
  /** Index up to which the cluster is mirrored. */
  readonly index: number;
  /** Incarnation of the mirrored cluster. */
  readonly incarnation: number;
  /**
   * Maximum staleness in milliseconds: the mirror includes everything that the origin committed at
   * least this long ago.
   */
  readonly ageMs: number;
  /**
   * The origin's index up to which the mirror has all changes, as of log index `index`. Used
   * between the members of a region.
   */
  readonly covers: number;
  /** The origin's subtrees whose primary backend is external. Their data may be older than `age_ms`. */
  readonly backends: readonly IBackendAge[];
}
/** Codec of OriginAge. */
export const OriginAge: Codec<IOriginAge> = codec("OriginAge", writeOriginAge, readOriginAge);

export function writeOriginAge(m: Encodable<IOriginAge>, w: Writer): void {
  if (m.origin !== undefined && m.origin !== "") {
    w.string(10, m.origin);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(16, m.index);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(24, m.incarnation);
  }
  if (m.ageMs !== undefined && m.ageMs !== 0) {
    w.uint64(32, m.ageMs);
  }
  if (m.covers !== undefined && m.covers !== 0) {
    w.uint64(40, m.covers);
  }
  if (m.backends !== undefined)
    for (const item of m.backends) {
      const start = w.begin(50);
      writeBackendAge(item, w);
      w.end(start);
    }
}

export function readOriginAge(r: Reader): IOriginAge {
  let originValue = "";
  let indexValue = 0;
  let incarnationValue = 0;
  let ageMsValue = 0;
  let coversValue = 0;
  const backendsValue: IBackendAge[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        originValue = readString(r);
        break;
      case 16:
        indexValue = readUint64(r);
        break;
      case 24:
        incarnationValue = readUint64(r);
        break;
      case 32:
        ageMsValue = readUint64(r);
        break;
      case 40:
        coversValue = readUint64(r);
        break;
      case 50:
        backendsValue.push(readNested(r, readBackendAge));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    origin: originValue,
    index: indexValue,
    incarnation: incarnationValue,
    ageMs: ageMsValue,
    covers: coversValue,
    backends: backendsValue,
  };
}

/**
 * An upper bound on the staleness of a subtree whose writes commit in etcd, ZooKeeper or Consul. A
 * mirror also has one for `/` while its origin has a newer zone table.
 */
export interface IBackendAge {
  /** Root of the subtree. */
  readonly path: string;
  /** The origin's index from which the bound holds. */
  readonly index: number;
  /** The subtree includes everything that the backend committed at least this long ago. */
  readonly ageMs: number;
}
/** Codec of BackendAge. */
export const BackendAge: Codec<IBackendAge> = codec("BackendAge", writeBackendAge, readBackendAge);

export function writeBackendAge(m: Encodable<IBackendAge>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(16, m.index);
  }
  if (m.ageMs !== undefined && m.ageMs !== 0) {
    w.uint64(24, m.ageMs);
  }
}

export function readBackendAge(r: Reader): IBackendAge {
  let pathValue = "";
  let indexValue = 0;
  let ageMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        indexValue = readUint64(r);
        break;
      case 24:
        ageMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, index: indexValue, ageMs: ageMsValue };
}

/** A point at which a region took a backend's latest state without the writes that led to it. */
export interface IBackendGap {
  /** The writes were at or below this path. */
  readonly path: string;
  /** A watcher at or before this index of the producer may have missed them. */
  readonly index: number;
  /** The region with the backend. Empty if that is the producer. */
  readonly origin: string;
  /** Like `index`, in the log of `origin`. */
  readonly originIndex: number;
}
/** Codec of BackendGap. */
export const BackendGap: Codec<IBackendGap> = codec("BackendGap", writeBackendGap, readBackendGap);

export function writeBackendGap(m: Encodable<IBackendGap>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(16, m.index);
  }
  if (m.origin !== undefined && m.origin !== "") {
    w.string(26, m.origin);
  }
  if (m.originIndex !== undefined && m.originIndex !== 0) {
    w.uint64(32, m.originIndex);
  }
}

export function readBackendGap(r: Reader): IBackendGap {
  let pathValue = "";
  let indexValue = 0;
  let originValue = "";
  let originIndexValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        indexValue = readUint64(r);
        break;
      case 26:
        originValue = readString(r);
        break;
      case 32:
        originIndexValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, index: indexValue, origin: originValue, originIndex: originIndexValue };
}

/** Selects paths by zone prefixes, which may contain {region}. The longest matching prefix decides. */
export interface IZoneSelection {
  /** Prefixes whose changes are streamed. */
  readonly kept: readonly string[];
  /** Prefixes whose changes are omitted. */
  readonly skipped: readonly string[];
}
/** Codec of ZoneSelection. */
export const ZoneSelection: Codec<IZoneSelection> = codec(
  "ZoneSelection",
  writeZoneSelection,
  readZoneSelection,
);

export function writeZoneSelection(m: Encodable<IZoneSelection>, w: Writer): void {
  if (m.kept !== undefined)
    for (const item of m.kept) {
      w.string(10, item);
    }
  if (m.skipped !== undefined)
    for (const item of m.skipped) {
      w.string(18, item);
    }
}

export function readZoneSelection(r: Reader): IZoneSelection {
  const keptValue: string[] = [];
  const skippedValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        keptValue.push(readString(r));
        break;
      case 18:
        skippedValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { kept: keptValue, skipped: skippedValue };
}

/** Asks for parts of a range. It replaces an earlier request for that range. */
export interface IRangeRequest {
  /** Root of the range. */
  readonly prefix: string;
  /** The producer sends parts only while the range has this epoch. */
  readonly epoch: number;
  /** The path after which the first part begins. Empty for the root. */
  readonly afterPath: string;
  /** Maximum number of parts. */
  readonly parts: number;
}
/** Codec of RangeRequest. */
export const RangeRequest: Codec<IRangeRequest> = codec(
  "RangeRequest",
  writeRangeRequest,
  readRangeRequest,
);

export function writeRangeRequest(m: Encodable<IRangeRequest>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.epoch !== undefined && m.epoch !== 0) {
    w.uint64(16, m.epoch);
  }
  if (m.afterPath !== undefined && m.afterPath !== "") {
    w.string(26, m.afterPath);
  }
  if (m.parts !== undefined && m.parts !== 0) {
    w.uint32(32, m.parts);
  }
}

export function readRangeRequest(r: Reader): IRangeRequest {
  let prefixValue = "";
  let epochValue = 0;
  let afterPathValue = "";
  let partsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 16:
        epochValue = readUint64(r);
        break;
      case 26:
        afterPathValue = readString(r);
        break;
      case 32:
        partsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { prefix: prefixValue, epoch: epochValue, afterPath: afterPathValue, parts: partsValue };
}

/** The ranges that the last zone tables have changed. */
export interface IRecentChanges {
  /** The epoch of the present table. */
  readonly epoch: number;
  /** `ranges` has the changes of all tables after this epoch. */
  readonly afterEpoch: number;
  /** The latest come first. */
  readonly ranges: readonly IRangeEpoch[];
}
/** Codec of RecentChanges. */
export const RecentChanges: Codec<IRecentChanges> = codec(
  "RecentChanges",
  writeRecentChanges,
  readRecentChanges,
);

export function writeRecentChanges(m: Encodable<IRecentChanges>, w: Writer): void {
  if (m.epoch !== undefined && m.epoch !== 0) {
    w.uint64(8, m.epoch);
  }
  if (m.afterEpoch !== undefined && m.afterEpoch !== 0) {
    w.uint64(16, m.afterEpoch);
  }
  if (m.ranges !== undefined)
    for (const item of m.ranges) {
      const start = w.begin(26);
      writeRangeEpoch(item, w);
      w.end(start);
    }
}

export function readRecentChanges(r: Reader): IRecentChanges {
  let epochValue = 0;
  let afterEpochValue = 0;
  const rangesValue: IRangeEpoch[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        epochValue = readUint64(r);
        break;
      case 16:
        afterEpochValue = readUint64(r);
        break;
      case 26:
        rangesValue.push(readNested(r, readRangeEpoch));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { epoch: epochValue, afterEpoch: afterEpochValue, ranges: rangesValue };
}

/** The last change of a range. */
export interface IRangeEpoch {
  /** The root of the range. */
  readonly prefix: string;
  /** The epoch of the table that changed it. */
  readonly epoch: number;
}
/** Codec of RangeEpoch. */
export const RangeEpoch: Codec<IRangeEpoch> = codec("RangeEpoch", writeRangeEpoch, readRangeEpoch);

export function writeRangeEpoch(m: Encodable<IRangeEpoch>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.epoch !== undefined && m.epoch !== 0) {
    w.uint64(16, m.epoch);
  }
}

export function readRangeEpoch(r: Reader): IRangeEpoch {
  let prefixValue = "";
  let epochValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 16:
        epochValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { prefix: prefixValue, epoch: epochValue };
}

/**
 * Ordered, resumable streams of committed changes. Mirrors, edges, watches and applications all use
 * this service.
 */
export const ChangesService: {
  /**
   * Streams changes. The consumer's first frame carries `open`, and each later frame carries credit
   * or a timestamp to echo.
   */
  readonly follow: Method<IFollowFrame, IChangeFrame>;
} = {
  follow: {
    path: "/meridian.v1.Changes/Follow",
    request: FollowFrame,
    response: ChangeFrame,
    requestStream: true,
    responseStream: true,
  },
};
