/** `worker.ts`: starts three servers, counts each lone operation, and prints `Counted` as JSON. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster, type Server } from "../../system/support/cluster.ts";
import { until } from "../../system/support/condition.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";
import { flags, loaders } from "../counts/child.ts";
import { type Counted, perOperation, type Total, unsettledStatus } from "./cost.ts";
import { stopTime } from "../still-time.ts";
import { Turns } from "./turns.ts";
import { type Ports, ways } from "./ways.ts";

const warmUps = 3;
const operations = 10;

const scratch = new Scratch("lone");
const firstPort = await claimPorts("servers");

function doorOf(name: string, place: number): { readonly listen: string } {
  return { listen: `127.0.0.1:${firstPort + place * 4 + Number(name.at(-1))}` };
}

function totalFile(name: string): string {
  return join(scratch.path, `${name}.json`);
}

const cluster = await Cluster.start(
  scratch,
  3,
  (name) => ({ doors: { zookeeper: doorOf(name, 0), etcd: doorOf(name, 1) } }),
  {
    launcher: ["sh", "-c", `exec "$0" ${[...flags, ...loaders].join(" ")} "$@"`],
    programOf: () => `${import.meta.dirname}/server.ts`,
    environmentOf: (name) => ({
      LONE_TOTAL: totalFile(name),
      ...(process.env["MERIDIAN_PLANT"] && { MERIDIAN_PLANT: process.env["MERIDIAN_PLANT"] }),
      ...(process.env["MERIDIAN_SOURCES"] && { MERIDIAN_SOURCES: process.env["MERIDIAN_SOURCES"] }),
    }),
  },
);
await (await cluster.client()).close();

/** The leader, if the platform is set up and all servers follow the leader and have its log. */
async function leaderOfAll(): Promise<Server | undefined> {
  const all = await Promise.all(cluster.nodes.map((node) => node.status()));
  const states = new Set(all.map(({ leader, appliedIndex }) => `${leader} ${appliedIndex}`));
  if (states.size > 1 || all.some(({ platform }) => platform === "")) return undefined;
  return cluster.nodes.find(({ name }) => name === all[0]?.leader);
}

const leader = await until("the servers agree", 30_000, leaderOfAll);
const followers = cluster.nodes.filter((node) => node !== leader);
const turns = new Turns(
  leader.pid ?? NaN,
  followers.map(({ pid }) => pid ?? NaN),
);
stopTime();
turns.signal();

// On a starved machine, time may have stopped just as a member had lost its leader.
try {
  await turns.run(ways.SDK(leader.address, "probe"));
  if ((await turns.run(leaderOfAll())) !== leader) throw new Error("the servers disagree");
} catch (error) {
  process.stderr.write(`${String(error)}\n`);
  process.exit(unsettledStatus);
}

const ports: Ports = {
  SDK: leader.address,
  ZooKeeper: doorOf(leader.name, 0).listen,
  etcd: doorOf(leader.name, 1).listen,
};
const counted: Counted = {};
for (const way of Object.keys(ways) as (keyof Ports)[]) {
  const client = await turns.run(ways[way](ports[way], way));
  for (const [what, operation] of Object.entries(client)) {
    for (let done = 0; done < warmUps; done += 1) await turns.run(operation());
    turns.signal();
    for (let done = 0; done < operations; done += 1) await turns.run(operation());
    turns.signal();
    for (const [role, server] of Object.entries({ leader, follower: followers[0] })) {
      const total = JSON.parse(readFileSync(totalFile(server?.name ?? ""), "utf8")) as Total;
      // A link that stalled during the start counts as slow for seconds, and so for good.
      if (total.calls.some(([, name, count]) => name === "mayOvertake" && count > 0)) {
        process.stderr.write("time stopped while a link to a peer counted as slow\n");
        process.exit(unsettledStatus);
      }
      if (total.collections > 0) {
        process.stderr.write("garbage was collected during a count\n");
        process.exit(unsettledStatus);
      }
      counted[`${way} ${what}, ${role}`] = perOperation(total, operations);
    }
  }
}
// Pipe writes are asynchronous: exiting now would truncate output beyond the pipe's buffer.
process.stdout.write(JSON.stringify(counted), () => process.exit(0));
