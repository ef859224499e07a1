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
  /** Keeps the values of an array, which may grow, readable until the result is called. */
  hold(values: readonly KnownValue[]): () => void;
  /** Frees the values from before an adopted snapshot, once their state has been replaced. */
  releaseFormer(): void;
}
