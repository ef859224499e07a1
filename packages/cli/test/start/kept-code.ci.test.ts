import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { afterEach, beforeEach, expect, test } from "vitest";

const starter = fileURLToPath(new URL("../../bin/bundled.cjs", import.meta.url));
let place: string;

beforeEach(() => {
  place = mkdtempSync(join(tmpdir(), "meridian-"));
  writeFileSync(
    join(place, "bundle.cjs"),
    "// 0123456789abcdef\nexports.main = () => undefined;\n",
  );
});

afterEach(() => {
  rmSync(place, { recursive: true });
});

/** Runs a command from a small bundle, caching its compiled code in the `cache` directory. */
function run(cache: string, ...flags: readonly string[]): number | null {
  const script = `require(${JSON.stringify(starter)}).run("bundle.cjs", ["server"])`;
  const env = { ...process.env, NODE_OPTIONS: "", XDG_CACHE_HOME: cache };
  const how = { cwd: place, env, timeout: 20_000 };
  return spawnSync(process.execPath, [...flags, "-e", script], how).status;
}

test("servers of one size share their compiled code, which is written once", () => {
  const cache = join(place, "cache");
  const kept = join(cache, "meridian");
  expect(run(cache, "--max-old-space-size=512")).toBe(0);
  const [name = "", ...others] = readdirSync(kept);
  expect(name).toMatch(/-server-512\.code$/);
  expect(others).toEqual([]);
  const { ino } = statSync(join(kept, name));
  expect(run(cache, "--max-old-space-size=512")).toBe(0);
  expect(statSync(join(kept, name)).ino).toBe(ino);
  expect(run(cache, "--max-old-space-size=1024")).toBe(0);
  expect(readdirSync(kept)).toHaveLength(2);
});

test("a command ends where its compiled code cannot be kept", ({ skip }) => {
  skip(!existsSync("/proc/self"), "only Linux has a file system that takes no new folders");
  expect(run("/proc/none")).toBe(0);
});
