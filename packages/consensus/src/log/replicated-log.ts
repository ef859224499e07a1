import type { Entry, SnapshotMark } from "./entry.ts";
import { invariant } from "../invariant.ts";
import type { Log } from "../ready.ts";
import { Unstable } from "./unstable.ts";

/**
 * Maximum number of entries in a slice. The byte limit alone would not bound a slice of empty
 * entries.
 */
const sliceCountMax = 8192;

/** The core's view of the log: the durable entries, the unstable tail, and the commit index. */
export class ReplicatedLog {
  readonly #stable: Log;
  readonly #unstable: Unstable;
  /**
   * Set while a snapshot that replaced the log is not yet durable. `#stable` must not be read
   * during that time.
   */
  #reset: { readonly mark: SnapshotMark; sequence: number | undefined } | undefined;
  #commitIndex: number;

  constructor(stable: Log, commitIndex: number) {
    this.#stable = stable;
    this.#unstable = new Unstable(stable.lastIndex() + 1);
    this.#commitIndex = commitIndex;
    invariant(commitIndex <= stable.lastIndex(), "the log has every committed entry");
    invariant(commitIndex >= stable.firstIndex() - 1, "every dropped entry is committed");
  }

  get firstIndex(): number {
    return this.#reset === undefined ? this.#stable.firstIndex() : this.#reset.mark.index + 1;
  }

  get lastIndex(): number {
    return this.#unstable.lastIndex;
  }

  get lastTerm(): number {
    return this.term(this.lastIndex)!;
  }

  get commitIndex(): number {
    return this.#commitIndex;
  }

  /** Highest index that is durable on this member. */
  get durableIndex(): number {
    return this.#reset === undefined ? this.#unstable.offset - 1 : 0;
  }

  /** Bytes not yet written to disk, including overhead. */
  get unstableBytes(): number {
    return this.#unstable.bytes;
  }

  /** Whether any entries have not yet been included in a `Persist`. */
  get hasUnwritten(): boolean {
    const reset = this.#reset;
    return this.#unstable.hasUnwritten || (reset !== undefined && reset.sequence === undefined);
  }

  /** Whether a snapshot is waiting to become durable. Nothing may be applied in the meantime. */
  get resetting(): boolean {
    return this.#reset !== undefined;
  }

  /**
   * Returns the term of the entry at `index`, or undefined outside the log. `firstIndex - 1` is a
   * valid index.
   */
  term(index: number): number | undefined {
    if (index >= this.#unstable.offset) return this.#unstable.term(index);
    if (this.#reset === undefined) return this.#stable.term(index);
    return index === this.#reset.mark.index ? this.#reset.mark.term : undefined;
  }

  /**
   * Returns the entries in `[from, to)`, limited to `bytesMax` but always at least one. May return
   * fewer at the boundary between durable and unstable entries.
   */
  entries(from: number, to: number, bytesMax: number): readonly Entry[] {
    const end = Math.min(to, from + sliceCountMax);
    const offset = this.#unstable.offset;
    return from >= offset
      ? this.#unstable.slice(from, end, bytesMax)
      : this.#stable.entries(from, Math.min(end, offset), bytesMax);
  }

  /** Like `entries`, but returns undefined if they are damaged; see `Log.intactEntries`. */
  intactEntries(from: number, to: number, bytesMax: number): readonly Entry[] | undefined {
    const { offset } = this.#unstable;
    if (from >= offset || this.#stable.intactEntries === undefined) {
      return this.entries(from, to, bytesMax);
    }
    return this.#stable.intactEntries(from, Math.min(to, from + sliceCountMax, offset), bytesMax);
  }

  /** Whether the entries in `[from, to)` are intact, and their data fits in `bytesMax`. */
  fits(from: number, to: number, bytesMax: number): boolean {
    let room = bytesMax;
    for (let at = from; at < to && room >= 0;) {
      const entries = this.intactEntries(at, to, room);
      if (entries === undefined) return false;
      for (const entry of entries) room -= entry.data.byteLength;
      at += entries.length;
    }
    return room >= 0;
  }

  /** The newest durable snapshot, which precedes the log. */
  snapshot(): SnapshotMark | undefined {
    if (this.#reset !== undefined) return undefined;
    const mark = this.#stable.snapshot();
    return mark !== undefined && mark.index + 1 >= this.firstIndex ? mark : undefined;
  }

  /**
   * Whether a log ending at `index` and `term` is at least as up to date as this log. Terms are
   * compared first, then indexes. Raft paper, section 5.4.1.
   */
  isUpToDate(index: number, term: number): boolean {
    const lastTerm = this.lastTerm;
    return term > lastTerm || (term === lastTerm && index >= this.lastIndex);
  }

  /** Appends an entry that this member created as leader. */
  push(entry: Entry): void {
    invariant(entry.index === this.lastIndex + 1, "the log has no gaps");
    this.#unstable.push(entry);
  }

  /**
   * Appends the leader's entries, which must follow a matching entry. The log is truncated only on
   * a conflict; otherwise existing entries are kept. Returns the first new index, or undefined if
   * there is none.
   */
  merge(entries: readonly Entry[]): number | undefined {
    const from = entries.findIndex((entry) => this.term(entry.index) !== entry.term);
    if (from < 0) return undefined;
    const { index } = entries[from]!;
    invariant(index > this.#commitIndex, "no leader replaces a committed entry");
    if (index <= this.lastIndex) this.#unstable.truncate(index);
    for (let at = from; at < entries.length; at++) this.#unstable.push(entries[at]!);
    return index;
  }

  /** Raises the commit index, which never decreases. Returns true if it advanced. */
  commitTo(index: number): boolean {
    if (index <= this.#commitIndex) return false;
    invariant(
      index <= this.lastIndex,
      "the log is missing entries that this member acknowledged to the leader",
    );
    this.#commitIndex = index;
    return true;
  }

  /** Discards all entries. The log resumes after the snapshot `mark`. */
  reset(mark: SnapshotMark): void {
    invariant(mark.index > this.#commitIndex, "a snapshot never lowers the commit index");
    this.#unstable.reset(mark.index);
    this.#commitIndex = mark.index;
    this.#reset = { mark, sequence: undefined };
  }

  /** Returns the entries and snapshot reset to include in write `sequence`. */
  takeUnwritten(sequence: number): {
    readonly reset: SnapshotMark | undefined;
    readonly entries: readonly Entry[];
  } {
    let reset: SnapshotMark | undefined;
    if (this.#reset !== undefined && this.#reset.sequence === undefined) {
      this.#reset.sequence = sequence;
      reset = this.#reset.mark;
    }
    return { reset, entries: this.#unstable.takeUnwritten(sequence) };
  }

  /** Records that the writes up to this sequence number are durable. */
  persisted(sequence: number): void {
    this.#unstable.persisted(sequence);
    const written = this.#reset?.sequence;
    if (written !== undefined && written <= sequence) this.#reset = undefined;
  }

  /**
   * Highest index in `[from, to]` whose term is at most `term`, or `from - 1` if there is none.
   * Uses binary search, since terms never decrease along a log. This allows skipping a whole term
   * on a conflict, like etcd's `findConflictByTerm`.
   */
  lastIndexWithTermAtMost(term: number, from: number, to: number): number {
    let low = from - 1;
    let high = to;
    while (low < high) {
      const middle = low + Math.ceil((high - low) / 2);
      const found = this.term(middle);
      if (found !== undefined && found <= term) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}
