import { expect, test } from "vitest";

import { divideCores, pinned } from "../src/cores.ts";
import { Unmeasured } from "../src/system.ts";

test("a single server shares no core with its loader", () => {
  expect(divideCores("0-1")).toEqual({ serverCores: [1], loaderCores: [0] });
  expect(divideCores("2,8-10")).toEqual({ serverCores: [10], loaderCores: [2, 8, 9] });
  expect(() => divideCores("3")).toThrow(Unmeasured);
});

test("only a process with cores of its own is pinned", () => {
  expect(pinned("java", ["Main"], [0, 2]).flat().join(" ")).toMatch(/taskset -c 0,2 java Main$/);
  expect(pinned("java", ["Main"], undefined)).toEqual(["java", ["Main"]]);
});
