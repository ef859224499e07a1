/** The files of large values, through crashes, damage and full disks. */
import { setImmediate as settled } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { Cipher, MemoryDisk, StorageError } from "../../src/index.ts";
import { mark, records, seeded } from "../samples.ts";
import { dataOf, Keeper } from "./keeper.ts";

const cipher = new Cipher([{ id: "0123456789abcdef", secret: Buffer.alloc(32, 7) }]);
const valueFiles = (disk: MemoryDisk) => disk.files().filter((it) => /^values-\d+$/.test(it));
const holders = (disk: MemoryDisk, name: string) => disk.find(Buffer.from(`<${name}>`)).length;

/** Changes the state, and stores it in each way. `states` has the last durable one and the next. */
async function live(keeper: Keeper, states: string[][] = [[]]): Promise<void> {
  for (const [round, way] of ["save", "save", "erase", "install", "rewrite", "save"].entries()) {
    for (const name of [...keeper.state.keys()].slice(1)) keeper.state.delete(name);
    for (const name of ["a", "b", "c"]) keeper.put(name + round);
    const names = way === "install" ? ["x", "y", "z"] : [...keeper.state.keys()];
    states.push(names);
    if (way === "install") await keeper.install(names, 270_000);
    else await keeper.save({ erases: way === "erase", rewrites: way === "rewrite" });
    states.shift();
  }
}

describe.each([
  ["plain", {}],
  ["encrypted", { cipher }],
])("%s", (_, options) => {
  test.each(["hangs", "fails"])("whichever operation %s, a snapshot stays whole", async (fate) => {
    let [at, isDone] = [0, false];
    for (; !isDone; at += 1) {
      let left = Infinity;
      const disk = new MemoryDisk((_operation, complete) => {
        if ((left -= 1) >= 0) complete();
        else if (fate === "fails") complete(new StorageError("IO", "injected"));
      });
      const [keeper, states] = [await Keeper.open(disk, options), [[]]];
      left = at >> 1;
      const life = live(keeper, states).then(() => true, String);
      const end = await Promise.race([life, settled()]);
      expect([true, undefined, "StorageError: [IO] injected"]).toContain(end);
      isDone = end === true;
      disk.crash({ keepUnsynced: (at % 2) / 2, random: seeded(at) });
      left = Infinity;
      expect(states).toContainEqual((await Keeper.open(disk, options)).read());
    }
    expect(at).toBeGreaterThan(60);
  });

  test.each(["flipBit", "truncate"] as const)("%s gives no wrong value", async (damage) => {
    const outcomes = new Set<string>();
    for (let seed = 1; seed <= 30; seed += 1) {
      const disk = new MemoryDisk();
      const keeper = await Keeper.open(disk, options);
      await live(keeper);
      await keeper.storage.close();
      disk[damage](seeded(seed), [seed % 2 ? "values" : "snapshot"]);
      const read = Keeper.open(disk, options).then((it) => it.read().join());
      outcomes.add(await read.catch((error: StorageError) => error.code));
    }
    outcomes.delete("x,a5,b5,c5");
    expect([...outcomes]).toEqual(["CORRUPT"]);
  });
});

test("a start reads no value, and the check that follows finds a damaged one", async () => {
  const disk = new MemoryDisk();
  const first = await Keeper.open(disk);
  first.put("a");
  await first.save();
  await first.storage.close();
  disk.flipBit(seeded(1), ["values"]);
  const keeper = await Keeper.open(disk);
  const { storage } = keeper;
  expect(storage.values.loss).toBeUndefined();
  for await (const bytes of storage.verify()) expect(bytes).toBeGreaterThan(0);
  await keeper.save();
  expect([storage.values.loss?.code, storage.damage]).toEqual(["CORRUPT", undefined]);
  keeper.put("a");
  await keeper.save();
  expect([storage.values.loss, keeper.read()]).toEqual([undefined, ["a"]]);
});

test("a cached value keeps no pool of Node.js alive", async () => {
  const keeper = await Keeper.open(new MemoryDisk());
  const values = Array.from({ length: 20 }, (_, at) => keeper.put(`v${at}`));
  await keeper.save();
  for (let round = 0; round < 2; round += 1) for (const value of values) value.read();
  for (const [at, value] of values.entries()) {
    expect(value.read()).toBe(value.read());
    expect(value.read()).toEqual(dataOf(`v${at}`));
    expect(value.read().buffer.byteLength).toBe(value.byteLength);
  }
});

test("on a full disk values stay readable, and are written once there is room", async () => {
  const disk = new MemoryDisk();
  const keeper = await Keeper.open(disk);
  disk.full = true;
  keeper.put("a", 300_000);
  await settled();
  expect([keeper.read(), valueFiles(disk)]).toEqual([["a"], []]);
  disk.full = false;
  await keeper.save();
  disk.crash({ keepUnsynced: 0, random: seeded(1) });
  expect((await Keeper.open(disk)).read()).toEqual(["a"]);
});

test("wherever the disk fills during a snapshot, the next one is whole", async () => {
  for (let at = 1; at < 12; at += 1) {
    const disk = new MemoryDisk();
    const keeper = await Keeper.open(disk);
    for (const name of "abcdefg") keeper.put(name, 270_000);
    await settled();
    for (const name of "aceg") keeper.state.delete(name);
    let left = at;
    Object.defineProperty(disk, "full", { get: () => (left -= 1) < 0 });
    const end = await keeper.save().catch((error: StorageError) => error.retryable);
    expect([undefined, true]).toContain(end);
    left = Infinity;
    await keeper.save();
    disk.crash({ keepUnsynced: 0, random: seeded(1) });
    expect((await Keeper.open(disk)).read()).toEqual(["b", "d", "f"]);
  }
});

test("a transfer that fills the disk at any step leaves nothing behind", async () => {
  let at = 0;
  for (; ; at += 1) {
    const disk = new MemoryDisk();
    const keeper = await Keeper.open(disk);
    keeper.put("old");
    await keeper.save();
    const [before, names] = [disk.files(), ["w", "x", "y", "z"]];
    let left = at;
    Object.defineProperty(disk, "full", { get: () => (left -= 1) < 0 });
    const end = await keeper.install(names, 3_000_000).catch((error: StorageError) => error.code);
    if (end === undefined) break;
    left = Infinity;
    expect([end, keeper.read(), disk.files()]).toEqual(["FULL", ["old"], before]);
    await keeper.install(names, 3_000_000);
    disk.crash({ keepUnsynced: 0, random: seeded(1) });
    expect((await Keeper.open(disk)).read()).toEqual(names);
  }
  expect(at).toBeGreaterThanOrEqual(5);
});

test("runs follow the files, and stay the same when their values move", async () => {
  const keeper = await Keeper.open(new MemoryDisk());
  for (const name of "abcde") keeper.put(name, 200_000);
  keeper.state = new Map(["e", "c", "a"].map((name) => [name, keeper.state.get(name)!]));
  await keeper.save();
  const { values } = keeper.storage;
  const runs = values.runsOf(values.listed);
  const read = async (): Promise<string[]> => {
    const found: string[] = [];
    for await (const { heads, data } of runs) {
      const names = heads.map(({ place }) => "eca"[place] ?? "");
      expect(Buffer.concat(names.map((it) => dataOf(it, 200_000))).equals(data)).toBe(true);
      found.push(names.join(""));
    }
    return found;
  };
  expect(await read()).toEqual(["ac", "e"]);
  await keeper.save({ erases: true });
  expect(await read()).toEqual(["ac", "e"]);
});

test("a snapshot whose runs leave a gap is refused", async () => {
  const disk = new MemoryDisk();
  const { storage } = await Keeper.open(disk);
  const values = storage.values.list();
  const head = { place: 1, byteLength: 1, checksum: 0, low: 0, high: 0 };
  values.putRun({ heads: [head, head], data: Buffer.alloc(2) });
  await expect(storage.stageSnapshot(mark(9), records(["a"]), values)).rejects.toThrow(
    "lacks some",
  );
  expect(valueFiles(disk)).toEqual([]);
});

test("an open snapshot can be read again after a newer one has replaced it", async () => {
  const keeper = await Keeper.open(new MemoryDisk());
  keeper.put("a");
  await keeper.save();
  const open = keeper.storage.openSnapshot();
  keeper.put("b");
  await keeper.save();
  const names: string[] = [];
  for (const _ of ["once", "again"])
    for await (const batch of open.read())
      names.push([...batch].map((it) => Buffer.from(it)).join());
  open.close();
  expect(names).toEqual(["a", "a"]);
});

test("a dead value stays in a file that is mostly alive, until it must be erased", async () => {
  const disk = new MemoryDisk();
  const keeper = await Keeper.open(disk);
  const release = keeper.storage.values.hold(["a", "b", "c"].map((name) => keeper.put(name)));
  keeper.state.delete("b");
  await keeper.save();
  expect(holders(disk, "b")).toBe(1);
  await keeper.save({ erases: true });
  expect([holders(disk, "a"), holders(disk, "b"), keeper.read()]).toEqual([1, 0, ["a", "c"]]);
  release();
});

test("a hold keeps a dead value, and its end frees the space", async () => {
  const disk = new MemoryDisk();
  const keeper = await Keeper.open(disk);
  const value = keeper.put("a");
  const release = keeper.storage.values.hold([value]);
  keeper.state.clear();
  await keeper.save();
  expect(dataOf("a").equals(value.read())).toBe(true);
  release();
  expect(() => value.read()).toThrow("no longer kept");
  expect([valueFiles(disk), keeper.storage.values.loss]).toEqual([[], undefined]);
});

test("snapshots of a few new values each do not pile up files", async () => {
  const disk = new MemoryDisk();
  const keeper = await Keeper.open(disk);
  for (let round = 0; round < 60; round += 1) {
    keeper.put(String(round));
    await keeper.save();
    expect(valueFiles(disk).length).toBeLessThanOrEqual(16);
  }
  expect(keeper.read()).toEqual([...keeper.state.keys()]);
});

test("a transfer that breaks leaves no values behind", async () => {
  const disk = new MemoryDisk();
  const { storage } = await Keeper.open(disk);
  const values = storage.values.list();
  async function* broken() {
    yield* records(["a"]);
    values.put(dataOf("a", 300_000), { low: 0, high: 0 });
    await values.drain();
    await settled();
    throw new Error(`cut after ${valueFiles(disk).length} file`);
  }
  await expect(storage.stageSnapshot(mark(9), broken(), values)).rejects.toThrow("after 1 file");
  expect(valueFiles(disk)).toEqual([]);
});
