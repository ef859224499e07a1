import { setTimeout as sleep } from "node:timers/promises";

import { until } from "../support/condition.ts";

/** Callers that each write in a loop, and never repeat a write. */
export class Writers {
  readonly failures: string[] = [];
  readonly #tallies = new Map<string, { count: number; longestMs: number }>();
  readonly #running: Promise<void>[] = [];
  #isStopped = false;

  get acknowledged(): number {
    return [...this.#tallies.values()].reduce((sum, { count }) => sum + count, 0);
  }

  add(name: string, write: () => Promise<unknown>, restMs = 100): void {
    const tally = { count: 0, longestMs: 0 };
    this.#tallies.set(name, tally);
    const run = async (): Promise<void> => {
      while (!this.#isStopped) {
        const sinceMs = performance.now();
        await write().then(
          () => (tally.count += 1),
          (error: unknown) => this.failures.push(`${name}: ${String(error)}`),
        );
        tally.longestMs = Math.max(tally.longestMs, performance.now() - sinceMs);
        await sleep(restMs);
      }
    };
    this.#running.push(run());
  }

  /** Waits for new writes of every caller. Returns the longest of each since the last wait. */
  async untilAllWrite(): Promise<readonly (readonly [name: string, longestMs: number])[]> {
    const waits = [...this.#tallies].map(async ([name, tally]) => {
      const wanted = tally.count + 3;
      await until(`${name} writes`, 30_000, () => {
        if (tally.count >= wanted) return true;
        throw new Error(this.failures.findLast((it) => it.startsWith(name)) ?? "no answer");
      });
      const { longestMs } = tally;
      tally.longestMs = 0;
      return [name, longestMs] as const;
    });
    return await Promise.all(waits);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#running);
  }
}
