import { expect, test } from "vitest";
import { type Operation, type RequestId, requestKeptMs } from "../../src/index.ts";
import { bytes, text } from "../support/bytes.ts";
import { Cluster, codeOf, create, madeBy, set, type ZoneDraft, zones } from "../support/cluster.ts";

const home = { prefix: "/carts", consistency: "regional", home: "eu" } as const;
const item = create("/global/item-", "", { mode: "persistent-sequential" });
const id = (key: string, rest: Partial<RequestId> = {}): { readonly request: RequestId } => {
  return { request: { key, fingerprint: "same", zonesVersion: 0, isRecall: false, ...rest } };
};
const addition = (path: string, amount: number): Operation => {
  return { ...create(path, String(amount), { parents: true }), isAddition: true };
};

/** The global tier and the regions eu and us, with a zone whose home is eu. */
function platform() {
  const options = { zones: [...zones, home] };
  const [world, eu, us] = ["global", "eu", "us"].map((name) => new Cluster(name, options));
  if (world === undefined || eu === undefined || us === undefined) throw new Error("three");
  for (const region of [eu, us]) region.seed(world);
  us.seed(eu);
  const setZone = (zone: ZoneDraft): void => {
    world.setZones([...zones, zone]);
    for (const region of [eu, us]) region.pull(world);
  };
  const moved = { from: "eu", incarnation: 1, index: 0, since: 0, fence: 0, id: "1" };
  return { eu, us, setZone, moved };
}

test("a repeat gets the first result and changes nothing, also after a restart", () => {
  const world = new Cluster("global");
  const first = world.apply(item, id("a"));
  const digest = world.tree.digest();
  world.restart();
  expect(world.tree.digest()).toBe(digest);
  const { result, index } = first;
  expect(world.apply(item, id("a"))).toMatchObject({ result, index, isRepeat: true });
  expect(world.tree.children("/global")?.names).toHaveLength(1);
  expect(madeBy(world.apply(item, id("b")))).not.toBe(madeBy(first));
  expect(codeOf(world.apply(item, id("a", { fingerprint: "other" })))).toBe("BAD_ARGUMENTS");
});

test("a late copy of a refused write stays refused", () => {
  const world = new Cluster("global");
  expect(codeOf(world.apply(set("/global/a", "late"), id("a")))).toBe("NO_NODE");
  world.create("/global/a");
  expect(codeOf(world.apply(set("/global/a", "late"), id("a")))).toBe("NO_NODE");
});

test("a full table refuses new ids, and forgets none before its time", () => {
  const world = new Cluster("global", { limits: { requestBytesMax: 1_000 } });
  const at = (key: string, timeMs: number) => world.apply(item, { ...id(key), timeMs });
  expect(["a", "b", "c"].map((key) => codeOf(at(key, 0)))).toEqual(["", "", "OVERLOADED"]);
  expect(codeOf(at("c", requestKeptMs))).toBe("OVERLOADED");
  expect(at("a", requestKeptMs).isRepeat).toBe(true);
  expect(codeOf(world.apply(item))).toBe("");
  expect(codeOf(at("c", requestKeptMs + 1))).toBe("");
  expect(world.tree.requests.get("a")).toBeUndefined();
  world.apply({ kind: "reap", paths: [] }, { timeMs: 3 * requestKeptMs });
  expect(world.tree.requests.get("c")).toBeUndefined();
});

test("a recall, and a write from before a change of zones, are not applied", () => {
  const world = new Cluster("global");
  expect(codeOf(world.apply(item, id("a", { isRecall: true })))).toBe("UNKNOWN");
  world.setZones([...zones, home]);
  expect(codeOf(world.apply(item, id("a")))).toBe("MOVED");
  expect(world.tree.children("/global")?.names).toEqual([]);
  expect(codeOf(world.apply(item, id("a", { zonesVersion: 1 })))).toBe("");
});

test("a zone's former home is named for as long as its writes may be repeated", () => {
  const { eu, us, setZone, moved } = platform();
  const first = eu.apply(create("/carts/a"), id("a"));
  us.pull(eu);
  setZone({ ...home, home: "us", moved });
  us.restart();
  const homes = (path: string, laterMs = 0) => us.tree.formerHomes.at([path], us.timeMs + laterMs);
  expect(homes("/carts/a")).toMatchObject([{ cluster: "eu", isLost: false }]);
  expect([homes("/regions/us"), homes("/carts/a", requestKeptMs)]).toEqual([[], []]);
  expect(eu.apply(create("/carts/a"), id("a")).result).toEqual(first.result);
  setZone({ ...home, home: "us", moved, replicate: "all" });
  expect(homes("/carts/a")).toHaveLength(1);
});

test("after a takeover, doubt lasts from the last change that arrived", () => {
  const { eu, us, setZone, moved } = platform();
  eu.apply(create("/carts/kept"), id("kept"));
  us.pull(eu);
  const { index } = eu;
  const heardMs = us.timeMs;
  eu.apply(create("/carts/lost"), id("lost"));
  us.timeMs += 60_000;
  setZone({ ...home, home: "us", moved: { ...moved, index, isLost: true } });
  const untilMs = heardMs + requestKeptMs;
  expect(us.tree.formerHomes.at(["/carts/a"], us.timeMs)).toMatchObject([
    { isLost: true, untilMs },
  ]);
  expect(codeOf(eu.apply(create("/carts/kept"), id("kept")))).toBe("");
  expect(codeOf(eu.apply(create("/carts/lost"), id("lost")))).toBe("UNKNOWN");
});

test("a result leaves a region with its zone's residency", () => {
  const { eu, setZone, moved } = platform();
  eu.apply(create("/carts/secret"), id("a"));
  setZone({ ...home, home: "us", moved, residency: ["us"] });
  expect(eu.tree.requests.get("a")).toMatchObject({ result: { code: "UNKNOWN" } });
  expect(JSON.stringify(eu.tree.requests.get("a"))).not.toContain("secret");
});

test("a write on behalf of a session needs no number, and fails once that has ended", () => {
  const world = new Cluster("global");
  const node = create("/global/owned", "", { mode: "ephemeral" });
  world.open(7);
  world.apply(node, { owner: 7 });
  expect(world.stat("/global/owned").ephemeralOwner).toBe(7);
  world.close(7);
  expect(codeOf(world.apply(node, { owner: 7 }))).toBe("SESSION_EXPIRED");
  expect(world.tree.stat("/global/owned")).toBeUndefined();
});

test("an addition creates its counter, keeps the SDK's marks, and refuses what is no count", () => {
  const world = new Cluster("global");
  const path = "/global/a/counter";
  expect(world.apply(addition(path, -2)).result).toMatchObject({ path, value: -2 });
  world.set(path, "5\n0123456789abcdef 3 1");
  expect(world.apply(addition(path, 1)).result).toMatchObject({ value: 6 });
  expect(world.tree.get(path)?.data).toEqual(bytes("6\n0123456789abcdef 3 1"));
  expect(codeOf(world.apply(addition(path, Number.MAX_SAFE_INTEGER)))).toBe("TOO_LARGE");
  world.set(path, "six");
  expect(codeOf(world.apply(addition(path, 1)))).toBe("BAD_ARGUMENTS");
  expect(text(world.tree.get(path)?.data)).toBe("six");
});
