import { expect, test } from "vitest";
import { mayFollow } from "./register.ts";

test("only a client that has never seen the register may hear of its creation", () => {
  expect(mayFollow({ last: -1, wasInformed: false }, "created", 0)).toBe(true);
  expect(mayFollow({ last: -1, wasInformed: true }, "created", 0)).toBe(false);
});

test("a creation is the first event of its watch, and has version 0", () => {
  expect(mayFollow({ last: 0, wasInformed: false }, "created", 0)).toBe(false);
  expect(mayFollow({ last: -1, wasInformed: false }, "created", 3)).toBe(false);
});

test.each([false, true])("changes come without a gap (informed: %s)", (wasInformed) => {
  const next = [0, 1, 2].filter((it) => mayFollow({ last: 0, wasInformed }, "changed", it));
  expect(next).toEqual([1]);
  expect(mayFollow({ last: -1, wasInformed }, "changed", 7)).toBe(true);
  expect(mayFollow({ last: -1, wasInformed }, "deleted", -1)).toBe(false);
});
