import { type Clock, systemClock } from "@meridian/serving";
import { expect, test } from "vitest";
import { DiskPace } from "../src/health/disk-pace.ts";

/** A pace on an event loop whose turns the test runs. */
function paced() {
  let nowMs = 0;
  let timer: { readonly atMs: number; readonly callback: () => void } | undefined;
  const after: Clock["after"] = (delayMs, callback) => {
    timer = { atMs: nowMs + delayMs, callback };
    return () => (timer = undefined);
  };
  const pace = new DiskPace({ ...systemClock, nowMs: () => nowMs, after });
  const turn = (ms: number) => {
    nowMs += ms;
    if (timer !== undefined && timer.atMs <= nowMs) timer.callback();
    pace.check(nowMs);
  };
  const write = (turns: number, turnMs: number, bytes = 100) => {
    pace.begin();
    for (let left = turns; left > 0; left -= 1) turn(turnMs);
    pace.end(bytes);
    expect(timer).toBeUndefined();
  };
  return { pace, turn, write };
}

test.each([
  ["a slow disk", 80, 10, 100, "lasting"],
  ["a slow disk of a busy process", 16, 50, 100, "lasting"],
  ["a starved event loop", 8, 500, 100, "sound"],
  ["large writes", 40, 10, 4e6, "sound"],
])("long writes are judged by their cause: %s", (_, turns, turnMs, bytes, state) => {
  const { pace, write } = paced();
  for (let count = 0; count < 100; count += 1) write(turns, turnMs, bytes);
  expect(pace.state).toBe(state);
});

test.each([
  [1, "slow"],
  [10, "sound"],
])("a disk with %i fast writes after each slow one is %s", (fast, state) => {
  const { pace, write } = paced();
  for (let count = 0; count < 20; count += 1) {
    write(500, 10);
    for (let left = fast; left > 0; left -= 1) write(1, 1);
  }
  expect(pace.state).toBe(state);
});

test("without writes, a verdict lasts a minute", () => {
  const { pace, write, turn } = paced();
  for (let count = 0; count < 10; count += 1) write(80, 10);
  turn(59_000);
  expect(pace.state).toBe("slow");
  turn(1_000);
  expect(pace.state).toBe("sound");
});
