import { isAtQuota } from "@meridian/control/health";
import type { ClusterView, Pipeline } from "@meridian/serving";
import type { Tree } from "@meridian/tree";

/** The parts of a store that `Space` reads. */
interface Measured {
  readonly root: string;
  readonly tree: Tree;
  readonly node: Pick<ClusterView, "growthRefusal" | "memoryRoomBytes">;
  readonly pipeline: Pipeline;
}

/** The size of a store, and whether it may grow. */
export class Space {
  readonly #store: Measured;

  constructor(store: Measured) {
    this.#store = store;
  }

  /** Size of the store's paths and values. */
  get bytes(): number {
    return this.#store.tree.stores.sizeOf(this.#store.root).bytes;
  }

  /** etcd's `dbSize`, which includes the old revisions. The quota does not count them. */
  get totalBytes(): number {
    return this.bytes + this.#store.tree.versions.bytesOf(this.#store.root);
  }

  /** The limit of the root's quota or, without one, the size that would fill the node's memory. */
  get quotaBytes(): number | undefined {
    const bytes = this.#quota()?.bytesMax ?? this.bytes + this.#store.node.memoryRoomBytes;
    return bytes === Infinity ? undefined : bytes;
  }

  /** Why writes that add data are refused, or soon will be. */
  get alarm(): string | undefined {
    const { root, node, pipeline } = this.#store;
    const { bytes = 0, bytesMax = 0, nodes = 0, nodesMax = 0 } = this.#quota() ?? {};
    const use = { bytes, quotaBytes: bytesMax, nodes, quotaNodes: nodesMax, isRefusing: false };
    const path = isAtQuota(use) ? root : pipeline.storeMeters.of(root).refusingQuota;
    const usedUp = path && `the quota of ${path} is used up`;
    return node.growthRefusal ?? pipeline.writes.refuseStoreGrowth(root) ?? usedUp;
  }

  /** Whether the root's quota has no room left. */
  get isUsedUp(): boolean {
    const { bytes = 0, bytesMax = Infinity, nodes = 0, nodesMax = Infinity } = this.#quota() ?? {};
    return bytes >= bytesMax || nodes >= nodesMax;
  }

  #quota() {
    return this.#store.tree.quotas().find(({ path }) => path === this.#store.root);
  }
}
