import { type Encodable, type IStoreReport, StoreReport } from "@meridian/wire";
import { expect, test } from "vitest";

import { judgedKinds, ownStoreHealth, PlatformReports, sizeText } from "../src/health/index.ts";

type Given = Encodable<IStoreReport>;

const [mebi, hourMs, dayMs] = [2 ** 20, 3_600_000, 86_400_000];
const store = { id: "1", name: "pay", protocol: "etcd", home: "eu" };
const down = { state: "down", address: "", reason: "port 23790 is in use" };

function reportOf(node: string, given: Given): IStoreReport {
  const door = { node, state: "serving", address: `${node}:23790`, ...given.door };
  const usual = { ...store, data: {}, traffic: {}, timeMs: 100 * dayMs };
  return StoreReport.decode(StoreReport.encode({ ...usual, ...given, door }));
}

/** Judges the store by the nodes eu-1, eu-2 and so on. An `earlier` node has no reports. */
function judge(...nodes: readonly (Given | "silent" | "earlier")[]) {
  const answers = nodes.map((given, at) => {
    const node = `eu-${at + 1}`;
    const stores = typeof given === "string" ? undefined : [reportOf(node, given)];
    return { node, isSilent: given === "silent", reports: stores && { tableVersion: 1, stores } };
  });
  return new PlatformReports(answers).healthOf(store);
}

const ending = (days: number): Given => ({ ownTls: true, certificateEndMs: (100 + days) * dayMs });
const history = { historyBytes: 32 * mebi };

test.each<[string, Given, string]>([
  ["79 % of its quota", { data: { bytes: 79, quotaBytes: 100 } }, ""],
  ["80 %", { data: { bytes: 80, quotaBytes: 100 } }, "warning nearly-full"],
  ["99 %", { data: { bytes: 99, quotaBytes: 100 } }, "bad full"],
  ["a refused write", { data: { bytes: 85, quotaBytes: 100, isRefusing: true } }, "bad full"],
  ["all of its znodes", { data: { nodes: 9, quotaNodes: 9, quotaBytes: 100 } }, "bad full"],
  ["a full disk", { data: { growthRefusal: "eu-2 has no disk space" } }, "bad full"],
  ["a history above its quota", { data: { historyBytes: 200, quotaBytes: 100 } }, ""],
  ["a large history", { data: history }, "warning uncompacted"],
  ["a history like its data", { data: { ...history, bytes: 17 * mebi } }, ""],
  ["automatic compaction", { data: { ...history, isAutoCompacted: true } }, ""],
  ["a recent compaction", { data: { ...history, wasCompacted: true } }, ""],
  [
    "a compaction an hour ago",
    { data: { ...history, wasCompacted: true, uncompactedMs: hourMs } },
    "warning uncompacted",
  ],
  [
    "dropped revisions",
    { data: { isAutoCompacted: true, hasDroppedRevisions: true } },
    "warning uncompacted",
  ],
  ["half a restore", { data: { isTorn: true } }, "bad torn"],
  ["an old backup", { data: { backup: { state: "old" } } }, "bad backup"],
  ["no backup", { data: { backup: { state: "uncovered" } } }, "bad backup"],
  ["a pending backup", { data: { backup: { state: "pending" } } }, ""],
  ["a limit", { limits: [{ resource: "watches" }] }, "warning throttled"],
  ["a certificate for 14 days", ending(14), ""],
  ["a certificate for 13 days", ending(13), "warning certificate-expiring"],
  ["an expired certificate", ending(0), "bad certificate-expiring"],
  ["the node's certificate", { ...ending(1), ownTls: false }, ""],
  ["a door that is down", { door: down }, "warning door-down"],
])("the alarms of a store with %s", (_, given, expected) => {
  const { alarms, verdict } = judge({ data: undefined }, given);
  expect(alarms.map(({ level, kind }) => `${level} ${kind}`).join()).toBe(expected);
  expect(verdict).toBe(expected.split(" ")[0] || "good");
  for (const { cause, remedy } of alarms)
    expect([cause, remedy]).toEqual([
      expect.stringContaining("store pay"),
      expect.stringMatching(/\w/),
    ]);
});

test.each(["silent", "earlier"] as const)("a %s node makes traffic and its door unknown", (gap) => {
  expect(judge({ data: { bytes: 7 } }, gap)).toMatchObject({
    verdict: "unknown",
    data: { bytes: 7 },
    traffic: undefined,
    doors: [{ state: "serving" }, { node: "eu-2", state: "unknown" }],
    unknowns: [expect.stringContaining("eu-2")],
  });
});

test("without a member of its home, a store's size is unknown", () => {
  expect(judge({ data: undefined })).toMatchObject({ verdict: "unknown", data: undefined });
});

test("a silent node hides no alarm, and the bad ones come first", () => {
  const { verdict, alarms } = judge("silent", { ...ending(0), door: down });
  expect(verdict).toBe("bad");
  expect(alarms.map(({ kind }) => kind)).toEqual(["certificate-expiring", "door-down"]);
});

test("a report on an earlier store of the name does not count", () => {
  const earlier = { id: "0", data: { bytes: 9, quotaBytes: 9 } };
  expect(judge({}, earlier)).toMatchObject({ verdict: "unknown", alarms: [] });
});

test("doors that are down are bad once none is known to listen", () => {
  expect(judge({ door: down }, { door: down }).verdict).toBe("bad");
  expect(judge({ door: down }, "silent").verdict).toBe("warning");
  expect(judge({ door: { ...down, address: "eu-1:23790" } }).verdict).toBe("warning");
});

test("one member's refusal makes a store full", () => {
  const data = { bytes: 50, quotaBytes: 100, revision: 5 };
  expect(judge({ data }, { data: { ...data, isRefusing: true } }).alarms).toMatchObject([
    { kind: "full" },
  ]);
});

test("traffic is the sum of all nodes, and so is the histogram behind the latencies", () => {
  const at = (boundUs: number, count: number): Given => {
    return { traffic: { readsPerSecond: count, watches: 1 }, latencies: [{ boundUs, count }] };
  };
  expect(judge(at(50_000, 2), at(1_000, 98)).traffic).toMatchObject({
    readsPerSecond: 100,
    watches: 2,
    latencyP50Us: 1_000,
    latencyP99Us: 50_000,
  });
});

test("a limit on many nodes is one alarm", () => {
  const limited = { limits: [{ resource: "watches", caller: "etcd:web" }] };
  expect(judge(...Array.from({ length: 5 }, () => limited)).alarms).toMatchObject([
    { cause: expect.stringMatching(/watches on eu-1, eu-2, eu-3 and 2 more.*etcd:web$/) },
  ]);
});

test("a store that only a lagging node lists is gone", () => {
  const lagging = { tableVersion: 1, stores: [reportOf("eu-1", {})] };
  const reports = new PlatformReports([
    { node: "eu-1", isSilent: false, reports: lagging },
    { node: "eu-2", isSilent: false, reports: { tableVersion: 2, stores: [] } },
  ]);
  expect(reports.all()).toEqual([]);
});

test("a node without a door or the data does not judge them", () => {
  const report = { ...reportOf("us-1", { data: undefined }), door: undefined };
  expect(judgedKinds(report)).toEqual(["throttled"]);
  expect(ownStoreHealth("us-1", report).alarms).toEqual([]);
});

test("sizes are in the units of a quota", () => {
  expect([0, 1_023, 1_536, 200 * mebi].map(sizeText)).toEqual([
    "0 B",
    "1023 B",
    "1.5 KiB",
    "200 MiB",
  ]);
});

test("a refusal by a quota above the store names that quota, and hides no warning", () => {
  const data = { bytes: 85, quotaBytes: 100 };
  const refused = { data: { ...data, refusingQuotaAbove: "/stores" } };
  expect(judge({ data }, refused).alarms).toMatchObject([
    {
      kind: "full",
      cause: expect.stringContaining("the quota on /stores "),
      remedy: expect.stringContaining("`meridian quota set /stores`"),
    },
    { kind: "nearly-full" },
  ]);
});
