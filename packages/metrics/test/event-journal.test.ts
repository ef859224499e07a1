import { appendFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ElectionWatch, EventJournal, StateWatch } from "../src/index.ts";

let directory: string;
let nowMs: number;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "journal-"));
  nowMs = Date.now();
});
afterEach(() => rmSync(directory, { recursive: true }));

const open = (isKept = true) =>
  new EventJournal({
    node: "a",
    cluster: "global",
    file: isKept ? join(directory, "node", "events.jsonl") : undefined,
    wallMs: () => nowMs,
    onFailure: (error) => {
      throw error;
    },
  });
const texts = (journal: EventJournal, after = 0, sinceMs = 0) =>
  journal.list({ after, sinceMs, limit: 0 }).events?.map(({ text }) => text);

test("events outlive a restart, and a line that was cut off", async () => {
  const journal = open();
  journal.add({ key: "x", kind: "note", text: "first" });
  journal.begin({ key: "cut", kind: "partition", text: "lasts" });
  await journal.settled();
  appendFileSync(join(directory, "node", "events.jsonl"), '{"key":"torn","ki');
  const again = open();
  expect(texts(again)).toEqual(["first", "lasts"]);
  expect(again.open("cut")).toEqual([]);
  again.add({ key: "y", kind: "note", text: "second" });
  await again.settled();
  expect(texts(open())).toEqual(["first", "lasts", "second"]);
});

test("memory and file stay bounded, and the newest events are kept", async () => {
  const journal = open();
  for (let number = 0; number < 2_100; number += 1) {
    journal.add({ key: `k${number}`, kind: "note", text: "x" });
  }
  await journal.settled();
  expect(texts(journal)).toHaveLength(500);
  const text = readFileSync(join(directory, "node", "events.jsonl"), "utf8");
  expect(text.split("\n").length).toBeLessThan(2_002);
  expect(open().list({ after: 0, sinceMs: 0, limit: 1 }).events?.[0]?.key).toBe("k2099");
});

test("a caller asks only for what is new, or lasted since a time", () => {
  const journal = open(false);
  journal.add({ key: "old", kind: "note", text: "old", fromMs: 10, toMs: 20 });
  journal.begin({ key: "cut", kind: "partition", text: "cut" });
  const { last = 0 } = journal.list({ after: 0, sinceMs: 0, limit: 0 });
  expect(texts(journal, last)).toEqual([]);
  journal.end("cut");
  expect(texts(journal, last)).toEqual(["cut"]);
  expect(texts(journal, 0, 30)).toEqual(["cut"]);
});

test("an election names the old and the new leader, and the time between them", () => {
  const journal = open(false);
  const regionOf = (node: string) => (node === "b" ? "eu" : "us");
  let silenceMs = 200;
  const watch = new ElectionWatch({
    journal,
    regionOf,
    node: "a",
    cluster: "global",
    wallMs: () => nowMs,
    silenceMs: () => silenceMs,
  });
  watch.look({ term: 3, leader: "c" });
  // Briefly losing contact with the leader is not a cluster event.
  watch.look({ term: 3, leader: undefined });
  watch.look({ term: 3, leader: "c" });
  expect(texts(journal)).toEqual([]);
  // The member gives its leader up after an election timeout, during which clients have waited.
  silenceMs = 2_500;
  watch.look({ term: 3, leader: undefined });
  nowMs += 4_000;
  watch.look({ term: 4, leader: undefined });
  expect(texts(journal)).toEqual(["a has no contact with a leader of global"]);
  nowMs += 500;
  watch.look({ term: 5, leader: "b" });
  const [event] = journal.list({ after: 0, sinceMs: 0, limit: 0 }).events ?? [];
  expect(event).toMatchObject({
    kind: "failover",
    text: "b in eu became the leader of global after c, term 5",
  });
  expect((event?.toMs ?? 0) - (event?.fromMs ?? 0)).toBe(7_000);
});

test("a partition, a lost member and new members are events", () => {
  const journal = open(false);
  const watch = new StateWatch(journal, () => "us");
  const zones = { version: 1, zones: [{ prefix: "/" }] };
  const members = new Map([["a", "voter"]]);
  const status = { region: "us", cluster: "us", node: "a", state: "leader" };
  const mirrors = [{ origin: "global", connected: true }];
  const connected = { ...status, mirrors, partitionState: "CONNECTED" };
  watch.look({ status: connected, members, zones });
  const lost = { ...connected, members: [{ node: "b", active: false }] };
  watch.look({ status: lost, members: new Map([...members, ["b", "learner"]]), zones });
  watch.look({ status: { ...status, partitionState: "ISOLATED" }, members, zones });
  watch.look({ status: connected, members, zones: { version: 2, zones: [{ prefix: "/a" }] } });
  expect(texts(journal)).toEqual([
    "b is a learner of us now",
    "b is not responding to its leader",
    "b was removed from us",
    "us is cut off from the global tier: strict writes are unavailable in that region",
    "the zone table changed at /a, /",
  ]);
  expect(journal.open("")).toEqual([]);
});

test("a region that was given up is one event, until its changes count again", () => {
  const journal = open(false);
  const watch = new StateWatch(journal, () => "");
  const nothing = { members: new Map(), zones: { version: 0, zones: [] } };
  for (const away of [["apac"], ["apac"], []]) watch.look({ ...nothing, status: { away } });
  const { events = [] } = journal.list({ after: 0, sinceMs: 0, limit: 0 });
  expect(events).toHaveLength(1);
  expect(events[0]).toMatchObject({ region: "apac", level: "warning" });
  expect(events[0]?.text).toContain("apac was marked absent");
  expect(events[0]?.toMs).toBeGreaterThan(0);
});

test("a node that wakes up with broken streams does not blame the other clusters", () => {
  const journal = open(false);
  const watch = new StateWatch(journal, () => "us");
  const look = (connected: boolean): void => {
    const mirrors = [{ origin: "eu", connected }];
    const status = { region: "us", state: "leader", partitionState: "CONNECTED", mirrors };
    watch.look({ status, members: new Map(), zones: { version: 1, zones: [] } });
  };
  for (const connected of [true, false, false, true, false, false, true]) look(connected);
  expect(texts(journal)).toEqual([]);
  for (const connected of [false, false, false, false]) look(connected);
  expect(texts(journal)).toEqual(["eu is unreachable from other regions"]);
});
