import { expect, test } from "vitest";
import { CatchUpPace } from "../../../src/etcd/watch/catch-up-pace.ts";

test("watches rest for as long as a long step took, and not after a short one", () => {
  const [time, rests] = [{ ms: 50 }, [] as number[]];
  const after = (delayMs: number) => (rests.push(delayMs), () => undefined);
  const pace = new CatchUpPace({ nowMs: () => time.ms, after });
  const isResting = (atMs: number): boolean => ((time.ms = atMs), pace.rests(() => undefined));
  pace.ended(0);
  expect(isResting(50)).toBe(false);
  time.ms = 1_050;
  pace.ended(50);
  expect([isResting(1_250), isResting(2_050), rests]).toEqual([true, false, [800]]);
});
