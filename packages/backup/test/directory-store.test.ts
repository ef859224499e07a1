import { existsSync, statSync } from "node:fs";
import { type FileHandle, mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { DirectoryStore } from "../src/store/directory-store.ts";

test("a write syncs every directory that gained an entry, after the rename", async () => {
  const root = await mkdtemp(join(tmpdir(), "meridian-store-"));
  onTestFinished(() => rm(root, { recursive: true }));
  const handle = await open(root, "r");
  await handle.close();
  const synced: number[] = [];
  const sync = vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, "sync");
  onTestFinished(() => sync.mockRestore());
  sync.mockImplementation(async function (this: FileHandle) {
    if (existsSync(join(root, "a/b/c/file"))) synced.push((await this.stat()).ino);
  });
  await new DirectoryStore(join(root, "a/b")).write("c/file", Buffer.from("x"));
  const changed = ["a/b/c", "a/b", "a", ""].map((name) => statSync(join(root, name)).ino);
  expect(new Set(synced)).toEqual(new Set(changed));
});
