import { expect, test } from "vitest";
import {
  createBackup,
  listBackups,
  type Manifest,
  planPrune,
  readBackups,
  recordBeginning,
  recordWriting,
  Restores,
  stateAt,
} from "../src/index.ts";
import { change, clientWith } from "./fake-client.ts";
import { MemoryStore } from "./memory-store.ts";

const vault = { path: "/vault", cause: "caller", home: "eu", residency: ["eu"] };
const start = { kind: "snapshot", reason: "start" };
const part = (...paths: string[]) => ({
  kind: "snapshot-part",
  nodes: paths.map((path) => change(path, "")),
});
const snapshot = (...paths: string[]) => [start, part(...paths), { kind: "snapshot-end" }];

function options(follow = false) {
  let nowMs = 0;
  return { path: "/", region: "eu", follow, nowMs: () => (nowMs += 1) };
}

test("the stored manifest names a zone that was withheld only after the snapshot", async () => {
  const store = new MemoryStore();
  const uncopied = { ...vault, path: "/far", cause: "uncopied" };
  const later = [{ withheld: [vault, uncopied] }, { kind: "bookmark", ages: new Map() }];
  await createBackup(
    clientWith([{ withheld: [] }, ...snapshot("/a"), ...later]),
    store,
    options(true),
  );
  expect(await listBackups(store)).toMatchObject([{ isWhole: true, lacks: [vault] }]);
});

test("a zone is lacking from a time on the platform's clock, not the machine's", async () => {
  const opened = { timeMs: 1_000, ages: [] };
  const later = [{ withheld: [vault] }, { kind: "bookmark", ages: new Map() }];
  const events = [start, { withheld: [], opened }, part("/a"), { kind: "snapshot-end" }, ...later];
  const ahead = { ...options(true), nowMs: () => 9_000 };
  const manifest = await createBackup(clientWith(events), new MemoryStore(), ahead);
  expect(manifest).toMatchObject({ startedMs: 1_000, lacks: [{ sinceMs: 1_000 }] });
});

test("a continuous backup begins anew as soon as it can have what it lacks", async () => {
  const store = new MemoryStore();
  const first = [
    { withheld: [vault] },
    ...snapshot("/a"),
    { withheld: [] },
    { kind: "bookmark", ages: new Map() },
  ];
  const second = [{ withheld: [] }, ...snapshot("/a", "/vault")];
  await createBackup(clientWith(first, second), store, options(true));
  expect(await listBackups(store)).toMatchObject([{ lacks: [vault] }, { lacks: [] }]);
});

test("a backup of an earlier release shows what it lacks by its zone table", async () => {
  const store = new MemoryStore();
  const zones = ["/vault", "/kept"].map((prefix) => {
    return { prefix, consistency: "regional", home: "eu", residency: ["eu"] };
  });
  const nodes = [change("/meridian/zones", JSON.stringify(zones)), change("/kept", "")];
  const events = [start, { kind: "snapshot-part", nodes }, { kind: "snapshot-end" }];
  const manifest = await createBackup(clientWith(events), store, options());
  const stored = await store.read(`${manifest.id}/manifest.json`);
  expect(await readBackups([store])).toMatchObject([{ manifest: { lacks: [vault] } }]);
  expect(await store.read(`${manifest.id}/manifest.json`)).toEqual(stored);
});

test("a snapshot that begins again keeps nothing of its first attempt", async () => {
  const store = new MemoryStore();
  const client = clientWith([start, part("/gone"), ...snapshot("/a")], snapshot("/a"));
  const manifest = await createBackup(client, store, options());
  expect([...(await stateAt(store, manifest, Infinity)).nodes.keys()]).toEqual(["/a"]);
  const hopeless = clientWith([start, start]);
  await expect(createBackup(hopeless, store, options())).rejects.toThrow("cannot resume");
});

test("a continuous backup that falls behind the history is followed by a new one", async () => {
  const store = new MemoryStore();
  const behind = [...snapshot("/a"), { kind: "snapshot", reason: "compacted" }];
  const gaps: Error[] = [];
  const onGap = (error: Error) => gaps.push(error);
  await createBackup(clientWith(behind, snapshot("/b")), store, { ...options(true), onGap });
  expect(await listBackups(store)).toMatchObject([{ isWhole: true }, { isWhole: true }]);
  expect(gaps).toHaveLength(1);
});

test("a backup that is stopped in the pause before its restart begins no new one", async () => {
  const store = new MemoryStore();
  const client = clientWith([...snapshot("/a"), start], snapshot("/b"));
  const stop = new AbortController();
  const onGap = () => new Promise(setImmediate).then(() => stop.abort());
  const creating = createBackup(client, store, { ...options(true), onGap, signal: stop.signal });
  await expect(creating).rejects.toThrow("cannot resume");
  expect(await listBackups(store)).toHaveLength(1);
});

test("prune keeps an earlier backup in place of one that is damaged or lacks a zone", async () => {
  const store = new MemoryStore();
  const common = options();
  const made: Manifest[] = [];
  for (const withheld of [[], [], [vault], [vault], []]) {
    made.push(await createBackup(clientWith([{ withheld }, ...snapshot("/a")]), store, common));
  }
  const plan = async () => {
    const { going, damages } = await planPrune(store, made, { keep: 1, nowMs: 1e9 });
    return [going.map(({ id }) => made.findIndex((each) => each.id === id)), damages.length];
  };
  expect(await plan()).toEqual([[0, 1, 2, 3], 0]);
  await store.write(`${made[4]?.id}/000001.jsonl.gz`, Buffer.from("rubbish"));
  expect(await plan()).toEqual([[0, 2], 1]);
  await store.delete(`${made[1]?.id}/000001.jsonl.gz`);
  expect(await plan()).toEqual([[1, 2], 2]);
});

test("only restores that took place, and that a backup does not know, count for it", async () => {
  const store = new MemoryStore();
  const manifest = await createBackup(clientWith(snapshot("/a")), store, {
    ...options(),
    incarnations: { eu: 2 },
  });
  const since = async () => new Restores(await store.list()).since(manifest);
  await recordWriting(store, manifest.startedMs - 1);
  await recordBeginning(store, { cluster: "eu", node: "eu-1", incarnation: 2 }, "begun");
  await recordBeginning(store, { cluster: "eu", node: "eu-1", incarnation: 3 }, "preparing");
  expect(await since()).toBe(0);
  await recordBeginning(store, { cluster: "eu", node: "eu-2.2", incarnation: 3 }, "begun");
  await recordWriting(store, manifest.startedMs + 1);
  expect(await since()).toBe(2);
});
