import { heapBytesOf } from "../nodes/access-list.ts";
import { visitBelow } from "../nodes/subtree-walk.ts";
import type { Znode } from "../nodes/znode.ts";
import { RootMap } from "./root-map.ts";

/** The nodes of a store, and the size of their paths and data. */
export interface StoreSize {
  nodes: number;
  bytes: number;
  /** The heap of its access control lists. */
  accessBytes: number;
  /** The nodes whose data is outside of memory, and its part of `bytes`. */
  storedNodes: number;
  storedBytes: number;
}

/** Measures the stores that were asked about. The first question visits a store's nodes. */
export class StoreSizes {
  /** Whether no store is measured, so that changes need not be noted. */
  isEmpty = true;
  readonly #sizes = new RootMap<StoreSize>();

  /** `top` is the node at `root`, if it exists. */
  of(root: string, top: Znode | undefined): Readonly<StoreSize> {
    const known = this.#sizes.get(root);
    if (known !== undefined) return known;
    const size = { nodes: 0, bytes: 0, accessBytes: 0, storedNodes: 0, storedBytes: 0 };
    const count = (node: Znode): boolean => {
      size.nodes += 1;
      size.bytes += node.path.length + node.dataLength;
      size.accessBytes += heapBytesOf(node.acl);
      size.storedNodes += Number(node.stored !== undefined);
      size.storedBytes += node.stored?.byteLength ?? 0;
      return true;
    };
    if (top !== undefined && count(top)) visitBelow(top, count);
    this.#sizes.set(root, size);
    this.isEmpty = false;
    return size;
  }

  /** Adds to the size of every store that contains a path. */
  note(path: string, nodes: number, bytes: number, accessBytes: number = 0): void {
    this.#sizes.find(path, (size) => {
      size.nodes += nodes;
      size.bytes += bytes;
      size.accessBytes += accessBytes;
      return false;
    });
  }

  /** Like `note`, for data that leaves the memory or is deleted outside of it. */
  noteStored(path: string, nodes: number, bytes: number): void {
    this.#sizes.find(path, (size) => {
      size.storedNodes += nodes;
      size.storedBytes += bytes;
      return false;
    });
  }
}
