import type { FlowOwner, ResourceUse } from "@meridian/transport";
import { isOfNode, payerOf } from "./payer.ts";

/** The period over which shares are measured. */
const periodMs = 2_000;
/** The busiest store is at its limit if this many of its work items wait, on average. */
const waitingMin = 16;

interface Spent {
  busyMs: number;
  waitedMs: number;
  /** The owner of most work items if there is one, by Boyer and Moore's majority vote. */
  owner: FlowOwner;
  votes: number;
}

/** Measures which store takes the event loop, so that a flood shows although none is refused. */
export class TimeShares {
  /** The time that each store's work has taken since the node started, by `Payer.store`. */
  readonly busyMs: Map<string, number> = new Map();
  readonly #period = new Map<string, Spent>();
  #sinceMs = 0;
  #uses: readonly ResourceUse[] = [];

  /** Records a work item that has just ended. Other nodes' own work is no tenant's. */
  record(owner: FlowOwner, waitedMs: number, tookMs: number, nowMs: number): void {
    if (isOfNode(owner)) return;
    const { store = "" } = owner;
    this.uses(nowMs);
    this.busyMs.set(store, (this.busyMs.get(store) ?? 0) + tookMs);
    let spent = this.#period.get(store);
    if (spent === undefined)
      this.#period.set(store, (spent = { busyMs: 0, waitedMs: 0, owner, votes: 0 }));
    spent.busyMs += tookMs;
    spent.waitedMs += waitedMs;
    if (spent.votes === 0) spent.owner = owner;
    spent.votes += spent.owner === owner ? 1 : -1;
  }

  /** The last full period. `size` is in milliseconds, and `count` is the mean queue length. */
  uses(nowMs: number): readonly ResourceUse[] {
    const lengthMs = nowMs - this.#sinceMs;
    if (lengthMs < periodMs) return this.#uses;
    const all = lengthMs < 2 * periodMs ? [...this.#period] : [];
    const mostMs = Math.max(...all.map(([, { busyMs }]) => busyMs));
    this.#uses = all.map(([, { busyMs, waitedMs, owner }]) => ({
      ...payerOf(owner),
      resource: "time",
      count: Math.round(waitedMs / lengthMs),
      size: Math.round(busyMs),
      share: busyMs / lengthMs,
      refused: 0,
      isAtLimit: busyMs === mostMs && waitedMs >= waitingMin * lengthMs,
    }));
    this.#period.clear();
    this.#sinceMs = nowMs;
    return this.#uses;
  }
}
