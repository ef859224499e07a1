import {
  addHash,
  finishHash,
  type Hash,
  hashBytes,
  hashNumber,
  hashText,
  newHash,
  subtractHash,
} from "../nodes/hash.ts";
import type { Result } from "../result.ts";
import { hasHashedId } from "./guests.ts";

/** A cached response that the client may still request by retrying. */
export interface RememberedAnswer {
  /** Log index of the write. */
  readonly index: number;
  readonly result: Result;
}

/** The public view of a session. */
export interface Session {
  readonly id: number;
  /** Secret that proves ownership of the session. */
  readonly secret: Uint8Array;
  readonly timeoutMs: number;
  /** Highest sequence number applied. */
  readonly appliedSequence: number;
  /**
   * The highest attachment (stream number) so far, or 0 if the client does not number its
   * attachments.
   */
  readonly attachment: number;
  /** Other clusters in which a session with the same ID may own ephemeral nodes. */
  readonly branches: readonly string[];
  /**
   * How long a lease had gone without renewal at its last checkpoint, or 0. A renewal is confirmed
   * only once this is 0 again, so a new leader may subtract it from the timeout.
   */
  readonly silentMs: number;
  /**
   * Whether a takeover has ended one of the session's ephemeral nodes, so that the leader must
   * expire it. No command depends on this and the digest omits it, since earlier releases lack it.
   */
  readonly isOusted: boolean;
  /** Root of the store whose client has the session; "" if it has none, or that is not known. */
  readonly store: string;
  /** Paths of the session's ephemeral nodes at the time of the call. */
  readonly ephemerals: ReadonlySet<string>;
}

/** A session as a snapshot stores it. Its ephemeral nodes are derived from the nodes. */
export interface SessionRecord {
  readonly session: number;
  readonly secret: Uint8Array;
  readonly timeoutMs: number;
  readonly appliedSequence: number;
  readonly attachment: number;
  readonly answers: readonly NumberedAnswer[];
  /** Other clusters in which the session may own ephemeral nodes. Empty if absent. */
  readonly branches?: readonly string[];
  /** See `Session.silentMs`. Defaults to 0. */
  readonly silentMs?: number;
  /** See `Session.isOusted`. Defaults to false. */
  readonly isOusted?: boolean;
  /** See `Session.store`. */
  readonly store?: string;
}

/** A cached response with its write's sequence number. */
export type NumberedAnswer = RememberedAnswer & { readonly sequence: number };

/**
 * Maximum number of responses cached per session. A client with more outstanding writes loses the
 * oldest.
 */
const answersMax = 16_384;
/**
 * Approximate maximum size of the responses cached per session. Responses to large multis can be
 * big.
 */
const answerBytesMax = 4 * 1024 * 1024;
/**
 * While the cached responses of all sessions exceed the first limit, each session is capped at the
 * second.
 */
const allAnswersBytesMax = 256 * 1024 * 1024;
const crowdedBytesMax = 64 * 1024;

/** A number of sessions, and the size of their cached responses. */
export interface SessionUse {
  size: number;
  answerBytes: number;
}

const noBranches: readonly string[] = [];

/** Finds the paths of a session's ephemeral nodes. */
type FindEphemerals = (session: number) => ReadonlySet<string>;

/**
 * A cluster's sessions, with the cached responses that each client may still request by retrying.
 */
export class SessionTable {
  /** Whether a session has satisfied `hasHashedId` since the table was loaded. Not replicated. */
  hasHashedLeases = false;
  readonly #sessions = new Map<number, Entry>();
  /** The sessions of each store, by its root. */
  readonly #uses = new Map<string, SessionUse>();
  /** Ended sessions that still have ephemeral nodes, in the order in which they ended. */
  readonly #ending = new Set<number>();
  /** Sum of the hashes of all entries that are not in `#unhashed`. */
  readonly #sum: Hash = { low: 0, high: 0 };
  /**
   * Entries that have changed since the sum was last read. They are hashed lazily, since a session
   * issues many writes between reads.
   */
  readonly #unhashed = new Set<Entry>();
  readonly #findEphemerals: FindEphemerals;
  #answerBytes = 0;

  constructor(findEphemerals: FindEphemerals) {
    this.#findEphemerals = findEphemerals;
  }

  get size(): number {
    return this.#sessions.size;
  }

  /** Approximate total size of all sessions' cached responses, in bytes. */
  get answerBytes(): number {
    return this.#answerBytes;
  }

  /** The sessions that belong to the store at a root. */
  useOf(store: string): Readonly<SessionUse> {
    return this.#uses.get(store) ?? { size: 0, answerBytes: 0 };
  }

  get(id: number): Session | undefined {
    return this.#sessions.get(id);
  }

  values(): IterableIterator<Session> {
    return this.#sessions.values();
  }

  open(id: number, secret: Uint8Array, timeoutMs: number): void {
    this.#add(new Entry(id, secret, timeoutMs, this.#findEphemerals));
  }

  /** Removes a session, which then accepts no more writes. */
  close(id: number): void {
    const entry = this.#sessions.get(id);
    if (entry === undefined) return;
    this.#change(entry);
    this.#unhashed.delete(entry);
    this.#sessions.delete(id);
    this.#count(entry, -1);
  }

  /** Records that a closed session still has ephemeral nodes. */
  end(id: number): void {
    this.#ending.add(id);
    addHash(this.#sum, hashOfEnding(id));
  }

  /** Records that all ephemeral nodes of an ended session have been deleted. */
  endedWhole(id: number): void {
    if (this.#ending.delete(id)) subtractHash(this.#sum, hashOfEnding(id));
  }

  isEnding(id: number): boolean {
    return this.#ending.has(id);
  }

  /** Ended sessions that still have ephemeral nodes, in the order in which they ended. */
  ending(): readonly number[] {
    return [...this.#ending];
  }

  get endingCount(): number {
    return this.#ending.size;
  }

  /** Records a session's attachment. Returns false if the session has already had a higher one. */
  attach(id: number, attachment: number): boolean {
    const entry = this.#sessions.get(id);
    if (entry === undefined || attachment < entry.attachment) return false;
    if (attachment === entry.attachment) return true;
    this.#change(entry);
    entry.attachment = attachment;
    return true;
  }

  /** Records how long a session has been silent. */
  checkpoint({ session, silentMs }: { readonly session: number; readonly silentMs: number }): void {
    const entry = this.#sessions.get(session);
    if (entry === undefined) return;
    this.#change(entry);
    entry.silentMs = silentMs;
  }

  /** Records the store that a session belongs to. */
  bind(id: number, store: string): void {
    const entry = this.#sessions.get(id);
    if (entry === undefined) return;
    this.#change(entry);
    this.#count(entry, -1);
    entry.store = store;
    this.#count(entry, 1);
  }

  /** Marks a session for expiry, if this cluster has it; see `Session.isOusted`. */
  oust(id: number): void {
    const entry = this.#sessions.get(id);
    if (entry !== undefined) entry.isOusted = true;
  }

  /** Records that a session has a branch in another cluster. */
  addBranch(id: number, cluster: string): void {
    const entry = this.#sessions.get(id);
    if (entry === undefined || entry.branches.includes(cluster)) return;
    this.#change(entry);
    entry.branches = [...entry.branches, cluster];
  }

  /**
   * Returns the cached response to a retried write. Returns undefined if the write is new, or
   * `forgotten` if its response has been evicted.
   */
  recall(id: number, sequence: number): RememberedAnswer | "forgotten" | undefined {
    const entry = this.#sessions.get(id);
    if (entry === undefined || sequence > entry.appliedSequence) return undefined;
    return entry.find(sequence) ?? "forgotten";
  }

  /** Caches a response, and drops the responses that the client has acknowledged. */
  remember(id: number, acknowledged: number, answer: NumberedAnswer): void {
    const entry = this.#sessions.get(id);
    if (entry === undefined) return;
    const isCrowded = this.#answerBytes > allAnswersBytesMax;
    this.#change(entry);
    const { bytes } = entry;
    entry.add(answer);
    entry.forget(acknowledged, isCrowded ? crowdedBytesMax : answerBytesMax);
    if (entry.bytes !== bytes) this.#count(entry, 0, entry.bytes - bytes);
  }

  /** Drops the matching cached responses. A client that retries such a write gets UNKNOWN. */
  forgetAnswers(isForgotten: (answer: RememberedAnswer) => boolean): void {
    for (const entry of this.#sessions.values()) {
      if (!entry.answers().some(isForgotten)) continue;
      this.#change(entry);
      this.#count(entry, -1);
      entry.drop(isForgotten);
      this.#count(entry, 1);
    }
  }

  /**
   * Returns all sessions as records. The records share the cached responses, which are immutable.
   */
  records(): SessionRecord[] {
    return [...this.#sessions.values()].map((entry) => {
      const { id: session, secret, timeoutMs, appliedSequence, attachment, branches } = entry;
      const answers = entry.answers();
      const record = { session, secret, timeoutMs, appliedSequence, attachment, answers };
      const { silentMs, isOusted, store } = entry;
      return {
        ...record,
        ...(branches.length > 0 && { branches }),
        ...(silentMs > 0 && { silentMs }),
        ...(isOusted && { isOusted }),
        ...(store !== "" && { store }),
      };
    });
  }

  restore(record: SessionRecord): void {
    const { session, secret, timeoutMs } = record;
    const entry = new Entry(session, secret, timeoutMs, this.#findEphemerals);
    for (const answer of record.answers) entry.add(answer);
    entry.appliedSequence = record.appliedSequence;
    entry.attachment = record.attachment;
    entry.branches = record.branches ?? noBranches;
    entry.silentMs = record.silentMs ?? 0;
    entry.isOusted = record.isOusted ?? false;
    entry.store = record.store ?? "";
    this.#add(entry);
  }

  /**
   * Sum of the hashes of all sessions. It does not depend on the order in which they were opened.
   */
  hash(): Hash {
    for (const entry of this.#unhashed) {
      entry.isUnhashed = false;
      addHash(this.#sum, entry.hash());
    }
    this.#unhashed.clear();
    return this.#sum;
  }

  #count(entry: Entry, change: number, answerBytes: number = change * entry.bytes): void {
    this.#answerBytes += answerBytes;
    if (entry.store === "") return;
    const use = this.#uses.get(entry.store) ?? { size: 0, answerBytes: 0 };
    use.size += change;
    use.answerBytes += answerBytes;
    if (use.size === 0) this.#uses.delete(entry.store);
    else this.#uses.set(entry.store, use);
  }

  #add(entry: Entry): void {
    this.#sessions.set(entry.id, entry);
    this.hasHashedLeases ||= hasHashedId(entry);
    this.#count(entry, 1);
    addHash(this.#sum, entry.hash());
  }

  /** Removes an entry from the sum. Must be called before the entry changes. */
  #change(entry: Entry): void {
    if (entry.isUnhashed) return;
    entry.isUnhashed = true;
    subtractHash(this.#sum, entry.hash());
    this.#unhashed.add(entry);
  }
}

function hashOfEnding(id: number): Hash {
  const hash = newHash();
  hashText(hash, "ending");
  hashNumber(hash, id);
  finishHash(hash);
  return hash;
}

class Entry implements Session {
  readonly id: number;
  readonly secret: Uint8Array;
  readonly timeoutMs: number;
  appliedSequence = 0;
  attachment = 0;
  silentMs = 0;
  isOusted = false;
  store = "";
  branches: readonly string[] = noBranches;
  /** Whether the entry is missing from the table's sum. */
  isUnhashed = false;
  /** The cached responses in sequence number order, starting at `#first`. */
  #answers: NumberedAnswer[] = [];
  #first = 0;
  /** Hash of the fields that never change. */
  readonly #base: Hash;
  #bytes = 0;
  readonly #findEphemerals: FindEphemerals;

  constructor(id: number, secret: Uint8Array, timeoutMs: number, findEphemerals: FindEphemerals) {
    this.id = id;
    this.secret = secret;
    this.timeoutMs = timeoutMs;
    this.#findEphemerals = findEphemerals;
    this.#base = newHash();
    hashNumber(this.#base, id);
    hashNumber(this.#base, timeoutMs);
    hashBytes(this.#base, secret);
  }

  get ephemerals(): ReadonlySet<string> {
    return this.#findEphemerals(this.id);
  }

  /** Approximate size of the cached responses, in bytes. */
  get bytes(): number {
    return this.#bytes;
  }

  answers(): readonly NumberedAnswer[] {
    return this.#answers.slice(this.#first);
  }

  find(sequence: number): NumberedAnswer | undefined {
    let low = this.#first;
    let high = this.#answers.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#answers[middle]?.sequence ?? Infinity) < sequence) low = middle + 1;
      else high = middle;
    }
    const found = this.#answers[low];
    return found?.sequence === sequence ? found : undefined;
  }

  add(answer: NumberedAnswer): void {
    this.appliedSequence = answer.sequence;
    this.#answers.push(answer);
    this.#bytes += sizeOfResult(answer.result);
  }

  /**
   * Drops the responses up to `acknowledged`. Also evicts the oldest ones while over the limits,
   * but never the newest.
   */
  forget(acknowledged: number, bytesMax: number): void {
    for (let oldest = this.#answers[this.#first]; oldest; oldest = this.#answers[this.#first]) {
      const count = this.#answers.length - this.#first;
      const fits = count === 1 || (count <= answersMax && this.#bytes <= bytesMax);
      if (oldest.sequence > acknowledged && fits) break;
      this.#bytes -= sizeOfResult(oldest.result);
      this.#first += 1;
    }
    if (this.#first < 64 || this.#first * 2 < this.#answers.length) return;
    this.#answers = this.#answers.slice(this.#first);
    this.#first = 0;
  }

  drop(isDropped: (answer: RememberedAnswer) => boolean): void {
    this.#answers = this.answers().filter((answer) => !isDropped(answer));
    this.#first = 0;
    this.#bytes = this.#answers.reduce((sum, { result }) => sum + sizeOfResult(result), 0);
  }

  hash(): Hash {
    const { low, high } = this.#base;
    const hash = { low, high };
    hashNumber(hash, this.appliedSequence);
    hashNumber(hash, this.#digestOfAnswers());
    hashNumber(hash, this.attachment);
    if (this.silentMs !== 0) hashNumber(hash, this.silentMs);
    if (this.store !== "") hashText(hash, this.store);
    for (const cluster of this.branches) hashText(hash, cluster);
    finishHash(hash);
    return hash;
  }

  #digestOfAnswers(): number {
    let sum = 0;
    for (let place = this.#first; place < this.#answers.length; place += 1) {
      const answer = this.#answers[place];
      if (answer !== undefined) sum = (sum + digestOf(answer)) | 0;
    }
    return sum;
  }
}

/** Approximate memory usage of a response, in bytes. */
export function sizeOfResult(result: Result): number {
  if (result.kind === "done") return 128;
  if (result.kind === "node") return 384 + result.path.length;
  let bytes = 128 + (result.kind === "failed" ? result.message.length : 0);
  for (const { path, stat } of result.parts) {
    bytes += 96 + path.length + (stat === undefined ? 0 : 256);
  }
  return bytes;
}

/** A 32-bit hash that distinguishes responses. */
function digestOf({ sequence, index, result }: NumberedAnswer): number {
  const kind = result.kind === "failed" ? result.code : result.kind;
  let mixed = Math.imul(sequence | 0, 0x9e3779b1) ^ Math.imul(index | 0, 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 15) ^ kind.length, 0xc2b2ae35);
  mixed = Math.imul(mixed ^ (mixed >>> 13) ^ kind.charCodeAt(0), 0x27d4eb2f);
  return mixed ^ (mixed >>> 16);
}
