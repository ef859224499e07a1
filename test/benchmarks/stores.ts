/** Measures thirty stores beside thirty etcd clusters: memory, and latency next to a flood. */
import { type ChildProcess, spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";

import { etcdProgram, findEtcd } from "@meridian/bench";

import { Gateway } from "../system/stores/gateway.ts";
import { etcdctl } from "../system/stores/line-program.ts";
import { StorePlatform, threeNodes } from "../system/stores/store-platform.ts";
import { until } from "../system/support/condition.ts";
import { proportionalBytes } from "../system/support/process-table.ts";
import { claimPorts, Scratch } from "../system/support/scratch.ts";

const count = 30;
const [settleMs, measuredMs, periodMs] = [30_000, 10_000, 20];

/** The addresses of each store or cluster, and the processes behind all of them. */
interface Tenants {
  readonly addresses: readonly (readonly string[])[];
  readonly pids: readonly number[];
}

/** The proportional set size, which counts a page that processes share once. */
function memoryMiB(pids: readonly number[]): number {
  return proportionalBytes(pids.map((pid) => ({ pid }))) / 2 ** 20;
}

/** Puts at a fixed rate, so that a slow answer delays no later request. */
async function p99Ms(gateway: Gateway): Promise<number> {
  const puts = Array.from({ length: measuredMs / periodMs }, async (_, at) => {
    await sleep(at * periodMs);
    const sinceMs = performance.now();
    await gateway.put("/own/key", "x".repeat(256));
    return performance.now() - sinceMs;
  });
  const times = (await Promise.all(puts)).toSorted((a, b) => a - b);
  return times[Math.floor(times.length * 0.99)] ?? NaN;
}

async function measure({ addresses, pids }: Tenants): Promise<Record<string, number>> {
  for (const [address = ""] of addresses) {
    await until(`${address} takes a write`, 60_000, () => new Gateway(address).put("/own/key", ""));
  }
  await sleep(settleMs);
  const idleMiB = memoryMiB(pids);
  const [flooded = [], [quiet = ""] = []] = addresses;
  const neighbour = new Gateway(quiet);
  // The first turn warms the servers up.
  const quietMs = await p99Ms(neighbour).then(() => p99Ms(neighbour));
  using flood = etcdctl(flooded.join(), "check", "perf", "--load=l");
  await sleep(3_000);
  const floodedMs = await p99Ms(neighbour);
  const { count: keys } = await new Gateway(flooded[0] ?? "").must("kv/range", {
    key: "AA==",
    range_end: "AA==",
    count_only: true,
  });
  if (Number(keys) < 1_000) throw new Error(`there was no flood: ${flood.output}`);
  return { idleMiB, quietMs, floodedMs, floodKeys: Number(keys) };
}

async function ofStores(): Promise<Record<string, number>> {
  const regions = Object.keys(threeNodes.processes);
  await using platform = await StorePlatform.start(threeNodes);
  const pids = regions.map((region) => platform.pidOf(region));
  await sleep(settleMs);
  const [emptyMiB, addresses] = [memoryMiB(pids), [] as string[][]];
  for (let at = 0; at < count; at += 1) {
    const doorAt = await platform.create(`team-${at}`, "etcd");
    addresses.push(regions.map((region) => doorAt(`${region}-global-1`)));
  }
  return { emptyMiB, ...(await measure({ addresses, pids })) };
}

async function ofEtcds(): Promise<Record<string, number>> {
  await using scratch = new Scratch("etcds");
  const base = await claimPorts("platform");
  const children: ChildProcess[] = [];
  const addresses = Array.from({ length: count }, (_, team) => {
    const ports = [0, 2, 4].map((offset) => base + 6 * team + offset);
    const peerOf = (port: number): string => `http://127.0.0.1:${port + 1}`;
    return ports.map((port) => {
      const flags = [
        `--name=${port}`,
        `--data-dir=${scratch.path}/${port}`,
        `--initial-cluster=${ports.map((it) => `${it}=${peerOf(it)}`).join()}`,
        ...["listen", "advertise"].map((it) => `--${it}-client-urls=http://127.0.0.1:${port}`),
        ...["listen", "initial-advertise"].map((it) => `--${it}-peer-urls=${peerOf(port)}`),
      ];
      children.push(spawn(etcdProgram(), flags, { stdio: "ignore" }));
      return `127.0.0.1:${port}`;
    });
  });
  return await measure({ addresses, pids: children.map(({ pid = NaN }) => pid) });
}

console.log(`Node ${process.version}, etcd ${JSON.stringify(findEtcd(etcdProgram()))}`);
console.table({ stores: await ofStores(), etcd: await ofEtcds() });
