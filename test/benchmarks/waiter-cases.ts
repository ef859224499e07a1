import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { loaders } from "./counts/child.ts";
import type { QueueCost } from "./counts/lock-queue.ts";
import type { WaitersCost } from "./counts/waiters.ts";

/** Declares a test for each way to wait: its waiters do not slow other writes. */
export function testWriteBesideWaiters(ways: readonly string[]): void {
  test.for(ways)(
    "beside 1,000 waiters in %s, an unrelated write takes at most twice as much",
    async (way) => {
      const { alone, beside } = await counted<WaitersCost>("waiters.ts", way, "1000");
      expect(alone.calls).toBeGreaterThan(0);
      expect(beside.calls).toBeLessThanOrEqual(2 * alone.calls);
      expect(beside.steps).toBeLessThanOrEqual(2 * alone.steps);
    },
  );
}

/** Declares a test for each way to queue at a lock: a long queue does not slow its waiters. */
export function testLongQueues(ways: readonly string[]): void {
  test.for(ways)(
    "through %s, a waiter among 5,000 takes at most a quarter more than one among 500",
    async (way) => {
      const [few, many] = await counted<[QueueCost, QueueCost]>(
        "lock-queue.ts",
        way,
        "500",
        "5000",
      );
      for (const count of ["calls", "steps", "treeCalls"] as const) {
        expect(few[count], `${count} per waiter`).toBeGreaterThan(0);
        expect(many[count], `${count} per waiter`).toBeLessThanOrEqual(1.25 * few[count]);
      }
    },
  );
}

/** Runs a program of `counts`, and parses what it prints. */
async function counted<Cost>(program: string, ...words: readonly string[]): Promise<Cost> {
  const argv = [...loaders, `${import.meta.dirname}/counts/${program}`, ...words];
  const { stdout } = await promisify(execFile)(process.execPath, argv, { timeout: 280_000 });
  return JSON.parse(stdout) as Cost;
}
