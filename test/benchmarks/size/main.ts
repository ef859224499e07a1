/** Measures large stores beside etcd and ZooKeeper; see docs/benchmarks/size.md. */
import { parseArgs } from "node:util";
import { tableOf } from "@meridian/bench";

import { type Cluster, etcdCluster, meridianCluster, zookeeperCluster } from "./clusters.ts";
import { measureHour } from "./hour.ts";
import { measureKubernetes, type Size } from "./kubernetes.ts";
import { Sheet } from "./sheet.ts";
import { measureZnodes } from "./znodes.ts";

interface Case {
  readonly layout?: Parameters<typeof meridianCluster>[0];
  readonly peer: Readonly<Record<string, () => Promise<Cluster>>>;
  readonly measure: (cluster: Cluster, sheet: Sheet) => Promise<void>;
}

const kubernetes = (size: Size): Case => ({
  peer: { etcd: etcdCluster },
  measure: (cluster, sheet) => measureKubernetes(cluster, sheet, size),
});

const cases: Readonly<Record<string, Case>> = {
  tenth: kubernetes({ stores: 1, count: 15_000, seconds: 30 }),
  full: kubernetes({ stores: 1, count: 150_000, seconds: 90 }),
  five: { ...kubernetes({ stores: 5, count: 150_000, seconds: 90 }), layout: "twoHomes" },
  hour: { layout: "one", peer: {}, measure: measureHour },
  znodes: {
    peer: { zookeeper: zookeeperCluster },
    measure: (cluster, sheet) => measureZnodes(cluster, sheet, 1_000_000),
  },
};

const systemTitles: Readonly<Record<string, string>> = {
  meridian: "Meridian",
  zookeeper: "ZooKeeper",
};

const options = { only: { type: "string" } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const chosen = cases[positionals[0] ?? "tenth"];
const systems = Object.entries({
  meridian: () => meridianCluster(chosen?.layout),
  ...chosen?.peer,
}).filter(([name]) => name === (values.only ?? name));
if (chosen === undefined || systems.length === 0) {
  console.error(`usage: [${Object.keys(cases).join("|")}] [--only meridian|etcd|zookeeper]`);
  process.exit(2);
}

const sheets: Sheet[] = [];
let hasFailed = false;
for (const [name, start] of systems) {
  console.error(name);
  await using cluster = await start();
  const sheet = new Sheet(cluster);
  sheets.push(sheet);
  await chosen.measure(cluster, sheet).catch((error: unknown) => {
    sheet.faults.push(String(error));
    hasFailed = true;
  });
  // A peer's failed calls are one of its figures.
  if (name === "meridian" && sheet.faults.length > 0) hasFailed = true;
  sheet.note("failed calls and wrong answers", sheet.faults.length);
  for (const fault of sheet.faults.slice(-5)) console.error(`  ${fault}`);
}
const titles = new Set(sheets.flatMap(({ rows }) => [...rows.keys()]));
const head = ["", ...systems.map(([name]) => systemTitles[name] ?? name)];
const lines = [...titles].map((it) => [it, ...sheets.map(({ rows }) => rows.get(it) ?? "")]);
console.log(tableOf([head, ...lines]));
process.exit(hasFailed ? 1 : 0);
