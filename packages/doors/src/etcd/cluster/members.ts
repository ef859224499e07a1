import { storeMark, type Tree, type ValueOperation } from "@meridian/tree";
import type { Store } from "../store/store.ts";
import { bigintOf, type LongBits } from "../protocol/integers.ts";

const membersMax = 1_000;

/** A cluster member in etcd's format. */
export interface MemberEntry {
  readonly ID: LongBits;
  readonly name: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs: readonly string[];
  readonly isLearner: boolean;
}

/** The cluster members that have a door, and their addresses. Stored separately from the keys. */
export class Members {
  readonly #store: Store;
  /** The URL that this member is publishing for each door. Another member may replace it later. */
  readonly #publishing = new Map<string, string>();

  constructor(store: Store) {
    this.#store = store;
  }

  /** Publishes the client URL of a node's door, retrying until the cluster processes the write. */
  register(node: string, url: string, signal: AbortSignal): void {
    const isLatest = (): boolean => this.#publishing.get(node) === url;
    if (isLatest() || this.#publishing.size >= membersMax) return;
    this.#publishing.set(node, url);
    const path = this.#pathOf(node);
    const data = Buffer.from(url);
    void this.#update(signal, ({ values }) => {
      if (!isLatest()) return [];
      const known = values.get(path);
      return known !== undefined && data.equals(known.data)
        ? []
        : [{ kind: "put", path, data, owner: 0 }];
    }).finally(() => isLatest() && this.#publishing.delete(node));
  }

  /** Unregisters the doors of removed members, retrying like `register`. */
  unregister(nodes: readonly string[], signal: AbortSignal): void {
    if (nodes.length === 0) return;
    void this.#update(signal, ({ values }) => {
      const paths = nodes.map((node) => this.#pathOf(node));
      return paths.filter((path) => values.get(path)).map((path) => ({ kind: "clear", path }));
    });
  }

  /** Submits the operations that `plan` returns, once the cluster accepts writes. */
  async #update(
    signal: AbortSignal,
    plan: (tree: Tree) => readonly ValueOperation[],
  ): Promise<void> {
    const store = this.#store;
    for (let triedAt = 0; !signal.aborted; triedAt = store.revision) {
      const isTime = (): boolean => store.node.ready && store.revision > triedAt;
      // oxlint-disable-next-line no-await-in-loop -- retries until it succeeds
      await store.conditions.until(isTime, signal).catch(() => undefined);
      const operations = signal.aborted ? [] : plan(store.tree);
      if (operations.length === 0) return;
      // Do not retry a refusal: it means that the root belongs to another cluster.
      // oxlint-disable-next-line no-await-in-loop -- as above
      if (await store.write(operations).catch(() => false)) return;
    }
  }

  /** Lists the registered members, sorted by name. */
  list(): readonly MemberEntry[] {
    const { tree, node } = this.#store;
    const { learners } = node;
    return tree.values.list(this.#pathOf(""), "", membersMax).map(({ name, value }) => {
      const url = Buffer.from(value?.data ?? []).toString();
      return {
        ID: this.#store.memberIdOf(name),
        name,
        peerURLs: [url],
        clientURLs: [url],
        isLearner: learners.includes(name),
      };
    });
  }

  /** The name of the node with the given member id. */
  nameOf(id: bigint): string | undefined {
    const { tree } = this.#store;
    const listed = tree.values.list(this.#pathOf(""), "", membersMax);
    return listed.find(({ name }) => bigintOf(this.#store.memberIdOf(name)) === id)?.name;
  }

  #pathOf(node: string): string {
    const register = `${this.#store.root === "/" ? "" : this.#store.root}/${storeMark}`;
    return node === "" ? register : `${register}/${node}`;
  }
}
