import { expect, test } from "vitest";
import { batchesOf, differences } from "../../src/index.ts";

test("deletions go from the leaves up, then nodes by rank with parents first", () => {
  const ranks = { "/n/child": 1, "/late": 2, "/n": 1, "/same": 0 };
  const nodes = Object.entries(ranks).map(([path, rank]) => ({ path, rank }));
  const found = differences(
    { gone: ["/g", "/absent", "/g/child"], nodes },
    ({ path }) => path === "/same" || path === "/absent",
    ({ rank }) => rank,
  );
  expect(found.map(({ path }) => path)).toEqual(["/g/child", "/g", "/n", "/n/child", "/late"]);
});

test("a batch ends at each limit, and an item beyond the limits is alone", () => {
  const limits = { countMax: 3, bytesMax: 10, bytesOf: (item: number) => item };
  expect(batchesOf([1, 1, 1, 1, 20, 5, 5, 5], limits)).toEqual([[1, 1, 1], [1], [20], [5, 5], [5]]);
  expect(batchesOf([1, 1, 2], { ...limits, isApart: (a, b) => a !== b })).toEqual([[1, 1], [2]]);
  expect(batchesOf([1, 2, 1], { ...limits, countOf: (item) => item })).toEqual([[1, 2], [1]]);
});
