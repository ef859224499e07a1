import { defaultLimits } from "@meridian/consensus";
import { SERVER_LIMITS } from "@meridian/transport";
import type { Transaction } from "@meridian/tree";
import { Change, type IOpenChanges } from "@meridian/wire";
import { encodeChange } from "../codec/change-codec.ts";

/** Space reserved for the envelope around the transactions in a frame or a log entry. */
const envelopeBytes = 16 * 1024;
/** Changes below this cost are certain to fit, even though the cost is only an estimate. */
const certainBytes = 256 * 1024;
/** Maximum number of consumer kinds that are tracked. Equal to a node's consumer limit. */
const keptMax = 1_000;

/** A consumer's filter and identity. */
export interface Following {
  readonly open: IOpenChanges;
  readonly identities: readonly string[];
}

/**
 * Tracks transactions that are too large for consumers to receive. A small command can change any
 * number of znodes, and a frame holds only whole transactions. An affected consumer's stream is
 * closed. When the consumer resumes from before the transaction, it receives a snapshot, as it does
 * after a compaction.
 */
export class OversizedChanges {
  /** Local index of the last oversized transaction, by kind of consumer; oldest first. */
  readonly #indexes = new Map<string, number>();

  /**
   * Whether the transactions that end at `index` are too large for a consumer. If so, records the
   * index.
   */
  detect(
    following: Following,
    transactions: readonly Transaction[],
    { costBytes, index }: { readonly costBytes: number; readonly index: number },
  ): boolean {
    if (costBytes < certainBytes || fits(following.open, transactions)) return false;
    const key = keyOf(following);
    const known = this.#indexes.get(key) ?? 0;
    this.#indexes.delete(key);
    const [oldest] = this.#indexes.keys();
    if (this.#indexes.size >= keptMax && oldest !== undefined) this.#indexes.delete(oldest);
    this.#indexes.set(key, Math.max(known, index));
    return true;
  }

  /** Whether a consumer that resumes after an index is known to hit an oversized transaction. */
  follows(following: Following, index: number): boolean {
    return this.#indexes.size > 0 && index < (this.#indexes.get(keyOf(following)) ?? 0);
  }
}

function fits({ ownOnly, unpacks }: IOpenChanges, transactions: readonly Transaction[]): boolean {
  // A region stores each transaction from another cluster in a single log entry.
  const isRegion = ownOnly && unpacks;
  const bytesMax = isRegion ? defaultLimits.entryBytesMax : SERVER_LIMITS.messageBytesMax;
  let bytes = envelopeBytes;
  for (const transaction of transactions) {
    bytes += 32 + transaction.origin.length;
    // Encode one change at a time, to stop as soon as the frame limit is reached.
    for (const change of transaction.changes) {
      bytes += 4 + Change.encode(encodeChange(change)).byteLength;
      if (bytes > bytesMax) return false;
    }
  }
  return true;
}

/** Identifies the consumers that receive the same changes. */
export function keyOf({ open, identities }: Following): string {
  const { ownOnly, unpacks, prefixes, region, edge, skipsHidden, selection } = open;
  const filter = [ownOnly, prefixes, region, edge, selection];
  return JSON.stringify([filter, unpacks, skipsHidden, identities]);
}
