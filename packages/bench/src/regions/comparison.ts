import { shell } from "@meridian/tree";

import { machine } from "../comparison/machine.ts";
import { etcdProgram, findEtcd } from "../peers/etcd-program.ts";
import { findZookeeper } from "../peers/zookeeper-programs.ts";
import { type Installation, type PeerName, peerNames } from "../system.ts";
import { PacketNetwork, whyNoPacketNetwork } from "../wan/packet-network.ts";
import { calledFromAfar, type Column, type Deployment, type Ground } from "./deployment.ts";
import { sites } from "./geography.ts";
import { columnsOf, type Durations, failureOf, measureRow, rehearse } from "./measurement.ts";
import { farDeployment, meridianDeployment, tierDeployment } from "./meridian-deployment.ts";
import { etcdDeployment, zookeeperDeployment } from "./peer-deployments.ts";
import { type Cell, cellText, type RegionReport } from "./report.ts";
import type { Layout, RegionRow } from "./rows.ts";
import { Testbed, type TestbedOptions } from "./testbed.ts";

/** Options for `compareRegions`. */
export interface RegionOptions extends TestbedOptions, Durations {
  readonly rows: readonly RegionRow[];
  readonly columns: readonly Column[];
  /** Meridian's version. */
  readonly version: string;
  /** Receives lines of progress. */
  readonly say: (line: string) => void;
}

/** Every server and every loader listens for the exit of this process. */
const exitListenersMax = 50;

/** A deployment, and the part of the table that it fills. */
interface Part {
  readonly title: string;
  readonly deploy: (ground: Ground) => Deployment;
  readonly columns: readonly Column[];
  readonly rows: readonly RegionRow[];
}

/**
 * Measures the rows on one deployment after another. A measurement that fails becomes a cell with
 * its cause. If the signal is aborted, the report has the cells so far.
 */
export async function compareRegions(options: RegionOptions): Promise<RegionReport> {
  const { signal, say } = options;
  const origin = beginReport(options);
  const rows = options.rows.map(({ name, title, from, statistic, distanceMs }) => {
    const cells: Partial<Record<Column, Cell>> = {};
    return { name, title, from, unit: statistic === "rate" ? "op/s" : "ms", distanceMs, cells };
  });
  const parts = partsOf(options);
  const total = parts.flatMap((it) => it.rows.flatMap((row) => columnsOf(row, it.columns))).length;
  let done = 0;
  const record = (measured: RegionRow, column: Column, cell: Cell): void => {
    const { name } = measured;
    if (columnsOf(measured, [column]).length === 0) return;
    const row = rows.find((each) => each.name === name);
    // An interruption ends the processes, which is no failure of theirs.
    if (row === undefined || column in row.cells || signal.aborted) return;
    row.cells[column] = cell;
    done += 1;
    const detail = "failure" in cell ? `(${cell.failure})` : row.unit;
    say(`${done}/${total} ${name}, ${column}: ${cellText(cell)} ${detail}`);
  };
  for (const part of parts) {
    if (signal.aborted) break;
    await measurePart(part, options, record).catch((error: unknown) => {
      for (const row of part.rows)
        for (const column of part.columns) record(row, column, failureOf(error));
    });
  }
  return { ...origin, rows, ...(signal.aborted && { interrupted: true }) };
}

/** Prepares this process for a comparison, and returns all of its report but the rows. */
export function beginReport(options: Omit<RegionOptions, "rows">): Omit<RegionReport, "rows"> {
  const { columns, seconds, version } = options;
  const versions: Record<string, string> = { node: process.versions.node, meridian: version };
  for (const [peer, found] of peersOf(columns)) if (found.installed) versions[peer] = found.version;
  process.setMaxListeners(Math.max(process.getMaxListeners(), exitListenersMax));
  const date = new Date().toISOString();
  return { machine: machine(), date, rounds: 1, seconds, versions, columns };
}

/** Lists what this machine lacks to measure the columns, each with its remedy. */
export function missingForRegions(columns: readonly Column[]): readonly string[] {
  const network = whyNoPacketNetwork();
  const peers = peersOf(columns).flatMap(([peer, found]) =>
    found.installed ? [] : `${found.reason}, or leave ${peer} out of --systems`,
  );
  return network === undefined ? peers : [shell`--regions ${network}`, ...peers];
}

function peersOf(columns: readonly Column[]): readonly (readonly [PeerName, Installation])[] {
  const chosen = peerNames.filter((peer) =>
    columns.some((it) => it === peer || it === `${peer}-short`),
  );
  return chosen.map((peer) => [peer, peer === "etcd" ? findEtcd(etcdProgram()) : findZookeeper()]);
}

function partsOf({ rows, columns }: RegionOptions): readonly Part[] {
  const part = (
    title: string,
    deploy: Part["deploy"],
    own: readonly Column[],
    layout: Layout = "global",
  ): Part => ({
    title,
    deploy,
    columns: columns.filter((column) => own.includes(column)),
    rows: rows.filter((row) => row.layout === layout && columnsOf(row, own).length > 0),
  });
  const meridian: readonly Column[] = ["zookeeper-door", "etcd-door", "sdk", "plain"];
  return [
    part("Meridian", (ground) => meridianDeployment(ground, "global"), meridian),
    part("ZooKeeper", zookeeperDeployment, ["zookeeper"]),
    part("etcd", etcdDeployment, ["etcd"]),
    part(
      "Meridian with a group",
      (ground) => meridianDeployment(ground, "group"),
      meridian,
      "group",
    ),
    // ZooKeeper's reads are not linearizable.
    part(
      "Meridian with local reads",
      (ground) => meridianDeployment(ground, "local"),
      meridian.slice(1),
      "local",
    ),
    part("etcd beside local reads", etcdDeployment, ["etcd"], "local"),
    part(
      "Meridian on three nodes",
      (ground) => tierDeployment(ground, { voters: 1, hasWitness: false }),
      meridian,
      "three",
    ),
    part("ZooKeeper beside three nodes", zookeeperDeployment, ["zookeeper"], "three"),
    part("etcd beside three nodes", etcdDeployment, ["etcd"], "three"),
    part("Meridian for a distant client", farDeployment, meridian, "far"),
    part(
      "a distant ZooKeeper",
      (it) => calledFromAfar(zookeeperDeployment(it)),
      ["zookeeper"],
      "far",
    ),
    part("a distant etcd", (it) => calledFromAfar(etcdDeployment(it)), ["etcd"], "far"),
  ].filter((each) => each.columns.length > 0 && each.rows.length > 0);
}

/** Each part has a network of its own, so no cut and no remembered TCP window outlasts it. */
async function measurePart(
  { title, deploy, columns, rows }: Part,
  options: RegionOptions,
  record: (row: RegionRow, column: Column, cell: Cell) => void,
): Promise<void> {
  const { signal, say } = options;
  say(`starting ${title}`);
  await using network = await PacketNetwork.start(sites);
  await using testbed = new Testbed(network, deploy, options);
  await testbed.start();
  const ready: Column[] = [];
  for (const column of columns) {
    signal.throwIfAborted();
    say(`warming up ${column}`);
    try {
      await rehearse(testbed, rows, column, 2 * options.warmUpSeconds);
      ready.push(column);
    } catch (error) {
      for (const row of rows) record(row, column, failureOf(error));
    }
  }
  const turn = { ...options, scheduled: new Map() };
  for (const row of rows) {
    signal.throwIfAborted();
    await measureRow(testbed, row, ready, turn, (column, cell) => record(row, column, cell));
  }
}
