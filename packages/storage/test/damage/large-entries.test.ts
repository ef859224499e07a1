import { rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Cipher, MemoryDisk, openMemoryStorage, type Storage } from "../../src/index.ts";
import { filesOf, openAt, temporaryDirectory, using } from "../directory.ts";
import { append, codec, failure, identity, mark, records, seeded } from "../samples.ts";

const large = 64 * 1024;

test("data of large entries stays out of the table, and goes with the log", async () => {
  const disk = new MemoryDisk();
  const storage = await openMemoryStorage({ identity, codec, create: true, disk });
  await storage.write(append(1, 3, 1, large));
  await storage.write(append(3, 5, 1, large - 1));
  expect(storage.largeBytes).toBe(2 * large);
  expect(disk.find(Buffer.from("1:2;1:2;"))).toEqual(["entries-1"]);
  await storage.saveSnapshot(mark(4), records(["four"]));
  await storage.compact(4);
  // The file being written is kept until the storage is next opened.
  await storage.close();
  await openMemoryStorage({ identity, codec, disk });
  expect(disk.files().filter((name) => name.startsWith("entries-"))).toEqual([]);
});

test("a file with data of large entries is deleted once the log needs it no more", async () => {
  const directory = join(await temporaryDirectory(), "member");
  const big = 9_000_000;
  await using(directory, (storage) => fill(storage, big), { create: true });
  const names = (await filesOf(directory)).filter((name) => name.startsWith("entries-"));
  expect(names).toEqual(["entries-2", "entries-3"]);
  await using(directory, async (storage) => {
    const [found] = storage.log.entries(5, 6, 0).map(({ data }) => Buffer.from(data));
    expect(found?.equals(append(5, 6, 1, big).entries[0]?.data ?? Buffer.of())).toBe(true);
  });
});

test("a value that begins like an encrypted one is read as it was written", async () => {
  const disk = new MemoryDisk();
  const cipher = new Cipher([{ id: "0123456789abcdef", secret: Buffer.alloc(32, 7) }]);
  const data = Buffer.alloc(large, "MERSEALED1");
  const entries = [{ index: 1, term: 1, kind: "command" as const, data }];
  const storage = await openMemoryStorage({ identity, codec, create: true, disk });
  await storage.write({ hardState: undefined, entries, reset: undefined });
  await storage.close();
  const again = await openMemoryStorage({ identity, codec, disk, cipher, cacheBytesMax: 0 });
  const [found] = again.log.entries(1, 2, 0);
  expect(data.equals(found?.data ?? Buffer.of())).toBe(true);
});

test("a damaged or missing file with large entries is reported, and can be repaired", async () => {
  const disk = new MemoryDisk();
  const storage = await openMemoryStorage({ identity, codec, create: true, disk });
  await storage.write(append(1, 2, 1, large));
  await storage.close();
  for (let left = 5; left > 0; left--) disk.flipBit(seeded(left), ["log"]);
  const options = { identity, codec, disk };
  const damaged = await failure(openMemoryStorage(options));
  expect(damaged).toMatchObject({ code: "CORRUPT", repairable: true });

  const directory = join(await temporaryDirectory(), "member");
  await using(directory, (made) => made.write(append(1, 2, 1, large)), { create: true });
  await rm(join(directory, "entries-1"));
  const missing = await failure(openAt(directory));
  expect(missing).toMatchObject({ code: "MISSING", repairable: true });
});

async function fill(storage: Storage, bytes: number): Promise<void> {
  for (let index = 1; index < 6; index++) await storage.write(append(index, index + 1, 1, bytes));
  await storage.saveSnapshot(mark(2), records(["two"]));
  await storage.compact(2);
}

test.each(["a compaction that erases", "a leader's snapshot"])(
  "%s leaves no data of the dropped entries in their file",
  async (way) => {
    const disk = new MemoryDisk();
    const storage = await openMemoryStorage({ identity, codec, create: true, disk });
    for (const index of [1, 2, 3]) await storage.write(append(index, index + 1, 1, large));
    const isOwn = way.includes("erases");
    if (isOwn) {
      await storage.saveSnapshot(mark(2), records(["two"]));
      await storage.compact(2, true);
    } else {
      await storage.stageSnapshot(mark(9), records(["nine"]));
      await storage.write({ ...append(10, 11, 1, large), reset: mark(9) });
    }
    await storage.close();
    expect(disk.find(Buffer.from("1:2;1:2;"))).toEqual([]);
    const { log } = await openMemoryStorage({ identity, codec, disk });
    const index = isOwn ? 3 : 10;
    const wanted = append(index, index + 1, 1, large).entries[0]?.data ?? Buffer.of();
    const [found] = log.entries(index, index + 1, 0);
    expect([log.firstIndex(), Buffer.from(wanted).equals(found!.data)]).toEqual([index, true]);
  },
);
