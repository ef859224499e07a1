import { ZoneTable } from "@meridian/zones";
import { expect, test } from "vitest";
import {
  backupCoverage,
  type BackupReport,
  nextIncarnation,
  type SavedZone,
  type Zone,
} from "../../src/index.ts";
import { bytes } from "../support/bytes.ts";
import { Cluster, codeOf, recordsOf, restored, zones } from "../support/cluster.ts";

const nowMs = 1_000_000;
/** Two periods of a minute, and 10 s. */
const ageMsMax = 130_000;
const own = "/regions/eu";
const store = { id: "a-2", name: "a", root: "/stores/a" };

function zone(prefix: string, home: string, more: Partial<Zone> = {}): Zone {
  const consistency = home === "" ? "eventual" : "regional";
  return { prefix, home, consistency, conflict: "lww", replicate: "all", ...more };
}

function saved(prefix: string, ageMs = 0, more: Partial<SavedZone> = {}): SavedZone {
  return { prefix, storeId: "", untilMs: nowMs - ageMs, lack: "", ...more };
}

function reportOf(entries: readonly SavedZone[], more: Partial<BackupReport> = {}): BackupReport {
  return { location: "/b", path: "/", periodMs: 60_000, fault: "", zones: entries, ...more };
}

interface Scene {
  readonly table?: readonly Zone[];
  readonly silentMs?: number;
  /** Time since the tables changed. */
  readonly unchangedMs?: number;
  readonly root?: string;
}

/** Judges the cluster eu, by prefix. */
function judged(reports: readonly BackupReport[], scene: Scene = {}) {
  const { table = [], silentMs = 0, unchangedMs = nowMs, root } = scene;
  const rows = backupCoverage({
    cluster: "eu",
    regions: ["eu", "us"],
    records: reports.map((report) => ({ report, reportedMs: nowMs - silentMs })),
    zones: new ZoneTable([zone("/regions/{region}", "{region}"), ...table]),
    stores: [store],
    changedMs: nowMs - unchangedMs,
    nowMs,
    root,
  });
  return Object.fromEntries(rows.map((row) => [row.prefix, row]));
}

test("a cluster answers for the zones that it writes", () => {
  const table = [zone("/us", "us"), zone("/shared", ""), zone("/kept", "", { residency: ["us"] })];
  expect(Object.keys(judged([], { table }))).toEqual([own, "/shared"]);
});

test("a moment is too old after two periods and 10 s, and keeps being shown", () => {
  const at = (ageMs: number) => judged([reportOf([saved(own, ageMs)])], { silentMs: ageMs })[own];
  expect(at(ageMsMax)).toMatchObject({ state: "current", ageMs: ageMsMax, location: "/b" });
  expect(at(ageMsMax + 1)).toMatchObject({
    state: "old",
    untilMs: nowMs - ageMsMax - 1,
    cause: "its agent has stopped reporting",
  });
});

test("an agent that reports without saving does not keep a backup current", () => {
  const report = reportOf([saved(own, ageMsMax + 1)], { fault: "/b is full" });
  expect(judged([report])[own]).toMatchObject({ state: "old", cause: "/b is full" });
});

test("a zone that no report lists has no moment, and is pending only while it is new", () => {
  const table = [zone(`${own}/new`, "eu")];
  const at = (scene: Scene, more?: Partial<BackupReport>) =>
    judged([reportOf([saved(own)], more)], { table, ...scene })[`${own}/new`];
  expect(at({ unchangedMs: ageMsMax })).toMatchObject({ state: "pending", untilMs: 0 });
  for (const row of [
    at({ unchangedMs: ageMsMax + 1 }),
    at({ unchangedMs: 0, silentMs: ageMsMax + 1 }),
    at({ unchangedMs: 0 }, { fault: "/b is full" }),
    at({ unchangedMs: 0 }, { path: "/other" }),
  ])
    expect(row).toMatchObject({ state: "uncovered", untilMs: 0 });
});

test("a zone that the agent may not read is uncovered at once, also after it joins another", () => {
  const lacking = saved(`${own}/secret`, nowMs, { lack: "its residency excludes the agent" });
  const report = reportOf([saved(own), lacking]);
  const wanted = { state: "uncovered", untilMs: 0, cause: lacking.lack };
  const apart = judged([report], { table: [zone(lacking.prefix, "eu")], unchangedMs: 0 });
  expect(apart).toMatchObject({ [own]: { state: "current" }, [lacking.prefix]: wanted });
  expect(judged([report])[own]).toMatchObject(wanted);
});

test("the backup of an earlier store at the same root does not count", () => {
  const table = [zone(store.root, "eu")];
  const at = (storeId: string) =>
    judged([reportOf([saved(store.root, 5, { storeId })])], { table })[store.root];
  expect(at(store.id)).toMatchObject({ store: "a", state: "current", untilMs: nowMs - 5 });
  for (const other of ["a-1", ""]) expect(at(other)).toMatchObject({ untilMs: 0 });
});

test("a store has the earliest moment of its zones in one backup", () => {
  const inner = `${store.root}/x/y`;
  const table = [zone(store.root, "eu"), zone(inner, "eu")];
  const root = saved(store.root, 0, { storeId: store.id });
  const reports = [
    reportOf([root, saved(inner, 900)]),
    reportOf([{ ...root, untilMs: nowMs - 950 }, saved(inner)], { location: "/c" }),
  ];
  const all = judged(reports, { table });
  expect(all[store.root]).toMatchObject({ ageMs: 900, location: "/b" });
  expect(all[inner]).toMatchObject({ ageMs: 0, location: "/c" });
  const alone = judged(reports, { table, root: store.root });
  expect(alone).toEqual({ [store.root]: all[store.root], [inner]: all[inner] });
});

test("records are bounded, are no changes, and are part of snapshots and of the digest", () => {
  const [eu, other] = [new Cluster("eu"), new Cluster("eu")];
  const report = (cluster: Cluster, location: string) =>
    cluster.apply({ kind: "report-backup", report: reportOf([saved(own)], { location }) });
  expect(report(eu, "/0").transactions).toEqual([]);
  report(other, "/1");
  const digest = eu.tree.digest();
  expect(digest).not.toBe(other.tree.digest());
  eu.restart();
  expect(eu.tree.digest()).toBe(digest);
  const codes = [1, 2, 3, 4, 5, 6, 7, 8, 0].map((at) => codeOf(report(eu, `/${at}`)));
  expect(codes.slice(-3)).toEqual(["", "QUOTA_EXCEEDED", ""]);
  eu.apply({ kind: "forget-backup", location: "/3" });
  expect(eu.tree.backups.map((it) => it.report.location).join("")).toBe("/0/1/2/4/5/6/7");
  eu.apply({ kind: "forget-backup", location: "" });
  expect(eu.tree.backups).toEqual([]);
});

test("a cluster that starts from a copy has no record of the lost history", () => {
  const eu = new Cluster("eu");
  eu.apply({ kind: "report-backup", report: reportOf([saved(own)]) });
  const table = bytes(JSON.stringify(zones));
  const founding = { kind: "bootstrap", cluster: "eu", regions: ["eu"], zones: table } as const;
  const next = { founding, quotas: bytes(""), incarnation: 2, index: 99 };
  const records = nextIncarnation(recordsOf(eu.tree), { ...next, clock: { ms: 0, counter: 0 } });
  expect(restored([...records]).backups).toEqual([]);
});
