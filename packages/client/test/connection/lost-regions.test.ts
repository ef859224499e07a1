import { Liveness } from "@meridian/transport";
import { expect, onTestFinished, test, vi } from "vitest";
import { LostRegions } from "../../src/connection/lost-regions.ts";

test("two regions without a leader are probed only while a caller doubts them", async () => {
  vi.useFakeTimers();
  const after = (ms: number, task: () => void) => clearTimeout.bind(null, setTimeout(task, ms));
  const view = new Liveness({
    clock: { nowMs: () => Date.now(), after, defer: queueMicrotask },
    random: () => 1,
    tickMs: 100,
    membersOf: (it) => [{ node: it, region: it, cluster: it, role: "regional-voter", address: it }],
    detoursTo: () => [],
    probe: () => Promise.resolve({ leader: "" }),
  });
  onTestFinished(() => (view.close(), void vi.useRealTimers()));
  const regions = new LostRegions(view);
  regions.doubt("eu", ["us"]);
  regions.doubt("us", ["eu"]);
  await vi.advanceTimersByTimeAsync(10_000);
  expect([view.isProbed("eu"), view.isProbed("us"), vi.getTimerCount()]).toEqual([false, false, 0]);
});
