import { expect, test } from "vitest";
import { eraOf, termOfNewEra } from "../src/era.ts";

const wallMs = 1_900_000_000_000;

test("every term of an earlier release is in era 0", () => {
  const afterRestore = 2 ** 31;
  expect([0, 1, afterRestore, afterRestore + 1_024 * 2 ** 30].map(eraOf)).toEqual([0, 0, 0, 0]);
});

test("histories that begin from one state in different seconds have different eras", () => {
  const [first, second] = [termOfNewEra(7, wallMs), termOfNewEra(7, wallMs + 1_000)];
  expect([eraOf(first), eraOf(first + 999_999), eraOf(second)]).toEqual([1.9e9, 1.9e9, 1.9e9 + 1]);
});

test.each([0, wallMs - 60_000, wallMs, 1e15])(
  "with the clock at %d, a new history has a later era than the term that it knows",
  (nowMs) => {
    for (const term of [1, termOfNewEra(1, wallMs), termOfNewEra(1, nowMs) + 5]) {
      expect(eraOf(termOfNewEra(term, nowMs))).toBeGreaterThan(eraOf(term));
      expect(termOfNewEra(term, nowMs)).toBeLessThan(Number.MAX_SAFE_INTEGER * 0.6);
    }
  },
);
