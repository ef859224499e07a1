import type { Clock, ClusterView } from "@meridian/serving";
import { compactionMark, globalCluster, joinPath, shownAt } from "@meridian/tree";
import { Consistency, MeridianError } from "@meridian/wire";

const retryMs = 1_000;
const stepMs = 10_000;
/** Entries that the region may apply between the raise and the change of its last door. */
const marginMin = 2 ** 20;

/** The mark by which doors up to 0.6.0 say that a region still counts the revisions of a root. */
export function countingMarkOf(root: string, region: string): string {
  return joinPath(root, `%!counted-in-${region}`);
}

/**
 * Keeps a strict root's revisions growing after an upgrade from 0.1.0, whose doors count them in
 * their region's log.
 *
 * Suppose eu is at index 213 and the global tier at 10. The doors of eu serve nothing until one of
 * them has raised the global tier's revisions far above 213. One write then compacts them, so that
 * no old number gets a new meaning, and records that eu is done. A raise may be repeated, so any
 * node may die at any step.
 */
export class RegionalRevisions {
  readonly #node: ClusterView;
  readonly #root: string;
  readonly #countingMark: string;
  readonly #doneMark: string;
  /** Whether the region's data comes from 0.1.0 directly. Its doors have left no mark then. */
  readonly #hasCounted: boolean;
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
    this.#countingMark = countingMarkOf(root, node.place.cluster);
    this.#doneMark = joinPath(root, `%!raised-for-${node.place.cluster}`);
    this.#hasCounted = node.hasCountedRevisions?.() === true;
    this.#clock = clock;
    this.#onFailure = onFailure;
  }

  /** Whether the global tier's revisions may be below those that the region's doors have shown. */
  get areAhead(): boolean {
    const { tree } = this.#node;
    if (tree.stat(this.#countingMark) !== undefined) return true;
    return this.#hasCounted && tree.stat(this.#doneMark) === undefined;
  }

  /** Hands the revisions to the global tier. Call this often while they `areAhead`. */
  handOver(): void {
    if (this.#clock.nowMs() < this.#nextAtMs) return;
    this.#nextAtMs = Infinity;
    void this.#handOver()
      .catch((error: Error) => this.#report(error))
      .finally(() => (this.#nextAtMs = this.#clock.nowMs() + retryMs));
  }

  async #handOver(): Promise<void> {
    const node = this.#node;
    const deadlineAtMs = this.#clock.nowMs() + stepMs;
    // A member that lags knows neither the region's last revision nor the present marks.
    if (!(await new Promise((done) => node.barrier(deadlineAtMs, done)))) return;
    const isCounting = (await this.#read(this.#countingMark)).exists;
    if (!isCounting && (!this.#hasCounted || (await this.#read(this.#doneMark)).exists)) return;
    const above = shownAt(node.tree.jumps, 2 * node.tree.appliedIndex) + marginMin;
    await node.others.call(globalCluster, (to, at) => to.channel.raiseRevisions({ above }, at), {
      deadlineAtMs,
      isRepeatable: true,
    });
    const path = joinPath(this.#root, compactionMark);
    const { exists, index } = await this.#read(path);
    const data = Buffer.from(String(index));
    const operations = [
      exists ? { set: { path, data, version: -1 } } : { create: { path, data, parents: true } },
      ...(isCounting ? [{ delete: { path: this.#countingMark, version: -1 } }] : []),
      ...(this.#hasCounted ? [{ create: { path: this.#doneMark } }] : []),
    ];
    await node.others.execute(globalCluster, { multi: { operations } });
  }

  async #read(path: string): Promise<{ readonly exists: boolean; readonly index: number }> {
    const request = { exists: { path }, consistency: Consistency.STRICT };
    const { response } = await this.#node.others.execute(globalCluster, request);
    return { exists: response?.exists?.stat !== undefined, index: response?.index ?? 0 };
  }

  #report(error: Error): void {
    const code = error instanceof MeridianError ? error.code : error.message;
    // Another door was faster.
    if (code === "NODE_EXISTS" || code === "NO_NODE") return;
    if (code !== this.#lastFailure) this.#onFailure?.(error);
    this.#lastFailure = code;
  }
}
