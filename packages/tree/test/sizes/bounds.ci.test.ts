import { expect, test } from "vitest";
import { exceedsFirstBounds, type Operation } from "../../src/index.ts";
import { Cluster, codeOf, create } from "../support/cluster.ts";

const mebibyte = 1024 * 1024;
const sized = (path: string, size: number) => ({ ...create(path), data: new Uint8Array(size) });
const put = (path: string, size = 1): Operation => {
  return {
    kind: "values",
    operations: [{ kind: "put", path, data: new Uint8Array(size), owner: 0 }],
  };
};
const parts = (count: number): Operation => {
  const operations = Array.from({ length: count }, (_, at) => create(`/global/${at}`));
  return { kind: "multi", operations };
};
const deep = (depth: number, top = "/global"): string => top + "/a".repeat(depth);
const long = (bytes: number): string => `/global${`/${"x".repeat(254)}`.repeat(4)}`.slice(0, bytes);
const named = (bytes: number): string => `/global/${"x".repeat(bytes)}`;

/** Each row builds an operation that exceeds a limit of earlier releases by `more`. */
const edges: readonly (readonly [string, string, (more: number) => Operation])[] = [
  ["parts of a multi", "TOO_LARGE", (more) => parts(128 + more)],
  ["data", "TOO_LARGE", (more) => sized("/global/a", mebibyte + more)],
  ["a value", "TOO_LARGE", (more) => put("/global/a", mebibyte + more)],
  [
    "a multi",
    "TOO_LARGE",
    (more) => ({ kind: "multi", operations: [sized("/global/a", mebibyte - 9 + more)] }),
  ],
  ["a name", "BAD_PATH", (more) => create(named(255 + more))],
  [
    "digits",
    "BAD_PATH",
    (more) => create(named(245 + more), "", { mode: "persistent-sequential" }),
  ],
  ["depth", "BAD_PATH", (more) => create(deep(31 + more), "", { parents: true })],
  ["a key", "BAD_PATH", (more) => put(long(1_024 + more))],
];

test.each(edges)(
  "what earlier releases refused is refused in their logs only: %s",
  (_, code, make) => {
    const outcomes = [0, 1].map((more) => {
      const operation = make(more);
      return [
        codeOf(new Cluster("global").apply(operation, { hasFirstBounds: true })),
        codeOf(new Cluster("global").apply(operation)),
        exceedsFirstBounds(operation),
      ];
    });
    expect(outcomes).toEqual([
      ["", "", false],
      [code, "", true],
    ]);
  },
);

test("long paths of another cluster are void in the log of an earlier release", () => {
  const [global, region] = [new Cluster("global"), new Cluster("eu")];
  region.seed(global);
  const from = global.index;
  global.create(named(256));
  const transactions = global.own(from);
  const range = { origin: "global", incarnation: 1, from, to: global.index };
  const operation = { kind: "apply-remote", ...range, transactions } as const;
  expect(exceedsFirstBounds(operation)).toBe(true);
  expect(codeOf(region.apply(operation, { hasFirstBounds: true }))).toBe("BAD_ARGUMENTS");
  expect(codeOf(region.apply(operation))).toBe("");
});

test("a tree of depth 4,000 is counted, copied, restored and digested", () => {
  const [global, region] = [new Cluster("global"), new Cluster("eu")];
  global.create("/meridian/quotas", JSON.stringify([{ path: "/global", nodesMax: 5_000 }]));
  expect(codeOf(global.create(deep(4_000), "end", { parents: true }))).toBe("");
  expect(global.tree.countBelow("/global")).toBe(4_000);
  expect(global.tree.zoneDigest("/global").nodes).toBe(4_001);
  const spans = [{ parent: "/global", from: "", to: "", deep: true }];
  expect(global.tree.values.census(spans).count).toBe(1);
  expect(global.tree.values.lastChange([{ ...spans[0]!, parent: deep(9_000) }])).toBe(global.index);
  region.seed(global, 1 << 20);
  expect(region.tree.countBelow("/global")).toBe(4_000);
  const digest = global.tree.digest();
  global.restart();
  expect(global.tree.stat(deep(4_000))?.dataLength).toBe(3);
  expect(global.tree.digest()).toBe(digest);
});

test("an eventual zone implies and removes 8,000 ancestors", () => {
  const [europe, america] = [new Cluster("eu"), new Cluster("us")];
  america.seed(europe);
  const path = deep(8_000, "/shared");
  expect(codeOf(europe.create(path, "", { parents: true }))).toBe("");
  const [made] = europe.own(europe.index - 1);
  // Only the deepest node arrives, as happens if its ancestors have since been deleted here.
  const transactions = [{ ...made!, changes: made!.changes.slice(-1) }];
  const range = { origin: "eu", incarnation: 1, from: europe.index - 1, to: europe.index };
  america.apply({ kind: "apply-remote", ...range, transactions });
  expect(america.tree.countBelow("/shared")).toBe(8_000);
  expect(codeOf(america.delete(path))).toBe("");
  expect(america.tree.countBelow("/shared")).toBe(0);
});

test("a write whose ancestors would take more than 64 MiB is refused, and leaves nothing", () => {
  const global = new Cluster("global");
  expect(codeOf(global.create(deep(16_000), "", { parents: true }))).toBe("TOO_LARGE");
  expect(global.tree.countBelow("/global")).toBe(0);
});

test("due nodes with long paths are reaped in rounds that fit a log entry", () => {
  const global = new Cluster("global");
  for (let at = 0; at < 100; at += 1) {
    global.create(`/global/${"中".repeat(10_000)}${at}`, "", { mode: "ttl", ttlMs: 1 });
  }
  for (const _ of [1, 2]) {
    const paths = global.tree.dueReaps(global.timeMs + 1, 1_000);
    expect(Buffer.byteLength(paths.join(""))).toBeLessThan(2 * mebibyte);
    global.apply({ kind: "reap", paths });
  }
  expect(global.tree.countBelow("/global")).toBe(0);
});
