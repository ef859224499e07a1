import { expect, test } from "vitest";

import { Restarts } from "../src/agent/restarts.ts";

test("the restarts of a backup are reported, and back off until one backup lasts", async () => {
  let nowMs = 0;
  const seconds: number[] = [];
  const notes: string[] = [];
  const restarts = new Restarts({
    nowMs: () => nowMs,
    pause: (forMs) => Promise.resolve(seconds.push(forMs / 1_000)),
    note: (text) => void notes.push(text),
  });
  for (const lastedMs of [0, 0, 0, 300_000, 300_000, 0, 0, 0, 600_000]) {
    nowMs += lastedMs;
    await restarts.after("behind");
  }
  expect(seconds).toEqual([1, 2, 4, 8, 16, 32, 60, 60, 1]);
  expect(notes[2]).toBe("behind; starting a new backup in 4.0s (3 restarts in a row)");
});
