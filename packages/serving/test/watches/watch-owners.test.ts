import { type Change, type Operation, type Position, Tree } from "@meridian/tree";
import { type IWatchEvents, WatchEvents, WatchKind } from "@meridian/wire";
import { expect, test } from "vitest";
import type { Refusal } from "../../src/refusal.ts";
import type { RegisteredWatch } from "../../src/watches/registered-watch.ts";
import { WatchRegistry } from "../../src/watches/watch-registry.ts";
import type { WatchReport } from "../../src/watches/watch-report.ts";

const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1 };

/** A member of us-west that records the events sent to its watches. */
class Node {
  readonly tree: Tree;
  readonly registry: WatchRegistry = new WatchRegistry();
  readonly told: IWatchEvents[] = [];
  readonly ends: string[] = [];
  #zonesAt = 10;

  constructor(incarnation: number = 1) {
    this.tree = new Tree({ incarnation });
    this.apply({
      kind: "bootstrap",
      cluster: "us-west",
      regions: ["eu-west", "us-west"],
      zones: tableOf("us-west"),
    });
    this.seed("global", this.#zonesAt, [changeOf("/meridian/zones", tableOf("us-west"), 10)]);
  }

  get own(): Position {
    const { incarnation, appliedIndex: index } = this.tree;
    return { cluster: "us-west", incarnation, index };
  }

  apply(operation: Operation): void {
    const { tree, registry } = this;
    const applied = tree.apply(tree.appliedIndex + 1, 1, { ...command, operation });
    registry.onApplied(applied.transactions, tree);
  }

  create(path: string): void {
    const node = { mode: "persistent", ttlMs: 0, parents: false } as const;
    this.apply({ kind: "create", path, data: Buffer.from("mine"), ...node });
  }

  /** Installs a full snapshot of another cluster as of `index`. */
  seed(origin: string, index: number, nodes: readonly Change[]): void {
    const range = { incarnation: 1, index, afterPath: "", toPath: "", last: true };
    this.apply({ kind: "seed-remote", origin, ...range, nodes });
  }

  /** Installs a snapshot in numbered parts, whose differences have no position. */
  copy(origin: string, index: number, nodes: readonly Change[]): void {
    const range = { incarnation: 1, index, afterPath: "", toPath: "", last: true, part: 1 };
    this.apply({ kind: "seed-remote", origin, ...range, nodes });
  }

  /** Replicates a transaction of another cluster that creates a node. */
  follow(origin: string, index: number, path: string): void {
    const from = this.tree.cursors().get(origin)?.index ?? 0;
    const changes = [changeOf(path, Buffer.from("theirs"), index)];
    const transactions = [{ index, origin, incarnation: 1, timeMs: 1, changes }];
    this.apply({ kind: "apply-remote", origin, incarnation: 1, from, to: index, transactions });
  }

  /** Simulates the global tier moving /apps to another region. */
  giveTo(region: string): void {
    const [from, to] = [this.#zonesAt, this.#zonesAt + 1];
    this.#zonesAt = to;
    const change = {
      ...changeOf("/meridian/zones", tableOf(region), to),
      kind: "changed",
    } as const;
    const told = { index: to, origin: "global", incarnation: 1, timeMs: 1, changes: [change] };
    const range = { origin: "global", incarnation: 1, from, to };
    this.apply({ kind: "apply-remote", ...range, transactions: [told] });
  }

  /** Watches /apps, and returns the error code if the watch is rejected. */
  watch(from: readonly Position[], kind: number = WatchKind.PERSISTENT_RECURSIVE): string {
    const { tree, registry, own } = this;
    const deliver = (_: unknown, report: WatchReport): void => {
      this.told.push(WatchEvents.decode(report.body));
    };
    const fail = (watch: RegisteredWatch, { code }: Refusal): void => {
      registry.remove(watch);
      this.ends.push(code);
    };
    const request = { path: "/apps", kind, from, withData: true };
    const opened = registry.open(1, request, tree, own, { deliver, fail });
    if (!opened.ok) return opened.refusal.code;
    const caughtUp = opened.catchUp.run(tree, own, Infinity);
    return caughtUp === "done" ? "" : JSON.stringify(caughtUp);
  }

  /** The events' paths, each with the cluster and index of its position. */
  get events(): readonly string[] {
    return this.told.flatMap(({ events }) =>
      events.map(({ path, position }) => `${path} ${position?.cluster} ${position?.index}`),
    );
  }
}

function tableOf(home: string): Buffer {
  const zones = [
    { prefix: "/meridian", consistency: "strict" },
    { prefix: "/apps", consistency: "regional", home },
  ];
  return Buffer.from(JSON.stringify(zones));
}

function changeOf(path: string, data: Uint8Array, index: number): Change {
  const stat: Change["stat"] = {
    czxid: index,
    mzxid: index,
    pzxid: index,
    ctimeMs: 1,
    mtimeMs: 1,
    version: 0,
    cversion: 0,
    aversion: 0,
    ephemeralOwner: 0,
    dataLength: data.byteLength,
    numChildren: 0,
  };
  return { kind: "created", path, data, stat, mode: "persistent", ttlMs: 0 };
}

test("a watch on data whose owner changes gets positions of the new owner", () => {
  const node = new Node();
  expect(node.watch([])).toBe("");
  node.create("/apps/a");
  expect(node.events).toEqual([`/apps/a us-west ${node.own.index}`]);
  node.giveTo("eu-west");
  node.seed("eu-west", 90, [
    changeOf("/apps/a", Buffer.from("theirs"), 80),
    changeOf("/apps/b", Buffer.from("new"), 81),
  ]);
  const later = node.events.slice(1);
  expect(later.length).toBeGreaterThan(1);
  expect(later.every((text) => / eu-west \d+$/.test(text))).toBe(true);
  expect(node.told.at(-1)?.positions).toEqual([
    expect.objectContaining({ cluster: "eu-west", index: 90 }),
  ]);
});

test("a watcher of the former owner alone hears that changes may be missing", () => {
  const node = new Node();
  node.create("/apps/a");
  const from = [node.own];
  expect(node.watch(from)).toBe("");
  node.giveTo("eu-west");
  node.seed("eu-west", 90, [changeOf("/apps/b", Buffer.from("new"), 81)]);
  expect(node.watch(from)).toBe("COMPACTED");
  expect(node.watch([...from, { cluster: "eu-west", incarnation: 1, index: 90 }])).toBe("");
});

test("a position in an abandoned history is refused as such", () => {
  const node = new Node(2);
  node.create("/apps/a");
  const { own } = node;
  expect(node.watch([{ ...own, incarnation: 1 }])).toBe("FORKED");
  expect(node.watch([{ ...own, incarnation: 1, index: own.index + 50 }])).toBe("FORKED");
  expect(node.watch([own])).toBe("");
  expect(node.events).toEqual([]);
});

test("a place that this node has yet to reach is gone on from once it is reached", () => {
  const node = new Node();
  const later = { ...node.own, index: node.own.index + 2 };
  expect(node.watch([later])).toBe("");
  for (const name of ["a", "b", "c"]) node.create(`/apps/${name}`);
  expect(node.events).toEqual([`/apps/c us-west ${later.index + 1}`]);
  const bookmarks = node.told.filter(({ events }) => events.length === 0);
  expect(bookmarks.every(({ positions }) => (positions[0]?.index ?? 0) < later.index)).toBe(true);
});

test("the deletion and the new creation of a node are both reported, at their positions", () => {
  const node = new Node();
  node.create("/apps/a");
  const from = [node.own];
  expect(node.watch([])).toBe("");
  for (let round = 0; round < 2; round += 1) {
    node.apply({ kind: "delete", path: "/apps/a", version: -1 });
    node.create("/apps/a");
  }
  const live = node.events.slice();
  const start = from[0]?.index ?? 0;
  expect(live).toEqual([1, 2, 3, 4].map((step) => `/apps/a us-west ${start + step}`));
  node.told.length = 0;
  expect(node.watch(from)).toBe("");
  expect(node.events).toEqual(live);
  const stats = node.told.flatMap(({ events }) => events.map(({ stat }) => stat?.czxid));
  expect(stats.filter((czxid) => czxid !== undefined)).toEqual([start + 2, start + 4]);
});

const inEurope = (index: number): Position => ({ cluster: "eu-west", incarnation: 1, index });

/** A mirror of /apps that has followed its home up to index 50. */
function mirror(): Node {
  const node = new Node();
  node.giveTo("eu-west");
  node.copy("eu-west", 50, []);
  return node;
}

const kinds = [WatchKind.PERSISTENT_RECURSIVE, WatchKind.CHILD];

test.each(kinds)("a copy that the token covers is not reported (%i)", (kind) => {
  for (const index of [85, 90]) {
    const node = mirror();
    expect(node.watch([inEurope(90)], kind)).toBe("");
    node.copy("eu-west", index, [changeOf("/apps/a", Buffer.from("seen"), 80)]);
    expect([node.events, node.ends]).toEqual([[], []]);
    node.follow("eu-west", 91, "/apps/b");
    expect(node.events).toEqual([expect.stringMatching(/ eu-west 91$/)]);
  }
});

test("a copy that the token covers ends no watch, whatever it skips", () => {
  const node = mirror();
  expect(node.watch([inEurope(90)])).toBe("");
  const change = changeOf("/apps/a", Buffer.from("seen"), 80);
  node.copy("eu-west", 90, [{ ...change, stat: { ...change.stat, version: 5 } }]);
  expect([node.events, node.ends]).toEqual([[], []]);
});

test.each(kinds)("a copy that passes over the token ends the watch (%i)", (kind) => {
  // Without a difference, the copy hides the deletion of a node that only the watcher has seen.
  for (const nodes of [[changeOf("/apps/a", Buffer.from("seen"), 80)], []]) {
    const node = mirror();
    expect(node.watch([inEurope(90)], kind)).toBe("");
    node.copy("eu-west", 95, nodes);
    expect([node.events, node.ends]).toEqual([[], ["COMPACTED"]]);
  }
});

test("a copy is reported once the mirror has reached the token", () => {
  const node = mirror();
  expect(node.watch([inEurope(90)])).toBe("");
  node.follow("eu-west", 90, "/elsewhere");
  node.copy("eu-west", 95, [changeOf("/apps/a", Buffer.from("new"), 93)]);
  expect([node.events[0], node.ends]).toEqual(["/apps/a eu-west 0", []]);
});

test("a watch from before a path left and returned cannot pass over a copy", () => {
  const node = new Node();
  node.copy("eu-west", 50, []);
  const from = [node.own];
  node.giveTo("eu-west");
  node.copy("eu-west", 60, [changeOf("/apps/a", Buffer.from("theirs"), 55)]);
  node.giveTo("us-west");
  expect(node.watch(from)).toBe("COMPACTED");
  expect(node.watch([node.own])).toBe("");
});

test("a path that changes hands while its watch catches up loses no event", () => {
  const node = new Node();
  node.copy("eu-west", 50, []);
  const from = [node.own, inEurope(50)];
  for (const name of ["a", "b"]) node.create(`/apps/${name}`);
  const request = { path: "/apps", kind: WatchKind.PERSISTENT_RECURSIVE, from, withData: true };
  const opened = node.registry.open(1, request, node.tree, node.own, { deliver: () => undefined });
  if (!opened.ok) throw new Error(opened.refusal.message);
  expect(opened.catchUp.run(node.tree, node.own, 1)).toBe("more");
  node.giveTo("eu-west");
  node.copy("eu-west", 60, [changeOf("/apps/c", Buffer.from("theirs"), 55)]);
  expect(opened.catchUp.run(node.tree, node.own, Infinity)).toMatchObject({ code: "COMPACTED" });
});

test.each([
  [50, []],
  [60, ["COMPACTED"]],
])("a watcher at %i of the old home gets the new home's copy, or %j", (index, ends) => {
  const node = mirror();
  node.copy("apac", 20, []);
  node.follow("apac", 21, "/elsewhere");
  node.giveTo("apac");
  expect(node.watch([inEurope(index)])).toBe("");
  node.copy("apac", 30, [changeOf("/apps/a", Buffer.from("theirs"), 25)]);
  expect([node.events.length > 0, node.ends]).toEqual([ends.length === 0, ends]);
});
