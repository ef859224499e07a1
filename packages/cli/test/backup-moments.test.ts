import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { contentOfBackup, type Manifest, openStore } from "@meridian/backup";
import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { restoreRequest } from "../src/backup/restore-request.ts";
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

test("verify reads each cluster's own backup, also if a later one has all zones", async () => {
  const whole = { isPart: false, lacks: [] };
  const ids = [writePart("global", 7_000, 9_000, whole), writePart("eu", 7_500, 9_500, whole)];
  await backup("verify", "{region}");
  for (const id of ids) expect(written.out).toContain(`${id} is valid`);
});

test("verify misses a cluster's location, also if its mirrors have no known age", async () => {
  writePart("eu", 7_000, 9_000, { isPart: false, coveredMs: undefined });
  expect(await backup("verify", "{region}")).toBe(8);
  expect(written.out).toContain("`server --restore` refuses global");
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
  expect(written.out).toMatch(/store pay\n +restorable .*07.999Z\n +gap +the store was removed\n/);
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

test("a restore refuses the older state of a moved zone, and names its moment", async () => {
  writePart("global", 1_000, 9_000);
  expect(await backup("restore", "global", "--path", "/pay")).toBe(8);
  expect(written.err).toMatch(/has a later state[^]*--at 1970-01-01T00:00:04.999Z/);
});

test("a restore of the latest state refuses while a location cannot be read", async () => {
  writePart("global", 1_000, 9_000);
  const id = writePart("eu", 7_000, 9_000);
  writeFileSync(join(directory, "eu", id, "manifest.json"), "MERIDIAN-SEALED1");
  expect(await backup("restore", "{region}")).toBe(8);
  expect(written.err).toContain("the latest state is not known");
});

test("a server takes the continuous backup, not a single one that began after it", async () => {
  const id = writePart("eu", 1_000, 9_000);
  writePart("eu", 6_000, 6_000, { region: "us" });
  expect(await start("{region}")).toMatchObject({
    manifest: { id },
    moment: Infinity,
    atMs: 9_000,
  });
});

/** What `server --restore` chooses for eu, and its warnings. */
async function start(location: string, at?: string, without: readonly string[] = []) {
  const options = { restore: join(directory, location), at, without };
  const request = restoreRequest(options, new AbortController().signal);
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  return { ...(await request.choose(await request.openStore("eu"), "eu", warn)), warnings };
}

/** A region that mirrors the global tier and eu up to a time. */
function writeMirror(fromMs: number, untilMs: number) {
  const coveredMs = { global: untilMs + 1, eu: untilMs + 1, us: untilMs + 1 };
  return writePart("us", fromMs, untilMs, { coveredMs });
}

test("a server and verify refuse if only a mirror has the latest state", async () => {
  writePart("global", 1_000, 20_000);
  const mirror = `${writeMirror(2_000, 20_000)} in ${join(directory, "us")} has /pay`;
  for (const own of ["no backup of eu", "eu only as of 1970-01-01T00:00:09.000Z"]) {
    const reason = `${join(directory, "eu")} has ${own}, but ${mirror}`;
    await expect(start("{region}")).rejects.toThrow(reason);
    expect([await backup("verify", "{region}"), written.out]).toEqual([
      8,
      expect.stringContaining(reason),
    ]);
    expect([await backup("ls", "{region}"), written.err]).toEqual([
      0,
      expect.stringContaining(reason),
    ]);
    writePart("eu", 6_000, 9_000);
  }
  const starts = [
    await start("eu"),
    await start("us"),
    await start("{region}", "1970-01-01T00:00:08Z"),
  ];
  expect(starts.map(({ atMs }) => atMs)).toEqual([9_000, 20_000, 8_000]);
  writePart("eu", 6_000, 19_000);
  expect(await backup("verify", "{region}")).toBe(0);
  expect(await start("{region}")).toMatchObject({
    atMs: 19_000,
    warnings: [expect.stringContaining(mirror)],
  });
});

test("a server refuses while it cannot see a location, unless the state is named", async () => {
  const incarnations = { eu: 1, global: 1, us: 1, apac: 1, removed: 1 };
  writePart("eu", 6_000, 9_000, { incarnations, layout: { ...layout, nonRegions: ["removed"] } });
  writeFileSync(
    join(directory, "us", writeMirror(2_000, 20_000), "manifest.json"),
    "MERIDIAN-SEALED1",
  );
  await expect(start("{region}")).rejects.toThrow("add --without us --without apac to");
  await expect(start("{region}", "1970-01-01T00:00:15Z", ["us"])).rejects.toThrow("--without apac");
  const starts = [
    await start("{region}", undefined, ["us", "apac"]),
    await start("eu"),
    await start("{region}", "1970-01-01T00:00:08Z"),
  ];
  expect(starts.map(({ atMs }) => atMs)).toEqual([9_000, 9_000, 8_000]);
});

test("no command chooses between production and a rehearsal, until one is moved away", async () => {
  writePart("eu", 5_000, 6_000);
  const production = writePart("eu", 6_000, 9_000);
  const rehearsal = writePart("eu", 7_000, 8_000, { incarnations: { eu: 2 } });
  const names = new RegExp(`incarnation 1 is in ${production}.*incarnation 2 is in ${rehearsal}`);
  await expect(start("eu")).rejects.toThrow(names);
  for (const [command = "", ...args] of [
    ["verify"],
    ["restore"],
    ["prune", "--keep", "1", "--yes"],
  ]) {
    expect(await backup(command, "eu", ...args)).toBe(8);
    expect((written.out + written.err).replaceAll(/\s+/g, " ")).toMatch(names);
  }
  await backup("ls", "eu", "-o", "json");
  expect(JSON.parse(written.out)).toMatchObject({
    backups: { length: 3 },
    forks: [{ histories: [{ backups: [{ id: production }] }, { backups: [{ id: rehearsal }] }] }],
  });
  rmSync(join(directory, "eu", rehearsal), { recursive: true });
  expect([await backup("verify", "eu"), (await start("eu")).atMs]).toEqual([0, 9_000]);
});

test("the refusal of a damaged backup names an intact one, and its moment", async () => {
  const file = { name: "1.jsonl.gz", sha256: "", kind: "snapshot", transactions: 1 } as const;
  const segments = [{ ...file, fromMs: 6_000, toMs: 6_000 }];
  writePart("eu", 6_000, 9_000, { segments });
  for (const [untilMs, state] of [
    [8_000, "the state of 1970-01-01T00:00:08.000Z"],
    [9_000, "the same moment"],
  ] as const) {
    const id = writeMirror(2_000, untilMs);
    const other = `${id} in ${join(directory, "us")} is intact, and has ${state}`;
    expect(await backup("restore", "{region}", "--path", "/pay")).toBe(8);
    expect(written.err).toContain(other);
    expect(await (await start("{region}")).alternative?.()).toContain(other);
    const stores = await Promise.all(["eu", "us"].map((it) => openStore(join(directory, it))));
    await expect(contentOfBackup(stores, "pay")).rejects.toThrow(other);
  }
});
