import { expect, test } from "vitest";
import { IndexAges } from "../../../src/etcd/compaction/index-ages.ts";

test("an age is never too high and at most a twentieth too low, with a bounded memory", () => {
  const ages = new IndexAges();
  const [count, stepMs] = [200_000, 500];
  for (let index = 1; index <= count; index += 1) ages.sample(index * stepMs, index);
  expect(ages.size).toBeLessThanOrEqual(1_024);
  const nowMs = count * stepMs;
  for (let index = 1; index < count; index += 997) {
    const ageMs = nowMs - index * stepMs;
    expect(ages.ageOf(index, nowMs)).toBeLessThanOrEqual(ageMs);
    expect(ages.ageOf(index, nowMs)).toBeGreaterThanOrEqual(ageMs * 0.95);
    expect(ages.indexOfAge(ageMs, nowMs)).toBeLessThanOrEqual(index);
    expect(nowMs - ages.indexOfAge(ageMs, nowMs)! * stepMs).toBeLessThanOrEqual(ageMs * 1.05);
  }
});

test("what was applied before the first sample is as old as that, and no older", () => {
  const ages = new IndexAges();
  ages.sample(1_000, 70);
  ages.sample(9_000, 70);
  expect([3, 70, 71].map((index) => ages.ageOf(index, 9_000))).toEqual([8_000, 8_000, 0]);
  expect([8_000, 8_001].map((ageMs) => ages.indexOfAge(ageMs, 9_000))).toEqual([70, undefined]);
});

test("the ages of one log do not count for a shorter one", () => {
  const ages = new IndexAges();
  ages.sample(1_000, 70);
  ages.sample(9_000, 20);
  expect(ages.ageOf(20, 10_000)).toBe(1_000);
});
