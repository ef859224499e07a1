import type { Clock, ClusterView } from "@meridian/serving";
import { compactionMark, globalCluster, joinPath, shownAt } from "@meridian/tree";
import { Consistency, MeridianError } from "@meridian/wire";

const retryMs = 1_000;
const raiseMs = 10_000;
/** Entries that the region may apply between the raise and its doors' change to the relay. */
const marginMin = 2 ** 20;

/**
 * Keeps a strict root's revisions growing through an upgrade from a release without the relay,
 * whose doors count them in their region's log.
 *
 * Suppose eu is at index 213 and the global tier at 10. The first upgraded door of eu finds that
 * the global tier cannot take its connections, and creates a mark below the root. While the mark
 * exists, the doors of eu go on counting in eu's log. Once the upgrade is finalized, they raise the
 * global tier's revisions far above 213, compact them so that no old number gets a new meaning, and
 * delete the mark. From then on they relay.
 */
export class RegionalRevisions {
  readonly #node: ClusterView;
  readonly #root: string;
  readonly #mark: string;
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #onFailure: ((reason: Error) => void) | undefined;
  /** When the next attempt may start; Infinity during an attempt. */
  #nextAtMs = 0;
  #lastFailure = "";

  constructor(
    { node, root, clock }: { node: ClusterView; root: string; clock: Pick<Clock, "nowMs"> },
    onFailure: ((reason: Error) => void) | undefined,
  ) {
    this.#node = node;
    this.#root = root;
    this.#mark = joinPath(root, `%!counted-in-${node.place.cluster}`);
    this.#clock = clock;
    this.#onFailure = onFailure;
  }

  /** Whether the region's doors still count the root's revisions in the region's log. */
  get areInUse(): boolean {
    return this.#node.tree.stat(this.#mark) !== undefined;
  }

  /** Creates the mark. Call this whenever the global tier turns out to have no relay. */
  keep(): void {
    const create = { path: this.#mark, parents: true };
    this.#attempt(() => this.#node.others.execute(globalCluster, { create }));
  }

  /** Hands the revisions to the global tier, once the upgrade is finalized. Call this often. */
  handOver(): void {
    this.#attempt(() => this.#handOver());
  }

  async #handOver(): Promise<void> {
    const { others, tree } = this.#node;
    const mark = { get: { path: this.#mark }, consistency: Consistency.STRICT };
    // A member that replays its log sees a mark that is long gone.
    await others.execute(globalCluster, mark);
    const above = shownAt(tree.jumps, 2 * tree.appliedIndex) + marginMin;
    const options = { deadlineAtMs: this.#clock.nowMs() + raiseMs, isRepeatable: true };
    await others.call(globalCluster, (to, at) => to.channel.raiseRevisions({ above }, at), options);
    const { response } = await others.execute(globalCluster, mark);
    const path = joinPath(this.#root, compactionMark);
    const data = Buffer.from(String(response?.index));
    const operations = [
      tree.stat(path) ? { set: { path, data, version: -1 } } : { create: { path, data } },
      { delete: { path: this.#mark, version: -1 } },
    ];
    await others.execute(globalCluster, { multi: { operations } });
  }

  #attempt(work: () => Promise<unknown>): void {
    if (this.#clock.nowMs() < this.#nextAtMs) return;
    this.#nextAtMs = Infinity;
    const report = (error: Error): void => {
      const code = error instanceof MeridianError ? error.code : error.message;
      // Another door of the region was faster.
      if (code === "NODE_EXISTS" || code === "NO_NODE") return;
      if (code !== this.#lastFailure) this.#onFailure?.(error);
      this.#lastFailure = code;
    };
    void work()
      .catch(report)
      .finally(() => (this.#nextAtMs = this.#clock.nowMs() + retryMs));
  }
}
