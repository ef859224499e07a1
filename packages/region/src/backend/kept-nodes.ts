import type { Log } from "@meridian/serving";
import type { BackendNode } from "./backend.ts";
import { pathFingerprint } from "./seen-nodes.ts";

const listedMax = 500;
/** Maximum refused nodes. The note names each, and must fit beside the largest value. */
const refusedMax = 200;

/** The nodes that differ between the tree and a backend, because one side does not take them. */
export class KeptNodes {
  readonly #log: Log;
  readonly #reasons = new Map<string, string>();
  /** Fingerprints by path, of the local changes that the backend has refused. */
  readonly #refused = new Map<string, string>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** The reason by path. Limited in size. */
  get reasons(): ReadonlyMap<string, string> {
    return this.#reasons;
  }

  /**
   * Fingerprints of the paths whose last local change the backend lacks once it takes `writes`,
   * together with the `earlier` ones of a note.
   */
  refusedWith(
    earlier: readonly string[],
    writes: readonly { readonly path: string }[] = [],
  ): readonly string[] {
    const left = [...this.#refused].filter(([path]) => writes.every((it) => it.path !== path));
    return [...new Set([...earlier, ...left.map(([, fingerprint]) => fingerprint)])];
  }

  /** Lists a node that cannot be synced. */
  keep(path: string, reason: string): void {
    if (!this.#reasons.has(path)) {
      if (this.#reasons.size >= listedMax) return;
      this.#log.warn({ path, reason }, "this node differs from that of the backend");
    }
    this.#reasons.set(path, reason);
  }

  /** Lists those of the backend's nodes that cannot be read. */
  keepUnreadable(nodes: readonly (BackendNode | undefined)[]): void {
    for (const node of nodes) {
      if (node?.unreadable !== undefined) this.keep(node.path, node.unreadable);
    }
  }

  /**
   * Lists a node whose local change the backend refuses.
   * @throws {Error} if there are too many to remember.
   */
  refuse(path: string, reason: string): void {
    if (!this.#refused.has(path) && this.#refused.size >= refusedMax) {
      throw new Error(`it refuses more than ${refusedMax} nodes; for example, ${path} ${reason}`);
    }
    this.#refused.set(path, pathFingerprint(path));
    this.keep(path, reason);
  }

  /** Whether the backend has a node that could not be imported. */
  isForeign(path: string): boolean {
    return this.#reasons.has(path) && !this.#refused.has(path);
  }

  /** Forgets a node that both sides agree on again. */
  forget(path: string): void {
    this.#reasons.delete(path);
    this.#refused.delete(path);
  }

  clear(): void {
    this.#reasons.clear();
    this.#refused.clear();
  }
}
