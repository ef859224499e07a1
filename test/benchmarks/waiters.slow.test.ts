import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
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
  const argv = ["--import", "tsx", "--conditions=@meridian/source", program, way, "1000"];
  const { stdout } = await promisify(execFile)(process.execPath, argv, { timeout: 280_000 });
  const { alone, beside } = JSON.parse(stdout) as WaitersCost;
  expect(alone.calls).toBeGreaterThan(0);
  expect(beside.calls).toBeLessThanOrEqual(2 * alone.calls);
  expect(beside.steps).toBeLessThanOrEqual(2 * alone.steps);
});
