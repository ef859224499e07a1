import type { Configuration, Entry, EntryKind, Message } from "@meridian/consensus";
import {
  Configuration as ConfigurationCodec,
  EntryKind as WireEntryKind,
  MeridianError,
  PackedEntries,
  RaftMessageType,
  type Encodable,
  type ILogEntry,
  type IPeerFrame,
  type IRaftMessage,
} from "@meridian/wire";
import type { EntryPacker } from "./entry-packer.ts";
import { unpack } from "./packing.ts";
import type { PeerFrame, PeerMessage } from "./peer.ts";

/**
 * Maximum total size of one frame's decompressed entries. Uncompressed frames have the same limit.
 */
const unpackedBytesMax = 4 << 20;

/**
 * Converts a frame to its wire form. Entries are not copied until they are encoded. `packer`
 * compresses the entries of frames to other regions.
 */
export function peerFrameToWire(frame: PeerFrame, packer?: EntryPacker): Encodable<IPeerFrame> {
  const used = frame.isFar === true ? packer : undefined;
  return {
    messages: frame.messages.map((message) => messageToWire(message, used)),
    forwards: frame.forwards,
    forwardAnswers: frame.forwardAnswers,
    liveness: frame.liveness,
    livenessAnswer: frame.livenessAnswer,
    traces: frame.traces,
    paceMs: frame.paceMs,
  };
}

/**
 * Converts a received frame from its wire form. Messages of an unknown type are dropped, as if
 * lost. The data fields of entries and commands are views into the received or decompressed bytes.
 * @throws {MeridianError} UNSUPPORTED if an entry is from a newer version. TOO_LARGE or CORRUPT if
 * compressed entries are too long or corrupt.
 */
export function peerFrameFromWire(frame: IPeerFrame): PeerFrame {
  const messages: PeerMessage[] = [];
  let roomBytes = unpackedBytesMax;
  for (const message of frame.messages) {
    let { entries } = message;
    if (message.packedEntries.byteLength > 0) {
      const bytes = unpack(message.packedEntries, roomBytes);
      roomBytes -= bytes.byteLength;
      ({ entries } = PackedEntries.decode(bytes));
    }
    const known = messageFromWire(message, entries);
    if (known !== undefined) messages.push(known);
  }
  const { forwards, forwardAnswers, liveness, livenessAnswer, traces } = frame;
  const paceMs = frame.paceMs || undefined;
  return { messages, forwards, forwardAnswers, liveness, livenessAnswer, traces, paceMs };
}

/** Encodes entries before compression. */
export function encodeEntries(entries: readonly Entry[]): Buffer {
  return PackedEntries.encode({ entries: entries.map(entryToWire) });
}

/** Encodes a configuration for snapshots, entries and messages. */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  return ConfigurationCodec.encode(configuration);
}

/**
 * Decodes a configuration.
 * @throws {WireError} if the bytes are not a configuration.
 */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  const { heldBy, notes, incarnation, ...rest } = ConfigurationCodec.decode(bytes);
  // Absent fields are omitted, so that the decoded configuration equals the original.
  return {
    ...rest,
    ...(heldBy === "" ? {} : { heldBy }),
    ...(incarnation === 0 ? {} : { incarnation }),
    ...(Object.keys(notes).length === 0 ? {} : { notes: { ...notes } }),
  };
}

const ENTRY_KINDS: Readonly<Record<EntryKind, WireEntryKind>> = {
  command: WireEntryKind.UNSPECIFIED,
  empty: WireEntryKind.EMPTY,
  configuration: WireEntryKind.CONFIGURATION,
};

function entryToWire({ term, kind, data }: Entry): Encodable<ILogEntry> {
  return { term, kind: ENTRY_KINDS[kind], data };
}

function entryFromWire({ term, kind, data }: ILogEntry, index: number): Entry {
  return { index, term, kind: entryKind(kind), data };
}

function entryKind(kind: number): EntryKind {
  if (kind === WireEntryKind.EMPTY) return "empty";
  // If only some members applied an unknown kind of entry as a known one, their states would
  // diverge.
  if (kind === WireEntryKind.CONFIGURATION) return "configuration";
  if (kind === WireEntryKind.UNSPECIFIED) return "command";
  throw new MeridianError("UNSUPPORTED", `entries of kind ${kind} require a newer version`);
}

const TYPES: Readonly<Record<Message["type"], RaftMessageType>> = {
  append: RaftMessageType.APPEND,
  "append-answer": RaftMessageType.APPEND_ANSWER,
  heartbeat: RaftMessageType.HEARTBEAT,
  "heartbeat-answer": RaftMessageType.HEARTBEAT_ANSWER,
  "pre-vote": RaftMessageType.PRE_VOTE,
  "pre-vote-answer": RaftMessageType.PRE_VOTE_ANSWER,
  vote: RaftMessageType.VOTE,
  "vote-answer": RaftMessageType.VOTE_ANSWER,
  "read-index": RaftMessageType.READ_INDEX,
  "read-index-answer": RaftMessageType.READ_INDEX_ANSWER,
  "timeout-now": RaftMessageType.TIMEOUT_NOW,
  snapshot: RaftMessageType.SNAPSHOT,
  recover: RaftMessageType.RECOVER,
  "recover-answer": RaftMessageType.RECOVER_ANSWER,
  subscribe: RaftMessageType.SUBSCRIBE,
  permit: RaftMessageType.PERMIT,
  stored: RaftMessageType.STORED,
  confirm: RaftMessageType.CONFIRM,
  "confirm-answer": RaftMessageType.CONFIRM_ANSWER,
  "read-permit": RaftMessageType.READ_PERMIT,
};

/** Fields with the same name and meaning in both forms. Each type of message has some of them. */
type SharedFields = Pick<IRaftMessage, "from" | "to" | "term"> &
  Encodable<
    Pick<
      IRaftMessage,
      | "index"
      | "logTerm"
      | "commit"
      | "reject"
      | "hint"
      | "context"
      | "transfer"
      | "nonce"
      | "sentMs"
      | "leaseMs"
      | "handTo"
      | "quiet"
    >
  >;

/**
 * Converts a message to its wire form. All types get the same fields in the same order. Objects of
 * different shapes would force the JavaScript engine to look up each field dynamically, both here
 * and in the encoder.
 */
function messageToWire(
  message: PeerMessage,
  packer: EntryPacker | undefined,
): Encodable<IRaftMessage> {
  const shared: SharedFields = message;
  const mark = message.type === "snapshot" ? message.mark : undefined;
  const entries = message.type === "append" ? message.entries : undefined;
  const packedEntries = entries && packer?.pack(entries);
  return {
    type: TYPES[message.type],
    from: shared.from,
    to: shared.to,
    term: shared.term,
    index: mark === undefined ? shared.index : mark.index,
    logTerm: mark === undefined ? shared.logTerm : mark.term,
    entries: packedEntries === undefined ? entries?.map(entryToWire) : undefined,
    commit: shared.commit,
    reject: shared.reject,
    hint: shared.hint,
    context: shared.context,
    transfer: shared.transfer,
    configuration: mark && encodeConfiguration(mark.configuration),
    nonce: shared.nonce,
    sentMs: shared.sentMs,
    handTo: shared.handTo,
    packedEntries,
    quiet: shared.quiet,
    leaseMs: shared.leaseMs,
  };
}

function messageFromWire(
  message: IRaftMessage,
  sent: readonly ILogEntry[],
): PeerMessage | undefined {
  const { from, to, term, index, logTerm, commit, context, reject, hint, transfer } = message;
  const envelope = { from, to, term };
  const sentMs = message.sentMs || undefined;
  const leaseMs = message.leaseMs || undefined;
  switch (message.type as RaftMessageType) {
    // Messages sent for every write or strict read are built as one object literal. Growing an
    // object field by field costs more than everything else here, and each extra shape slows down
    // the code that reads it.
    case RaftMessageType.APPEND: {
      const entries = sent.map((entry, at) => entryFromWire(entry, index + 1 + at));
      const quiet = message.quiet || undefined;
      const handTo = message.handTo.length === 0 ? undefined : message.handTo;
      return { type: "append", from, to, term, index, logTerm, entries, commit, quiet, handTo };
    }
    case RaftMessageType.APPEND_ANSWER:
      return { type: "append-answer", from, to, term, index, reject, hint, logTerm };
    case RaftMessageType.HEARTBEAT: {
      const known = logTerm || undefined;
      return { type: "heartbeat", from, to, term, commit, logTerm: known, context, sentMs };
    }
    case RaftMessageType.HEARTBEAT_ANSWER:
      return { type: "heartbeat-answer", from, to, term, context, sentMs, leaseMs };
    case RaftMessageType.PRE_VOTE:
      return { ...envelope, type: "pre-vote", index, logTerm, transfer };
    case RaftMessageType.PRE_VOTE_ANSWER:
      return { ...envelope, type: "pre-vote-answer", reject };
    case RaftMessageType.VOTE:
      return { ...envelope, type: "vote", index, logTerm, transfer };
    case RaftMessageType.VOTE_ANSWER:
      return { ...envelope, type: "vote-answer", reject };
    case RaftMessageType.READ_INDEX:
      return { type: "read-index", from, to, term, context };
    case RaftMessageType.READ_INDEX_ANSWER:
      return { type: "read-index-answer", from, to, term, context, index, reject };
    case RaftMessageType.SUBSCRIBE:
      return { ...envelope, type: "subscribe" };
    case RaftMessageType.PERMIT:
      return { type: "permit", from, to, term, index };
    case RaftMessageType.STORED:
      return { type: "stored", from, to, term, index };
    case RaftMessageType.CONFIRM:
      return { type: "confirm", from, to, term, context };
    case RaftMessageType.CONFIRM_ANSWER:
      return { type: "confirm-answer", from, to, term, context };
    case RaftMessageType.READ_PERMIT:
      return { type: "read-permit", from, to, term, context, index };
    case RaftMessageType.TIMEOUT_NOW:
      return { ...envelope, type: "timeout-now" };
    case RaftMessageType.SNAPSHOT: {
      const configuration = decodeConfiguration(message.configuration);
      return { ...envelope, type: "snapshot", mark: { index, term: logTerm, configuration } };
    }
    case RaftMessageType.RECOVER:
      return { ...envelope, type: "recover", nonce: message.nonce };
    case RaftMessageType.RECOVER_ANSWER:
      return { ...envelope, type: "recover-answer", nonce: message.nonce, index };
    case RaftMessageType.UNSPECIFIED:
      return undefined;
  }
  return undefined;
}
