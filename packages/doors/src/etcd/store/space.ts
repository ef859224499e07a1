import type { ClusterView, Pipeline } from "@meridian/serving";
import type { Tree } from "@meridian/tree";

/** The parts of a store that `Space` reads. */
interface Measured {
  readonly root: string;
  readonly tree: Tree;
  readonly node: Pick<ClusterView, "growthRefusal" | "memoryRoomBytes">;
  readonly pipeline: Pipeline;
}

/** The share of a quota from which a member raises the alarm without having refused a write. */
const fullShare = 0.99;

/** The size of a store, and whether it may grow. */
export class Space {
  readonly #store: Measured;
  /** The quota and its use when it last refused a write through this member. */
  #refused: string | undefined;

  constructor(store: Measured) {
    this.#store = store;
  }

  /** Size of the store's paths and values. */
  get bytes(): number {
    return this.#store.tree.stores.sizeOf(this.#store.root).bytes;
  }

  /** The limit of the root's quota or, without one, the size that would fill the node's memory. */
  get quotaBytes(): number | undefined {
    const bytes = this.#quota()?.bytesMax ?? this.bytes + this.#store.node.memoryRoomBytes;
    return bytes === Infinity ? undefined : bytes;
  }

  /** Why writes that add data are refused, or soon will be. */
  get alarm(): string | undefined {
    const { root, node, pipeline } = this.#store;
    const { bytes = 0, bytesMax = Infinity } = this.#quota() ?? {};
    const hasRefused = this.#refused !== undefined && this.#refused === this.#use();
    const isAtQuota = hasRefused || bytes >= fullShare * bytesMax;
    const own = isAtQuota ? `the quota of ${root} is used up` : undefined;
    return node.growthRefusal ?? pipeline.writes.refuseStoreGrowth(root) ?? own;
  }

  /** Whether the root's quota has no room left. */
  get isUsedUp(): boolean {
    const { bytes = 0, bytesMax = Infinity, nodes = 0, nodesMax = Infinity } = this.#quota() ?? {};
    return bytes >= bytesMax || nodes >= nodesMax;
  }

  /** Records that a write was refused for lack of space. */
  noteRefusal(): void {
    this.#refused = this.#use();
  }

  #use(): string | undefined {
    const quota = this.#quota();
    return quota && `${quota.bytes}/${quota.bytesMax} ${quota.nodes}/${quota.nodesMax}`;
  }

  #quota() {
    return this.#store.tree.quotas().find(({ path }) => path === this.#store.root);
  }
}
