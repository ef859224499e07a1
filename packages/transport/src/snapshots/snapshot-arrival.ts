import {
  type Encodable,
  type ISnapshotChunk,
  type ISnapshotInstalled,
  MeridianError,
  SnapshotChunk,
  WireError,
} from "@meridian/wire";
import type { TransportClock } from "../clock.ts";
import { SnapshotDigest } from "./snapshot-digest.ts";

/** How long an interrupted transfer remains resumable. */
export const resumableMs = 60_000;

type Records = AsyncIterable<readonly Uint8Array[]>;

/** One stream of a transfer, starting at its first chunk. */
export interface SnapshotStream {
  readonly first: ISnapshotChunk;
  readonly chunks: AsyncIterator<Buffer>;
}

/** An incoming snapshot, which may span several streams. */
export class SnapshotArrival {
  /** Settles with the member's response. */
  readonly answer: Promise<Encodable<ISnapshotInstalled>>;
  readonly #description: string;
  readonly #clock: TransportClock;
  #stream: SnapshotStream;
  #received = 0;
  /** Settles when the current stream should no longer be read. */
  #cut: Signal<void> = signal();
  #next: Signal<SnapshotStream> = signal();

  /** Passes the records to `install` as they arrive. */
  constructor(
    stream: SnapshotStream,
    clock: TransportClock,
    install: (records: Records) => Promise<Encodable<ISnapshotInstalled>>,
  ) {
    this.#stream = stream;
    this.#description = describe(stream.first);
    this.#clock = clock;
    this.answer = install(this.#records());
  }

  /** Number of records that have arrived. */
  get received(): number {
    return this.#received;
  }

  /** Whether a stream carries the same snapshot from the same sender. */
  isOf(first: ISnapshotChunk): boolean {
    return first.resumable && describe(first) === this.#description;
  }

  /** Stops reading the current stream, because its sender has opened another one. */
  cut(): void {
    this.#cut.resolve();
  }

  /** Continues with another stream, which begins after the records already received. */
  resume(stream: SnapshotStream): void {
    this.#cut.resolve();
    this.#next.resolve(stream);
  }

  /** Aborts the transfer, and resolves when the member has released it. */
  async drop(): Promise<void> {
    this.#cut.resolve();
    this.#next.reject(new MeridianError("REGION_UNAVAILABLE", "another snapshot was sent instead"));
    await this.answer.catch(() => undefined);
  }

  /**
   * Yields the records. Ends normally only after the last chunk, and only if the digest matches.
   */
  async *#records(): AsyncGenerator<readonly Uint8Array[], void, undefined> {
    const digest = new SnapshotDigest();
    for (let chunk = this.#stream.first; ; chunk = await this.#nextChunk()) {
      digest.add(chunk.records);
      this.#received += chunk.records.length;
      if (chunk.records.length > 0) yield chunk.records;
      if (!chunk.last) continue;
      if (digest.value().equals(chunk.digest)) return;
      throw new MeridianError("CORRUPT", "the snapshot's digest does not match");
    }
  }

  async #nextChunk(): Promise<ISnapshotChunk> {
    const reading = nextChunk(this.#stream.chunks);
    let cause: unknown = new MeridianError(
      "REGION_UNAVAILABLE",
      "the snapshot transfer was interrupted",
    );
    try {
      // The signal outlives the race and keeps its result, which so must not be the chunk.
      if (await Promise.race([this.#cut.promise, reading.then(() => true)])) return await reading;
    } catch (error) {
      if (error instanceof WireError || !this.#stream.first.resumable) throw error;
      cause = error;
    }
    const cancel = this.#clock.after(resumableMs, () => this.#next.reject(cause));
    try {
      this.#stream = await this.#next.promise;
    } finally {
      cancel();
    }
    this.#cut = signal();
    this.#next = signal();
    return this.#stream.first;
  }
}

/**
 * The next chunk of a stream.
 * @throws {MeridianError} REGION_UNAVAILABLE if the stream was interrupted.
 */
export async function nextChunk(chunks: AsyncIterator<Buffer>): Promise<ISnapshotChunk> {
  let cause: unknown;
  try {
    const result = await chunks.next();
    if (result.done !== true) return SnapshotChunk.decode(result.value);
  } catch (error) {
    if (error instanceof WireError) throw error;
    cause = error;
  }
  const message = "the snapshot transfer was interrupted";
  throw new MeridianError("REGION_UNAVAILABLE", message, cause === undefined ? {} : { cause });
}

/** A key that uniquely identifies a sender's snapshot. */
function describe({ hello, index, term }: ISnapshotChunk): string {
  return JSON.stringify([hello?.incarnation, hello?.from, index, term]);
}

/** A promise with externally accessible resolve and reject functions. */
interface Signal<T> {
  readonly promise: Promise<T>;
  readonly resolve: (value: T) => void;
  readonly reject: (error: unknown) => void;
}

function signal<T>(): Signal<T> {
  let settle: Omit<Signal<T>, "promise"> | undefined;
  const promise = new Promise<T>((resolve, reject) => {
    settle = { resolve, reject };
  });
  // The promise may be rejected while nothing is awaiting it.
  promise.catch(() => undefined);
  return {
    promise,
    resolve: (value) => settle?.resolve(value),
    reject: (error) => settle?.reject(error),
  };
}
