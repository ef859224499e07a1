import type { Puller } from "@meridian/replica";
import type { Tree } from "@meridian/tree";
import { expect, test } from "vitest";
import { seenByAll } from "../src/absence/seen-positions.ts";

test.each([[[]], [["a"]], [["b"]], [["a", "b"]]])(
  "with %j away, a region vouches for no more than it has applied",
  (without) => {
    const cursor = { cluster: "a", incarnation: 1, index: 40 };
    const cursors = () => new Map([["a", cursor]]);
    const tree = {
      regions: ["a", "b"],
      cluster: "b",
      incarnation: 1,
      appliedIndex: 9,
      cursors,
      ranges: { isMerging: () => false },
    };
    const pullers = new Map([["a", { seenOf: () => 9 } as unknown as Puller]]);
    expect(seenByAll(tree as unknown as Tree, pullers, without)).toEqual([
      cursor,
      { cluster: "b", incarnation: 1, index: 9 },
    ]);
  },
);
