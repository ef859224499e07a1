import { expect, test } from "vitest";
import type { Applied, Span, ValueOperation } from "../src/index.ts";
import { bytes, text } from "./support/bytes.ts";
import { Cluster, codeOf, recordsOf, restored } from "./support/cluster.ts";

const root = "/global/kv";
const at = (key: string): string => `${root}${key}`;

function put(key: string, data?: string, owner: number | undefined = 0): ValueOperation {
  return { kind: "put", path: at(key), data: data === undefined ? data : bytes(data), owner };
}

const clear = (key: string): ValueOperation => ({ kind: "clear", path: at(key) });
const below = (key: string): Span => ({ parent: at(key), from: "", to: "", deep: true });

function write(cluster: Cluster, ...operations: ValueOperation[]): Applied {
  return cluster.apply({ kind: "values", operations });
}

function told({ transactions }: Applied): string[] {
  return transactions.flatMap(({ changes }) => changes.map(({ kind, path }) => `${kind} ${path}`));
}

test("a value may have others below it, whichever was written first", () => {
  const cluster = new Cluster("global");
  write(cluster, put("/a/b", "lower"));
  expect(cluster.tree.values.get(at("/a"))).toBeUndefined();
  write(cluster, put("/a", "upper"));
  expect(text(cluster.tree.values.get(at("/a"))?.data)).toBe("upper");
  expect(cluster.stat(at("/a"))).toMatchObject({ version: 0, czxid: cluster.index });
  expect(text(cluster.tree.values.get(at("/a/b"))?.data)).toBe("lower");
});

test("a deleted value stays as a container for the nodes below it", () => {
  const cluster = new Cluster("global");
  write(cluster, put("/a", "upper"), put("/a/b", "lower"));
  expect(told(write(cluster, clear("/a")))).toEqual([`changed ${at("/a")}`]);
  expect(cluster.tree.values.get(at("/a"))).toBeUndefined();
  expect(told(write(cluster, clear("/a/b"), clear("/a/c")))).toEqual([`deleted ${at("/a/b")}`]);
  expect(cluster.tree.dueReaps(cluster.timeMs, 10)).toEqual([at("/a")]);
});

test("a value without data is a value, and a directory without data is none", () => {
  const cluster = new Cluster("global");
  cluster.create("/global/kv");
  cluster.create(at("/directory"));
  write(cluster, put("/empty", ""));
  write(cluster, put("/empty/below", "x"));
  expect(cluster.tree.values.get(at("/directory"))).toBeUndefined();
  expect(cluster.tree.values.get(at("/empty"))?.data).toHaveLength(0);
  expect(cluster.tree.values.list(root, "", 10).map(({ name }) => name)).toEqual([
    "directory",
    "empty",
  ]);
});

test("a value changes its session and keeps its versions, and ends with the new one", () => {
  const cluster = new Cluster("global");
  cluster.open(7);
  cluster.open(8);
  write(cluster, put("/a", "1", 7));
  const created = cluster.index;
  write(cluster, put("/a", "2", 8));
  expect(cluster.stat(at("/a"))).toMatchObject({ czxid: created, version: 1, ephemeralOwner: 8 });
  expect(told(cluster.close(7))).toEqual([]);
  expect(told(cluster.close(8))).toEqual([`deleted ${at("/a")}`]);
  expect(codeOf(write(cluster, put("/a", "3", 8)))).toBe("SESSION_EXPIRED");
});

test("values below a value of a session outlive it", () => {
  const cluster = new Cluster("global");
  cluster.open(7);
  write(cluster, put("/a", "1", 7));
  write(cluster, put("/a/b", "2"));
  cluster.close(7);
  expect(cluster.tree.values.get(at("/a"))).toBeUndefined();
  expect(text(cluster.tree.values.get(at("/a/b"))?.data)).toBe("2");
});

test("a put keeps the parts that it leaves out, if there is a value", () => {
  const cluster = new Cluster("global");
  cluster.open(7);
  expect(codeOf(write(cluster, put("/a", undefined, 7)))).toBe("NO_NODE");
  write(cluster, put("/a", "1"));
  write(cluster, put("/a", undefined, 7));
  expect(cluster.stat(at("/a"))).toMatchObject({ ephemeralOwner: 7, dataLength: 1, version: 1 });
  write(cluster, { kind: "put", path: at("/a"), data: bytes("22"), owner: undefined });
  expect(cluster.stat(at("/a"))).toMatchObject({ ephemeralOwner: 7, dataLength: 2, version: 2 });
});

test("a write with a failed expectation leaves nothing behind", () => {
  const cluster = new Cluster("global");
  cluster.open(7);
  write(cluster, put("/a", "1"), put("/a/b", "1"));
  const mzxid = cluster.index;
  const before = recordsOf(cluster.tree).filter(({ kind }) => kind === "node");
  const refused = write(
    cluster,
    { kind: "expect", path: at("/a"), mzxid },
    put("/a", "", 7),
    clear("/a"),
    put("/new/b", "2"),
    { kind: "expect", path: at("/new/b"), mzxid: 0 },
  );
  expect(codeOf(refused)).toBe("BAD_VERSION");
  expect(recordsOf(cluster.tree).filter(({ kind }) => kind === "node")).toEqual(before);
  expect(codeOf(write(cluster, { kind: "expect", path: at("/a"), mzxid }))).toBe("");
});

test("a census reflects every value that was created, deleted or changed", () => {
  const cluster = new Cluster("global");
  write(cluster, put("/a/b", "1"), put("/a/c/d", "1"), put("/b", "1"));
  const spans = [below("/a")];
  const expected = (): ValueOperation => {
    return { kind: "expect-spans", spans, census: cluster.tree.values.census(spans) };
  };
  for (const change of [put("/a/b", "2"), put("/a/c", "1"), clear("/a/c/d"), put("/a/e", "")]) {
    const expectation = expected();
    expect(codeOf(write(cluster, expectation, put("/b", "2")))).toBe("");
    write(cluster, change);
    expect(codeOf(write(cluster, expectation))).toBe("BAD_VERSION");
  }
});

test("spans are cleared from one name to another, with or without their subtrees", () => {
  const cluster = new Cluster("global");
  for (const key of ["/a", "/b", "/b/x", "/c", "/c/x", "/d"]) write(cluster, put(key, "1"));
  const spans: Span[] = [
    { parent: root, from: "b", to: "c", deep: true },
    { parent: root, from: "c", to: "d", deep: false },
  ];
  const applied = write(cluster, { kind: "clear-spans", spans });
  expect(told(applied)).toEqual([
    `changed ${at("/c")}`,
    `deleted ${at("/b/x")}`,
    `deleted ${at("/b")}`,
  ]);
});

test("a span returns an index after which nothing changed in it", () => {
  const cluster = new Cluster("global");
  write(cluster, put("/a/b", "1"), put("/a/c/d", "1"), put("/b", "1"));
  const spans = [below("/a")];
  const quiet = cluster.index;
  write(cluster, put("/b", "2"));
  expect(cluster.tree.values.lastChange(spans)).toBe(quiet);
  for (const change of [put("/a/b", "2"), clear("/a/c/d"), put("/a/e", "")]) {
    write(cluster, change);
    expect(cluster.tree.values.lastChange(spans)).toBe(cluster.index);
  }
  expect(cluster.tree.values.lastChange([below("/none/x")])).toBeLessThan(quiet + 1);
});

test("a mirror and a snapshot know which nodes have values", () => {
  const cluster = new Cluster("global");
  const mirror = new Cluster("eu");
  mirror.seed(cluster);
  cluster.open(7);
  write(cluster, put("/a", "", 7), put("/a/b", ""), put("/c/d", "1"));
  write(cluster, clear("/a"), clear("/c/d"));
  expect(codeOf(mirror.pull(cluster))).toBe("");
  for (const tree of [mirror.tree, restored(recordsOf(cluster.tree))]) {
    expect(tree.values.get(at("/a"))).toBeUndefined();
    expect(tree.values.get(at("/a/b"))).toEqual(cluster.tree.values.get(at("/a/b")));
    expect(tree.values.get(at("/c"))).toBeUndefined();
  }
});

test("the history reports values without data as they were written", () => {
  const cluster = new Cluster("global");
  write(cluster, put("/a", ""));
  const read = cluster.tree.changesSince(cluster.index - 1);
  const [entry] = read.outcome === "continue" ? read.transactions : [];
  expect(entry?.transaction.changes.at(-1)).toMatchObject({ path: at("/a"), mode: "value" });
});
