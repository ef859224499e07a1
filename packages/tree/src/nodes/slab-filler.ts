import { newSlab, nodesPerSlabMax, type Slab, slabBytes } from "./data-slabs.ts";
import type { PlainNode } from "./plain-node.ts";
import type { Znode } from "./znode.ts";

/** Size up to which a word-by-word copy is faster than creating a view of the source. */
const movedBytesMax = 256;

/** Copies the data of a snapshot's nodes into slabs, one node after the other. */
export class SlabFiller {
  #slab: Slab = newSlab();
  #view: DataView = new DataView(this.#slab.bytes.buffer);

  /** Copies a node's small data to a slab. The node must not have data yet. */
  put(node: Znode, { bytes, view, dataAt, dataLength }: PlainNode): void {
    if (dataLength === 0) return;
    const slab = this.#slabFor(dataLength);
    const at = slab.usedBytes;
    if (dataLength > movedBytesMax) slab.bytes.set(bytes.subarray(dataAt, dataAt + dataLength), at);
    else move(view, dataAt, this.#view, at, dataLength);
    slab.usedBytes += dataLength;
    slab.liveBytes += dataLength;
    slab.nodes.push(node);
    node.lie(slab, at, dataLength);
  }

  #slabFor(length: number): Slab {
    const { usedBytes, nodes } = this.#slab;
    if (usedBytes + length > slabBytes || nodes.length >= nodesPerSlabMax) {
      this.#slab = newSlab();
      this.#view = new DataView(this.#slab.bytes.buffer);
    }
    return this.#slab;
  }
}

function move(from: DataView, fromAt: number, to: DataView, toAt: number, length: number): void {
  let at = 0;
  for (; at + 4 <= length; at += 4) to.setInt32(toAt + at, from.getInt32(fromAt + at, true), true);
  for (; at < length; at += 1) to.setUint8(toAt + at, from.getUint8(fromAt + at));
}
