import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { Manifest } from "@meridian/backup";
import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { restoreRequest } from "../src/backup/source.ts";
import { main } from "../src/main.ts";
import { collectOutput, type Printed } from "./support/printed.ts";

let directory: string;
let written: Printed;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "moments-"));
  written = collectOutput();
});

afterEach(() => {
  vi.restoreAllMocks();
  process.exitCode = undefined;
  rmSync(directory, { recursive: true });
});

async function backup(command: string, location: string, ...args: readonly string[]) {
  process.exitCode = undefined;
  [written.out, written.err] = ["", ""];
  await main(["backup", command, "--to", join(directory, location), ...args]);
  return Number(process.exitCode ?? 0);
}

/** The store moves from the global tier to eu at 5 s. */
const layout = {
  zones: [
    { path: "/", home: "global" },
    { path: "/pay", home: "global", untilMs: 5_000 },
    { path: "/pay", home: "eu", fromMs: 5_000 },
  ],
  stores: [{ path: "/pay", name: "pay", id: "1" }],
  switches: [],
  resyncs: [],
  nonRegions: [],
  firstTableMs: 1,
  lastTableMs: 5_000,
};
const lacks = [{ path: "/pay", cause: "tier", home: "eu", residency: [], sinceMs: 4_999 }];

function writePart(region: string, fromMs: number, untilMs: number, more: Partial<Manifest> = {}) {
  const id = new Date(fromMs).toISOString().replace(/[:.]/g, "-");
  const times = { startedMs: fromMs, untilMs, coveredMs: { global: untilMs + 1, eu: untilMs + 1 } };
  const part = { format: 1, id, path: "/", region, isPart: true, isWhole: true, segments: [] };
  const manifest = { ...part, ...times, layout, ...(region === "global" && { lacks }), ...more };
  mkdirSync(join(directory, region, id), { recursive: true });
  writeFileSync(join(directory, region, id, "manifest.json"), JSON.stringify(manifest));
  return id;
}

test("verify fails while a store's new home has no location", async () => {
  writePart("global", 1_000, 9_000);
  for (const location of ["{region}", "global"]) {
    expect(await backup("verify", location)).toBe(8);
    expect(written.out).toContain(
      "store pay is in no backup after 1970-01-01T00:00:04.999Z: it moved to another home\n",
    );
  }
  writePart("eu", 7_000, 9_000);
  expect([await backup("verify", "{region}"), await backup("verify", "global")]).toEqual([0, 0]);
});

test("ls shows the intervals and gaps of a store across the locations of its homes", async () => {
  writePart("global", 1_000, 9_000, { untilMs: 5_000 });
  writePart("eu", 7_000, 9_000);
  writeFileSync(join(directory, "notes"), "");
  expect(await backup("ls", "{region}")).toBe(0);
  expect(written.out).toMatch(/yes +\S+09.000Z +global\n/);
  expect(written.out.split("\n\n")[1]?.replaceAll("1970-01-01T00:00:", "").split("\n")).toEqual([
    "/",
    "  restorable  01.000Z to 09.000Z",
    "store pay",
    "  restorable  01.000Z to 04.999Z",
    "  gap         it moved to another home",
    "  restorable  07.000Z to 09.000Z",
    "",
  ]);
  await backup("ls", "{region}", "-o", "json");
  expect(JSON.parse(written.out)).toMatchObject({
    backups: [{ region: "global" }, { location: join(directory, "eu") }],
    zones: [{ gaps: [] }, { store: "pay", home: "eu", current: true, gaps: [{ cause: "moved" }] }],
  });
});

test("ls shows the past of a deleted store, and verify does not miss it", async () => {
  const stores = layout.stores.map((it) => ({ ...it, untilMs: 8_000 }));
  writePart("eu", 6_000, 9_000, { layout: { ...layout, stores } });
  expect([await backup("verify", "eu"), await backup("ls", "eu")]).toEqual([0, 0]);
  expect(written.out).toMatch(/store pay\n +restorable .*07.999Z\n +gap +the store was deleted\n/);
});

test("prune applies its rules to each location, and a sealed one stops no other", async () => {
  const kept = [writePart("global", 6_000, 9_000), writePart("eu", 7_000, 9_000)];
  writePart("global", 1_000, 6_000);
  writePart("eu", 2_000, 7_000);
  expect(await backup("prune", "{region}", "--keep", "1", "--yes")).toBe(0);
  expect(["global", "eu"].flatMap((it) => readdirSync(join(directory, it)))).toEqual(kept);
  writeFileSync(join(directory, "eu", kept[1]!, "manifest.json"), "MERIDIAN-SEALED1");
  expect(await backup("ls", "{region}")).toBe(8);
  expect(written).toEqual({
    out: expect.stringContaining(kept[0]!),
    err: expect.stringContaining("eu cannot be read"),
  });
});

test("a server takes the continuous backup, not a single one that began after it", async () => {
  const id = writePart("eu", 1_000, 9_000);
  writePart("eu", 6_000, 6_000, { region: "us" });
  const request = restoreRequest({ restore: join(directory, "{region}") });
  const chosen = await request.choose(await request.openStore("eu"), "eu");
  expect(chosen).toMatchObject({ manifest: { id }, moment: Infinity, atMs: 9_000 });
});
