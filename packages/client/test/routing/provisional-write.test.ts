import { MeridianError } from "@meridian/wire";
import { expect, onTestFinished, test, vi } from "vitest";
import { PositionMap } from "../../src/causality/position.ts";
import type { Settle } from "../../src/connection/pending-request.ts";
import { ProvisionalQueue } from "../../src/routing/provisional-queue.ts";
import type { RouterContext } from "../../src/routing/router-context.ts";

test("a write pauses between attempts when owner and region both fail at once", async () => {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  let attempts = 0;
  const after = (ms: number, run: () => void) => {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  };
  const submit = ({ settle }: { settle: Settle }): void => {
    attempts += 1;
    if (attempts > 100) throw new Error("the write spins");
    settle(new MeridianError("REGION_UNAVAILABLE", "down"), undefined, undefined);
  };
  const context = {
    runtime: { nowMs: Date.now, after },
    pipelines: { session: () => ({ submit }) },
    limits: { outstandingMax: 1 },
    directory: () => ({ region: "a" }),
    token: new PositionMap(),
  } as unknown as RouterContext;
  const sendHome = () => Promise.reject(new MeridianError("GLOBAL_UNAVAILABLE", "down"));
  const ends: unknown[] = [];
  const end = (outcome: unknown) => ends.push([outcome, Date.now()]);
  const write = { request: {} as never, origins: [], options: {}, deadlineAtMs: 5_000, sendHome };
  new ProvisionalQueue(context).add({ ...write, resolve: end, reject: end });
  await vi.runAllTimersAsync();
  expect(ends).toMatchObject([[{ code: "GLOBAL_UNAVAILABLE" }, 5_000]]);
});

test("writes beyond the client's limit are refused while the region has not answered", () => {
  const context = {
    runtime: { nowMs: () => 0, after: () => () => undefined },
    pipelines: { session: () => ({ submit: () => undefined }) },
    limits: { outstandingMax: 2 },
    directory: () => ({ region: "a" }),
    token: new PositionMap(),
  } as unknown as RouterContext;
  const ends: unknown[] = [];
  const end = (outcome: unknown) => ends.push(outcome);
  const sendHome = () => expect.unreachable();
  const write = { request: {} as never, origins: [], options: {}, deadlineAtMs: 5_000, sendHome };
  const queue = new ProvisionalQueue(context);
  for (const _ of [1, 2, 3]) queue.add({ ...write, resolve: end, reject: end });
  expect(ends).toMatchObject([{ code: "OVERLOADED" }]);
});
