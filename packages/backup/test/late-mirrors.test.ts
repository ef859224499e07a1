import { expect, test } from "vitest";
import { chooseBackup, createBackup, momentsOf } from "../src/index.ts";
import { change, clientWith } from "./fake-client.ts";
import { MemoryStore } from "./memory-store.ts";

type Homes = Readonly<Record<string, string>>;
type Ages = Readonly<Record<string, number>>;

function table(homes: Homes): object {
  const zones = Object.entries(homes).map(([prefix, home]) => {
    return { prefix, consistency: "regional", home };
  });
  return change("/meridian/zones", JSON.stringify(zones));
}

/** A snapshot at 1000, with the ages that the node knows. */
function snapshot(homes: Homes, known: Ages, nodes = [table(homes)]): readonly object[] {
  const ages = Object.entries(known).map(([origin, ageMs]) => {
    return { origin, ageMs, index: 1, backends: [] };
  });
  return [
    { kind: "snapshot", reason: "start" },
    { withheld: [], opened: { timeMs: 1_000, ages } },
    { kind: "snapshot-part", nodes },
    { kind: "snapshot-end" },
  ];
}

function transaction(cluster: string, index: number, timeMs: number, ...changes: object[]): object {
  return { kind: "transaction", position: { cluster, incarnation: 1, index }, timeMs, changes };
}

function bookmark(timeMs: number, ages: Ages = fresh): object {
  return { kind: "bookmark", timeMs, ages: new Map(Object.entries(ages)) };
}

const shop = { path: "/shop" };
const homes = [
  { path: "/all/shop", home: "eu" },
  { path: "/all/mail", home: "us" },
];
const fresh = { global: 0, eu: 0, us: 0 };
const withheld = {
  withheld: [{ path: "/shop", cause: "residency", home: "eu", residency: ["eu"] }],
};

/** Records a stream of us. */
async function backup(events: readonly object[], path = "/") {
  const store = new MemoryStore();
  const options = { path, homes, platform: "a", region: "us", follow: true, nowMs: () => 0 };
  return { store, manifest: await createBackup(clientWith(events), store, options) };
}

/** The moments of /shop that a backup of us claims. */
async function claims(...events: readonly object[]) {
  const { intervals } = momentsOf([await backup(events)], shop);
  return intervals.map(({ fromMs, untilMs }) => [fromMs, untilMs]);
}

test("a mirror of unknown age has no moment before its resync", async () => {
  const later = [transaction("eu", 0, 2_000, change("/shop", "")), bookmark(3_000)];
  const after = (ages: Ages) => claims(...snapshot({ "/shop": "eu" }, ages), ...later);
  expect(await after({ us: 0 })).toEqual([[2_000, 2_999]]);
  expect(await after({})).toEqual([[2_000, 2_999]]);
  expect(await after(fresh)).toEqual([
    [1_000, 1_000],
    [2_000, 2_999],
  ]);
});

test("a bookmark does not vouch for a mirror's zone that was withheld before it", async () => {
  const cutOff = [bookmark(2_000), transaction("us", 2, 5_000, change("/own", ""))];
  const events = [...snapshot({ "/shop": "eu" }, fresh), ...cutOff, withheld, bookmark(6_000)];
  expect(await claims(...events)).toEqual([[1_000, 1_999]]);
});

test("a zone that is withheld before its table arrives has no moment under it", async () => {
  const cutOff = [bookmark(5_000, { ...fresh, global: 3_000 }), transaction("us", 2, 5_000)];
  const late = [withheld, transaction("global", 2, 3_000, table({ "/shop": "eu" }))];
  const events = [...snapshot({ "/shop": "us" }, fresh), ...cutOff, ...late, bookmark(6_000)];
  expect(await claims(...events)).toEqual([[1_000, 2_999]]);
});

test("a snapshot that is further in the log beats a mirror that was resynced", async () => {
  const resync = transaction("eu", 0, 2_000, change("/shop", ""));
  const indexes = new Map([["eu", 7]]);
  const events = [...snapshot({ "/shop": "eu" }, fresh), resync, { ...bookmark(3_000), indexes }];
  const mirror = await backup(events);
  const chosenBeside = async (index: number) => {
    const { store, manifest } = await backup(snapshot({ "/shop": "eu" }, fresh));
    const later = { store, manifest: { ...manifest, savedIndexes: { eu: index } } };
    return (await chooseBackup([mirror, later], shop))?.store === store ? "snapshot" : "mirror";
  };
  expect([await chosenBeside(6), await chosenBeside(8)]).toEqual(["mirror", "snapshot"]);
});

test("a backup that has a moment beats one that only has later changes", async () => {
  const events = (lagMs: number) => [
    ...snapshot({}, fresh, [change("/shop", "")]),
    transaction("us", 2, 4_000, change("/shop", "")),
    bookmark(5_000, { ...fresh, eu: lagMs }),
  ];
  const all = [await backup(events(3_000), shop.path), await backup(events(0), shop.path)];
  expect((await chooseBackup(all, shop, 3_000))?.store).toBe(all[1]?.store);
});

test("a change of one zone does not make a subtree's stale mirror of another current", async () => {
  const shopAt = (timeMs: number) => transaction("eu", 2, timeMs, change("/all/shop", ""));
  const mail = transaction("us", 2, 9_000, change("/all/mail", ""));
  const own = await backup([...snapshot({ "/all/shop": "eu" }, fresh), bookmark(5_000)]);
  const winsWith = async (timeMs: number) => {
    const events = [...snapshot({}, fresh, [change("/all", "")]), shopAt(timeMs), mail];
    const subtree = await backup(events, "/all");
    return (await chooseBackup([own, subtree], { path: "/all/shop" }))?.store === subtree.store;
  };
  expect([await winsWith(2_000), await winsWith(6_000)]).toEqual([false, true]);
});

test("a snapshot that is further in the log beats a subtree's continuous backup", async () => {
  const start = snapshot({}, fresh, [change("/all", "")]);
  const winsOver = async (cluster: string, index: number) => {
    const last = transaction(cluster, index, 2_000, change("/all/shop", ""));
    const subtree = await backup([...start, bookmark(1_500), last], "/all");
    const { store, manifest } = await backup(snapshot({ "/all/shop": "eu" }, fresh));
    const single = { store, manifest: { ...manifest, savedIndexes: { eu: 7 } } };
    return (await chooseBackup([subtree, single], { path: "/all/shop" }))?.store === store;
  };
  expect([await winsOver("eu", 6), await winsOver("eu", 8)]).toEqual([true, false]);
  // The zone has moved to us, so the log of eu says nothing.
  expect(await winsOver("us", 6)).toBe(false);
});

test("a mirror has no moment in a resync during which the zone moved", async () => {
  const begun = [...snapshot({ "/shop": "eu" }, fresh), bookmark(2_000)];
  const late = [transaction("global", 0, 6_000, table({ "/shop": "global" })), bookmark(7_000)];
  const moves = [
    transaction("global", 2, 3_000, table({ "/shop": "global" })),
    transaction("global", 3, 4_000, table({ "/shop": "eu" })),
    transaction("eu", 0, 6_000, change("/shop", "")),
    bookmark(7_000),
  ];
  for (const events of [late, moves])
    expect(await claims(...begun, ...events)).toEqual([
      [1_000, 2_000],
      [6_000, 6_999],
    ]);
});

test("a lack under an old zone table does not pass for a move", async () => {
  const own = transaction("us", 2, 5_000, change("/own", ""));
  const cutOff = await backup([
    ...snapshot({ "/shop": "eu" }, fresh),
    own,
    withheld,
    bookmark(5_500),
  ]);
  const moved = transaction("global", 2, 3_000, table({ "/shop": "us" }));
  const home = await backup([...snapshot({ "/shop": "eu" }, fresh), moved, bookmark(9_000)]);
  expect(momentsOf([cutOff, home], shop).latestMs).toBe(8_999);
});
