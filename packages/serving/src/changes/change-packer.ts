import { Packer } from "@meridian/transport";
import type { Transaction } from "@meridian/tree";
import { ChangeFrame, type Encodable, type IChangeFrame, type ITransaction } from "@meridian/wire";
import { encodeLocalChange, encodeTransaction } from "../codec/change-codec.ts";
import type { Clock } from "../clock.ts";

/** Number of batches cached for reuse. Consumers that keep up receive the same batches. */
const batchesMax = 4;
/**
 * The number of packed batches cached for reuse, and their lifetime. Regions that were partitioned
 * at the same time reconnect within a few seconds, and read the same changes at different speeds.
 */
const packedMax = 128;
const packedMs = 5_000;

/** Approximate size of a znode in a snapshot, excluding its path and data. */
const nodeBytes = 64;

/** The content of a frame without its bookmark. */
export type FrameContent = Pick<
  Encodable<IChangeFrame>,
  "seed" | "range" | "transactions" | "packed"
>;

type Transactions = readonly Encodable<ITransaction>[];

/** A batch sent to a consumer in another region, with its timestamp. */
interface PackedBatch {
  readonly content: FrameContent;
  readonly atMs: number;
}

/** Encodes changes once for all consumers, and compresses them for other regions if worthwhile. */
export class ChangePacker {
  readonly #clock: Clock;
  readonly #packer: Packer;
  readonly #batches = new Map<string, Transactions>();
  /** The cached batches, oldest first. */
  readonly #packed = new Map<string, PackedBatch>();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#packer = new Packer(clock);
  }

  /** Encodes transactions. `key` identifies them uniquely; `bytes` is their approximate size. */
  transactions(
    key: string,
    items: readonly Transaction[],
    bytes: number,
    isFar: boolean,
  ): FrameContent {
    const known = isFar ? this.#packed.get(key) : undefined;
    if (known !== undefined) return known.content;
    const transactions = this.#batches.get(key) ?? this.#remember(key, items);
    if (!isFar) return { transactions };
    const content = this.#pack({ transactions }, bytes);
    if (content.packed !== undefined) this.#keep(key, content);
    return content;
  }

  /** Packs transactions that were filtered for one consumer, and so cannot be shared. */
  unshared(items: readonly Transaction[], isBackup: boolean): FrameContent {
    if (!isBackup) return { transactions: items.map(encodeTransaction) };
    return {
      transactions: items.map((it) => ({ ...it, changes: it.changes.map(encodeLocalChange) })),
    };
  }

  /** Packs one part of a snapshot. Snapshots are read separately for each consumer. */
  seed(content: FrameContent, isFar: boolean): FrameContent {
    if (!isFar) return content;
    let bytes = 0;
    for (const { path = "", data } of (content.seed ?? content.range)?.nodes ?? []) {
      bytes += nodeBytes + path.length + (data?.byteLength ?? 0);
    }
    return this.#pack(content, bytes);
  }

  /** Frees batches that will not be needed soon. */
  forget(): void {
    this.#batches.clear();
    const beforeMs = this.#clock.nowMs() - packedMs;
    for (const [key, { atMs }] of this.#packed) {
      if (atMs > beforeMs) break;
      this.#packed.delete(key);
    }
  }

  #remember(key: string, items: readonly Transaction[]): Transactions {
    const transactions = items.map(encodeTransaction);
    if (this.#batches.size >= batchesMax) this.#batches.clear();
    this.#batches.set(key, transactions);
    return transactions;
  }

  #keep(key: string, content: FrameContent): void {
    const [oldest] = this.#packed.keys();
    if (this.#packed.size >= packedMax && oldest !== undefined) this.#packed.delete(oldest);
    this.#packed.set(key, { content, atMs: this.#clock.nowMs() });
  }

  #pack(content: FrameContent, bytes: number): FrameContent {
    if (!this.#packer.wants(bytes)) return content;
    const packed = this.#packer.pack(ChangeFrame.encode(content));
    return packed === undefined ? content : { packed };
  }
}
