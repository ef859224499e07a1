import type { Znode } from "./znode.ts";

/** Limits on fresh data, in nodes and in bytes. */
const nodesMax = 1_024;
const bytesMax = 1024 * 1024;

/**
 * Tracks nodes whose data arrived recently. Such data still points into the command frame that
 * delivered it, which keeps the frame in memory. Data that is soon overwritten is never copied;
 * long-lived data moves to a slab.
 */
export class FreshData {
  readonly #nodeStore: { settleData(node: Znode): void };
  /** A ring buffer of the nodes with fresh data. */
  readonly #nodes = Array.from<Znode | undefined>({ length: nodesMax });
  /** The data that each of these nodes received. It may have been replaced since. */
  readonly #data = Array.from<Uint8Array | undefined>({ length: nodesMax });
  #first = 0;
  #end = 0;
  #bytes = 0;

  constructor(nodeStore: { settleData(node: Znode): void }) {
    this.#nodeStore = nodeStore;
  }

  /** Records that a node has received data that it shares with no other node. */
  add(node: Znode, data: Uint8Array): void {
    if (data.byteLength === 0) return;
    if (this.#end - this.#first === nodesMax) this.#settleFirst();
    const at = this.#end % nodesMax;
    this.#nodes[at] = node;
    this.#data[at] = data;
    this.#end += 1;
    this.#bytes += data.byteLength;
    while (this.#bytes > bytesMax) this.#settleFirst();
  }

  #settleFirst(): void {
    const at = this.#first % nodesMax;
    const node = this.#nodes[at];
    const data = this.#data[at];
    this.#nodes[at] = undefined;
    this.#data[at] = undefined;
    this.#first += 1;
    if (node === undefined || data === undefined) return;
    this.#bytes -= data.byteLength;
    const isThere = node.parent !== undefined || node.path === "/";
    if (isThere && node.holds(data)) this.#nodeStore.settleData(node);
  }
}
