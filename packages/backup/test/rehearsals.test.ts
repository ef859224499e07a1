/** A rehearsal that is backed up into the location of production, whose agent is down. */
import { expect, test } from "vitest";
import { Catalog } from "../src/agent/catalog.ts";
import {
  chooseBackup,
  type Manifest,
  openForks,
  planPrune,
  readBackups,
  recordBeginning,
  recordEra,
  storedBackups,
  type Target,
} from "../src/index.ts";
import { MemoryStore } from "./memory-store.ts";

const gap = 2 ** 30;
const targets: readonly Target[] = [{ path: "/" }, { path: "/config" }, { cluster: "eu" }];

/** A backup of eu that lasts 100 ms. All clusters were restored for each later incarnation. */
function backup(startedMs: number, incarnation: number, more: Partial<Manifest> = {}): Manifest {
  const index = startedMs + (incarnation - 1) * gap;
  const each = <Value>(value: Value) => ({ eu: value, global: value });
  const zones = [
    { path: "/", home: "eu" },
    { path: "/config", home: "global" },
  ];
  const tables = { firstTableMs: 1, lastTableMs: 1 };
  return {
    format: 1,
    id: `at-${startedMs}`,
    path: "/",
    region: "eu",
    startedMs,
    untilMs: startedMs,
    isWhole: true,
    segments: [],
    incarnations: each(incarnation),
    indexes: each(index),
    running: each({ incarnation, era: incarnation - 1, index }),
    coveredMs: each(startedMs + 100),
    layout: { zones, stores: [], switches: [], resyncs: [], nonRegions: [], ...tables },
    ...more,
  };
}

async function locationOf(...manifests: readonly Manifest[]): Promise<MemoryStore> {
  const store = new MemoryStore();
  for (const it of [backup(100, 1), backup(200, 1), ...manifests])
    await store.write(`${it.id}/manifest.json`, Buffer.from(JSON.stringify(it)));
  return store;
}

function record(store: MemoryStore, incarnation: number): Promise<void> {
  return recordBeginning(store, { cluster: "eu", node: "operator", incarnation }, "begun");
}

async function chosen(store: MemoryStore, target: Target = { cluster: "eu" }, atMs = Infinity) {
  const choice = await chooseBackup(await readBackups([store]), target, atMs);
  return [choice?.manifest.id, choice?.replaced?.manifest.id];
}

async function pruned(store: MemoryStore) {
  const plan = await planPrune(store, await storedBackups(store), { keep: 1, nowMs: 9_000 });
  return { going: plan.going.map(({ id }) => id), spared: plan.spared.map(({ id }) => id) };
}

test.for(targets)("a restore without a record is refused for %o, until confirmed", async (it) => {
  const store = await locationOf(backup(400, 2), backup(500, 2));
  const words = /1 is in at-100.*at-200.*2 is in at-400.*file restores\/eu\/2\.operator\.begun/;
  await expect(chosen(store, it)).rejects.toThrow(words);
  await expect(chosen(store, it, 450)).rejects.toThrow(words);
  expect(await chosen(store, it, 399)).toEqual(["at-200", undefined]);
  expect(await pruned(store)).toEqual({ going: [], spared: [] });
  await record(store, 2);
  expect(await chosen(store, it)).toEqual(["at-500", "at-200"]);
  expect(await pruned(store)).toEqual({ going: ["at-100", "at-400"], spared: ["at-200"] });
});

test("the record of one restore does not vouch for the next", async () => {
  const store = await locationOf(backup(400, 2), backup(600, 3));
  await record(store, 2);
  await expect(chosen(store)).rejects.toThrow("restores/eu/3.operator.begun");
});

test("the record of a restore vouches for no rehearsal of its incarnation", async () => {
  const restoredIn = async (era: number) => {
    const store = await locationOf(backup(400, 2));
    const beginning = { cluster: "eu", node: "eu-1", incarnation: 2 };
    await recordBeginning(store, beginning, "begun");
    await recordEra(store, beginning, era);
    return store;
  };
  expect(await chosen(await restoredIn(1))).toEqual(["at-400", "at-200"]);
  const other = await restoredIn(7);
  await expect(chosen(other)).rejects.toThrow("restores/eu/2.operator.begun");
  await record(other, 2);
  expect(await chosen(other)).toEqual(["at-400", "at-200"]);
});

test("a recovery does not make a rehearsal real", async () => {
  const recovered = backup(600, 3, { indexes: { eu: gap + 600 } });
  await expect(chosen(await locationOf(backup(400, 2), recovered))).rejects.toThrow("no record");
});

const survivor = { running: { global: { incarnation: 1, era: 0, index: 400 } } };

test.for<[string, Partial<Manifest>]>([
  ["a recovery", { indexes: { eu: 400 } }],
  ["a restore beside a cluster that went on", survivor],
  ["an earlier release's backup", { running: undefined }],
  ["another platform", { platform: "new", incarnations: { eu: 1 } }],
])("%s is chosen, and the earlier history is named and kept", async ([, more]) => {
  const store = await locationOf(backup(300, 1, { platform: "old" }), backup(500, 2, more));
  expect(await chosen(store)).toEqual(["at-500", "at-300"]);
  expect((await pruned(store)).spared).toContain("at-300");
});

test("a cluster that a rehearsal started empty is no survivor", async () => {
  const running = { global: { incarnation: 1, era: 0, index: 5 } };
  await expect(chosen(await locationOf(backup(400, 2, { running })))).rejects.toThrow("no record");
});

test("prune keeps the last backup that shows a restore to be real", async () => {
  const store = await locationOf(backup(400, 2, survivor), backup(500, 2), backup(600, 2));
  expect((await pruned(store)).going).toEqual(["at-100", "at-500"]);
});

test("two restores with one incarnation are refused, until a third replaces them", async () => {
  const twin = backup(600, 2, { running: { eu: { incarnation: 2, era: 7, index: gap } } });
  const store = await locationOf(backup(400, 2), twin);
  await record(store, 2);
  await expect(chosen(store)).rejects.toThrow(/2 is in at-400.*2 is in at-600/);
  expect((await pruned(store)).going).toEqual([]);
  const later = await locationOf(backup(400, 2), twin, backup(800, 3));
  await Promise.all([record(later, 2), record(later, 3)]);
  expect(await chosen(later)).toEqual(["at-800", "at-600"]);
  expect((await pruned(later)).going).toEqual(["at-100"]);
});

test("an agent sees that its own backup lacks the record", async () => {
  const catalog = new Catalog();
  catalog.latest = backup(400, 2);
  await catalog.refresh(await locationOf(catalog.latest));
  expect(openForks(catalog.manifests.map((manifest) => ({ manifest })))).not.toEqual([]);
});
