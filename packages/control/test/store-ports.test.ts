import type { StoreRecord } from "@meridian/tree";
import { DoorsResponse } from "@meridian/wire";
import { expect, test } from "vitest";
import { portAfter } from "../src/stores/store-ports.ts";

test("the search for a free port skips those of earlier stores, and ends after a few steps", () => {
  const doors = DoorsResponse.decode(DoorsResponse.encode({ firstPort: 100, lastPort: 199 }));
  const tried: number[] = [];
  for (let port: number | undefined = 100; port !== undefined;) {
    tried.push(port);
    port = portAfter(port, [{ port: 101 }, { port }] as StoreRecord[], [{ node: "a", doors }]);
  }
  expect(tried).toEqual([100, 102, 104, 108, 116, 132, 164, 199]);
});
