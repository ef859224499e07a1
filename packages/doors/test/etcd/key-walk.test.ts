import { Tree } from "@meridian/tree";
import fc from "fast-check";
import { expect, test } from "vitest";
import { type Key, keyOf, pathOf } from "../../src/etcd/keys/key-path.ts";
import { spansOf } from "../../src/etcd/keys/key-spans.ts";
import { type KeyRange, visitKeys } from "../../src/etcd/keys/key-walk.ts";

const part = fc.oneof(
  { weight: 5, arbitrary: fc.constantFrom("a", "a-b", "a.c", "b", "a0", "a-", "ab", "c d") },
  fc.constantFrom("", ".", "~", "%", "é", "😀", "\uffee", "a\uffee", "a😀", "a\0", "\x7f"),
);
/** Keys end above, at and below the segment from which the rest is one name. */
const stem = fc.constantFrom("", "", "/d".repeat(31), "d/".repeat(31));
const text = fc
  .tuple(stem, fc.array(part, { minLength: 1, maxLength: 4 }))
  .map(([start, parts]) => keyOf(Buffer.from(start + parts.join("/"))));
const key = fc.oneof({ weight: 4, arbitrary: text }, fc.uint8Array({ maxLength: 3 }).map(keyOf));
const keys = fc.uniqueArray(
  key.filter((one) => one !== ""),
  { maxLength: 40 },
);

/** A tree that holds some keys below a root. */
function treeOf(root: string, held: readonly Key[]): Tree {
  const tree = new Tree();
  const zones = [{ prefix: "/", consistency: "strict" }];
  const command = (operation: Parameters<Tree["apply"]>[2]["operation"]) => {
    const [session, sequence, acknowledged, timeMs] = [0, 0, 0, 1];
    const index = tree.appliedIndex + 1;
    const { result } = tree.apply(index, 1, { session, sequence, acknowledged, timeMs, operation });
    if (result.kind === "failed") throw new Error(result.message);
  };
  const table = Buffer.from(JSON.stringify(zones));
  command({ kind: "bootstrap", cluster: "global", regions: ["us"], zones: table });
  const operations = held.map((one) => {
    return { kind: "put", path: pathOf(root, one), data: Buffer.from(one), owner: 0 } as const;
  });
  command({ kind: "values", operations });
  return tree;
}

function walked(tree: Tree, root: string, range: KeyRange, max = Infinity): Key[] {
  const found: Key[] = [];
  visitKeys(tree.values, root, range, (one, value) => {
    expect(Buffer.from(value.data).toString()).toBe(one);
    return found.push(one) < max;
  });
  return found;
}

test("keys come in the order of their bytes, whatever they consist of", () => {
  for (const root of ["/regions/us/etcd", "/keys"]) {
    fc.assert(
      fc.property(keys, key, fc.option(key, { nil: undefined }), (held, from, to) => {
        const tree = treeOf(root, held);
        const expected = held
          .filter((one) => one >= from && (to === undefined || one < to))
          .toSorted();
        expect(walked(tree, root, { from, to })).toEqual(expected);
        expect(walked(tree, root, { from, to }, 2)).toEqual(expected.slice(0, 2));
      }),
      { numRuns: 300 },
    );
  }
});

test("spans of directories hold the keys of a range, and no others where they say so", () => {
  const root = "/keys";
  fc.assert(
    fc.property(keys, key, fc.option(key, { nil: undefined }), (held, from, to) => {
      const tree = treeOf(root, held);
      const { spans, isExact } = spansOf(tree.values, root, { from, to });
      const all = held.filter((one) => one >= from && (to === undefined || one < to));
      const { count } = tree.values.census(spans);
      expect(count).toBeGreaterThanOrEqual(all.length);
      if (!isExact) return;
      expect(count).toBe(all.length);
      const operation = { kind: "values", operations: [{ kind: "clear-spans", spans }] } as const;
      const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation };
      tree.apply(tree.appliedIndex + 1, 1, command);
      expect(walked(tree, root, { from, to })).toEqual([]);
      expect(walked(tree, root, { from: "", to: undefined })).toHaveLength(
        held.length - all.length,
      );
    }),
    { numRuns: 300 },
  );
});
