import type { Buffer } from "node:buffer";
import { CreateMode } from "./generated/coordination.ts";
import { ChangeKind } from "./generated/log.ts";
import { nodeTags as tags, statTags } from "./plain-node-tags.ts";

/**
 * Reads the most common nodes of a snapshot: persistent, without an owner, and outside eventual
 * zones. A large tree has millions of them, and allocating an object for each would take longer
 * than the rest of the restore. The reader therefore reuses a single object, which holds the most
 * recently read node.
 *
 * The reader handles only the form of `SnapshotRecord` that this version writes: fields in
 * ascending order, each at most once. The codec handles everything else.
 */
export class PlainNodeReader {
  path = "";
  czxid = 0;
  mzxid = 0;
  pzxid = 0;
  ctimeMs = 0;
  mtimeMs = 0;
  version = 0;
  cversion = 0;
  aversion = 0;
  nextSequence = 0;
  bytes: Buffer;
  /** A `DataView` of the reader's bytes. */
  view: DataView;
  dataAt = 0;
  dataLength = 0;
  /** See `SnapshotRecord.value`. */
  value = 0;
  #at = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  /**
   * Reads the record in `[from, to)`. Returns false if it is malformed or not a plain node, in
   * which case the fields are invalid.
   */
  read(from: number, to: number): boolean {
    this.#at = from;
    const nodeEnd = this.#end(tags.node);
    if (nodeEnd > to) return false;
    const changeEnd = this.#end(tags.change);
    if (!this.#readChange() || this.#at !== changeEnd) return false;
    this.nextSequence = changeEnd < nodeEnd ? this.#number(tags.nextSequence) : 0;
    if (this.#at !== nodeEnd) return false;
    this.value = nodeEnd < to ? this.#number(tags.value) : 0;
    return this.#at === to;
  }

  #readChange(): boolean {
    if (this.#number(tags.kind) !== ChangeKind.CREATED) return false;
    const pathEnd = this.#end(tags.path);
    if (pathEnd === this.#at || !isAscii(this.bytes, this.#at, pathEnd)) return false;
    this.path = this.bytes.toString("latin1", this.#at, pathEnd);
    this.#at = pathEnd;
    const dataEnd = this.#end(tags.data);
    this.dataAt = this.#at;
    this.dataLength = dataEnd - this.#at;
    this.#at = dataEnd;
    if (this.bytes[dataEnd] !== tags.stat) return false;
    const statEnd = this.#end(tags.stat);
    this.#readStat();
    if (this.#at !== statEnd || !this.#fits()) return false;
    const mode = this.#number(tags.mode);
    return mode === CreateMode.PERSISTENT || mode === CreateMode.UNSPECIFIED;
  }

  /** Reads the Stat, and skips the fields that can be derived from the tree. */
  #readStat(): void {
    this.czxid = this.#number(statTags.czxid);
    this.mzxid = this.#number(statTags.mzxid);
    this.pzxid = this.#number(statTags.pzxid);
    this.ctimeMs = this.#number(statTags.ctimeMs);
    this.mtimeMs = this.#number(statTags.mtimeMs);
    this.version = this.#number(statTags.version);
    this.cversion = this.#number(statTags.cversion);
    this.aversion = this.#number(statTags.aversion);
    this.#number(statTags.dataLength);
    this.#number(statTags.numChildren);
  }

  /** Whether all 32-bit counters are within their range. The codec truncates larger ones. */
  #fits(): boolean {
    return Math.max(this.version, this.cversion, this.aversion) <= 0xffff_ffff;
  }

  /** The end of a length-delimited field, or the current position if the field is missing. */
  #end(tag: number): number {
    const length = this.#number(tag);
    return this.#at + length;
  }

  /** Reads a numeric field, or returns 0 if the next field has a different tag. */
  #number(tag: number): number {
    const { bytes } = this;
    let at = this.#at;
    if (bytes[at] !== tag) return 0;
    let value = 0;
    // 28 bits fit in a small integer, so the common case uses only integer arithmetic.
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = bytes[(at += 1)] ?? 255;
      value |= (byte & 127) << shift;
      if (byte >= 128) continue;
      this.#at = at + 1;
      return value;
    }
    for (let scale = 2 ** 28; scale < 2 ** 53; scale *= 128) {
      const byte = bytes[(at += 1)] ?? 255;
      value += (byte & 127) * scale;
      if (byte >= 128 || value > Number.MAX_SAFE_INTEGER) continue;
      this.#at = at + 1;
      return value;
    }
    // No record can end at -1, so `read` rejects the record.
    this.#at = -1;
    return 0;
  }
}

function isAscii(bytes: Uint8Array, from: number, to: number): boolean {
  if (to > bytes.length) return false;
  let units = 0;
  for (let at = from; at < to; at += 1) units |= bytes[at] ?? 0;
  return units < 0x80;
}
