import type { IPosition } from "@meridian/wire";
import type { Clock } from "../clock.ts";
import type { ServingNode } from "../serving-node.ts";
import type { Proof } from "../staleness/freshness.ts";
import { behind, PositionWaiters, unheardOf, type WaitEnd } from "./position-waiters.ts";
import type { Refusal } from "../refusal.ts";
import type { OpenRead } from "./open-read.ts";

/**
 * How long to spend verifying a resumed watch's position. A node without a leader for this long
 * stops serving.
 */
const doubtMs = 60_000;

/** Compares the positions of causal tokens with a node's tree, and lets reads wait for them. */
export class ReadPositions {
  readonly #member: ServingNode;
  readonly #clock: Clock;
  readonly #waiters = new PositionWaiters();

  constructor(member: ServingNode, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
  }

  /** Answers the reads that were waiting for a position that the tree has now reached. */
  settle(): void {
    if (this.#waiters.isEmpty) return;
    const { tree, place } = this.#member;
    this.#waiters.settle(place.cluster, tree.appliedIndex);
    for (const [cluster, cursor] of tree.cursors()) {
      this.#waiters.settle(cluster, this.#member.reach(cursor));
    }
  }

  /** Fails reads whose deadline has passed, or whose position will never be reached. */
  expire(nowMs: number): void {
    this.#waiters.expire(nowMs, (cluster) => this.#proofOf(cluster));
  }

  /**
   * The index that a cluster had reached, and when. It is exact only for the local cluster, because
   * mirrors skip the parts of a history that do not affect them.
   */
  #proofOf(cluster: string): Proof | undefined {
    const { place, tree } = this.#member;
    if (cluster !== place.cluster || place.tier === "edge") return undefined;
    const asOfMs = this.#clock.nowMs() - this.#member.ageMs(cluster);
    return { index: tree.appliedIndex, asOfMs };
  }

  /**
   * Calls `done` once the node has reached the causal token positions that are relevant to a path.
   * If it cannot reach them, passes the reason to `done`.
   */
  reach(
    path: string,
    after: readonly IPosition[],
    deadlineAtMs: number,
    done: (refusal: Refusal | undefined) => void,
    isGone?: () => boolean,
  ): void {
    const { cluster: owner } = this.#member.tree.ownership(path);
    const concerns = (cluster: string): boolean =>
      owner === undefined ? !this.#member.tree.isGroup(cluster) : cluster === owner;
    this.wait(after, concerns, { deadlineAtMs, isGone }, done);
  }

  /** The first of these positions that the node has not reached, if there is one. */
  missing(after: readonly IPosition[]): IPosition | undefined {
    return after.find((position) => this.#reached(position) === "behind");
  }

  /** Calls `onUnheard` if any position refers to an index that this cluster never reached. */
  doubt(
    path: string,
    positions: readonly IPosition[],
    onUnheard: () => void,
    isGone: () => boolean,
  ): void {
    const { tree, place } = this.#member;
    const { cluster: owner = place.cluster } = tree.ownership(path);
    const position = positions.find(({ cluster }) => cluster === place.cluster);
    if (position === undefined || owner !== place.cluster || place.tier === "edge") return;
    if (this.#reached(position) !== "behind") return;
    const done = (end: WaitEnd): void => {
      if (end === "unheard") onUnheard();
    };
    const sinceMs = this.#clock.nowMs();
    const deadlineAtMs = sinceMs + doubtMs;
    const { index } = position;
    this.#waiters.wait(place.cluster, { index, sinceMs, deadlineAtMs, isGone, done });
  }

  /** Calls `done` once the node has reached the positions of the clusters that concern it. */
  wait(
    after: readonly IPosition[],
    concerns: (cluster: string) => boolean,
    bounds: Pick<OpenRead, "deadlineAtMs" | "isGone">,
    done: (refusal: Refusal | undefined) => void,
  ): void {
    for (const position of after) {
      if (!concerns(position.cluster)) continue;
      const reached = this.#reached(position);
      if (reached === "forked") {
        const { cluster, incarnation } = position;
        const message =
          `the causal token refers to incarnation ${incarnation} of ${cluster}, ` +
          "which was abandoned";
        return done({ code: "CAUSALITY_LOST", message });
      }
      if (reached === "behind") {
        const { cluster, index } = position;
        const onEnd = (end: WaitEnd): void => {
          if (end === "reached") this.wait(after, concerns, bounds, done);
          else if (end === "late") done(behind(this.#member.place.node, position));
          else done(unheardOf(position, this.#member.tree.appliedIndex));
        };
        const sinceMs = this.#clock.nowMs();
        const { deadlineAtMs, isGone } = bounds;
        return this.#waiters.wait(cluster, { index, sinceMs, deadlineAtMs, isGone, done: onEnd });
      }
    }
    done(undefined);
  }

  #reached(position: IPosition): "yes" | "behind" | "forked" {
    const { tree, place, incarnation } = this.#member;
    if (position.cluster === place.cluster) {
      if (position.incarnation < incarnation) return "forked";
      const reached = position.incarnation === incarnation && tree.appliedIndex >= position.index;
      return reached ? "yes" : "behind";
    }
    // A removed region sends no more changes.
    if (tree.isRemoved(position.cluster)) return "yes";
    const cursor = tree.cursors().get(position.cluster);
    if (cursor === undefined) {
      // A cluster that is not followed cannot affect any readable path.
      return tree.holding.follows(position.cluster) ? "behind" : "yes";
    }
    if (cursor.incarnation > position.incarnation) return "forked";
    const isReached =
      cursor.incarnation === position.incarnation && this.#member.reach(cursor) >= position.index;
    return isReached ? "yes" : "behind";
  }
}
