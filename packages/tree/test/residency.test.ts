import { expect, test } from "vitest";
import { mayHold, parseZones, type Tree } from "../src/index.ts";
import { text } from "./support/bytes.ts";
import { Cluster, codeOf, recordsOf, set, type ZoneDraft, zones } from "./support/cluster.ts";
import { readSince } from "./support/reading.ts";

const eu: ZoneDraft = { prefix: "/eu", consistency: "regional", home: "eu", residency: ["eu"] };

test("a path may be in the regions that its zone permits", () => {
  const table = parseZones(
    JSON.stringify([
      eu,
      { prefix: "/eu/open", consistency: "regional", home: "eu" },
      {
        prefix: "/users/{region}",
        consistency: "regional",
        home: "{region}",
        residency: ["{region}", "eu"],
      },
    ]),
  );
  if (typeof table === "string") throw new Error(table);
  const holders = (path: string): readonly string[] => {
    return ["ap", "eu", "us"].filter((region) => mayHold(table.ownership(path), region));
  };
  expect(holders("/eu/a")).toEqual(["eu"]);
  expect(holders("/eu/open/a")).toEqual(["ap", "eu", "us"]);
  expect(holders("/users/us/a")).toEqual(["eu", "us"]);
  expect(holders("/users/ap/a")).toEqual(["ap", "eu"]);
});

test.each<[string, object, string]>([
  ["the home left out", { ...eu, residency: ["us"] }, "excludes the home, eu"],
  ["no region", { ...eu, residency: [] }, "non-empty array"],
  ["a text", { ...eu, residency: "eu" }, "must be a non-empty array of regions"],
  ["a template without one in the prefix", { ...eu, residency: ["eu", "{region}"] }, "component"],
  ["the platform's tables", { ...eu, prefix: "/meridian/zones" }, "every region needs"],
  [
    "a treatment without residency",
    { ...eu, residency: undefined, outside: "refused" },
    "requires",
  ],
  ["an unknown treatment", { ...eu, outside: "ignored" }, "routed or refused"],
])("a table is refused with %s in a residency", (_, zone, cause) => {
  expect(parseZones(JSON.stringify([zone]))).toContain(cause);
});

const secret = "s3cret";
/** Zones before and after a restriction. */
const open = [...zones, { prefix: "/eu", consistency: "regional", home: "eu" } as const];
const closed = [...zones, eu];

/** Serializes everything that a tree exposes through its snapshot, history and cached responses. */
function allOf(tree: Tree): string {
  const history = readSince((from) => tree.changesSince(from), tree.evictedIndex);
  const told = [recordsOf(tree), history, [...tree.losses()], [...tree.provisional.entries()]];
  return JSON.stringify(told, (_, value: unknown) => {
    if (value instanceof Uint8Array) return text(value);
    return value instanceof Map ? [...value] : value;
  });
}

function platform(table: readonly ZoneDraft[]) {
  const global = new Cluster("global", { zones: table });
  const home = new Cluster("eu", { zones: table });
  const away = new Cluster("us", { zones: table });
  for (const region of [home, away]) region.seed(global);
  away.seed(home);
  return { global, home, away };
}

test("a region drops what a new restriction forbids, and passes none of it on", () => {
  const { global, home, away } = platform(open);
  home.create("/eu/s3cret-name", secret);
  home.create("/eu/s3cret-gone", secret);
  home.delete("/eu/s3cret-gone");
  home.create("/regions/eu/plain", "plain");
  away.pull(home);
  expect(allOf(away.tree)).toContain(secret);
  global.setZones(closed);
  away.pull(global);
  home.pull(global);
  expect(allOf(away.tree)).not.toContain(secret);
  expect(allOf(home.tree)).toContain(secret);
  expect(text(away.tree.get("/regions/eu/plain")?.data)).toBe("plain");
  expect([away.tree.evictedIndex, away.tree.residueIndex]).toEqual([away.index, away.index]);
  expect([home.tree.evictedIndex, home.tree.residueIndex]).toEqual([0, 0]);
  expect(away.tree.reaches(away.index - 1)).toBe(false);
  const digest = away.tree.digest();
  away.restart();
  expect(away.tree.digest()).toBe(digest);
});

test("what was on its way when the restriction came is dropped, also from the log", () => {
  const { global, home, away } = platform(open);
  global.setZones(closed);
  away.pull(global);
  const before = away.tree.residueIndex;
  home.create("/eu/late", secret);
  away.pull(home);
  expect(allOf(away.tree)).not.toContain(secret);
  expect(away.tree.residueIndex).toBe(away.index);
  expect(away.tree.residueIndex).toBeGreaterThan(before);
});

/** A stand-in that us has queued for a write in /eu, and a table that has overtaken it. */
function overtaken(table: readonly ZoneDraft[]) {
  const { global, away } = platform(closed);
  const write = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1 };
  const standIn = away.tree.standInFor({ ...write, operation: set("/eu/s3cret", secret) });
  if (standIn === undefined) throw new Error("us may not hold the write");
  expect(JSON.stringify(standIn)).not.toContain(secret);
  expect(codeOf(away.apply(standIn.operation, standIn))).toBe("MOVED");
  global.setZones(table);
  away.pull(global);
  away.create("/eu");
  return { away, code: codeOf(away.apply(standIn.operation, standIn)) };
}

const arrived = [...zones, { prefix: "/eu", consistency: "regional", home: "us" } as const];
const merged = [...zones, { prefix: "/", consistency: "regional", home: "us" } as const];

test.each([
  ["has arrived", arrived],
  ["has become part of a zone at this home", merged],
])("a stand-in is refused with MOVED and changes nothing, even if its zone %s", (_, table) => {
  const { away, code } = overtaken(table);
  expect(code).toBe("MOVED");
  expect(away.tree.get("/eu")).toBeDefined();
});

test("a snapshot on its way sends nothing that is withheld meanwhile", () => {
  const { global, home } = platform(open);
  for (const name of ["a", "b", "c"]) home.create(`/eu/${name}`, secret);
  home.create("/regions/eu/plain", "plain");
  const sent: string[] = [];
  for (const { nodes } of home.tree.seed({ ownOnly: true, prefixes: [], region: "us" }, 1)) {
    sent.push(...nodes.map(({ path }) => path));
    if (!sent.includes("/eu/a") || home.tree.isRestricted) continue;
    global.setZones(closed);
    home.pull(global);
  }
  expect(sent).toContain("/regions/eu/plain");
  expect(sent.filter((path) => path.startsWith("/eu/"))).toEqual(["/eu/a"]);
});

test("a restricted zone without data interrupts no follower", () => {
  const { global, away } = platform(zones);
  const from = away.index;
  global.setZones(closed);
  away.pull(global);
  expect([away.tree.evictedIndex, away.tree.reaches(from)]).toEqual([0, true]);
});

test("eventual values, deletions and losses leave with a restriction", () => {
  const { global, home, away } = platform(zones);
  away.create("/shared/s3cret-a", "one");
  home.create("/shared/s3cret-a", secret);
  home.create("/shared/s3cret-b", secret);
  home.delete("/shared/s3cret-b");
  away.pull(home);
  expect([[...away.tree.losses()].length, away.tree.tombstoneCount]).toEqual([1, 1]);
  global.setZones([...zones.slice(0, 3), { ...zones[3]!, residency: ["eu"] }]);
  away.pull(global);
  expect(allOf(away.tree)).not.toContain(secret);
});

test("a region that is permitted again needs a new snapshot, whatever it has followed", () => {
  const { global, home, away } = platform(closed);
  home.create("/eu/a", secret);
  const followed = home.index;
  expect(home.tree.lacks("us", followed)).toBe(false);
  global.setZones(open);
  home.pull(global);
  away.pull(global);
  expect(home.tree.lacks("us", followed)).toBe(true);
  expect(home.tree.lacks("us", home.index)).toBe(false);
  expect(home.tree.lacks("eu", followed)).toBe(false);
  expect(away.tree.cursors().get("eu")?.index).toBe(0);
  away.seed(home);
  expect(text(away.tree.get("/eu/a")?.data)).toBe(secret);
});

test("a snapshot for another region leaves out what may not be there", () => {
  const { home } = platform(closed);
  home.create("/eu/s3cret-name", secret);
  home.create("/regions/eu/plain");
  const pathsFor = (region: string): string => {
    const filter = { ownOnly: true, prefixes: [], region };
    return [...home.tree.seed(filter, 1)]
      .flatMap(({ nodes }) => nodes.map(({ path }) => path))
      .join();
  };
  expect(pathsFor("us")).toContain("/regions/eu/plain");
  expect(pathsFor("us")).not.toContain(secret);
  expect(pathsFor("eu")).toContain(secret);
});

const late: ZoneDraft = { prefix: "/late", consistency: "strict", degraded: "provisional" };

test("of a write that waits when its zone is restricted, only the outcome stays", () => {
  const table = [...zones, late];
  const global = new Cluster("global", { zones: table });
  const away = new Cluster("us", { zones: table });
  away.seed(global);
  global.create("/late/s3cret", "old");
  away.pull(global);
  const write = { kind: "provisional", operation: set("/late/s3cret", "s3cret") } as const;
  expect(codeOf(away.apply(write))).toBe("");
  const index = away.index;
  global.setZones([...zones, { ...late, residency: ["eu"] }]);
  away.pull(global);
  const [pending] = away.tree.provisional.pending();
  expect(text(pending?.data)).toBe("s3cret");
  expect(codeOf(away.apply(write))).toBe("MOVED");
  const settlement = { index, state: "REJECTED", detail: "no /late/s3cret", lostToMs: 0 } as const;
  away.apply({ kind: "settle", settlements: [settlement] });
  expect(away.tree.provisional.get(index)).toMatchObject({
    state: "REJECTED",
    path: "",
    detail: "",
  });
  expect([...away.tree.losses()]).toEqual([]);
  expect(away.tree.residueIndex).toBe(away.index);
});
