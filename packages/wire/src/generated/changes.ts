/* oxlint-disable */
// Generated from protos/meridian/v1/changes.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader, Writer } from "protobufjs/minimal.js";
import { EMPTY, codec, readNested, readString } from "../codec.ts";
import type { Codec, Encodable, Method } from "../codec.ts";
import { readUint64, writeUint32, writeUint64 } from "../integers.ts";
import { readPosition, type IPosition, writePosition } from "./common.ts";
import {
  readLoss,
  readSeedRemote,
  readTransaction,
  type ILoss,
  type ISeedRemote,
  type ITransaction,
  writeLoss,
  writeSeedRemote,
  writeTransaction,
} from "./log.ts";

/** How an opened stream begins. */
export const OpenOutcome = {
  /** Never sent. */
  UNSPECIFIED: 0,
  /** The next changes follow. */
  CONTINUE: 1,
  /** The position is too old: a snapshot follows, then the tail. */
  COMPACTED: 2,
  /** The position belongs to an abandoned history; the fork point is given. Open again from it or from 0. */
  FORKED: 3,
  /** Another cluster owns the prefixes, or the position is of another cluster's history than the producer's. */
  MOVED: 4,
  /** Not for this consumer. */
  DENIED: 5,
} as const;
/** A value of OpenOutcome. Decoded fields may contain other values from newer senders. */
export type OpenOutcome = (typeof OpenOutcome)[keyof typeof OpenOutcome];

/** Consumer to producer. */
export interface IFollowFrame {
  /** First frame only. */
  readonly open: IOpenChanges | undefined;
  /** This many more bytes of changes may be sent. */
  readonly creditBytes: number;
  /** Consumer's monotonic clock in milliseconds; echoed in later bookmarks. */
  readonly sentAtMs: number;
  /** From edges that copy a part of the tree only: what was read there since the last report. */
  readonly reads: readonly IPartReads[];
}
/** Codec of FollowFrame. */
export const FollowFrame: Codec<IFollowFrame> = codec(
  "FollowFrame",
  writeFollowFrame,
  readFollowFrame,
);

export function writeFollowFrame(m: Encodable<IFollowFrame>, w: Writer): void {
  if (m.open !== undefined) {
    w.uint32(10).fork();
    writeOpenChanges(m.open, w);
    w.ldelim();
  }
  if (m.creditBytes !== undefined && m.creditBytes !== 0) {
    writeUint64(w.uint32(16), m.creditBytes);
  }
  if (m.sentAtMs !== undefined && m.sentAtMs !== 0) {
    writeUint64(w.uint32(24), m.sentAtMs);
  }
  if (m.reads !== undefined)
    for (const item of m.reads) {
      w.uint32(34).fork();
      writePartReads(item, w);
      w.ldelim();
    }
}

export function readFollowFrame(r: Reader): IFollowFrame {
  let openValue: IOpenChanges | undefined;
  let creditBytesValue = 0;
  let sentAtMsValue = 0;
  const readsValue: IPartReads[] = [];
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
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    open: openValue,
    creditBytes: creditBytesValue,
    sentAtMs: sentAtMsValue,
    reads: readsValue,
  };
}

/** How often a part of the tree is read. */
export interface IPartReads {
  /** Its highest node. */
  readonly path: string;
  /** Reads; those of long ago count less. */
  readonly reads: number;
}
/** Codec of PartReads. */
export const PartReads: Codec<IPartReads> = codec("PartReads", writePartReads, readPartReads);

export function writePartReads(m: Encodable<IPartReads>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
  if (m.reads !== undefined && m.reads !== 0) {
    writeUint64(w.uint32(16), m.reads);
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

/** What to follow and from where. */
export interface IOpenChanges {
  /** Who asks, for status pages: a cluster, an edge or a user's name. */
  readonly consumer: string;
  /** Region of the consumer; residency is decided by it. */
  readonly region: string;
  /** Resume after this position of the producing cluster. Index 0: everything, as a snapshot. */
  readonly from: IPosition | undefined;
  /** Only changes made by the producing cluster itself, not those it took over. */
  readonly ownOnly: boolean;
  /** Only paths at or below one of these. Empty: all. */
  readonly prefixes: readonly string[];
  /** The consumer reads `packed`. */
  readonly unpacks: boolean;
  /** The consumer copies what is read most. */
  readonly chooses: boolean;
  /** From edges that know the zone policy `edge`. Without it they are sent a new snapshot when they must hold less. */
  readonly edge: IEdgeParts | undefined;
  /**
   * Leaves out nodes whose access control lists hide them from the caller. Without it the stream is complete:
   * nodes and admins get such nodes, and the stream of another caller ends with PERMISSION_DENIED at the first one.
   */
  readonly skipsHidden: boolean;
  /** The consumer makes a backup, and reads `inventory`. */
  readonly takesInventory: boolean;
}
/** Codec of OpenChanges. */
export const OpenChanges: Codec<IOpenChanges> = codec(
  "OpenChanges",
  writeOpenChanges,
  readOpenChanges,
);

export function writeOpenChanges(m: Encodable<IOpenChanges>, w: Writer): void {
  if (m.consumer !== undefined && m.consumer !== "") {
    w.uint32(10).string(m.consumer);
  }
  if (m.region !== undefined && m.region !== "") {
    w.uint32(18).string(m.region);
  }
  if (m.from !== undefined) {
    w.uint32(26).fork();
    writePosition(m.from, w);
    w.ldelim();
  }
  if (m.ownOnly !== undefined && m.ownOnly !== false) {
    w.uint32(32).bool(m.ownOnly);
  }
  if (m.prefixes !== undefined)
    for (const item of m.prefixes) {
      w.uint32(42).string(item);
    }
  if (m.unpacks !== undefined && m.unpacks !== false) {
    w.uint32(48).bool(m.unpacks);
  }
  if (m.chooses !== undefined && m.chooses !== false) {
    w.uint32(56).bool(m.chooses);
  }
  if (m.edge !== undefined) {
    w.uint32(66).fork();
    writeEdgeParts(m.edge, w);
    w.ldelim();
  }
  if (m.skipsHidden !== undefined && m.skipsHidden !== false) {
    w.uint32(72).bool(m.skipsHidden);
  }
  if (m.takesInventory !== undefined && m.takesInventory !== false) {
    w.uint32(80).bool(m.takesInventory);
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
  };
}

/** What an edge copies of zones with the policy `on-demand`. */
export interface IEdgeParts {
  /** Everything at or below these paths. */
  readonly paths: readonly string[];
}
/** Codec of EdgeParts. */
export const EdgeParts: Codec<IEdgeParts> = codec("EdgeParts", writeEdgeParts, readEdgeParts);

export function writeEdgeParts(m: Encodable<IEdgeParts>, w: Writer): void {
  if (m.paths !== undefined)
    for (const item of m.paths) {
      w.uint32(10).string(item);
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

/** Producer to consumer. */
export interface IChangeFrame {
  /** First frame only. */
  readonly opened: IOpened | undefined;
  /** Part of the snapshot after COMPACTED. */
  readonly seed: ISeedRemote | undefined;
  /** Changes, whole transactions, in order. */
  readonly transactions: readonly ITransaction[];
  /** Progress; sent several times a second even when nothing changes. */
  readonly bookmark: IBookmark | undefined;
  /** What this frame took of the consumer's credit; to be given back once it is dealt with. */
  readonly costBytes: number;
  /** In place of `seed` and `transactions`, between regions: an encoded ChangeFrame with these alone, deflated. */
  readonly packed: Uint8Array;
  /** Of the changes up to the bookmark: those that belong to recorded traces. */
  readonly traces: readonly ITracedChange[];
  /** Only if asked for: before the first change, and whenever it has news. */
  readonly inventory: IInventory | undefined;
}
/** Codec of ChangeFrame. */
export const ChangeFrame: Codec<IChangeFrame> = codec(
  "ChangeFrame",
  writeChangeFrame,
  readChangeFrame,
);

export function writeChangeFrame(m: Encodable<IChangeFrame>, w: Writer): void {
  if (m.opened !== undefined) {
    w.uint32(10).fork();
    writeOpened(m.opened, w);
    w.ldelim();
  }
  if (m.seed !== undefined) {
    w.uint32(18).fork();
    writeSeedRemote(m.seed, w);
    w.ldelim();
  }
  if (m.transactions !== undefined)
    for (const item of m.transactions) {
      w.uint32(26).fork();
      writeTransaction(item, w);
      w.ldelim();
    }
  if (m.bookmark !== undefined) {
    w.uint32(34).fork();
    writeBookmark(m.bookmark, w);
    w.ldelim();
  }
  if (m.costBytes !== undefined && m.costBytes !== 0) {
    writeUint64(w.uint32(40), m.costBytes);
  }
  if (m.packed !== undefined && m.packed.length > 0) {
    w.uint32(50).bytes(m.packed);
  }
  if (m.traces !== undefined)
    for (const item of m.traces) {
      w.uint32(58).fork();
      writeTracedChange(item, w);
      w.ldelim();
    }
  if (m.inventory !== undefined) {
    w.uint32(66).fork();
    writeInventory(m.inventory, w);
    w.ldelim();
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
  };
}

/** What a backup needs besides the changes. */
export interface IInventory {
  /** All parts of the followed paths that the stream leaves out now. */
  readonly withheld: readonly IWithheld[];
  /** How far the producer has its own history, and that of each cluster that it mirrors. */
  readonly reached: readonly IPosition[];
  /** Entries of the conflict journal that this stream has not sent yet, oldest first. */
  readonly losses: readonly ILoss[];
}
/** Codec of Inventory. */
export const Inventory: Codec<IInventory> = codec("Inventory", writeInventory, readInventory);

export function writeInventory(m: Encodable<IInventory>, w: Writer): void {
  if (m.withheld !== undefined)
    for (const item of m.withheld) {
      w.uint32(10).fork();
      writeWithheld(item, w);
      w.ldelim();
    }
  if (m.reached !== undefined)
    for (const item of m.reached) {
      w.uint32(18).fork();
      writePosition(item, w);
      w.ldelim();
    }
  if (m.losses !== undefined)
    for (const item of m.losses) {
      w.uint32(26).fork();
      writeLoss(item, w);
      w.ldelim();
    }
}

export function readInventory(r: Reader): IInventory {
  const withheldValue: IWithheld[] = [];
  const reachedValue: IPosition[] = [];
  const lossesValue: ILoss[] = [];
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
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { withheld: withheldValue, reached: reachedValue, losses: lossesValue };
}

/** A zone that a stream leaves out. */
export interface IWithheld {
  /** Root of the zone, or the followed path if that lies within it. */
  readonly path: string;
  /**
   * "residency": the producer's region may not hold it. "caller": the caller's region may not.
   * "tier": the global tier has strict zones only. "uncopied": the producer has no copy of its home yet.
   */
  readonly cause: string;
  /** Cluster that owns the zone; empty for an eventual zone. */
  readonly home: string;
  /** Regions that may hold it; empty: all. */
  readonly residency: readonly string[];
}
/** Codec of Withheld. */
export const Withheld: Codec<IWithheld> = codec("Withheld", writeWithheld, readWithheld);

export function writeWithheld(m: Encodable<IWithheld>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
  if (m.cause !== undefined && m.cause !== "") {
    w.uint32(18).string(m.cause);
  }
  if (m.home !== undefined && m.home !== "") {
    w.uint32(26).string(m.home);
  }
  if (m.residency !== undefined)
    for (const item of m.residency) {
      w.uint32(34).string(item);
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
  /** Its index in the producing cluster. */
  readonly index: number;
  /** W3C trace context, as in the header `traceparent`. */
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
    writeUint64(w.uint32(8), m.index);
  }
  if (m.traceparent !== undefined && m.traceparent !== "") {
    w.uint32(18).string(m.traceparent);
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

/** Answer to `open`. */
export interface IOpened {
  /** How the stream begins. */
  readonly outcome: number;
  /** Where the producer is. */
  readonly position: IPosition | undefined;
  /** FORKED: last position that both histories share. MOVED: cluster in its `cluster`. */
  readonly fork: IPosition | undefined;
  /** To edges that copy a part of the tree only: what is read most at all of them. */
  readonly popular: readonly IPartReads[];
}
/** Codec of Opened. */
export const Opened: Codec<IOpened> = codec("Opened", writeOpened, readOpened);

export function writeOpened(m: Encodable<IOpened>, w: Writer): void {
  if (m.outcome !== undefined && m.outcome !== 0) {
    writeUint32(w.uint32(8), m.outcome);
  }
  if (m.position !== undefined) {
    w.uint32(18).fork();
    writePosition(m.position, w);
    w.ldelim();
  }
  if (m.fork !== undefined) {
    w.uint32(26).fork();
    writePosition(m.fork, w);
    w.ldelim();
  }
  if (m.popular !== undefined)
    for (const item of m.popular) {
      w.uint32(34).fork();
      writePartReads(item, w);
      w.ldelim();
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

/** Everything up to a position has been sent. */
export interface IBookmark {
  /** That position in the producing cluster. */
  readonly position: IPosition | undefined;
  /** Latest `sent_at_ms` that the producer has seen; 0: only the position is told this time. */
  readonly echoMs: number;
  /** How long ago it saw it, in milliseconds. */
  readonly heldMs: number;
  /** How old the producer's view of other clusters is. */
  readonly ages: readonly IOriginAge[];
  /** To regions, now and then: how far the producer has taken over each cluster. Everything that the producer wrote before that was sent. */
  readonly seen: readonly IPosition[];
  /** From the global tier to regions: milliseconds since the producer last had proof of a quorum, whether or not it has applied everything; 0: unknown. */
  readonly quorumAgeMs: number;
}
/** Codec of Bookmark. */
export const Bookmark: Codec<IBookmark> = codec("Bookmark", writeBookmark, readBookmark);

export function writeBookmark(m: Encodable<IBookmark>, w: Writer): void {
  if (m.position !== undefined) {
    w.uint32(10).fork();
    writePosition(m.position, w);
    w.ldelim();
  }
  if (m.echoMs !== undefined && m.echoMs !== 0) {
    writeUint64(w.uint32(16), m.echoMs);
  }
  if (m.heldMs !== undefined && m.heldMs !== 0) {
    writeUint32(w.uint32(24), m.heldMs);
  }
  if (m.ages !== undefined)
    for (const item of m.ages) {
      w.uint32(34).fork();
      writeOriginAge(item, w);
      w.ldelim();
    }
  if (m.seen !== undefined)
    for (const item of m.seen) {
      w.uint32(322).fork();
      writePosition(item, w);
      w.ldelim();
    }
  if (m.quorumAgeMs !== undefined && m.quorumAgeMs !== 0) {
    writeUint64(w.uint32(328), m.quorumAgeMs);
  }
}

export function readBookmark(r: Reader): IBookmark {
  let positionValue: IPosition | undefined;
  let echoMsValue = 0;
  let heldMsValue = 0;
  const agesValue: IOriginAge[] = [];
  const seenValue: IPosition[] = [];
  let quorumAgeMsValue = 0;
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
  };
}

/** Upper bound of the age of a mirror. */
export interface IOriginAge {
  /** The mirrored cluster. */
  readonly origin: string;
  /** Index up to which it is mirrored. */
  readonly index: number;
  /** Its incarnation. */
  readonly incarnation: number;
  /** Everything that the origin had committed this long ago is included, in milliseconds. */
  readonly ageMs: number;
  /** Between members of a region: at `index` nothing of the origin up to here is missing. */
  readonly covers: number;
}
/** Codec of OriginAge. */
export const OriginAge: Codec<IOriginAge> = codec("OriginAge", writeOriginAge, readOriginAge);

export function writeOriginAge(m: Encodable<IOriginAge>, w: Writer): void {
  if (m.origin !== undefined && m.origin !== "") {
    w.uint32(10).string(m.origin);
  }
  if (m.index !== undefined && m.index !== 0) {
    writeUint64(w.uint32(16), m.index);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    writeUint64(w.uint32(24), m.incarnation);
  }
  if (m.ageMs !== undefined && m.ageMs !== 0) {
    writeUint64(w.uint32(32), m.ageMs);
  }
  if (m.covers !== undefined && m.covers !== 0) {
    writeUint64(w.uint32(40), m.covers);
  }
}

export function readOriginAge(r: Reader): IOriginAge {
  let originValue = "";
  let indexValue = 0;
  let incarnationValue = 0;
  let ageMsValue = 0;
  let coversValue = 0;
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
  };
}

/** Ordered streams of committed changes, with resume: one primitive for mirrors, edges, watches and users. */
export const ChangesService: {
  /** The first frame carries `open`; every later one credit or an echo. */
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
