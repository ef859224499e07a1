import type { BulkWork } from "./bulk-work.ts";
import { ClientLoad } from "./client-load.ts";

/** Most work of a call comes later, outside of its slice. It counts as this many bytes. */
const callBytes = 10_000;

/**
 * Decides when the calls of one connection run. Some clients open a stream for each call, so a
 * burst looks like thousands of independent requests.
 */
export class CallPace {
  /** Whether the connection's client is interactive. */
  readonly load: ClientLoad;
  readonly #bulk: BulkWork;
  /** Bulk work in order. The streams that may be open bound its length. */
  readonly #tasks: (() => void)[] = [];
  readonly #step = (untilMs: number): void => this.#runTasks(untilMs);

  constructor(bulk: BulkWork) {
    this.#bulk = bulk;
    this.load = new ClientLoad(bulk);
  }

  /** Whether tasks wait for their turn. */
  get hasWaiting(): boolean {
    return this.#tasks.length > 0;
  }

  /** Starts a call: at once, unless it is one of many `open` ones beside interactive clients. */
  start(open: number, call: () => void): void {
    const isAtOnce = !this.load.noteRequests(open) || !this.#bulk.isContended;
    if (isAtOnce && this.#tasks.length === 0) call();
    else this.later(call, callBytes);
  }

  /** Runs a task as bulk work. `bytes` is what it moves over the network. */
  later(task: () => void, bytes = 0): void {
    this.load.noteBulk();
    this.#tasks.push(() => {
      task();
      this.#bulk.charge(bytes);
    });
    this.#bulk.add(this.#step);
  }

  /** Drops the tasks that have not run. */
  clear(): void {
    this.#tasks.length = 0;
  }

  #runTasks(untilMs: number): void {
    do this.#tasks.shift()?.();
    while (this.#tasks.length > 0 && this.#bulk.mayGoOn(untilMs));
    if (this.#tasks.length > 0) this.#bulk.add(this.#step);
  }
}
