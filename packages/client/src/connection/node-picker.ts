import type { MeridianError } from "@meridian/wire";
import type { Place } from "../routing/directory.ts";
import { Refusals } from "./refusals.ts";

/** How long a failed node is avoided, provided that other nodes are available. */
const coolingMs = 5_000;
/** Time within which all regions of a cluster must have failed for a detour to come first. */
const cutMs = 15_000;

/**
 * Chooses the node to try next. It avoids a failed node for a while, and the rest of its region as
 * well: when a region is lost, its five voters must not be tried one by one.
 */
export class NodePicker {
  /** The nodes that have refused the client's credentials since one last accepted them. */
  readonly refusals: Refusals = new Refusals();
  /** When a node last failed by staying silent, as one behind a cut link does. */
  stalledAtMs: number = -Infinity;
  readonly #failedAtMs = new Map<string, number>();
  readonly #regionFailedAtMs = new Map<string, number>();
  #preferred: string | undefined;
  /** The first failure since a node last responded. */
  #failingSinceMs = Infinity;

  /** Prefers a node, normally the leader, until it fails. */
  prefer(node: string): void {
    this.#preferred = node;
  }

  /** Records that the node was unreachable, stopped responding or refused the client. */
  failed(place: Place, nowMs: number, error?: MeridianError): void {
    this.refusals.failed(place, error, nowMs);
    this.#failingSinceMs = Math.min(this.#failingSinceMs, nowMs);
    this.#failedAtMs.set(place.node, nowMs);
    this.#regionFailedAtMs.set(place.region, nowMs);
    if (this.#preferred === place.node) this.#preferred = undefined;
  }

  /** Records that the node responded. */
  succeeded(place: Place): void {
    this.refusals.clear();
    this.#failingSinceMs = Infinity;
    this.#failedAtMs.delete(place.node);
    this.#regionFailedAtMs.delete(place.region);
  }

  /** Whether the node has not responded since it last failed. */
  hasFailed(node: string): boolean {
    return this.#failedAtMs.has(node);
  }

  /** Whether the node failed recently. */
  isCooling(node: string, nowMs: number): boolean {
    return nowMs - (this.#failedAtMs.get(node) ?? -Infinity) < coolingMs;
  }

  /** The node to try now, or undefined if there are no candidates. */
  next(all: readonly Place[], nowMs: number): Place | undefined {
    const untried = this.refusals.untried(all);
    const candidates = untried.length > 0 ? untried : all;
    const preferred = candidates.find(({ node }) => node === this.#preferred);
    if (preferred !== undefined && !this.isCooling(preferred.node, nowMs)) return preferred;
    const isRecent = (atMs: number = -Infinity): boolean => nowMs - atMs < cutMs;
    const isCut =
      isRecent(this.stalledAtMs) &&
      all.every(
        ({ role, region }) => role === "detour" || isRecent(this.#regionFailedAtMs.get(region)),
      );
    let best: Place | undefined;
    let bestRank = Infinity;
    for (const place of candidates) {
      const rank = this.#rank(place, nowMs, isCut);
      if (rank < bestRank) [best, bestRank] = [place, rank];
    }
    return best;
  }

  /**
   * Ranks a node; lower is better. 0 means no failure, and 1 that another node in its region
   * failed. 2 or more means that the node itself failed, with the most recent failure ranked last.
   */
  #rank(place: Place, nowMs: number, isCut: boolean): number {
    const failedAtMs = this.#failedAtMs.get(place.node) ?? -Infinity;
    if (nowMs - failedAtMs < coolingMs) return 2 + 1 / (1 + nowMs - failedAtMs);
    if (place.role === "detour") {
      // A cut may also refuse connections. That looks like an election, until it has lasted longer.
      return isCut ? -1 : nowMs - this.#failingSinceMs >= coolingMs ? 1.5 : 4;
    }
    const regionAtMs = this.#regionFailedAtMs.get(place.region) ?? -Infinity;
    return nowMs - regionAtMs < coolingMs ? 1 : 0;
  }
}
