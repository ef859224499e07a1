import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";

import { writeContexts } from "../../src/context/contexts.ts";

test("a replaced file is synced, and so is every directory that gained an entry", () => {
  const root = fs.mkdtempSync(join(tmpdir(), "meridian-durable-"));
  const synced: number[] = [];
  const sync = vi.spyOn(fs, "fsyncSync");
  sync.mockImplementation((file) => void synced.push(fs.fstatSync(file).ino));
  syncBuiltinESMExports();
  onTestFinished(() => {
    sync.mockRestore();
    syncBuiltinESMExports();
    fs.rmSync(root, { recursive: true });
  });
  writeContexts({ contexts: {} }, join(root, "a/file"));
  expect(synced).toEqual(["", "a/file", "a"].map((name) => fs.statSync(join(root, name)).ino));
});
