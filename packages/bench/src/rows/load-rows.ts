import type { Row } from "../row.ts";
import { peerNames, serviceNames } from "../system.ts";
import { byFloor, byMargins } from "./goal.ts";
import { latencyRows } from "./latency-rows.ts";
import { quietRow } from "./quiet-row.ts";
import { doorRow, loneWrite, type Rate, rateRow, workloadOf } from "./rate-rows.ts";

const ahead = { zookeeper: 1.2, etcd: 1.2 };

/** Loads in which each client waits for one operation at a time, as most applications do. */
const unpipelined: readonly Rate[] = [
  // This load runs first, while there are no clusters that could use the server's core.
  {
    name: "solo-write-1x1",
    title: "lone writes, one server, own core",
    margins: ahead,
    load: loneWrite,
    hasFloor: true,
    isSolo: true,
  },
  {
    name: "write-1x1",
    title: "one client, one write at a time",
    margins: ahead,
    goals: [byFloor(1.5)],
    load: loneWrite,
    hasFloor: true,
  },
  {
    name: "write-1x16",
    title: "16 clients, one write each",
    margins: ahead,
    load: { kind: "write", connections: 16, outstanding: 16 },
    hasFloor: true,
  },
  {
    name: "lock",
    title: "a lock handed on between four clients",
    margins: ahead,
    load: { kind: "lock", connections: 4, outstanding: 4 },
  },
];

const loneRead = {
  name: "read-1x1",
  title: "one client, one read at a time",
  margins: { zookeeper: 3, etcd: 1.5 },
};
const writes = { kind: "write", connections: 10, outstanding: 1_000 } as const;
const reads = { ...writes, kind: "read" } as const;
const strictReads = { ...writes, kind: "strict-read" } as const;
const level = { zookeeper: 1, etcd: 1 };

const fanOutRow: Row = {
  name: "fan-out",
  title: "1 change to 10,000 watchers",
  unit: "ms",
  better: "lower",
  ...byMargins({ zookeeper: 1.5, etcd: 1 }),
  systems: serviceNames,
  // Opening the sessions is slow, and each turn already reports the median of ten changes.
  roundsMax: 3,
  async measure(stage) {
    const load = workloadOf(stage, { kind: "fan-out", connections: 100, outstanding: 1 });
    const workload = { ...load, watchers: 10_000, changes: 10 };
    const loaded = await stage.load(await stage.cluster(), workload);
    return { value: loaded.latencyUs.p50 / 1_000, details: { ...loaded } };
  },
};

/**
 * Rows that run on the shared clusters. Reads through a door use the peer's default consistency.
 */
export const loadRows: readonly Row[] = [
  ...unpipelined.flatMap((rate) => [
    rateRow(rate),
    doorRow("zookeeper", rate),
    doorRow("etcd", rate),
  ]),
  doorRow("zookeeper", { ...loneRead, load: { ...reads, connections: 1, outstanding: 1 } }),
  doorRow("etcd", { ...loneRead, load: { ...strictReads, connections: 1, outstanding: 1 } }),
  rateRow({
    name: "write-1000x1",
    title: "writes, 1,000 outstanding, 1 connection",
    margins: { zookeeper: 5, etcd: 2.5 },
    load: { ...writes, connections: 1 },
  }),
  rateRow({
    name: "write-1000x10",
    title: "writes, 1,000 outstanding, 10 connections",
    margins: { zookeeper: 4, etcd: 2.5 },
    load: writes,
  }),
  ...peerNames.map((door) =>
    doorRow(door, {
      name: "write",
      title: "writes, 1,000 outstanding",
      margins: level,
      load: writes,
    }),
  ),
  rateRow({
    name: "write-1x500",
    title: "writes, 500 connections × 1 outstanding",
    margins: { zookeeper: 1.5, etcd: 1.5 },
    load: { kind: "write", connections: 500, outstanding: 500 },
  }),
  rateRow({
    name: "read-1000x1",
    title: "reads at a replica, 1,000 outstanding, 1 connection",
    margins: { zookeeper: 12, etcd: 12 },
    load: { ...reads, connections: 1 },
  }),
  rateRow({
    name: "read-1000x10",
    title: "reads at a replica, 1,000 outstanding, 10 connections",
    margins: { zookeeper: 12, etcd: 12 },
    load: reads,
  }),
  doorRow("zookeeper", {
    name: "read",
    title: "reads, 1,000 outstanding",
    margins: level,
    load: reads,
  }),
  rateRow({
    name: "strict-read-1000x10",
    title: "strict reads, 1,000 outstanding, 10 connections",
    margins: { zookeeper: 16, etcd: 8 },
    load: strictReads,
  }),
  doorRow("etcd", {
    name: "read",
    title: "strict reads, 1,000 outstanding",
    margins: level,
    load: strictReads,
  }),
  ...latencyRows,
  quietRow,
  // These two rows run last, because their large values and expiring sessions would skew others.
  rateRow({
    name: "write-large",
    title: "writes of 100 KiB, 20 outstanding, 10 connections",
    margins: ahead,
    // The values are the size of configurations or certificates. Few keys are used, to save memory.
    load: { kind: "write", connections: 10, outstanding: 20, valueBytes: 100 * 1024, keys: 100 },
    length: 2,
  }),
  fanOutRow,
];
