import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import type { QueueCost } from "./counts/lock-queue.ts";
import type { WaitersCost } from "./counts/waiters.ts";

const program = `${import.meta.dirname}/counts/waiters.ts`;

test.for([
  "etcd's Lock service",
  "etcd's Election service, with observers",
  "etcd's concurrency package",
  "ZooKeeper's lock recipe",
  "the SDK's lock",
  "the SDK's election",
])("beside 1,000 waiters in %s, an unrelated write takes at most twice as much", async (way) => {
  const argv = ["--conditions=@meridian/source", program, way, "1000"];
  const { stdout } = await promisify(execFile)(process.execPath, argv, { timeout: 280_000 });
  const { alone, beside } = JSON.parse(stdout) as WaitersCost;
  expect(alone.calls).toBeGreaterThan(0);
  expect(beside.calls).toBeLessThanOrEqual(2 * alone.calls);
  expect(beside.steps).toBeLessThanOrEqual(2 * alone.steps);
});

test.for(["the SDK", "plain gRPC"])(
  "through %s, a waiter among 5,000 takes at most a quarter more than one among 500",
  async (way) => {
    const queue = `${import.meta.dirname}/counts/lock-queue.ts`;
    const argv = ["--conditions=@meridian/source", queue, way, "500", "5000"];
    const { stdout } = await promisify(execFile)(process.execPath, argv, { timeout: 280_000 });
    const [few, many] = JSON.parse(stdout) as [QueueCost, QueueCost];
    for (const count of ["calls", "steps", "treeCalls"] as const) {
      expect(few[count], `${count} per waiter`).toBeGreaterThan(0);
      expect(many[count], `${count} per waiter`).toBeLessThanOrEqual(1.25 * few[count]);
    }
  },
);
