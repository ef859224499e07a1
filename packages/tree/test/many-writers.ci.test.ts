import { conflictPolicies, type ConflictPolicy } from "@meridian/merge";
import { describe, expect, test } from "vitest";
import { text } from "./support/bytes.ts";
import { Cluster, codeOf, Edge, zones } from "./support/cluster.ts";
import { pick, seeded } from "./support/random.ts";

const names = ["ap", "eu", "us"];

function fleetUnder(
  conflict: ConflictPolicy,
  regions: readonly string[] = names,
): [Cluster, Cluster, Cluster] {
  const priority = conflict === "region-priority" ? { priority: ["eu", "ap"] } : {};
  const table = [
    ...zones,
    { prefix: "/many", consistency: "eventual", conflict, ...priority } as const,
  ];
  const clusters = regions.map((name) => new Cluster(name, { zones: table, regions }));
  for (const cluster of clusters) {
    for (const other of clusters) if (other !== cluster) cluster.seed(other);
  }
  return clusters as [Cluster, Cluster, Cluster];
}

function exchange(clusters: readonly Cluster[]): void {
  for (const cluster of clusters) {
    for (const other of clusters) if (other !== cluster) cluster.pull(other);
  }
}

function read({ tree }: Cluster, path: string): string | undefined {
  return text(tree.get(path)?.data);
}

function lossesOf({ tree }: Cluster): string[] {
  return [...tree.losses()].map(({ data, stamp, reason, lostTo }) => {
    const by = reason === "resolved" ? ` by ${lostTo.region}` : "";
    return `${text(data)} of ${stamp.region}: ${reason}${by}`;
  });
}

test.each([
  ["lww", "third", ["first of ap: later write", "second of eu: later write"]],
  ["fww", "first", ["second of eu: earlier write", "third of us: earlier write"]],
  ["region-priority", "second", ["first of ap: region priority", "third of us: region priority"]],
  ["siblings", "third", []],
  ["application", "third", []],
] as const)(
  "under %s three concurrent values show %j, and the journals keep the rest",
  (conflict, shown, lost) => {
    const clusters = fleetUnder(conflict);
    const [ap, eu, us] = clusters;
    ap.create("/many/a", "first", { timeMs: 5_001 });
    eu.create("/many/a", "second", { timeMs: 5_002 });
    us.create("/many/a", "third", { timeMs: 5_003 });
    exchange(clusters);
    exchange(clusters);
    for (const cluster of clusters) expect(read(cluster, "/many/a")).toBe(shown);
    const noted = new Set(clusters.flatMap(lossesOf));
    expect([...noted].sort()).toEqual(lost);
  },
);

test.each([
  ["lww", "eu", "us", "written", " of eu: later write"],
  ["lww", "us", "eu", undefined, "written of eu: deletion"],
  ["fww", "eu", "us", undefined, "written of us: deletion"],
  ["fww", "us", "eu", "written", " of us: earlier write"],
  ["region-priority", "eu", "us", undefined, "written of us: deletion"],
  ["region-priority", "us", "eu", "written", " of us: region priority"],
  ["siblings", "eu", "us", "written", " of eu: later write"],
  ["siblings", "us", "eu", undefined, "written of eu: deletion"],
] as const)(
  "under %s a delete in %s competes with a write in %s",
  (conflict, deleter, writer, shown, lost) => {
    const clusters = fleetUnder(conflict);
    const [, eu, us] = clusters;
    const at = { eu: { cluster: eu, timeMs: 5_001 }, us: { cluster: us, timeMs: 5_002 } };
    eu.create("/many/a", "old");
    exchange(clusters);
    at[deleter].cluster.delete("/many/a", -1, at[deleter]);
    at[writer].cluster.set("/many/a", "written", -1, at[writer]);
    exchange(clusters);
    for (const cluster of clusters) {
      expect(read(cluster, "/many/a")).toBe(shown);
      expect(cluster.tree.stat("/many/a")).toEqual(eu.tree.stat("/many/a"));
      expect(lossesOf(cluster)).toEqual([lost]);
    }
  },
);

test("a log of an earlier release replays as it did: the write survives the delete", () => {
  const [ap, eu] = fleetUnder("fww");
  for (const cluster of [ap, eu]) cluster.hasEarlierMerges = true;
  eu.create("/many/a", "old");
  ap.pull(eu);
  eu.delete("/many/a", -1, { timeMs: 5_001 });
  ap.set("/many/a", "written", -1, { timeMs: 5_002 });
  exchange([ap, eu]);
  expect([ap, eu].map((cluster) => [read(cluster, "/many/a"), lossesOf(cluster)])).toEqual([
    ["written", []],
    ["written", []],
  ]);
  // A write by the current release makes the versions converge.
  for (const cluster of [ap, eu]) cluster.hasEarlierMerges = false;
  eu.set("/many/a", "new");
  ap.pull(eu);
  expect(ap.stat("/many/a")).toEqual(eu.stat("/many/a"));
});

test("siblings remain until a client that has seen them writes one value", () => {
  const clusters = fleetUnder("siblings");
  const [ap, eu, us] = clusters;
  ap.create("/many/a", "one", { timeMs: 5_001 });
  eu.create("/many/a", "two", { timeMs: 5_002 });
  exchange(clusters);
  const values = us.tree.concurrentValues("/many/a").map(({ data }) => text(data));
  expect(values).toEqual(["two", "one"]);
  const { version } = us.stat("/many/a");
  us.set("/many/a", "both", version);
  exchange(clusters);
  for (const cluster of clusters) {
    expect(read(cluster, "/many/a")).toBe("both");
    expect(cluster.tree.concurrentValues("/many/a")).toHaveLength(1);
  }
  expect(lossesOf(us)).toEqual(["two of eu: resolved by us", "one of ap: resolved by us"]);
});

test("a write for a version that another region has replaced is refused", () => {
  const [ap, eu] = fleetUnder("siblings");
  ap.create("/many/a", "one");
  eu.pull(ap);
  const { version } = eu.stat("/many/a");
  ap.set("/many/a", "two");
  eu.pull(ap);
  expect(codeOf(eu.set("/many/a", "three", version))).toBe("BAD_VERSION");
});

test.each(["lww", "siblings"] as const)(
  "%s: a deletion is forgotten when all regions have seen it",
  (of) => {
    const clusters = fleetUnder(of);
    const [ap, eu, us] = clusters;
    ap.create("/many/a", "one");
    exchange(clusters);
    us.delete("/many/a");
    ap.pull(us);
    const seen = (of: Cluster) => ({ cluster: of.name, incarnation: 1, index: of.index });
    const none = { cluster: "us", incarnation: 1, index: us.index - 1 };
    ap.apply({ kind: "forget", seen: [seen(ap), seen(eu), none] });
    expect(ap.tree.tombstoneCount).toBe(1);
    eu.pull(us);
    for (const cluster of clusters) cluster.apply({ kind: "forget", seen: clusters.map(seen) });
    for (const cluster of clusters) expect(cluster.tree.tombstoneCount).toBe(0);
    ap.create("/many/a", "again", { timeMs: 10 });
    exchange(clusters);
    for (const cluster of clusters) expect(read(cluster, "/many/a")).toBe("again");
  },
);

test("a counter adds concurrent counts of several regions", () => {
  const clusters = fleetUnder("counter");
  const [ap, eu] = clusters;
  ap.create("/many/likes", "10");
  exchange(clusters);
  ap.set("/many/likes", "12");
  eu.set("/many/likes", "15");
  exchange(clusters);
  for (const cluster of clusters) expect(read(cluster, "/many/likes")).toBe("17");
});

test("a counter refuses text, and names the zone that needs a number", () => {
  const [ap] = fleetUnder("counter");
  const { result } = ap.create("/many/likes", "many");
  expect(result).toMatchObject({
    code: "BAD_ARGUMENTS",
    message:
      '"/many/likes" is in /many, whose policy is counter: ' +
      'a counter must hold an integer, found "many"',
  });
});

test("a multi that fails leaves neither a value nor a loss behind", () => {
  const clusters = fleetUnder("siblings");
  const [ap, eu] = clusters;
  ap.create("/many/a", "one");
  eu.create("/many/a", "two");
  exchange(clusters);
  const before = ap.tree.concurrentValues("/many/a");
  const set = { kind: "set", path: "/many/a", data: new Uint8Array(1), version: -1 } as const;
  expect(codeOf(ap.multi([set, { ...set, path: "/many/none" }]))).toBe("NO_NODE");
  expect(ap.tree.concurrentValues("/many/a")).toEqual(before);
  expect(lossesOf(ap)).toEqual([]);
});

test("after a change of policy, lost values from other regions count again", () => {
  const clusters = fleetUnder("lww");
  const [ap, eu, us] = clusters;
  us.pull(ap);
  ap.create("/many/a", "one", { timeMs: 5_001 });
  us.pull(ap);
  eu.create("/many/a", "two", { timeMs: 5_002 });
  ap.pull(eu);
  const global = new Cluster("global", { zones });
  for (const cluster of clusters) cluster.seed(global);
  const table = [...zones, { prefix: "/many", consistency: "eventual", conflict: "siblings" }];
  global.setZones(JSON.stringify(table));
  for (const cluster of clusters) cluster.pull(global);
  for (const cluster of clusters) {
    for (const other of clusters) if (other !== cluster) cluster.seed(other);
  }
  for (const cluster of clusters) {
    for (const other of clusters) if (other !== cluster) cluster.seed(other);
  }
  for (const { tree } of clusters) expect(tree.concurrentValues("/many/a")).toHaveLength(2);
});

describe.each(conflictPolicies)("under %s", (conflict) => {
  test("regions, their edges and their snapshots show the same after any history", () => {
    for (let seed = 1; seed <= 30; seed += 1) {
      const random = seeded(seed);
      const clusters = fleetUnder(conflict);
      const edges = clusters.map((cluster) => new Edge(cluster));
      for (let step = 0; step < 60; step += 1) {
        const cluster = pick(random, clusters);
        const path = `/many/${pick(random, ["a", "b", "c"])}`;
        const timeMs = 2_000 + Math.floor(random() * 100);
        const chance = random();
        const data = valueFor(conflict, cluster, path, Math.floor(random() * 9));
        if (chance < 0.3)
          cluster.pull(
            pick(
              random,
              clusters.filter((one) => one !== cluster),
            ),
          );
        else if (chance < 0.4) cluster.delete(path, -1, { timeMs });
        else if (chance < 0.45) {
          edges[clusters.indexOf(cluster)]?.follow();
          cluster.restart();
        } else if (cluster.tree.get(path) === undefined) cluster.create(path, data, { timeMs });
        else cluster.set(path, data, -1, { timeMs });
      }
      exchange(clusters);
      const [first] = clusters;
      const seen = (cluster: Cluster): object => ({
        seed,
        values: ["a", "b", "c"].map((name) => read(cluster, `/many/${name}`)),
        stats: ["a", "b", "c"].map((name) => cluster.tree.stat(`/many/${name}`)),
        digest: cluster.tree.eventualDigest("/many"),
      });
      for (const [place, cluster] of clusters.entries()) {
        expect(seen(cluster)).toEqual(seen(first));
        edges[place]?.follow();
        const digest = cluster.tree.digest();
        cluster.restart();
        expect(cluster.tree.digest()).toBe(digest);
        expect(edges[place]?.tree.get("/many/a")?.data).toEqual(cluster.tree.get("/many/a")?.data);
      }
    }
  });
});

/**
 * Regions that discard tombstones as early as allowed, with what each knows of the others'
 * progress.
 */
class Forgetful {
  readonly clusters: readonly Cluster[];
  /** How far each region had replicated the others, as of its last report. */
  readonly #told = new Map<string, ReadonlyMap<string, number>>();
  readonly #forgets: boolean;

  constructor(clusters: readonly Cluster[], forgets: boolean) {
    this.clusters = clusters;
    this.#forgets = forgets;
  }

  pull(to: number, from: number): void {
    const [here, there] = [this.clusters[to], this.clusters[from]] as [Cluster, Cluster];
    here.pull(there);
    const cursors = [...there.tree.cursors()].map(([name, { index }]) => [name, index] as const);
    this.#told.set(`${here.name} ${there.name}`, new Map(cursors));
  }

  forget(at: number): void {
    const here = this.clusters[at] as Cluster;
    const seen = this.clusters.map(({ name: cluster }) => {
      const indexes = this.clusters
        .filter(({ name }) => name !== cluster)
        .map(({ name }) => {
          const told = this.#told.get(`${here.name} ${name}`)?.get(cluster) ?? 0;
          return name === here.name ? (here.tree.cursors().get(cluster)?.index ?? 0) : told;
        });
      return { cluster, incarnation: 1, index: Math.min(...indexes) };
    });
    here.apply({ kind: "forget", seen: this.#forgets ? seen : [] });
  }

  shown(): readonly (readonly (string | undefined)[])[] {
    const paths = ["a", "b", "c"].map((name) => `/many/${name}`);
    return this.clusters.map((cluster) => paths.map((path) => read(cluster, path)));
  }
}

test.each(conflictPolicies)(
  "under %s three to seven regions show the same whether they forget deletions or not",
  (conflict) => {
    for (let seed = 1; seed <= 12; seed += 1) {
      const random = seeded(seed);
      const chosen = ["ap", "eu", "us", "af", "sa", "in", "au"].slice(
        0,
        3 + Math.floor(random() * 5),
      );
      const fleets = [true, false].map((forgets) => {
        return new Forgetful(fleetUnder(conflict, chosen), forgets);
      }) as [Forgetful, Forgetful];
      let sides = chosen.map(() => 0);
      for (let step = 0; step < 120; step += 1) {
        // Occasionally the regions split into two partitions, or reconnect.
        if (random() < 0.08) sides = chosen.map(() => (random() < 0.5 ? 0 : 1));
        const [at, other] = [0, 0].map(() => Math.floor(random() * chosen.length)) as [
          number,
          number,
        ];
        const chance = random();
        const path = `/many/${pick(random, ["a", "b", "c"])}`;
        const options = { timeMs: 2_000 + 10 * step + Math.floor(random() * 100) };
        const number = Math.floor(random() * 9);
        for (const fleet of fleets) {
          const cluster = fleet.clusters[at] as Cluster;
          const data = valueFor(conflict, cluster, path, number);
          if (chance < 0.45) {
            if (at !== other && sides[at] === sides[other]) fleet.pull(at, other);
          } else if (chance < 0.6) fleet.forget(at);
          else if (chance < 0.75) cluster.delete(path, -1, options);
          else if (cluster.tree.get(path) === undefined) cluster.create(path, data, options);
          else cluster.set(path, data, -1, options);
        }
        expect({ seed, step, shown: fleets[0].shown() }).toEqual({
          seed,
          step,
          shown: fleets[1].shown(),
        });
      }
      for (const { clusters } of fleets) exchange(clusters);
      const [first = []] = fleets[0].shown();
      for (const shown of fleets.flatMap((fleet) => fleet.shown())) expect(shown).toEqual(first);
      const stats = fleets[0].clusters.map(({ tree }) =>
        ["a", "b", "c"].map((name) => tree.stat(`/many/${name}`)),
      );
      for (const each of stats) expect({ seed, each }).toEqual({ seed, each: stats[0] });
    }
  },
);

function valueFor(conflict: ConflictPolicy, cluster: Cluster, path: string, value: number): string {
  const now = read(cluster, path) ?? "";
  if (conflict === "counter") return String(Number(now) + value);
  if (conflict === "set") return JSON.stringify([...(JSON.parse(now || "[]") as number[]), value]);
  if (conflict !== "map") return `${cluster.name} ${value}`;
  return JSON.stringify({ ...(JSON.parse(now || "{}") as object), [`f${value % 3}`]: value });
}
