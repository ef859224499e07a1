import { standardValueBytes } from "../row.ts";

/** Size of every write to the floor. Its acknowledgement is one byte, so neither needs a frame. */
export const recordBytes: number = standardValueBytes;

/** One direction of a stream. */
interface Sink {
  write(bytes: Buffer): unknown;
}

/** Appends bytes to a file, and calls `done` when they are on disk. */
type Persist = (bytes: Buffer, done: () => void) => void;

/**
 * Acknowledges records once a majority has them on disk. A follower, like a single server, is a log
 * without followers: it acknowledges what is on its own disk.
 */
export class QuorumLog {
  readonly #followers: readonly Sink[];
  readonly #persist: Persist;
  /** Number of records on the disk of each follower and, last, of this server. */
  readonly #durable: number[];
  readonly #waiting: { client: Sink; count: number; lastIndex: number }[] = [];
  #unwritten: Buffer[] = [];
  #isWriting = false;
  #lastIndex = 0;

  constructor(followers: readonly Sink[], persist: Persist) {
    this.#followers = followers;
    this.#persist = persist;
    this.#durable = [...followers.map(() => 0), 0];
  }

  /** Returns the receiver of a client's bytes. A chunk may end within a record. */
  accept(client: Sink): (chunk: Buffer) => void {
    let rest: Buffer = Buffer.alloc(0);
    return (chunk) => {
      const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
      const count = Math.floor(bytes.length / recordBytes);
      const records = bytes.subarray(0, count * recordBytes);
      rest = bytes.subarray(records.length);
      if (count === 0) return;
      this.#lastIndex += count;
      this.#waiting.push({ client, count, lastIndex: this.#lastIndex });
      for (const follower of this.#followers) follower.write(records);
      this.#unwritten.push(records);
      this.#write();
    };
  }

  /** Notes that `count` more records are on the disk of the voter at an index. */
  onDurable(voter: number, count: number): void {
    this.#durable[voter] = (this.#durable[voter] ?? 0) + count;
    const descending = this.#durable.toSorted((a, b) => b - a);
    const commitIndex = descending[Math.floor(descending.length / 2)] ?? 0;
    while ((this.#waiting[0]?.lastIndex ?? Infinity) <= commitIndex) {
      const committed = this.#waiting.shift();
      committed?.client.write(Buffer.allocUnsafe(committed.count).fill(0));
    }
  }

  /** Writes one batch at a time. Records that arrive meanwhile form the next batch. */
  #write(): void {
    if (this.#isWriting || this.#unwritten.length === 0) return;
    const batch = Buffer.concat(this.#unwritten);
    this.#unwritten = [];
    this.#isWriting = true;
    this.#persist(batch, () => {
      this.#isWriting = false;
      this.onDurable(this.#followers.length, batch.length / recordBytes);
      this.#write();
    });
  }
}
