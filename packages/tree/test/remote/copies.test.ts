import { expect, test } from "vitest";
import type { Operation } from "../../src/index.ts";
import { Cluster, codeOf, set, zones } from "../support/cluster.ts";

type Part = Extract<Operation, { kind: "seed-remote" }>;

const own = ["/regions/eu/a", "/regions/eu/z"];
const shared = ["/shared/a", "/shared/z"];

/** Two regions. `us` has the state "old" of `eu`, and has missed the multis that wrote "new". */
function behind(): { eu: Cluster; us: Cluster } {
  const [eu, us] = [new Cluster("eu"), new Cluster("us")];
  for (const path of [...own, ...shared]) eu.create(path, "old");
  eu.create("/regions/eu/m/gone", "", { parents: true });
  us.seed(eu);
  for (const pair of [own, shared]) eu.multi(pair.map((path) => set(path, "new")));
  eu.delete("/regions/eu/m/gone");
  eu.delete("/regions/eu/m");
  return { eu, us };
}

/** A cluster's snapshot as numbered parts of one node each. */
function partsOf({ name: origin, index, tree }: Cluster, heldBytesMax = 1 << 20): Part[] {
  const common = { kind: "seed-remote", origin, incarnation: 1, index, heldBytesMax } as const;
  const ranges = [...tree.seed({ ownOnly: true, prefixes: [] }, 1)];
  return ranges.map((range, at) => ({ ...common, ...range, part: at + 1 }));
}

function textsAt({ tree }: Cluster, paths: readonly string[]): string {
  return paths.map((path) => Buffer.from(tree.get(path)?.data ?? []).toString()).join();
}

test("a copy shows nothing until its last part, even across restarts", () => {
  const [{ eu, us }, { us: twin }] = [behind(), behind()];
  for (const part of partsOf(eu)) {
    expect(textsAt(us, [...own, ...shared])).toBe("old,old,old,old");
    const { transactions } = us.apply(part);
    twin.apply(part);
    expect(transactions.map(({ changes }) => changes.length > 0)).toEqual(
      part.last ? [true, false] : [],
    );
    us.restart();
    expect(us.tree.digest()).toBe(twin.tree.digest());
  }
  expect(textsAt(us, [...own, ...shared])).toBe("new,new,new,new");
  expect(us.tree.zoneDigest("/regions/eu").digest).toBe(eu.tree.zoneDigest("/regions/eu").digest);
  expect(us.tree.copies.all.size).toBe(0);
});

test("a write to an eventual zone during a copy is merged with it", () => {
  const { eu, us } = behind();
  const parts = partsOf(eu);
  for (const part of parts.slice(0, -1)) us.apply(part);
  us.set("/shared/a", "local", -1, { timeMs: 9_000 });
  for (const part of parts.slice(-1)) us.apply(part);
  expect(textsAt(us, shared)).toBe("local,new");
});

test("parts count only in order, and no change is taken until the copy ends", () => {
  const { eu, us } = behind();
  const parts = partsOf(eu);
  const codes = [0, 1, 1, 3, 2].map((at) => codeOf(us.apply(parts[at]!)));
  expect(codes).toEqual(["", "", "BAD_ARGUMENTS", "BAD_ARGUMENTS", ""]);
  expect(codeOf(us.pull(eu))).toBe("BAD_ARGUMENTS");
  for (const part of parts.slice(3)) us.apply(part);
  eu.set("/regions/eu/a", "later");
  us.pull(eu);
  expect(textsAt(us, own)).toBe("later,new");
});

test("only what differs counts against the bound, and only a share above it is torn", () => {
  const { eu, us } = behind();
  for (let at = 0; at < 20; at += 1) eu.create(`/shared/same${at}`);
  us.seed(eu);
  eu.multi(own.map((path) => set(path, "x".repeat(2_000))));
  eu.multi(shared.map((path) => set(path, "newer")));
  const parts = partsOf(eu, 2_000);
  for (const part of parts.slice(0, -1)) us.apply(part);
  const tornIndex = us.index;
  us.restart();
  const torn = (): unknown[] => {
    const paths = ["/regions/eu/z", "/shared/a", "/regions/us", "/regions"];
    const { copies } = us.tree;
    return [...paths.map((path) => copies.tornAt(path, false)), copies.tornAt("/regions", true)];
  };
  expect(torn()).toEqual(["eu", undefined, undefined, undefined, "eu"]);
  expect(textsAt(us, shared)).toBe("new,new");
  // A copy that starts again finds no more differences in the torn share, which stays torn.
  for (const part of parts.slice(0, -1)) us.apply(part);
  expect(torn()[0]).toBe("eu");
  for (const part of parts.slice(-1)) us.apply(part);
  expect(torn().filter(Boolean)).toEqual([]);
  expect(us.tree.copies.tornAt("/regions/eu/z", false, tornIndex)).toBe("eu");
  expect(textsAt(us, shared)).toBe("newer,newer");
});

test("a new zone table restarts a copy, and a torn zone stays torn at its next home", () => {
  const zone = { prefix: "/app", consistency: "regional", home: "eu" } as const;
  const start = (name: string): Cluster => new Cluster(name, { zones: [...zones, zone] });
  const [global, eu, ap, us] = [start("global"), start("eu"), start("ap"), start("us")];
  us.seed(global);
  for (const path of ["/app/a", "/app/z"]) eu.create(path);
  const parts = partsOf(eu, 1);
  for (const part of parts.slice(0, 3)) us.apply(part);
  global.setZones([...zones, { ...zone, home: "ap" }]);
  us.pull(global);
  expect(codeOf(us.apply(parts[3]!))).toBe("BAD_ARGUMENTS");
  expect(us.tree.copies.tornAt("/app/a", false)).toBe("ap");
  ap.seed(global);
  for (const part of partsOf(ap)) us.apply(part);
  expect(us.tree.copies.tornAt("/app/a", false)).toBeUndefined();
});

test("the zone table of a copy takes effect at once, and the rest with the last part", () => {
  const [global, us] = [new Cluster("global"), new Cluster("us")];
  global.create("/global/a", "old");
  us.seed(global);
  global.setZones([...zones, { prefix: "/app", consistency: "strict" }]);
  global.create("/app/a", "new");
  global.set("/global/a", "new");
  for (const part of partsOf(global)) {
    expect(textsAt(us, ["/app/a", "/global/a"])).toBe(",old");
    us.apply(part);
    expect(us.tree.ownership("/app/a").zone.prefix).toBe("/app");
  }
  expect(textsAt(us, ["/app/a", "/global/a"])).toBe("new,new");
});

test("an extended history keeps 64 MiB more, and no longer than asked", () => {
  const eu = new Cluster("eu", { limits: { historyTransactionsMax: 2, historyBytesMax: 1_000 } });
  const { index } = eu.create("/regions/eu/a");
  const write = (count: number): void => {
    const large = { ...set("/regions/eu/a", ""), data: new Uint8Array(1_000_000) };
    for (let at = 0; at < count; at += 1) eu.apply(large);
  };
  eu.tree.extendHistory(true);
  write(66);
  expect(eu.tree.reaches(index)).toBe(true);
  write(2);
  expect([index, index + 2].map((at) => eu.tree.reaches(at))).toEqual([false, true]);
  eu.tree.extendHistory(false);
  expect(eu.tree.reaches(eu.index - 1)).toBe(false);
});

test.each([
  [true, "STALE,STALE,STALE,STALE,STALE,,,NO_NODE"],
  [false, ",BAD_VERSION,NO_NODE,NODE_EXISTS,NO_NODE,,,NO_NODE"],
])("no write is judged by torn eventual zones, if the log says so: %s", (guardsWrites, codes) => {
  const { eu, us } = behind();
  eu.create("/shared/y");
  const parts = partsOf(eu, 1).map((part) => ({ ...part, guardsWrites }));
  while (textsAt(us, shared) !== "new,old") us.apply(parts.shift()!);
  us.restart();
  const outcomes = [
    us.multi(shared.map((path, at) => ({ kind: "check", path, version: 1 - at }))),
    us.set("/shared/z", "mine", 1),
    us.delete("/shared/y"),
    us.create("/shared/z"),
    us.multi([set("/regions/us", ""), set("/shared/y", "")]),
    us.set("/shared/a", "mine"),
    us.multi([set("/regions/us", "", 0), set("/shared/a", "")]),
    us.multi([set("/shared/a", ""), set("/regions/us/none", "")]),
  ];
  expect(outcomes.map(codeOf).join()).toBe(codes);
  for (const part of parts) us.apply(part);
  expect(codeOf(us.set("/shared/z", "mine", 1))).toBe("");
});

test("a copy in an earlier release's format hides half of a multi", () => {
  const { eu, us } = behind();
  const shown = (pair: readonly string[]): string =>
    us.tree.copies.tornAt(pair[0]!, false) ? "torn" : textsAt(us, pair);
  const seen = new Set<string>();
  us.seed(eu, 1, () => seen.add(shown(own)).add(shown(shared)));
  expect([...seen]).toEqual(["old,old", "torn", "new,new"]);
});

test.for([
  [false, "/regions/eu"],
  [true, "/shared"],
] as const)("a part that deletes too much is taken after repeats: %s", ([replaces, root]) => {
  const [eu, us, twin] = [new Cluster("eu"), new Cluster("us"), new Cluster("us")];
  const gone = Array.from({ length: 20 }, (_, at) => `${root}/m/${at % 3}/${at}`);
  for (const path of [`${root}/a`, ...gone, `${root}/z`]) eu.create(path, "x", { parents: true });
  const global = new Cluster("global");
  const absence = { region: "us", state: "returning", sinceMs: 1 };
  global.create("/meridian/away", JSON.stringify(replaces ? [absence] : []), { parents: true });
  for (const region of [us, twin]) for (const origin of [eu, global]) region.seed(origin);
  const lone = new Cluster("eu");
  for (const path of [`${root}/a`, `${root}/z`]) lone.create(path, "x", { parents: true });
  while (lone.index <= eu.index) lone.set(`${root}/a`, "new");
  const parts = partsOf(lone).map((part) => ({ ...part, replaces }));
  for (const part of parts) twin.apply(part);
  let rounds = 0;
  do {
    rounds += 1;
    for (const part of parts) {
      const { transactions } = us.apply({ ...part, deletedBytesMax: 2_000 });
      const changes = transactions.flatMap((it) => it.changes);
      expect(changes.filter(({ kind }) => kind === "deleted").length).toBeLessThan(9);
      us.restart();
    }
  } while (us.tree.copies.all.size > 0 && rounds < 20);
  expect(rounds).toBeGreaterThan(3);
  expect(us.tree.copies.all.size).toBe(0);
  const digestOf = ({ tree }: Cluster) =>
    replaces ? tree.eventualDigest(root) : tree.zoneDigest(root).digest;
  expect(digestOf(us)).toEqual(digestOf(twin));
  expect(us.tree.countBelow(root)).toBe(twin.tree.countBelow(root));
  expect(us.tree.stat(`${root}/m/0/0`)).toBeUndefined();
});
