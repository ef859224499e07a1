import { expect, test } from "vitest";
import { listedAt } from "../../src/snapshots/value-records.ts";

test("a snapshot that lacks a value, as a node of 0.4.0 stores it, can be rebuilt", () => {
  const damage = expect.objectContaining({ code: "CORRUPT", repairable: true });
  expect(() => listedAt([], 1)).toThrow(damage);
});
