import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  coverOf,
  directoryOf,
  hasKey,
  isWithin,
  type Key,
  type KeyRange,
  pathOf,
  Tree,
  type ValueOperation,
} from "../../src/index.ts";

const keyOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");
const part = fc.oneof(
  { weight: 5, arbitrary: fc.constantFrom("a", "a-b", "a.c", "b", "a0", "a-", "ab", "c d") },
  fc.constantFrom("", ".", "~", "%", "é", "😀", "\uffee", "a\uffee", "a😀", "a\0", "\x7f"),
);
/**
 * Prefixes that make keys end before, at and after the depth at which the remainder becomes one
 * name.
 */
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
  tree.values.visitKeys(root, range, (one, value) => {
    expect(Buffer.from(value().data).toString()).toBe(one);
    return found.push(one) < max;
  });
  return found;
}

test("keys come in the order of their bytes, whatever they consist of", async () => {
  for (const root of ["/regions/us/etcd", "/keys"]) {
    await fc.assert(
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

function write(tree: Tree, ...operations: ValueOperation[]): void {
  const operation = { kind: "values", operations } as const;
  const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation };
  expect(tree.apply(tree.appliedIndex + 1, 1, command).result.kind).toBe("done");
}

const everything = { from: "", to: undefined };

test("a range's directory and cover hold its keys, and a clear takes just those", async () => {
  const root = "/keys";
  const prefixed = key.map((from) => ({ from, to: `${from}\xff` }));
  const any = fc.record({ from: key, to: fc.option(key, { nil: undefined }) });
  await fc.assert(
    fc.property(keys, fc.oneof(any, prefixed), (held, range) => {
      const inside = held.filter((one) => hasKey(range, one));
      const directory = directoryOf(root, range);
      expect(inside.filter((one) => !isWithin(pathOf(root, one), directory))).toEqual([]);
      const covered = treeOf(root, held);
      write(covered, { kind: "clear-spans", spans: coverOf(root, range) });
      expect(walked(covered, root, range)).toEqual([]);
      const tree = treeOf(root, held);
      write(tree, { kind: "clear-keys", root, range });
      expect(walked(tree, root, everything)).toEqual(
        held.filter((one) => !hasKey(range, one)).toSorted(),
      );
    }),
    { numRuns: 500 },
  );
});

test("a large directory keeps its order while plain and binary keys come and go", async () => {
  const root = "/keys";
  const held = new Set(Array.from({ length: 100 }, (_, at) => `/${at}`));
  const tree = treeOf(root, [...held]);
  for (const bytes of await fc.sample(fc.uint8Array({ minLength: 1, maxLength: 2 }), {
    numRuns: 200,
    seed: 1,
  })) {
    expect(walked(tree, root, everything)).toEqual([...held].toSorted());
    const [added, gone = ""] = [`/${keyOf(bytes)}`, [...held].at(-(bytes[0] ?? 0) % 50)];
    write(tree, { kind: "clear", path: pathOf(root, gone) });
    write(tree, { kind: "put", path: pathOf(root, added), data: Buffer.from(added), owner: 0 });
    held.delete(gone);
    held.add(added);
  }
});
