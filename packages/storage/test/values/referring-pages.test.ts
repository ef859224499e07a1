/** Pages of the history that refer to values. */
import { setImmediate as settled } from "node:timers/promises";
import { expect, test } from "vitest";
import { Cipher, MemoryDisk, type StorageOptions, type StoredValue } from "../../src/index.ts";
import { seeded } from "../samples.ts";
import { Keeper } from "./keeper.ts";

const cipher = new Cipher([{ id: "0123456789abcdef", secret: Buffer.alloc(32, 7) }]);
const valueFiles = (disk: MemoryDisk) => disk.files().filter((it) => /^values-\d+$/.test(it));

async function started(options: Partial<StorageOptions> = {}) {
  const disk = new MemoryDisk();
  const keeper = await Keeper.open(disk, options);
  const pages = keeper.storage.pages!;
  const wanted: Buffer[] = [];
  /** Adds a page of some bytes, and the values with a byte before each. */
  const add = (...values: readonly StoredValue[]): void => {
    const data = Buffer.concat(values.flatMap((it) => [Buffer.of(1), it.read()]));
    let end = 8;
    const copies = values.map((value) => ({
      at: (end += 1 + value.byteLength) - value.byteLength,
      value,
    }));
    const parts = [Buffer.alloc(8, wanted.length), data];
    wanted.push(Buffer.concat(parts));
    pages.add(parts, "text", copies);
  };
  const read = (): string[] =>
    wanted.map((bytes, number) => {
      const page = pages.read(number);
      if (page === undefined) return "lost";
      const isRight = bytes.equals(page.bytes) && page.text === "text";
      return isRight && page.bytes.byteOffset % 8 === 0 ? "right" : "wrong";
    });
  /** The bytes that a page has in its own file. */
  const ownBytes = (number: number) =>
    (pages.space as unknown as typeof pages).read(number)?.bytes.length;
  return { disk, keeper, pages, add, read, ownBytes };
}

test.each([{}, { cipher }])("a page outlasts values that die or move, with no copy", async (of) => {
  const { disk, keeper, pages, add, read, ownBytes } = await started(of);
  const [a, b, c] = [keeper.put("a", 300_000), keeper.put("b", 1_001), keeper.put("c")];
  await keeper.save();
  add(a, b);
  add(c, keeper.put("unwritten"), a);
  keeper.state.delete("a");
  await keeper.save();
  expect(read()).toEqual(["right", "right"]);
  expect([ownBytes(0), ownBytes(1)]).toEqual([8 + 2 + 2 * 20, 8 + 3 + 2_000 + 2 * 20]);
  const held = valueFiles(disk);
  pages.clear();
  expect([valueFiles(disk), keeper.read()]).toEqual([held.slice(1), ["b", "c", "unwritten"]]);
});

test("the values count towards the bound, and their files go with the pages", async () => {
  const { disk, keeper, add, read } = await started({ pageBytesMax: 7_000 });
  for (let round = 0; round < 5; round += 1) {
    const value = keeper.put("a");
    await keeper.save();
    add(value);
  }
  expect(read()).toEqual(["lost", "lost", "right", "right", "right"]);
  expect(valueFiles(disk)).toHaveLength(3);
});

test("a small value does not hold more and more large files", async () => {
  const { disk, keeper, add, read } = await started({ pageBytesMax: 100_000 });
  for (let round = 0; round < 6; round += 1) {
    const [value] = [keeper.put("small"), keeper.put("large", 12_000_000)];
    await keeper.save();
    add(value);
  }
  expect([...new Set(read()), valueFiles(disk).length]).toEqual(["right", 4]);
});

test("a value that must be erased takes its pages with it", async () => {
  const { disk, keeper, pages, add, read } = await started();
  const value = keeper.put("a");
  await keeper.save();
  add(value);
  add(keeper.put("b"));
  keeper.state.delete("a");
  await keeper.save({ erases: true });
  expect([pages.first, disk.find(Buffer.from("<a>")), read()]).toEqual([1, [], ["lost", "right"]]);
});

test("a damaged dead value loses its page, and does not have the member rebuilt", async () => {
  const { disk, keeper, add, read } = await started();
  const value = keeper.put("a");
  await keeper.save();
  add(value);
  add();
  keeper.state.clear();
  await keeper.save();
  await settled();
  disk.flipBit(seeded(1), ["values"]);
  expect([read(), keeper.storage.values.loss]).toEqual([["lost", "right"], undefined]);
});
