/** Size of a slab's buffer. */
export const slabBytes: number = 32 * 1024;
/** Maximum size of data in a slab. Larger data gets its own buffer. */
const sharedBytesMax = 4 * 1024;
/** The unused memory that larger data may keep alive, as a share of its size. */
const wasteShareMax = 1 / 32;
/**
 * Maximum number of nodes in a slab. This limits the time to evacuate a slab to a few tens of
 * microseconds.
 */
export const nodesPerSlabMax = 4_096;

/** The view of a node that a slab needs to store its data. */
export interface SlabTenant {
  data: Uint8Array;
  readonly dataLength: number;
  /** The slab that contains the data, or undefined if the data is not in a slab. */
  readonly slab: Slab | undefined;
  /** Points the node's data at a slab that already contains the same bytes. */
  lie(slab: Slab, at: number, length: number): void;
  /** Detaches the data from its slab. The bytes themselves are not moved. */
  stand(): void;
}

/** An append-only buffer that holds the data of many nodes. No byte is ever overwritten. */
export interface Slab {
  readonly bytes: Uint8Array;
  /** The nodes, in the order of their data. Some may no longer use the slab. */
  readonly nodes: SlabTenant[];
  usedBytes: number;
  /** Total data size of the nodes that still use the slab. */
  liveBytes: number;
}

/**
 * Shared buffers for long-lived data. A small array with its own buffer has several hundred bytes
 * of overhead, and a slice of a command frame keeps the whole frame alive. When less than half of a
 * slab is in use, its data moves elsewhere, so slabs take at most twice the space of their data.
 */
export class DataSlabs {
  #open: Slab = newSlab();

  /** Moves a node's data to a buffer that it shares only with other long-lived data. */
  settle(node: SlabTenant): void {
    const { data } = node;
    const { byteLength } = data;
    this.leave(node);
    if (byteLength > sharedBytesMax) {
      // A large value usually fills the buffer in which it arrived, but for its command's fields.
      if (data.buffer.byteLength - byteLength > byteLength * wasteShareMax)
        node.data = new Uint8Array(data);
    } else if (byteLength > 0) {
      this.#share(node, data);
    }
  }

  /**
   * Records that a node's data is about to be replaced, or that the node is about to be removed.
   */
  leave(node: SlabTenant): void {
    const { slab } = node;
    if (slab === undefined) return;
    slab.liveBytes -= node.dataLength;
    node.stand();
    if (slab !== this.#open && slab.liveBytes * 2 < slab.usedBytes) this.#empty(slab);
  }

  #share(node: SlabTenant, data: Uint8Array): void {
    const { usedBytes, nodes } = this.#open;
    const end = usedBytes + data.byteLength;
    if (end > slabBytes || nodes.length >= nodesPerSlabMax) {
      this.#open = newSlab();
      return this.#share(node, data);
    }
    const slab = this.#open;
    slab.bytes.set(data, usedBytes);
    slab.usedBytes = end;
    slab.liveBytes += data.byteLength;
    slab.nodes.push(node);
    node.lie(slab, usedBytes, data.byteLength);
  }

  /**
   * Moves the data still in use to another slab. The old buffer remains valid for existing readers.
   */
  #empty(slab: Slab): void {
    slab.liveBytes = Infinity;
    for (const node of slab.nodes) if (node.slab === slab) this.#share(node, node.data);
    slab.nodes.length = 0;
  }
}

/** Allocates an empty slab. */
export function newSlab(): Slab {
  return { bytes: new Uint8Array(slabBytes), nodes: [], usedBytes: 0, liveBytes: 0 };
}
