import { existsSync, statSync, symlinkSync } from "node:fs";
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

test("a folder that cannot be read is ignored, unless it is a backup", async () => {
  const root = await mkdtemp(join(tmpdir(), "meridian-store-"));
  onTestFinished(() => rm(root, { recursive: true }));
  const store = new DirectoryStore(root);
  await store.write("restores/eu/2.eu-1.begun", Buffer.alloc(0));
  // Not even root can read a link to itself.
  const addUnreadable = (name: string): void => symlinkSync(name, join(root, name));
  addUnreadable("lost+found");
  expect(await store.list()).toEqual(["restores/eu/2.eu-1.begun"]);
  addUnreadable("2030-01-31T12-00-00-000Z");
  await expect(store.list()).rejects.toThrow("ELOOP");
});

test("concurrent writes of one file all succeed, and leave one of them whole", async () => {
  const root = await mkdtemp(join(tmpdir(), "meridian-store-"));
  onTestFinished(() => rm(root, { recursive: true }));
  const store = new DirectoryStore(root);
  const contents = ["long", "mid", "s"].map((text) => Buffer.from(text.repeat(1_000)));
  await Promise.all(contents.map((content) => store.write("restores/eu/2.era", content)));
  expect(contents).toContainEqual(await store.read("restores/eu/2.era"));
  expect(await store.list()).toEqual(["restores/eu/2.era"]);
});
