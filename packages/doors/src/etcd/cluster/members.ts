import type { Store } from "../store/store.ts";
import { identifierOf } from "../store/identifier.ts";
import { bitsOf } from "../protocol/integers.ts";

/** Name of the node under which each door registers its client URL. No etcd key maps to it. */
const registerName = "%!members";

/** A cluster member in etcd's format. */
export interface MemberEntry {
  readonly ID: ReturnType<typeof bitsOf>;
  readonly name: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs: readonly string[];
  readonly isLearner: boolean;
}

/** The members of the cluster that have a door, with their addresses. */
export class Members {
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Publishes this door's client URL, retrying until the cluster processes the write. */
  async register(url: string, signal: AbortSignal): Promise<void> {
    const store = this.#store;
    for (let triedAt = 0; !signal.aborted; triedAt = store.revision) {
      const isTime = (): boolean => store.node.ready && store.revision > triedAt;
      // oxlint-disable-next-line no-await-in-loop -- it is tried until it is done
      await store.conditions.until(isTime, signal).catch(() => undefined);
      // oxlint-disable-next-line no-await-in-loop -- likewise
      if (!signal.aborted && (await this.#write(url).catch(() => false))) return;
    }
  }

  async #write(url: string): Promise<boolean> {
    const path = this.#pathOf(this.#store.node.place.node);
    const known = this.#store.tree.values.get(path);
    if (known !== undefined && Buffer.from(known.data).toString() === url) return true;
    const data = Buffer.from(url);
    // Do not retry a refusal: it means that the root belongs to another cluster.
    await this.#store.write([{ kind: "put", path, data, owner: 0 }]);
    return true;
  }

  /** Lists the registered members, sorted by name. */
  list(): readonly MemberEntry[] {
    const { tree, node } = this.#store;
    const { learners } = node;
    return tree.values.list(this.#pathOf(""), "", 1_000).map(({ name, value }) => {
      const url = Buffer.from(value?.data ?? []).toString();
      return {
        ID: bitsOf(identifierOf(name)),
        name,
        peerURLs: [url],
        clientURLs: [url],
        isLearner: learners.includes(name),
      };
    });
  }

  /** Name of the node with an identifier. */
  nameOf(id: bigint): string | undefined {
    const { tree } = this.#store;
    const listed = tree.values.list(this.#pathOf(""), "", 1_000);
    return listed.find(({ name }) => identifierOf(name) === BigInt.asUintN(64, id))?.name;
  }

  #pathOf(node: string): string {
    const register = `${this.#store.root === "/" ? "" : this.#store.root}/${registerName}`;
    return node === "" ? register : `${register}/${node}`;
  }
}
