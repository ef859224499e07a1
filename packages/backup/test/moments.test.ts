import { expect, test } from "vitest";
import type { Layout, Manifest, Transaction } from "../src/archive/format.ts";
import {
  chooseBackup,
  momentsOf,
  planRestore,
  prunable,
  type Target,
  zonesOf,
} from "../src/index.ts";
import { Survey } from "../src/moments/survey.ts";
import { MemoryStore } from "./memory-store.ts";

const store = new MemoryStore();
const shop = { path: "/shop" };
const hourMs = 3_600_000;

/** A layout in which us is the home of all but /shop, which has the given homes. */
function layoutWith(...homes: readonly Omit<Layout["zones"][number], "path">[]): Layout {
  const zones = [{ path: "/", home: "us" }, ...homes.map((it) => ({ ...shop, ...it }))];
  const stores = [{ ...shop, name: "shop", id: "1" }];
  const lastTableMs = homes.at(-1)?.fromMs ?? 1;
  return { zones, stores, switches: [], resyncs: [], nonRegions: [], firstTableMs: 1, lastTableMs };
}

/** A continuous backup or, if it ends when it begins, a single one that has no ages. */
function backup(region: string, startedMs: number, untilMs: number, more: Partial<Manifest> = {}) {
  const manifest: Manifest = {
    format: 1,
    id: `${region}-${startedMs}`,
    path: "/",
    region,
    startedMs,
    untilMs: startedMs,
    isWhole: true,
    segments: [],
    incarnations: { eu: 1, us: 1 },
    layout: layoutWith({ home: "eu" }),
    ...(untilMs > startedMs && { coveredMs: { eu: untilMs + 1, us: untilMs + 1 } }),
    ...more,
  };
  return { store, manifest };
}

type Backups = readonly ReturnType<typeof backup>[];

async function chosen(all: Backups, atMs = Infinity, target: Target = shop) {
  return (await chooseBackup(all, target, atMs))?.manifest.id;
}

/** Intervals as pairs, and gaps as their causes. */
function timeline(all: Backups, target: Target = shop) {
  const { intervals, gaps } = momentsOf(all, target);
  const sorted = [...intervals, ...gaps].sort((a, b) => a.fromMs - b.fromMs);
  return sorted.map((it) => ("cause" in it ? it.cause : [it.fromMs, it.untilMs]));
}

function going(all: Backups, elsewhere?: Backups): readonly string[] {
  const manifests = all.map(({ manifest }) => manifest);
  return prunable(manifests, { keep: 1, nowMs: Infinity, elsewhere }).map(({ id }) => id);
}

test("a moment is restored from the backup that comes closest to it", async () => {
  const begun = backup("eu", 790, 790, { isWhole: false });
  const all = [backup("eu", 100, 500), backup("eu", 300, 300), backup("eu", 490, 800), begun];
  const ids = await Promise.all([99, 350, 495, 600, Infinity].map((at) => chosen(all, at)));
  expect(ids).toEqual([undefined, "eu-100", "eu-100", "eu-490", "eu-490"]);
  expect(timeline(all)).toEqual([[100, 800]]);
  expect(await chosen([begun])).toBe("eu-790");
  expect(momentsOf([begun], shop)).toMatchObject({ intervals: [], isCurrent: false });
});

test.for([shop, { store: "shop" }, { cluster: "eu" }])(
  "a single backup of another region or path does not hide a continuous one from %o",
  async (target) => {
    const subtree = backup("eu", 600, 600, { path: "/config", stores: [] });
    const all = [backup("eu", 100, 500), backup("us", 200, 200), subtree];
    expect(await chosen(all, Infinity, target)).toBe("eu-100");
    expect(momentsOf(all, target)).toMatchObject({ latestMs: 500, isCurrent: true });
  },
);

test("a mirror counts up to its age, and without one by its index", async () => {
  const own = backup("eu", 100, 500, { indexes: { eu: 50 } });
  const stale = backup("us", 100, hourMs, { coveredMs: { eu: 301, us: hourMs } });
  expect(await chosen([own, stale])).toBe("eu-100");
  expect(timeline([stale])).toEqual([[100, 300], "stale"]);
  const { layout: _, ...subtree } = backup("us", 900, 900, shop).manifest;
  const aged = (eu: number) => ({ store, manifest: { ...subtree, coveredMs: { eu, apac: 1 } } });
  expect([await chosen([own, aged(300)]), await chosen([own, aged(899)])]).toEqual([
    "eu-100",
    "us-900",
  ]);
  expect(await chosen([aged(899)], 800)).toBeUndefined();
  const at = (index: number) => backup("us", 900, 900, { indexes: { eu: index } });
  expect(await chosen([own, at(40)])).toBe("eu-100");
  expect(await chosen([own, at(50)])).toBe("eu-100");
  expect(await chosen([own, at(60)])).toBe("us-900");
});

test("a store's moments go on in the location of its new home, or end where it left", async () => {
  const layout = layoutWith({ home: "eu", untilMs: 300 }, { home: "us", fromMs: 300 });
  const lack = { ...shop, cause: "tier", home: "us", residency: [], sinceMs: 299 };
  const old = backup("eu", 100, 900, { layout, lacks: [lack], isPart: true });
  expect(timeline([old])).toEqual([[100, 299], "moved"]);
  expect(await chooseBackup([old], shop)).toMatchObject({ moment: 299, leftBy: "moved" });
  expect(await planRestore([old], "/")).toMatchObject([{ roots: ["/"], moment: Infinity }]);
  const both = [old, backup("us", 200, 900, { layout, isPart: true })];
  expect(timeline(both, { store: "shop" })).toEqual([[100, 900]]);
  expect([await chosen(both, 250), await chosen(both)]).toEqual(["eu-100", "us-200"]);
  expect(zonesOf(both)).toContainEqual({ ...shop, home: "us", store: "shop", storeId: "1" });
});

test("the latest state before a move includes the changes after the last bookmark", async () => {
  const layout = layoutWith({ home: "eu", untilMs: 300 }, { home: "apac", fromMs: 300 });
  const lacks = [{ ...shop, cause: "tier", home: "apac", residency: [], sinceMs: 299 }];
  const all = [backup("eu", 100, 200, { layout, lacks, untilMs: 300 })];
  expect(await chooseBackup(all, shop)).toMatchObject({ atMs: 200, moment: 299 });
});

test("a snapshot that is further in the log wins, although its time is more cautious", async () => {
  const own = backup("eu", 100, 500, { indexes: { eu: 7 } });
  const mirror = backup("us", 900, 900, { coveredMs: { eu: 400, us: 900 }, indexes: { eu: 9 } });
  expect(await chooseBackup([own, mirror], shop)).toMatchObject({ ...mirror, atMs: 500 });
});

test("an index that a backup has heard of, but not saved, does not count for it", async () => {
  const own = backup("eu", 100, 500, { indexes: { eu: 9 }, savedIndexes: { eu: 7 } });
  const mirror = backup("us", 100, 600, { indexes: { eu: 9 } });
  expect(await chosen([own, mirror])).toBe("us-100");
  const single = backup("us", 900, 900, { coveredMs: { eu: 400, us: 900 }, indexes: { eu: 8 } });
  expect(await chosen([own, single])).toBe("us-900");
});

test("the index of a mirror that was resynced does not count against it", async () => {
  const resyncs = [{ cluster: "eu", fromMs: 300, untilMs: 600 }];
  const layout = { ...layoutWith({ home: "eu" }), resyncs };
  const mirror = backup("us", 100, 900, { layout, indexes: { eu: 7 } });
  expect(await chosen([backup("eu", 100, 500, { indexes: { eu: 9 } }), mirror])).toBe("us-100");
});

test("a snapshot of unknown age is restored with that doubt, and vouches for no time", async () => {
  const all = [backup("eu", 100, 500), backup("eu", 900, 900, { followed: { eu: 1 } })];
  expect(momentsOf(all, shop)).toMatchObject({ latestMs: 900, datedMs: 500 });
  expect(await chooseBackup(all, shop)).toMatchObject({ atMs: 900, mayBeOlder: true });
});

test("a backup that lacks a zone of a cluster gives that cluster no moment", async () => {
  const lacks = [{ ...shop, cause: "residency", home: "eu", residency: ["eu"] }];
  const indexes = { eu: 7 };
  const all = [backup("eu", 100, 500, { indexes }), backup("us", 100, 600, { indexes, lacks })];
  expect(timeline(all, { cluster: "eu" })).toEqual([[100, 500]]);
  expect(await chooseBackup(all, { cluster: "eu" })).toMatchObject({ ...all[0], atMs: 500 });
});

test("the backup of a subtree is as old as the mirror of its home", () => {
  const more = { ...shop, homes: [{ ...shop, home: "eu" }], coveredMs: { eu: 400, us: 900 } };
  const { layout: _, ...manifest } = backup("us", 900, 900, more).manifest;
  expect(timeline([{ store, manifest }])).toEqual([[400, 400]]);
});

test("a home that was cut off and replaced does not beat its successor", async () => {
  const layout = layoutWith({ home: "eu", untilMs: 300 }, { home: "us", fromMs: 300 });
  const all = [backup("eu", 100, 900), backup("us", 200, 600, { layout })];
  expect([await chosen(all, 250), await chosen(all, 400)]).toEqual(["eu-100", "us-200"]);
  expect(await chooseBackup(all, shop)).toMatchObject({ atMs: 600 });
});

test("an abandoned history ends where the next one of its platform begins", async () => {
  const of = (platform: string, eu: number) => ({ platform, incarnations: { eu } });
  const restored = backup("eu", 400, 600, of("a", 2));
  const all = [backup("eu", 100, 350, of("a", 1)), restored];
  expect([await chosen(all, 300), await chosen(all, 500)]).toEqual(["eu-100", "eu-400"]);
  expect(await chosen(all, Infinity, { cluster: "eu" })).toBe("eu-400");
  expect(going([backup("eu", 10, 100, of("a", 1)), ...all])).toEqual(["eu-10"]);
  const undated = backup("eu", 700, 700, { ...of("a", 1), followed: { eu: 1 } });
  expect(await chosen([restored, undated])).toBe("eu-400");
  const mirror = backup("us", 700, 800, { ...of("a", 2), followed: { eu: 1 } });
  expect(await chosen([restored, mirror])).toBe("eu-400");
  expect(await chosen([restored, backup("eu", 700, 800, of("b", 1))])).toBe("eu-700");
});

test.for(["eu", "us"])("two histories that both go on are refused, as %s saw them", async (at) => {
  const rehearsal = backup(at, 400, 600, { incarnations: { eu: 2, us: 2 } });
  const all = [backup(at, 10, 100), backup(at, 100, 700), rehearsal, backup(at, 700, 900)];
  const names = new RegExp(`incarnation 1 is in .*${at}-700.*incarnation 2 is in ${at}-400`);
  for (const target of [shop, { store: "shop" }, { cluster: "eu" }]) {
    await expect(chosen(all, Infinity, target)).rejects.toThrow(names);
    await expect(chosen(all, 650, target)).rejects.toThrow(names);
    expect(await chosen(all, 300, target)).toBe(`${at}-100`);
  }
  expect(timeline(all)).toEqual([[10, at === "eu" ? 399 : 599], "ambiguous"]);
  expect(going(all)).toEqual([]);
  const next = backup(at, 950, 950, { incarnations: { eu: 3, us: 3 }, coveredMs: { eu: 950 } });
  expect(await chosen([...all, next])).toBe(`${at}-950`);
  await expect(chosen([...all, next], 650)).rejects.toThrow(names);
  expect(going([...all, next])).toContain(`${at}-10`);
});

test("without a regional cluster, the global tier dates an eventual zone", () => {
  const more = { incarnations: { global: 1 }, coveredMs: { global: hourMs + 1 } };
  const all = [backup("eu", 100, hourMs, { ...more, layout: layoutWith({ home: "" }) })];
  expect(timeline(all)).toEqual([[100, hourMs]]);
});

test("a snapshot just after a move has all writes of the old home, whatever its age", async () => {
  const after = (firstTableMs: number, more: Partial<Manifest> = {}) => {
    const layout = { ...layoutWith({ home: "us" }), firstTableMs, lastTableMs: firstTableMs };
    return backup("ap", 510, 510, { layout, coveredMs: { ap: 510, eu: 505, us: 300 }, ...more });
  };
  const old = backup("eu", 100, 450);
  expect(await chooseBackup([old, after(500)], shop)).toMatchObject({
    manifest: { id: "ap-510" },
    atMs: 450,
  });
  expect(await chosen([old, after(500)], 400)).toBe("eu-100");
  const lacks = [{ ...shop, home: "us", cause: "uncopied" }] as unknown as Manifest["lacks"];
  expect(await chosen([old, after(500, { lacks })])).toBe("eu-100");
});

test("a move is the cause of a gap only if it falls into it", () => {
  const moved = (atMs: number) => {
    const layout = layoutWith({ home: "eu", untilMs: atMs }, { home: "us", fromMs: atMs });
    return backup("us", 300, 900, { layout });
  };
  expect(timeline([backup("eu", 100, 200), moved(500)])[1]).toBe("unrecorded");
  expect(timeline([backup("eu", 100, 200), moved(250)])[1]).toBe("moved");
});

test("a restore of an eventual zone names a region whose later writes it lacks", async () => {
  const layout = layoutWith({ home: "" });
  const eu = backup("eu", 100, 20_000, { layout });
  const us = (ofEu: number) =>
    backup("us", 100, 30_000, { layout, coveredMs: { eu: ofEu, us: 30_000 } });
  const unmerged = async (ofEu: number) => (await planRestore([eu, us(ofEu)], "/"))[0]?.unmerged;
  expect(await unmerged(10_000)).toEqual([{ region: "eu", sinceMs: 10_000, location: "memory" }]);
  expect(await unmerged(19_900)).toEqual([]);
});

test("each gap has its cause", () => {
  const switches = [{ ...shop, fromMs: 420, untilMs: 430 }];
  const resyncs = [{ cluster: "eu", fromMs: 450, untilMs: 460 }];
  const all = [
    backup("us", 100, 200, { endedBy: "behind" }),
    backup("us", 300, 350),
    backup("us", 400, 500, { layout: { ...layoutWith({ home: "eu" }), switches, resyncs } }),
    backup("us", 550, 550, { isWhole: false }),
    backup("us", 600, 700),
  ];
  const causes = timeline(all).filter((it) => typeof it === "string");
  expect(causes).toEqual(["behind", "unrecorded", "switch", "resync", "interrupted"]);
  expect(timeline(all).slice(4, 9).flat()).toEqual([
    400,
    419,
    "switch",
    430,
    449,
    "resync",
    460,
    500,
  ]);
});

test("a backup whose manifest is lost is chosen, but promises no moment", async () => {
  const all = [backup("eu", 100, 200), backup("eu", hourMs, hourMs, { lost: "missing" })];
  expect(await chosen(all)).toBe(`eu-${hourMs}`);
  expect(timeline(all)).toEqual([[100, 200], "damaged"]);
});

test("a restore takes each zone from the backup with its latest state", async () => {
  const lacks = [{ ...shop, cause: "caller", home: "eu", residency: ["eu"] }];
  const { layout: _, ...subtree } = backup("us", 300, 300, { path: "/config" }).manifest;
  const all = [
    backup("eu", 100, 100),
    backup("us", 200, 200, { lacks }),
    { store, manifest: subtree },
  ];
  const shares = await planRestore(all, "/");
  const ownersOf = (path: string) => shares.filter((it) => it.has(path)).map((it) => it.atMs);
  expect(["/other", "/shop/1", "/config/1"].map(ownersOf)).toEqual([[200], [100], [300]]);
});

test("prune keeps the last state of a store that has left, until another location has it", () => {
  const layout = { ...layoutWith({ home: "us" }), firstTableMs: 250, lastTableMs: 250 };
  const lacks = [{ ...shop, cause: "tier", home: "us", residency: [] }];
  const later = backup("eu", 300, 400, { layout, lacks, isPart: true });
  const all = [backup("eu", 10, 20), backup("eu", 100, 200, { isPart: true }), later];
  expect([going(all), going(all, [])]).toEqual([["eu-10"], ["eu-10"]]);
  const undated = backup("apac", 500, 500, { layout, incarnations: { us: 1, apac: 1 } });
  expect(going(all, [undated])).toEqual(["eu-10"]);
  expect(going(all, [backup("us", 300, 400, { layout })])).toEqual(["eu-10", "eu-100"]);
});

test("prune does not keep a zone in a region from which a new residency excludes it", () => {
  const lacks = [{ ...shop, cause: "residency", home: "eu", residency: ["eu"] }];
  expect(going([backup("us", 100, 200), backup("us", 300, 400, { lacks })])).toEqual(["us-100"]);
});

test("a survey follows the homes of zones, and the resyncs of mirrors", () => {
  const table = (home: string) => {
    const zones = [
      { prefix: "/shop", consistency: "regional", home },
      { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
    ];
    return { path: "/meridian/zones", data: Buffer.from(JSON.stringify(zones)).toString("base64") };
  };
  const nodes = [{ path: "/shop/1", data: "" }];
  const stream: readonly Transaction[] = [
    { position: "", timeMs: 100, nodes: [table("eu")] },
    { position: "eu@7", timeMs: 150, nodes },
    { position: "eu@0", timeMs: 200, nodes },
    { position: "eu@0", timeMs: 210, nodes },
    { position: "global@9", timeMs: 300, nodes: [table("us")] },
  ];
  const survey = new Survey();
  for (const transaction of stream) survey.add(transaction);
  const all = [backup("us", 100, 400, { layout: survey.layout })];
  expect(timeline(all)).toEqual([[100, 150], "resync", [210, 400]]);
  expect(zonesOf(all, 250).map(({ path, home }) => `${path} ${home}`)).toEqual([
    "/ global",
    "/regions/eu eu",
    "/regions/us us",
    "/shop eu",
  ]);
});

test("the backup of a subtree has no moment of a store that was still being created", () => {
  const during = (state: string) => {
    const stores = [{ name: "shop", root: "/shop", home: "eu", state }] as Manifest["stores"] & {};
    const { layout: _, ...manifest } = backup("eu", 100, 500, { ...shop, stores }).manifest;
    return momentsOf([{ manifest }], { store: "shop" }).latestMs;
  };
  expect([during("serving"), during("creating")]).toEqual([500, undefined]);
});

test("a mirror vouches for a zone only while its region hears from the global tier", async () => {
  const followed = { eu: 1, us: 1, global: 1 };
  const mirror = (global?: number) => {
    const coveredMs = { eu: 901, us: 901, ...(global && { global }) };
    return backup("us", 100, 900, { coveredMs, followed, incarnations: followed });
  };
  expect(timeline([mirror(901)])).toEqual([[100, 900]]);
  expect(timeline([mirror(501)])).toEqual([[100, 500]]);
  expect(momentsOf([mirror()], shop).datedMs).toBeUndefined();
  expect(timeline([mirror(501)], { path: "/other" })).toEqual([[100, 900]]);
  // Its last state is still the latest.
  expect(await chosen([mirror(501), backup("eu", 100, 700)])).toBe("us-100");
});

test("a home that has closed a zone vouches for it only while it hears what becomes of it", () => {
  const followed = { eu: 1, global: 1 };
  const home = (global: number, more: Partial<Layout>) => {
    const layout = { ...layoutWith({ home: "eu" }), ...more };
    const coveredMs = { eu: 901, global };
    return [backup("eu", 100, 900, { coveredMs, followed, incarnations: followed, layout })];
  };
  const seal = { ...shop, fromMs: 400 };
  const lifted = { ...seal, untilMs: 700 };
  const resyncs = [{ cluster: "global", fromMs: 501, untilMs: 700 }];
  expect(timeline(home(501, {}))).toEqual([[100, 900]]);
  expect(timeline(home(501, { seals: [seal] }))).toEqual([[100, 500]]);
  expect(timeline(home(801, { seals: [lifted] }))).toEqual([[100, 900]]);
  expect(timeline(home(901, { resyncs }))).toEqual([[100, 900]]);
  expect(timeline(home(901, { seals: [lifted], resyncs }))).toEqual([
    [100, 500],
    "resync",
    [700, 900],
  ]);
});

test("a mirror that has no moment under a zone's new home still has its last state", async () => {
  const followed = { eu: 1, us: 1, global: 1 };
  const layout = layoutWith({ home: "us", untilMs: 500 }, { home: "eu", fromMs: 500 });
  const coveredMs = { eu: 901, us: 901, global: 500 };
  const mirror = backup("us", 100, 900, { coveredMs, followed, incarnations: followed, layout });
  const all = [mirror, backup("eu", 600, 700, { layout })];
  expect(timeline(all).flat().filter(Number.isFinite)).toEqual([100, 499, 600, 700]);
  expect(await chosen(all, 800)).toBe("eu-600");
  expect(await chosen(all)).toBe("us-100");
});
