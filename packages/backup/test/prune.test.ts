import { expect, test } from "vitest";
import {
  type BackupStore,
  deleteBackup,
  listBackups,
  type Manifest,
  prunable,
  storedBackups,
} from "../src/index.ts";
import { MemoryStore } from "./memory-store.ts";

const nowMs = 1_000;

/** The manifest of a backup that covers the given time range. */
function backup(startedMs: number, untilMs: number, more: Partial<Manifest> = {}): Manifest {
  const id = String(startedMs).padStart(4, "0");
  const known = { format: 1, id, path: "/", isWhole: true, segments: [] } as const;
  return { ...known, startedMs, untilMs, ...more };
}

const going = (all: readonly Manifest[], rules: { keep?: number; endedBeforeMs?: number }) =>
  prunable(all, { ...rules, nowMs }).map(({ id }) => id);

test("a backup goes only if every rule lets it go, and never the latest whole one", () => {
  const all = [backup(1, 100), backup(100, 200), backup(200, 300)];
  expect(going(all, { keep: 2 })).toEqual(["0001"]);
  expect(going(all, { keep: 1 })).toEqual(["0001", "0100"]);
  expect(going(all, { endedBeforeMs: 150 })).toEqual(["0001"]);
  expect(going(all, { endedBeforeMs: 900 })).toEqual(["0001", "0100"]);
  expect(going(all, { keep: 2, endedBeforeMs: 900 })).toEqual(["0001"]);
  expect(going(all, { keep: 1, endedBeforeMs: 50 })).toEqual([]);
});

test("each region keeps the latest backup of its own, whatever the others mirror", () => {
  const incarnations = { "us-east": 1, "us-west": 1 };
  const [east, west] = Object.keys(incarnations).map((region) => ({ region, incarnations }));
  const all = [backup(1, 100, west), backup(2, 200, east), backup(3, 300, west)];
  expect(going(all, { keep: 1 })).toEqual(["0001"]);
});

test("interrupted backups do not count, and go once a later one is whole", () => {
  const interrupted = { isWhole: false };
  const all = [backup(1, 100), backup(200, 200, interrupted), backup(300, 300)];
  expect(going(all, { keep: 2 })).toEqual(["0200"]);
  expect(going(all.slice(0, 2), { keep: 1 })).toEqual([]);
  expect(going([backup(1, 1, interrupted), backup(2, 2, interrupted)], { keep: 1 })).toEqual([]);
});

test("what is being written, of another path, or without its description stays", () => {
  const latest = backup(300, 300);
  expect(going([backup(1, 100, { openUntilMs: nowMs + 1 }), latest], { keep: 1 })).toEqual([]);
  expect(going([backup(1, 100, { openUntilMs: 120 }), latest], { keep: 1 })).toEqual(["0001"]);
  expect(going([backup(1, 100, { path: "/config" }), latest], { keep: 1 })).toEqual([]);
  expect(going([backup(1, 100, { lost: "missing" }), latest], { keep: 1 })).toEqual([]);
  expect(going([backup(1, 100), backup(2, 400, { lost: "missing" })], { keep: 1 })).toEqual([]);
});

test("the highest incarnation of a cluster stays known", () => {
  const second = { incarnations: { "eu-west": 2 } };
  const all = [backup(1, 1, second), backup(2, 2, second), backup(3, 3)];
  expect(going(all, { keep: 1 })).toEqual(["0001"]);
  expect(going([...all, backup(4, 4, second)], { keep: 1 })).toEqual(["0001", "0002", "0003"]);
});

test("a deletion interrupted anywhere leaves no half backup, and can be finished", async () => {
  const segment = { sha256: "", kind: "changes", transactions: 1, fromMs: 1, toMs: 1 } as const;
  const segments = [1, 2, 3].map((at) => ({ ...segment, name: `00000${at}.jsonl.gz` }));
  const old = backup(1, 1, { segments });
  const latest = backup(2, 2);
  for (let steps = 0; steps <= 5; steps += 1) {
    const store = new MemoryStore();
    for (const each of [old, latest]) {
      await store.write(`${each.id}/manifest.json`, Buffer.from(JSON.stringify(each)));
    }
    for (const { name } of segments) await store.write(`${old.id}/${name}`, Buffer.from(name));
    for (const name of ["000004.jsonl.gz.part", "manifest.json.0a1b2c3d.part"])
      await store.write(`${old.id}/${name}`, Buffer.from("interrupted"));
    await deleteBackup(interruptedAfter(store, steps), old).catch(() => undefined);
    expect(await listBackups(store)).toEqual(steps === 0 ? [old, latest] : [latest]);
    const rest = prunable(await storedBackups(store), { keep: 1, nowMs });
    for (const each of rest) await deleteBackup(store, each);
    expect(await store.list()).toEqual([`${latest.id}/manifest.json`]);
  }
});

test("a deletion passes over a failed write only if the location is full", async () => {
  const store = new MemoryStore();
  const old = backup(1, 1);
  for (const name of ["manifest.json", "000001.jsonl.gz"])
    await store.write(`${old.id}/${name}`, Buffer.from(name));
  const failing = (code: string): BackupStore => ({
    ...interruptedAfter(store, Infinity),
    write: () => Promise.reject(Object.assign(new Error(code), { code })),
  });
  await expect(deleteBackup(failing("EIO"), old)).rejects.toThrow("EIO");
  expect(await store.list()).toHaveLength(2);
  await deleteBackup(failing("ENOSPC"), old);
  expect(await store.list()).toEqual([]);
});

/** A store that accepts a given number of changes and then fails. */
function interruptedAfter(store: BackupStore, steps: number): BackupStore {
  let left = steps;
  const step = (change: () => Promise<void>): Promise<void> =>
    (left -= 1) < 0 ? Promise.reject(new Error("interrupted")) : change();
  return {
    location: store.location,
    list: () => store.list(),
    read: (name) => store.read(name),
    write: (name, content) => step(() => store.write(name, content)),
    delete: (name) => step(() => store.delete(name)),
  };
}
