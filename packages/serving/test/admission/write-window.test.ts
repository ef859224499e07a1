import type { ValueOperation } from "@meridian/tree";
import { expect, test } from "vitest";
import { flowOf, type WindowWrite, WriteWindow } from "../../src/admission/write-window.ts";
import { VirtualClock } from "../harness/index.ts";

/** A log that commits one write in each millisecond, after a round trip. */
function cluster(roundTripMs: number) {
  const time = new VirtualClock();
  const clock = {
    nowMs: () => time.nowMs(),
    wallMs: () => time.nowMs(),
    defer: (run: () => void) => void time.after(0, run),
  };
  const state = { roundTripMs, freeAtMs: 0, done: 0, refused: 0 };
  const write = (window: WriteWindow, then: () => void, more: Partial<WindowWrite> = {}): void => {
    const start = (onEnd: () => void): void => {
      state.freeAtMs = Math.max(state.freeAtMs, time.nowMs()) + 1;
      time.after(state.freeAtMs - time.nowMs() + state.roundTripMs, () => {
        state.done += 1;
        onEnd();
        then();
      });
    };
    const refuse = () => void (state.refused += 1);
    window.offer({ flow: "flood", weight: 1, untilMs: Infinity, start, refuse, ...more });
  };
  const flood = (window: WriteWindow, writers: number): void => {
    const again = (): void => write(window, again);
    for (let count = 0; count < writers; count += 1) again();
  };
  const timeOf = async (window: WriteWindow): Promise<number> => {
    const sinceMs = time.nowMs();
    const ended = new Promise<number>((resolve) => {
      write(window, () => resolve(time.nowMs() - sinceMs), { flow: "other" });
    });
    return await time.settled(ended);
  };
  return { time, state, write, flood, timeOf, open: () => new WriteWindow(clock) };
}

test.each([2, 100, 300])("at %i ms, a flood fills the log but no queue", async (roundTripMs) => {
  const { time, state, flood, timeOf, open } = cluster(roundTripMs);
  const [flooded, neighbour] = [open(), open()];
  flood(flooded, 2_000);
  await time.run(45_000);
  expect(state.done).toBeGreaterThan(0.85 * 45_000);
  // Behind all 2,000 writers, a write would take two seconds.
  expect(await timeOf(neighbour)).toBeLessThan(2 * roundTripMs + 200);
  expect(await timeOf(flooded)).toBeLessThan(3 * roundTripMs + 200);
});

test("the window opens again when the quorum has moved away", async () => {
  const { time, state, flood, open } = cluster(2);
  flood(open(), 2_000);
  await time.run(5_000);
  state.roundTripMs = 200;
  await time.run(7_000);
  state.done = 0;
  await time.run(5_000);
  expect(state.done).toBeGreaterThan(4_500);
});

test("a write that has waited too long, or whose caller has left, is not started", async () => {
  const { time, state, write, open } = cluster(100);
  const [window, ended] = [open(), [] as string[]];
  write(window, () => ended.push("heavy"), { weight: 1_000 });
  write(window, () => ended.push("late"), { untilMs: time.nowMs() + 50 });
  write(window, () => ended.push("left"), { isDropped: () => true });
  write(window, () => ended.push("patient"), { isDropped: () => false });
  await time.run(1_000);
  expect([ended, state.refused, window.isIdle]).toEqual([["heavy", "patient"], 2, true]);
});

test("a write that ends at once is not taken for the usual latency", async () => {
  const { time, state, write, flood, open } = cluster(100);
  const window = open();
  write(window, () => undefined, { start: (onEnd) => onEnd() });
  flood(window, 2_000);
  await time.run(5_000);
  expect(state.done).toBeGreaterThan(4_000);
});

test("a connection's delete passes its own backlog of puts", async () => {
  const { time, write, open } = cluster(2);
  const [window, path, untilMs] = [open(), "/lock", time.nowMs() + 500];
  const flowFor = (step: ValueOperation) => flowOf({ kind: "values", operations: [step] }, "a");
  const put = { flow: flowFor({ kind: "put", path, data: undefined, owner: 0 }), untilMs };
  for (let count = 0; count < 2_000; count += 1) write(window, () => undefined, put);
  let isDeleted = false;
  write(window, () => (isDeleted = true), { flow: flowFor({ kind: "clear", path }), untilMs });
  await time.run(1_000);
  expect(isDeleted).toBe(true);
});

test.each([2, 100])("at %i ms, a port's own backlog fills the log but no queue", async (tripMs) => {
  const { time, state, write, timeOf, open } = cluster(tripMs);
  const window = open();
  const send = (): void => {
    while (window.admits()) {
      const end = window.enter(1);
      write(open(), () => (end(true), send()));
    }
  };
  send();
  await time.run(15_000);
  expect(state.done).toBeGreaterThan(13_000);
  expect(await timeOf(open())).toBeLessThan(2 * tripMs + 200);
});
