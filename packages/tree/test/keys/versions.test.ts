import { expect, test } from "vitest";
import { compactionMark, storeMark, Tree, valueChangesOf } from "../../src/index.ts";
import { bytes, text } from "../support/bytes.ts";
import { Cluster, recordsOf } from "../support/cluster.ts";
import { MemoryValues } from "../support/memory-values.ts";

const root = "/global/kv";

function put(cluster: Cluster, name: string, data: string): number {
  const operation = { kind: "put", path: `${root}/${name}`, data: bytes(data), owner: 0 } as const;
  return cluster.apply({ kind: "values", operations: [operation] }).index;
}

/** Lists a node's changes after an index as `before>after`, using each value's first letter. */
function versionsOf({ values, appliedIndex }: Tree, name: string, index: number) {
  const [path, found] = [`${root}/${name}`, [] as string[]];
  for (let at = index; at < appliedIndex;) {
    const part = values.since(at, path);
    if (part === undefined) return "lost";
    for (const { transaction } of part.entries) {
      const changes = valueChangesOf(transaction, path);
      if (changes === undefined) return "unknown";
      for (const { before, after } of changes) {
        found.push(
          [before, after].map((value) => text(value?.data.subarray(0, 1)) ?? "").join(">"),
        );
      }
    }
    at = part.through;
  }
  return found;
}

/**
 * A store whose key `k` had the values a to t, each followed by a one-megabyte write to another
 * key.
 */
function overwritten(values: MemoryValues, limits = {}) {
  const cluster = new Cluster("global", { values, limits });
  put(cluster, `${storeMark}/n1`, "url");
  const indexes = Array.from({ length: 20 }, (_, version) => {
    const index = put(cluster, "k", String.fromCodePoint(97 + version));
    put(cluster, "large", "x".repeat(1_000_000));
    return index;
  });
  return { cluster, indexes };
}

function restarted(tree: Tree, values: MemoryValues): Tree {
  const restorer = Tree.restorer({ values });
  for (const record of recordsOf(tree)) restorer.add(record);
  return restorer.finish();
}

test("the history has every replaced value below a marked root, from the founding on", () => {
  const { cluster } = overwritten(new MemoryValues());
  const versions = versionsOf(cluster.tree, "k", 0);
  expect([versions.length, versions[0], versions[1], versions[19]]).toEqual([
    20,
    ">a",
    "a>b",
    "s>t",
  ]);
});

test("writes of nodes have versions too, and those outside of a root cost nothing", () => {
  const cluster = new Cluster("global");
  put(cluster, "k", "a");
  const unmarked = put(cluster, "k", "b");
  cluster.tree.values.keepVersions(root);
  cluster.apply({ kind: "set", path: `${root}/k`, data: bytes("c"), version: -1 });
  cluster.apply({ kind: "delete", path: `${root}/k`, version: -1 });
  expect(versionsOf(cluster.tree, "k", unmarked)).toEqual(["b>c", "c>"]);
  expect(versionsOf(cluster.tree, "k", unmarked - 1)).toBe("unknown");
  cluster.create("/global/other");
  const { transactions } = cluster.apply({ kind: "delete", path: "/global/other", version: -1 });
  expect(transactions[0]).not.toHaveProperty("replaced");
});

test("versions survive restarts from snapshots, which copy and read no value", () => {
  const values = new MemoryValues();
  const { cluster } = overwritten(values);
  const all = versionsOf(cluster.tree, "k", 0);
  values.readBytes = 0;
  const twice = restarted(restarted(cluster.tree, values), values);
  expect([twice.digest(), values.readBytes]).toEqual([cluster.tree.digest(), 0]);
  expect(versionsOf(twice, "k", 0)).toEqual(all);
  expect(values.putBytes).toBeLessThan(20_100_000);
  expect(twice.reaches(twice.appliedIndex - 1)).toBe(false);
});

test("the digest does not depend on where values are", () => {
  const [stored, held] = [1, 2_000_000].map((storedBytesMin) => {
    return overwritten(new MemoryValues(), { storedBytesMin }).cluster.tree;
  }) as [Tree, Tree];
  expect([stored, held].map((it) => it.footprint.storedBytes)).toEqual([1_000_001, 0]);
  expect(stored.digest()).toBe(held.digest());
});

test("a delete, and a write that is rolled back, read no value", () => {
  const values = new MemoryValues();
  const { cluster } = overwritten(values);
  const [path, before] = [`${root}/large`, cluster.tree.footprint];
  const steps = [
    { kind: "put", path, data: bytes("y"), owner: 0 },
    { kind: "clear", path },
  ] as const;
  values.readBytes = 0;
  for (const step of steps)
    cluster.apply({ kind: "values", operations: [step, { kind: "expect", path, mzxid: 1 }] });
  expect(cluster.tree.footprint).toEqual(before);
  cluster.apply({ kind: "values", operations: [steps[1]] });
  expect([cluster.tree.footprint.storedBytes, values.readBytes]).toEqual([0, 0]);
});

test("a snapshot that is being read holds the values that are replaced meanwhile", () => {
  const values = new MemoryValues();
  const { cluster } = overwritten(values);
  const snapshot = cluster.tree.snapshot();
  put(cluster, "large", "small");
  expect([...values.holds].flat()).toMatchObject([{ byteLength: 1_000_000 }]);
  snapshot.release();
  expect(values.holds.size).toBe(0);
});

test("compacted revisions go at the second look, and the compaction's own events stay", () => {
  const { cluster, indexes } = overwritten(new MemoryValues());
  const { tree } = cluster;
  put(cluster, compactionMark, String(indexes[15]));
  tree.versions.dropCompacted();
  expect(versionsOf(tree, "k", 0)).toHaveLength(20);
  tree.versions.dropCompacted();
  expect([versionsOf(tree, "k", 0), tree.versions.limited]).toEqual(["lost", []]);
  expect(versionsOf(tree, "k", indexes[15]! - 1)).toHaveLength(5);
});

test.for([10, 100_000])("a history of a few values of %i bytes has their size", (size) => {
  const cluster = new Cluster("global", { values: new MemoryValues() });
  const historyBytes = (): number => cluster.tree.versions.bytesOf(root);
  const write = (): number => put(cluster, "k", "x".repeat(size));
  const revisionBytes = `${root}/k`.length + size;
  for (const url of ["first", "second"]) put(cluster, `${storeMark}/n1`, url);
  write();
  expect(historyBytes()).toBe(0);
  const [second, third] = [write(), write()];
  expect(historyBytes()).toBe(2 * revisionBytes);
  put(cluster, compactionMark, String(second));
  expect(historyBytes()).toBe(revisionBytes);
  put(cluster, compactionMark, String(third));
  expect(historyBytes()).toBe(0);
  cluster.apply({ kind: "delete", path: `${root}/k`, version: -1 });
  expect(historyBytes()).toBe(revisionBytes);
});

test("at its bound a store loses its oldest revisions, and says so until a compaction", () => {
  const { cluster } = overwritten(new MemoryValues(), { versionBytesMax: 11_000_000 });
  const { tree } = cluster;
  const floor = tree.values.floorAt(root);
  tree.versions.dropCompacted();
  expect([versionsOf(tree, "k", floor - 1), tree.versions.limited]).toEqual(["lost", [root]]);
  expect(versionsOf(tree, "k", floor)).toHaveLength(14);
  put(cluster, compactionMark, String(tree.appliedIndex));
  for (const { versions } of [restarted(tree, new MemoryValues()), tree]) {
    versions.dropCompacted();
    expect(versions.limited).toEqual([]);
  }
});

test("a search finds exactly the writes of keys, in full pages and after a restart", () => {
  const values = new MemoryValues();
  const cluster = new Cluster("global", { values });
  put(cluster, `${storeMark}/n1`, "url");
  const writes = Array.from({ length: 60 }, (_, count) => {
    put(cluster, `${storeMark}/n1`, `url ${count}`);
    return put(cluster, "k", "x".repeat(count % 2 === 0 ? 1_000_000 : 10));
  });
  const [first, last] = [writes[0]!, writes.at(-1)!];
  const found = ({ versions }: Tree, after: number, upTo: number, skipped: number) => {
    const steps = versions.findWrite(root, { after, upTo, skipped });
    for (let pages = 0; ; pages += 1) {
      const step = steps.next();
      if (step.done === true) return { index: step.value, pages };
    }
  };
  expect(found(cluster.tree, 0, last, 59).pages).toBeGreaterThan(2);
  // The writes of a full page are counted once.
  expect(found(cluster.tree, 0, last, 59).pages).toBe(0);
  for (const tree of [cluster.tree, restarted(cluster.tree, values)]) {
    for (const [at, index] of writes.entries()) {
      expect(found(tree, 0, last, 59 - at).index).toBe(index);
      expect(found(tree, index, last, 59 - at).index).toBeUndefined();
      expect(found(tree, 0, index + 1, 0).index).toBe(index);
      expect(found(tree, 0, index, at).index).toBe(first);
    }
    expect(found(tree, 0, last, 60).index).toBeUndefined();
  }
});
