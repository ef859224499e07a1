import type { StorageError } from "../storage-error.ts";

/** A value in a member's files. The object stays valid when the value moves to another file. */
export interface StoredValue {
  readonly byteLength: number;
  /** The two halves of the hash that came with the value. The storage does not interpret them. */
  readonly low: number;
  readonly high: number;
  /**
   * Returns the checked bytes, which the caller must not modify. A caller that copies them anyway
   * passes their place as `into`, which is then usually the result.
   * @throws {StorageError} CORRUPT or MISSING, which becomes `Values.loss`; NO_SNAPSHOT if neither
   * a snapshot nor a hold has kept the value; IO.
   */
  read(into?: Uint8Array): Uint8Array;
  /** While the disk is slow, reads the value off the event loop, so that `read` will not wait. */
  prefetch(): Promise<void> | undefined;
}

/** A `StoredValue` as the tree knows it. */
type KnownValue = Omit<StoredValue, "prefetch">;

/** What a member needs to store another's value without reading it. */
interface ValueHead extends Pick<StoredValue, "byteLength" | "low" | "high"> {
  /** The value's place in its snapshot's list. */
  readonly place: number;
  readonly checksum: number;
}

/** Some values of a list, on their way to another member. */
export interface ValueRun {
  readonly heads: readonly ValueHead[];
  /** Their bytes, one after the other. */
  readonly data: Uint8Array;
}

/** Takes new values. They are readable at once, and durable once a snapshot lists them. */
interface ValueSink {
  /** The caller must not modify `data` afterwards. */
  put(data: Uint8Array, hash: Pick<StoredValue, "low" | "high">): StoredValue;
  /** Resolves once more may be put. @throws {StorageError} FULL (retryable), IO. */
  drain(): Promise<void>;
}

/** The values that a snapshot needs. Its records refer to them by their places in this list. */
export interface ValueList extends ValueSink {
  readonly size: number;
  /** Adds a value, unless the list has it, and returns its place. `put` adds its value too. */
  placeOf(value: KnownValue): number;
  /** Puts values at their places. If a place stays empty, the snapshot fails. */
  putRun(run: ValueRun): void;
}

/** How a snapshot treats its values. */
export interface ListOptions {
  /** Whether no byte of an unlisted value may remain on the disk. */
  readonly erases?: boolean;
}

/**
 * Large values, outside of memory and of snapshots. A value is deleted once a snapshot that was
 * begun after it does not list it.
 */
export interface Values extends ValueSink {
  /** The list of the current snapshot. */
  readonly listed: readonly StoredValue[];
  /** Size of all values that were put since the storage was opened. */
  readonly putBytes: number;
  /** Whether so much waits for the disk that the caller should pause. */
  readonly isBehind: boolean;
  /** The damage to a value that may still be needed. No rewrite can repair it. */
  readonly loss: StorageError | undefined;
  /** Begins the list of a snapshot. Call this at the moment that the snapshot shows. */
  list(options?: ListOptions): ValueList;
  /**
   * Reads and checks held values in the order of their files. Every iteration yields the same runs,
   * each of which is valid until the next is requested. It throws what `StoredValue.read` does.
   */
  runsOf(values: readonly StoredValue[]): AsyncIterable<ValueRun>;
  /** Keeps the values of an array, which may grow, readable until the result is called. */
  hold(values: readonly KnownValue[]): () => void;
  /** Frees the values from before an adopted snapshot, once their state has been replaced. */
  releaseFormer(): void;
}
