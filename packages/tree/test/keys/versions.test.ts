import { expect, test } from "vitest";
import { storeMark, Tree, valueChangesOf } from "../../src/index.ts";
import { bytes, text } from "../support/bytes.ts";
import { Cluster, recordsOf } from "../support/cluster.ts";
import { MemoryArchive } from "../support/memory-archive.ts";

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
function overwritten(archive: MemoryArchive) {
  const cluster = new Cluster("global", { archive });
  put(cluster, `${storeMark}/n1`, "url");
  const indexes = Array.from({ length: 20 }, (_, version) => {
    const index = put(cluster, "k", String.fromCodePoint(97 + version));
    put(cluster, "large", "x".repeat(1_000_000));
    return index;
  });
  return { cluster, indexes };
}

function restarted(tree: Tree, archive: MemoryArchive, sealed: string | undefined): Tree {
  const restorer = Tree.restorer({ archive });
  for (const record of recordsOf(tree)) restorer.add(record);
  return restorer.finish(sealed);
}

test("the history has every replaced value below a marked root, from the founding on", () => {
  const { cluster } = overwritten(new MemoryArchive());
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

test("versions survive restarts from snapshots, for readers of versions only", () => {
  const archive = new MemoryArchive();
  const { cluster } = overwritten(archive);
  const all = versionsOf(cluster.tree, "k", 0);
  const once = restarted(cluster.tree, archive, cluster.tree.sealHistory());
  const twice = restarted(once, archive, once.sealHistory());
  expect(versionsOf(twice, "k", 0)).toEqual(all);
  expect(twice.reaches(twice.appliedIndex - 1)).toBe(false);
});

test("the note of another snapshot is not believed", () => {
  const archive = new MemoryArchive();
  const { cluster } = overwritten(archive);
  const sealed = cluster.tree.sealHistory();
  put(cluster, "k", "z");
  const tree = restarted(cluster.tree, archive, sealed);
  expect([tree.values.floorAt("/"), archive.size]).toEqual([tree.appliedIndex, 0]);
});

test.each([false, true])("a lost page moves the floor beyond it; restarted: %s", (isRestarted) => {
  const archive = new MemoryArchive();
  const { cluster, indexes } = overwritten(archive);
  const tree = isRestarted
    ? restarted(cluster.tree, archive, cluster.tree.sealHistory())
    : cluster.tree;
  for (let page = 0; page < 8; page += 1) archive.damage(page);
  const versions = indexes.map((index) => versionsOf(tree, "k", index));
  const first = versions.findIndex((each) => each !== "lost");
  expect(first).toBeGreaterThan(0);
  expect(versions.slice(first).map(({ length }) => length)).toEqual(
    indexes.slice(first).map((_, at) => 19 - first - at),
  );
  expect(tree.values.floorAt("/")).toBeLessThanOrEqual(indexes[first]!);
});
