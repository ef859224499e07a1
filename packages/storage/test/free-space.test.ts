import { statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { type FileSystemCounters, FreeSpace } from "../src/space/free-space.ts";

const mebibyte = 2 ** 20;

async function found(counters: FileSystemCounters, asked?: number): Promise<number> {
  const free = new FreeSpace(
    "/data",
    () => counters,
    async () => asked,
  );
  await free.begin();
  return free.bytes(-1);
}

test("blocks are counted in their own unit, not in the recommended transfer size", async () => {
  const virtiofs = { bavail: 1_000, bsize: mebibyte };
  expect(await found(virtiofs, 4096)).toBe(4_096_000);
  expect(await found({ ...virtiofs, frsize: 4096 }, 512)).toBe(4_096_000);
  expect(await found({ bavail: 1_000, bsize: 4096 })).toBe(4_096_000);
});

test("a guessed block size never overestimates the free space", async () => {
  expect(await found({ bavail: 1_000, bsize: mebibyte })).toBe(512_000);
  expect(await found({ bavail: 1_000, bsize: mebibyte }, 8 * mebibyte)).toBe(512_000);
});

test("without counters, the caller's assumption counts", () => {
  const free = new FreeSpace("/data", () => {
    throw new Error("ENOSYS");
  });
  expect(free.bytes(7)).toBe(7);
});

test("the block size that `stat` reports fits this disk", async () => {
  const free = new FreeSpace(tmpdir());
  await free.begin();
  const { blocks, bsize } = statfsSync(tmpdir());
  expect(free.bytes(0)).toBeLessThanOrEqual(blocks * bsize);
});

test("free blocks count only while inodes are left", async () => {
  const disk = { bavail: 1_000_000, bsize: 4096 };
  expect(await found({ ...disk, files: 5_000, ffree: 4_000 })).toBe(4_096_000_000);
  expect(await found({ ...disk, files: 5_000, ffree: 74 })).toBe(40 * mebibyte);
  expect(await found({ ...disk, files: 5_000, ffree: 3 })).toBe(0);
  expect(await found({ ...disk, files: 0, ffree: 0 })).toBe(4_096_000_000);
});
