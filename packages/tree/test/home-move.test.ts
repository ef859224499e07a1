import { expect, test } from "vitest";
import {
  fenceOfResult,
  guestMarks,
  isGuest,
  isSameSecret,
  parseZones,
  revisionsOf,
  secretAbroad,
  storeMark,
} from "../src/index.ts";
import {
  Cluster,
  codeOf,
  create,
  recordsOf,
  restored,
  type ZoneDraft,
  zones,
} from "./support/cluster.ts";

const home = { prefix: "/carts", consistency: "regional", home: "eu" } as const;
const moving = { to: "us", id: "1" };
const movedHome = { from: "eu", incarnation: 1, index: 0, since: 0, fence: 0 };

/** The global tier and the regions eu and us, with a zone whose home is eu. */
function platform() {
  const options = { zones: [...zones, home] };
  const [world, eu, us] = ["global", "eu", "us"].map((name) => new Cluster(name, options));
  if (world === undefined || eu === undefined || us === undefined) throw new Error("three");
  for (const region of [eu, us]) region.seed(world);
  us.seed(eu);
  eu.seed(us);
  const setZone = (zone: ZoneDraft): void => {
    world.setZones([...zones, zone]);
  };
  return { world, eu, us, setZone };
}

test("a zone that moves takes no writes, and a repeated one gets its first answer", () => {
  const { world, eu, us, setZone } = platform();
  eu.open(1);
  const first = eu.create("/carts/a", "1", { session: 1, sequence: 1 });
  setZone({ ...home, moving });
  eu.pull(world);
  const repeated = eu.create("/carts/a", "1", { session: 1, sequence: 1 });
  expect([repeated.result, repeated.index]).toEqual([first.result, first.index]);
  expect(codeOf(eu.set("/carts/a", "2", -1, { session: 1, sequence: 2 }))).toBe("MOVED");
  expect(codeOf(eu.delete("/carts/a"))).toBe("MOVED");
  expect(codeOf(eu.create("/regions/eu/x"))).toBe("");
  us.pull(eu);
  expect(us.tree.zoneDigest("/carts")).toEqual(eu.tree.zoneDigest("/carts"));
  setZone({ ...home, home: "us", moved: movedHome });
  us.pull(world);
  expect(codeOf(us.set("/carts/a", "3"))).toBe("");
  setZone(home);
  eu.pull(world);
  expect(codeOf(eu.set("/carts/a", "4"))).toBe("");
});

test("nodes whose time has come stay while their zone moves", () => {
  const { world, eu, setZone } = platform();
  eu.create("/carts/t", "", { mode: "ttl", ttlMs: 10 });
  expect(eu.tree.dueReaps(1e6, 10)).toEqual(["/carts/t"]);
  setZone({ ...home, moving });
  eu.pull(world);
  expect(eu.tree.dueReaps(1e6, 10)).toEqual([]);
  eu.apply({ kind: "reap", paths: ["/carts/t"] }, { timeMs: 1e6 });
  expect(eu.tree.get("/carts/t")).toBeDefined();
});

test.each([0, 100])(
  "a repeated write gets the offset %i of its first attempt, wherever its zone is by then",
  (fence) => {
    const { world, eu, setZone } = platform();
    const place = (zone: ZoneDraft): void => {
      setZone(zone);
      eu.pull(world);
    };
    const lock = create("/carts/lock", "", { mode: "ephemeral" });
    const slot = create("/carts/slot", "", { mode: "ephemeral" });
    const offsets = () => [
      fenceOfResult(eu.tree, eu.apply(lock, { session: 1, sequence: 1 }).result),
      fenceOfResult(eu.tree, eu.multi([slot], { session: 1, sequence: 2 }).result),
    ];
    eu.open(1);
    place({ ...home, fence });
    expect(offsets()).toEqual([fence, fence]);
    place({ ...home, fence: 300 });
    expect(offsets()).toEqual([fence, fence]);
    place({ ...home, home: "us", moved: { ...movedHome, index: eu.index, fence: 500 } });
    expect(offsets()).toEqual([fence, fence]);
  },
);

test("a result that an earlier release has stored gets the offset of its living node", () => {
  const { world, eu, setZone } = platform();
  setZone({ ...home, fence: 100 });
  eu.pull(world);
  eu.open(1);
  eu.create("/carts/lock", "", { mode: "ephemeral", session: 1 });
  const stored = { kind: "node", path: "/carts/lock", stat: eu.stat("/carts/lock") } as const;
  expect(fenceOfResult(eu.tree, stored)).toBe(100);
});

test("ephemeral nodes move with their sessions, and keep their fencing tokens", () => {
  const { world, eu, us, setZone } = platform();
  eu.open(1);
  eu.create("/carts/q");
  for (const name of ["a", "b"]) {
    eu.create(`/carts/q/${name}`, "", { mode: "ephemeral", session: 1 });
  }
  const { czxid } = eu.stat("/carts/q/a");
  setZone({ ...home, moving });
  eu.pull(world);
  us.pull(eu);
  const moved = [...eu.tree.movingSessions()].map(([to, all]) => [to, [...all].map((s) => s.id)]);
  expect(moved).toEqual([["us", [1]]]);
  expect(eu.tree.zoneDigest("/carts")).toMatchObject({ ephemerals: 2, strangers: 0 });
  expect(us.tree.zoneDigest("/carts")).toMatchObject({ ephemerals: 2, strangers: 2 });
  us.open(1);
  expect(us.tree.zoneDigest("/carts").strangers).toBe(0);
  setZone({ ...home, home: "us", moved: { ...movedHome, fence: 500, fenceBefore: 100 } });
  us.pull(world);
  expect([us.tree.isBehind, us.tree.fenceAt("/carts/q/a")]).toEqual([false, 500]);
  expect(us.stat("/carts/q/a")).toMatchObject({ czxid, fencingToken: 100 + czxid });
  us.restart();
  expect(us.stat("/carts/q/a").fencingToken).toBe(100 + czxid);
  eu.pull(world);
  eu.seed(us);
  expect(eu.tree.zoneDigest("/carts").digest).toBe(us.tree.zoneDigest("/carts").digest);
  expect(eu.stat("/carts/q/a")).toEqual(us.stat("/carts/q/a"));
  us.close(1);
  expect(us.tree.children("/carts/q")?.names).toEqual([]);
});

test("the end of a session ends its ephemeral nodes while their zone moves", () => {
  const { world, eu, us, setZone } = platform();
  eu.open(1);
  eu.create("/carts/lock", "", { mode: "ephemeral", session: 1 });
  setZone({ ...home, moving });
  eu.pull(world);
  eu.close(1);
  us.pull(eu);
  expect([eu.tree.get("/carts/lock"), us.tree.get("/carts/lock")]).toEqual([undefined, undefined]);
});

test("a home that takes over from a lost one ends the nodes of unknown sessions", () => {
  const { world, eu, us, setZone } = platform();
  eu.open(1);
  eu.create("/carts/lock", "", { mode: "ephemeral", session: 1 });
  us.pull(eu);
  setZone({ ...home, home: "us", moved: { ...movedHome, isLost: true } });
  us.pull(world);
  expect([us.tree.isBehind, us.tree.get("/carts/lock") !== undefined]).toEqual([true, true]);
  us.apply({ kind: "reap", paths: [] });
  expect([us.tree.isBehind, us.tree.get("/carts/lock")]).toEqual([false, undefined]);
  us.open(2);
  us.create("/carts/lock", "", { mode: "ephemeral", session: 2 });
  us.restart();
  expect(us.tree.isBehind).toBe(false);
});

test("a takeover marks its holders for expiry, also across a restart, and a move does not", () => {
  for (const isLost of [true, false]) {
    const { world, eu, setZone } = platform();
    for (const session of [1, 2]) eu.open(session);
    eu.create("/carts/lock", "", { mode: "ephemeral", session: 1 });
    eu.create("/regions/eu/lock", "", { mode: "ephemeral", session: 2 });
    setZone({ ...home, home: "us", moved: { ...movedHome, isLost } });
    eu.pull(world);
    eu.restart();
    expect([1, 2].map((id) => eu.tree.session(id)?.isOusted)).toEqual([isLost, false]);
  }
});

test("what only a lost home had written is in its journal when it returns", () => {
  const { world, eu, us, setZone } = platform();
  eu.create("/carts/old", "1");
  us.pull(eu);
  const { index } = eu;
  eu.set("/carts/old", "2");
  eu.create("/carts/new", "3");
  eu.create("/regions/eu/kept", "4");
  setZone({ ...home, home: "us", moved: { ...movedHome, index, isLost: true } });
  us.pull(world);
  us.set("/carts/old", "5");
  eu.pull(world);
  const losses = [...eu.tree.losses()].map(({ path, data, reason, lostTo }) => {
    return `${path} ${Buffer.from(data).toString()}: ${reason}, ${lostTo.region}`;
  });
  const wanted = ["/carts/new 3: home was lost, us", "/carts/old 2: home was lost, us"];
  expect(new Set(losses)).toEqual(new Set(wanted));
  eu.seed(us);
  expect(eu.tree.zoneDigest("/carts")).toEqual(us.tree.zoneDigest("/carts"));
  expect(eu.tree.get("/carts/new")).toBeUndefined();
  expect(eu.tree.get("/regions/eu/kept")).toBeDefined();
});

test("one region of a template is summed up, taken over and journaled like a named zone", () => {
  const { world, eu, us } = platform();
  eu.create("/regions/eu/a", "12");
  eu.create("/regions/eu/a/b", "3");
  us.create("/regions/us/c", "4");
  us.pull(eu);
  const { index } = eu;
  const summed = us.tree.zoneDigest("/regions/eu");
  expect(summed).toMatchObject({ nodes: 3, bytes: 3 });
  expect(summed).toEqual(eu.tree.zoneDigest("/regions/eu"));
  expect(us.tree.zoneDigest("/regions/{region}")).toMatchObject({ nodes: 6, bytes: 4 });
  eu.set("/regions/eu/a", "lost");
  const own = { ...home, prefix: "/regions/eu", home: "us" };
  world.setZones([...zones, { ...own, moved: { ...movedHome, index, isLost: true } }]);
  us.pull(world);
  expect(us.tree.zoneDigest("/regions/eu")).toEqual(summed);
  expect(codeOf(us.set("/regions/eu/a", "new"))).toBe("");
  eu.pull(world);
  expect([...eu.tree.losses()].map(({ path }) => path)).toEqual(["/regions/eu/a"]);
  expect(codeOf(eu.set("/regions/eu/a", "late"))).toBe("MOVED");
});

test("a snapshot of another region counts only under the same zone table", () => {
  const { world, eu, us, setZone } = platform();
  eu.create("/carts/a", "1");
  us.pull(eu);
  setZone({ ...home, home: "us", moved: movedHome });
  eu.pull(world);
  // Region `us` lacks the new table, so the zone would appear to be deleted at its home.
  const late = us.seed(eu, 1, undefined, 1 + eu.tree.zones().version);
  expect(new Set(late.map(codeOf))).toEqual(new Set(["BAD_ARGUMENTS"]));
  us.pull(world);
  expect(us.tree.get("/carts/a")).toBeDefined();
  const level = us.seed(eu, 1, undefined, 1 + eu.tree.zones().version);
  expect(new Set(level.map(codeOf))).toEqual(new Set([""]));
  expect(us.tree.get("/carts/a")).toBeDefined();
});

test("a table with a move that makes no sense is refused", () => {
  const parse = (zone: object): string => {
    const table = parseZones(JSON.stringify([{ ...home, ...zone }]));
    return typeof table === "string" ? table : "sound";
  };
  expect(parse({ moving, moved: movedHome })).toBe("sound");
  expect(parse({ fence: 7 })).toBe("sound");
  expect(parse({ fence: -1 })).toMatch(/non-negative integer/);
  expect(parse({ moving: "us" })).toMatch(/moving must have/);
  expect(parse({ moved: { from: "us" } })).toMatch(/moved must have/);
  expect(parse({ consistency: "eventual", home: "", moving })).toMatch(/zone with a named home/);
});

const rest = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12];
const secretOf = (mark: string): Uint8Array => Uint8Array.from([...Buffer.from(mark), ...rest]);

test("a session of a client at a door has a copy abroad that keeps nothing alive itself", () => {
  for (const mark of Object.values(guestMarks)) {
    const secret = secretOf(mark);
    const copy = secretAbroad({ secret });
    expect([isGuest({ secret }), isGuest({ secret: copy })]).toEqual([true, false]);
    expect([isSameSecret(secret, copy), isSameSecret(copy, secret)]).toEqual([true, true]);
    expect(secretAbroad({ secret: copy })).toEqual(copy);
  }
});

test("the secret of any other session stays as it is, and proves nothing else", () => {
  const secret = secretOf("abcd");
  expect([isGuest({ secret }), secretAbroad({ secret })]).toEqual([false, secret]);
  expect(isSameSecret(secret, secretOf("abce"))).toBe(false);
  expect(isSameSecret(secret, secretOf(guestMarks.etcd))).toBe(false);
  expect(isSameSecret(secret, secret.subarray(1))).toBe(false);
});

test("keys keep the revisions at which they arrived, in snapshots and in the history", () => {
  const { eu, us } = platform();
  eu.create(`/carts/${storeMark}`);
  eu.create("/carts/a", "1");
  us.pull(eu);
  const created = us.tree.appliedIndex;
  eu.set("/carts/a", "2");
  us.pull(eu);
  const revisions = { created, modified: us.tree.appliedIndex };
  expect(revisionsOf(us.tree.stat("/carts/a")!)).toEqual(revisions);
  expect(restored(recordsOf(us.tree)).stat("/carts/a")?.revisions).toEqual(revisions);
  const [entry] = us.tree.values.since(created, "/carts")?.entries ?? [];
  expect(entry?.transaction.changes[0]?.stat.revisions).toEqual(revisions);
  expect(eu.tree.stat("/carts/a")?.revisions).toBeUndefined();
});

test("a mirror that skips the tables of a zone's stay elsewhere copies its home anew", () => {
  const { world, us, setZone } = platform();
  setZone({ ...home, home: "asia", moved: movedHome });
  setZone({ ...home, moved: { ...movedHome, from: "asia", since: 9 } });
  us.seed(world);
  expect(us.tree.cursors().get("eu")?.index).toBe(0);
});

test("a zone that is counted in steps, amid changes, has the digest of a single count", () => {
  const { eu, us } = platform();
  const pathOf = (at: number): string => `/carts/${at % 7}/${at}`;
  for (let at = 0; at < 7; at += 1) eu.create(`/carts/${at}`);
  for (let at = 0; at < 300; at += 1) eu.create(pathOf(at), "1");
  let steps = 0;
  for (; eu.tree.ranges.prepareDigest("/carts", 10); steps += 1) {
    eu.set(pathOf((steps * 37) % 300), "22");
    eu.delete(pathOf((steps * 53) % 300));
    eu.create(pathOf(300 + steps), "333");
    if (steps % 3 === 0) eu.tree.digest();
  }
  us.pull(eu);
  expect(steps).toBeGreaterThan(25);
  expect(eu.tree.zoneDigest("/carts")).toEqual(us.tree.zoneDigest("/carts"));
});
