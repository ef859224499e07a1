import { expect, test } from "vitest";
import { OpenWatches, type OrderedWatch } from "../../src/watch/open-watches.ts";

function watchAt(path: string, isRecursive: boolean, shownTo: number): OrderedWatch {
  return {
    path,
    isRecursive,
    close: () => undefined,
    hasShown: ({ index }) => index <= shownTo,
    catchUp: () => Promise.resolve(true),
  };
}

const at = (index: number) => ({ cluster: "local", incarnation: 1, index });

test("a read waits for the watches that are told of its path and have not heard all of it", () => {
  const watches = new OpenWatches();
  const own = watchAt("/a/b", false, 5);
  const parent = watchAt("/a", false, 7);
  const above = watchAt("/", true, 3);
  const others = [watchAt("/", false, 0), watchAt("/a/b/c", true, 0), watchAt("/x", true, 0)];
  for (const watch of [own, parent, above, ...others]) watches.add(watch);
  expect(watches.behind("/a/b", at(6))).toEqual([own, above]);
  expect(watches.behind("/a/b", at(3))).toEqual([]);
  expect(watches.behind("/a/b", undefined)).toEqual([own, parent, above]);
  watches.delete(own);
  expect(watches.behind("/a/b", at(6))).toEqual([above]);
});
