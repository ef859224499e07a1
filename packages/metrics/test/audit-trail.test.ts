import { appendFile, mkdir, mkdtemp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AuditReader, verifyRecords } from "@meridian/admin";
import { AuditTrail } from "@meridian/metrics";
import type { AuditedAct } from "@meridian/serving";
import { afterEach, beforeEach, expect, test } from "vitest";

let folder: string;
let file: string;
let nowMs = 1_000_000;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "audit-"));
  file = join(folder, "node", "audit.jsonl");
});
afterEach(() => rm(folder, { recursive: true }));

const openTrail = (isKept = true): AuditTrail =>
  new AuditTrail({
    node: "a",
    file: isKept ? file : undefined,
    wallMs: () => nowMs,
    onFailure: (error) => {
      throw error;
    },
  });

const act = (path: string, change: Partial<AuditedAct> = {}): AuditedAct => ({
  who: ["user:ann"],
  from: "10.0.0.1:1",
  action: "set",
  path,
  isRefused: true,
  cluster: "global",
  index: 7,
  ...change,
});

async function recordsOf(trail: AuditTrail, after = 0): Promise<readonly string[]> {
  const all: string[] = [];
  let isMore = true;
  for (let from = after; isMore;) {
    const { records = [], more = false } = await trail.list({
      after: from,
      limit: 0,
      newest: false,
    });
    all.push(...records);
    from = JSON.parse(records.at(-1) ?? "{}").sequence;
    isMore = more;
  }
  return all;
}

test("each record holds the hash of the one before, also across a restart", async () => {
  const first = openTrail();
  first.record(act("/a"));
  first.record(act("/b", { isRefused: false }));
  await first.settled();
  await appendFile(file, '{"sequence":3,"cut of');
  const second = openTrail();
  second.record(act("/c"));
  const records = await recordsOf(second);
  expect(records.map((line) => JSON.parse(line))).toMatchObject([
    { sequence: 1, path: "/a", decision: "refused", who: ["user:ann"], before: "" },
    { sequence: 2, path: "/b", decision: "done", position: { cluster: "global", index: 7 } },
    { sequence: 3, path: "/c" },
  ]);
  expect(verifyRecords(records)).toMatchObject({ count: 3, brokenAt: undefined });
});

test("a crash leaves a gap in the chain, and an orderly stop none", async () => {
  file = join(folder, "audit.jsonl");
  for (const end of ["close", "settled", "close", "close"] as const) {
    const trail = openTrail();
    await trail.begin("global");
    trail.record(act("/a"));
    await trail[end]();
  }
  const check = verifyRecords(await recordsOf(openTrail()));
  expect(check).toMatchObject({ count: 5, brokenAt: undefined, gaps: [3] });
});

test("a burst of writes fills the backlog, and each has its record", async () => {
  const trail = openTrail();
  for (let at = 0; at < 5_000; at += 1) trail.record(act("/a".repeat(500), { isRefused: false }));
  expect(trail.record.backlog?.isFull).toBe(true);
  await trail.settled();
  expect(trail.record.backlog?.isFull).toBe(false);
  trail.record(act("/last"));
  const { count, skipped, brokenAt } = await readerOf(() => trail).verify();
  expect([count, skipped, brokenAt]).toEqual([5_001, undefined, undefined]);
});

test("a check of the chain counts the skipped refusals that no record follows", async () => {
  const trail = openTrail();
  for (let at = 0; at < 60; at += 1) trail.record(act("/a"));
  const check = await readerOf(() => trail).verify();
  expect(check).toMatchObject({ count: 51, skipped: 10, brokenAt: undefined });
});

test("the chain is broken while the file takes no records", async () => {
  const failures: Error[] = [];
  const onFailure = (error: Error): void => void failures.push(error);
  const trail = new AuditTrail({ node: "a", file, wallMs: () => nowMs, onFailure });
  trail.record(act("/a"));
  await trail.settled();
  await rename(file, `${file}.kept`);
  await mkdir(file);
  for (const path of ["/b", "/c"]) trail.record(act(path));
  await trail.settled();
  await rm(file, { recursive: true });
  await rename(`${file}.kept`, file);
  expect([(await readerOf(() => trail).verify()).brokenAt, failures.length]).toEqual([3, 1]);
});

test("a reader that follows an edge gets its records after a restart", async () => {
  const restarted = openTrail(false);
  restarted.record(act("/a"));
  expect(await recordsOf(restarted, 40)).toHaveLength(1);
});

test("a record that was changed or taken out is found", async () => {
  const trail = openTrail();
  for (const path of ["/a", "/b", "/c", "/d"]) trail.record(act(path));
  await trail.settled();
  const text = await readFile(file, "utf8");
  const brokenAfter = async (changed: string): Promise<number | undefined> => {
    await writeFile(file, changed);
    return verifyRecords(await recordsOf(trail)).brokenAt;
  };
  expect(await brokenAfter(text)).toBeUndefined();
  expect(await brokenAfter(text.replace('"/b"', '"/x"'))).toBe(3);
  expect(await brokenAfter(text.replace(/.*"\/b".*\n/, ""))).toBe(3);
  expect(await brokenAfter(text.replace('{"sequence":2', "nonsense"))).toBe(2);
});

test("files are bounded, and the chain goes on from one to the next", async () => {
  const trail = openTrail();
  const long = "x".repeat(1_000);
  for (let count = 0; count < 12_000; count += 1) {
    trail.record(act(`/${long}/${count}`, { isRefused: false }));
    if (count % 1_000 === 0) await trail.settled();
  }
  const records = await recordsOf(trail);
  expect(records.length).toBeGreaterThan(3_000);
  expect(records.length).toBeLessThan(9_000);
  expect(verifyRecords(records).brokenAt).toBeUndefined();
  expect(verifyRecords(records).beginsAt).toBe(12_001 - records.length);
  expect(JSON.parse(records.at(-1) ?? "").sequence).toBe(12_000);
  const { records: newest = [] } = await trail.list({ after: 0, limit: 2, newest: true });
  expect(newest).toEqual(records.slice(-2));
});

test("refusals of a caller that goes on and on are counted, and push out no others", async () => {
  const trail = openTrail(false);
  for (let count = 0; count < 1_000; count += 1) trail.record(act("/a"));
  trail.record(act("/b", { who: ["user:bert"] }));
  const records = (await recordsOf(trail)).map((line) => JSON.parse(line));
  expect(records).toHaveLength(51);
  expect(records.at(-1)).toMatchObject({ who: ["user:bert"], skipped: 950 });
  nowMs += 1_000;
  trail.record(act("/a"));
  expect(await recordsOf(trail, 51)).toHaveLength(1);
});

function readerOf(trail: () => AuditTrail, onGap?: () => void): AuditReader {
  const audit = async (request: object) => {
    const page = await trail().list({ after: 0, limit: 0, newest: false, ...request });
    return { records: page.records ?? [], node: "a", more: page.more === true };
  };
  return new AuditReader({ audit, close() {} }, onGap);
}

test("a reader gets as many of the newest records as it asks for", async () => {
  const trail = openTrail();
  for (let at = 0; at < 3_000; at += 1) trail.record(act("/a".repeat(300), { isRefused: false }));
  const records = await readerOf(() => trail).newest(2_500);
  expect([records.length, records[0]?.sequence]).toEqual([2_500, 501]);
});

test.each([1, 2, 3])("a reader notices a log that begins anew with %i records", async (count) => {
  let [trail, gaps] = [openTrail(), 0];
  const reader = readerOf(
    () => trail,
    () => (gaps += 1),
  );
  for (const path of ["/a", "/b"]) {
    trail.record(act(path));
    expect(await reader.next()).toMatchObject([{ path }]);
  }
  await rm(file);
  trail = openTrail();
  for (let at = 0; at < count; at += 1) trail.record(act("/new"));
  expect(await reader.next()).toHaveLength(count);
  expect([await reader.next(), gaps]).toEqual([[], 1]);
});

test("a file that cannot be read is an error, not an empty part of the trail", async () => {
  const trail = openTrail();
  trail.record(act("/a"));
  await mkdir(`${file}.1`, { recursive: true });
  await expect(recordsOf(trail)).rejects.toThrow(/audit.jsonl.1 is unreadable: EISDIR/);
  await rm(`${file}.1`, { recursive: true });
  expect(await recordsOf(trail)).toHaveLength(1);
});

test.for([
  ["its last record altered", (text: string) => text.replace("/c", "/d")],
  ["its last record removed", (text: string) => text.replace(/.*\n$/, "")],
  ["its first record removed", (text: string) => text.replace(/.*\n/, "")],
  ["all records removed", () => ""],
] as const)("a log with %s is broken, also after a restart", async ([, change]) => {
  const trail = openTrail();
  for (const path of ["/a", "/b", "/c"]) trail.record(act(path));
  expect(verifyRecords(await recordsOf(trail)).brokenAt).toBeUndefined();
  await writeFile(file, change(await readFile(file, "utf8")));
  const found = await recordsOf(trail);
  expect(verifyRecords(found).brokenAt).toBe(4);
  expect(await recordsOf(openTrail())).toEqual(found);
});
