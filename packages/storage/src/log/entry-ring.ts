import { Buffer } from "node:buffer";
import type { Entry, EntryKind } from "@meridian/consensus";
import { kinds } from "./record.ts";

/** term f64 · length u32 · kind u8. Positions are multiples of this, so a header never wraps. */
const headerBytes = 16;

/**
 * Copies of entries in one buffer that is used again and again. New entries overwrite the oldest,
 * so the caller must not read more of the newest entries than fit. Each takes the size of its data
 * and less than 32 bytes more.
 */
export class EntryRing {
  readonly #bytes: Buffer;
  #end = 0;

  constructor(bytes: number) {
    this.#bytes = Buffer.allocUnsafeSlow(aligned(bytes));
  }

  /** Copies an entry in, and returns its position. */
  add({ term, kind, data }: Entry): number {
    const ring = this.#bytes;
    const position = this.#end;
    ring.writeDoubleLE(term, position);
    ring.writeUInt32LE(data.byteLength, position + 8);
    ring[position + 12] = kinds.indexOf(kind);
    const start = position + headerBytes;
    const fitting = ring.length - start;
    if (data.byteLength <= fitting) ring.set(data, start);
    else {
      ring.set(data.subarray(0, fitting), start);
      ring.set(data.subarray(fitting));
    }
    this.#end = aligned(start + data.byteLength) % ring.length;
    return position;
  }

  /** Returns a copy of the entry at `position`, which the caller may keep. */
  get(position: number, index: number): Entry {
    const ring = this.#bytes;
    const data = Buffer.allocUnsafe(this.dataBytes(position));
    const copied = ring.copy(data, 0, position + headerBytes);
    if (copied < data.length) ring.copy(data, copied);
    const kind = kinds[ring[position + 12] as number] as EntryKind;
    return { index, term: ring.readDoubleLE(position), kind, data };
  }

  /** Size of the data of the entry at `position`. */
  dataBytes(position: number): number {
    return this.#bytes.readUInt32LE(position + 8);
  }

  /** Drops the entry at `position`, and all later ones. */
  truncate(position: number): void {
    this.#end = position;
  }
}

function aligned(bytes: number): number {
  return Math.ceil(bytes / headerBytes) * headerBytes;
}
