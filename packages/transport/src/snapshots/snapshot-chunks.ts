import type { Encodable, IPeerHello, ISnapshotChunk } from "@meridian/wire";
import type { OutgoingSnapshot } from "../peers/peer.ts";
import { encodeConfiguration } from "../peers/peer-codec.ts";
import { SnapshotDigest } from "./snapshot-digest.ts";

/** Maximum chunk size. Larger batches are split; smaller ones are sent as they are. */
const CHUNK_BYTES_MAX = 1 << 20;

/**
 * Yields the chunks of a snapshot: first the sender and metadata, then the records, then their
 * digest. The first `skipped` records are included in the digest but not sent.
 */
export async function* snapshotChunks(
  hello: IPeerHello,
  { mark, leaderTerm, records, isRepeatable: resumable = false }: OutgoingSnapshot,
  skipped: number,
): AsyncGenerator<Encodable<ISnapshotChunk>, void, undefined> {
  const { index, term } = mark;
  const configuration = encodeConfiguration(mark.configuration);
  yield { hello, leaderTerm, index, term, configuration, resumable, skipped };
  const digest = new SnapshotDigest();
  let count = 0;
  for await (const batch of records) {
    digest.add(batch);
    const missing = batch.slice(Math.max(0, skipped - count));
    count += batch.length;
    // An empty chunk stands for a skipped batch, so that a long skip is not taken for a stall.
    for (const part of partsOf(missing)) yield { records: part };
  }
  yield { digest: digest.value(), last: true };
}

function partsOf(batch: readonly Uint8Array[]): readonly (readonly Uint8Array[])[] {
  const parts: Uint8Array[][] = [[]];
  let bytes = 0;
  for (const record of batch) {
    if (bytes > 0 && bytes + record.byteLength > CHUNK_BYTES_MAX) {
      parts.push([]);
      bytes = 0;
    }
    parts.at(-1)?.push(record);
    bytes += record.byteLength;
  }
  return parts;
}
