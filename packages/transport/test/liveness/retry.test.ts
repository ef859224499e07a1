import { Retry } from "@meridian/transport";
import { expect, test } from "vitest";

const bounds = { minMs: 40, maxMs: 200 };
/** Always draws the longest delay. */
const world = { after: () => () => undefined, random: () => 1 };

test.each([
  [bounds, [40, 60, 90, 135, 200]],
  [{ ...bounds, growth: 2 }, [40, 80, 160, 200, 200]],
])("the delays of %o grow up to their bound", (given, delaysMs) => {
  const retry = new Retry(world, given);
  expect(delaysMs.map(() => retry.nextMs())).toEqual(delaysMs);
});

test("a server's delay outweighs the bound, and is spread only on request", () => {
  expect(new Retry(world, bounds).nextMs(1_000)).toBe(1_000);
  expect(new Retry(world, { ...bounds, spreadsAsked: true }).nextMs(1_000)).toBe(1_500);
});
