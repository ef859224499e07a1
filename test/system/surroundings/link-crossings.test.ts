/**
 * Counts the links that an operation crosses one after another, at Meridian and at its peers.
 *
 * Every link holds each packet for the same time, so an operation that ends within n + 1 such times
 * has crossed at most n links. A busy machine can only raise that bound, so the lowest one counts.
 */
import { setTimeout as sleep } from "node:timers/promises";
import {
  type Column,
  etcdDeployment,
  eventDelaysMs,
  meridianDeployment,
  missingForRegions,
  PacketNetwork,
  regionSites,
  Testbed,
  zookeeperDeployment,
} from "@meridian/bench";
import { expect, test } from "vitest";

import { printFigure } from "../support/figures.ts";
import { program } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";

// Every server and every loader listens for the exit of this process.
process.setMaxListeners(50);

const linkMs = 100;
const [triesAtOnce, roundsMax] = [2, 8];

/** East has the leader, europe a follower, and asia no voter. A watch's write is sent in east. */
const cases = [
  ...(["east", "europe", "asia"] as const).flatMap((site) => {
    return (["write", "read", "stale-read", "lock"] as const).map((kind) => ({ kind, site }));
  }),
  ...(["europe", "asia"] as const).map((site) => ({ kind: "watch" as const, site })),
];
type Case = (typeof cases)[number];
type Crossings = Readonly<Record<string, number>>;

const nameOf = ({ kind, site }: Case): string => `${kind} from ${site}`;

/** What a stretched cluster needs. A write goes to the leader, to a follower, and back. */
function peerCrossings(peer: "etcd" | "zookeeper"): Crossings {
  const of = ({ kind, site }: Case): number => {
    const write = site === "east" ? 2 : 4;
    if (kind === "watch") return 3;
    if (kind === "write" || kind === "lock") return kind === "lock" ? 2 * write : write;
    if (peer === "zookeeper") return 0;
    return kind === "read" ? write : 2 * Number(site === "asia");
  };
  return Object.fromEntries(cases.map((it) => [nameOf(it), of(it)]));
}

const [etcd, zookeeper] = [peerCrossings("etcd"), peerCrossings("zookeeper")];
/** Europe's voter and the leader are a quorum, and Meridian waits for no other. */
const direct = { "write from europe": 2, "lock from europe": 4, "watch from europe": 1 };
const mirrored = { ...etcd, ...direct, "read from europe": 2, "stale-read from asia": 0 };

/** Counts each case until it has no more than the expected crossings, or has had its rounds. */
async function count(testbed: Testbed, column: Column, expected: Crossings): Promise<Crossings> {
  const measure = async ({ kind, site }: Case): Promise<readonly number[]> => {
    if (kind === "watch") {
      // The previous case's last write may still be on its way here, and would pass for an event.
      await sleep(4 * linkMs);
      return await eventDelaysMs(testbed, column, site, triesAtOnce);
    }
    const task = { kind: "each", operation: kind, count: triesAtOnce } as const;
    return (await testbed.run(column, site, task)).timesMs ?? [];
  };
  const found: Record<string, number> = {};
  for (const each of cases) {
    const name = nameOf(each);
    let least = Infinity;
    for (let round = 0; round < roundsMax && least > expected[name]!; round += 1) {
      least = Math.min(least, ...(await measure(each)).map((ms) => Math.floor(ms / linkMs)));
    }
    found[name] = least;
  }
  return found;
}

test.for([
  { system: "etcd", deploy: etcdDeployment, columns: { etcd } },
  { system: "ZooKeeper", deploy: zookeeperDeployment, columns: { zookeeper } },
  {
    system: "Meridian",
    deploy: (ground: Parameters<typeof meridianDeployment>[0]) =>
      meridianDeployment(ground, "global"),
    columns: {
      "zookeeper-door": { ...zookeeper, ...direct },
      "etcd-door": mirrored,
      sdk: mirrored,
      plain: mirrored,
    },
  },
])("$system crosses as many links as the distance needs", { timeout: 600_000 }, async (it, on) => {
  const columns = Object.entries(it.columns) as [Column, Crossings][];
  const missing = missingForRegions(columns.map(([column]) => column));
  on.skip(missing.length > 0, `this machine lacks something: ${missing.join("; ")}`);
  await using scratch = new Scratch("link-crossings");
  await using network = await PacketNetwork.start(regionSites);
  const options = { directory: scratch.path, program, signal: on.signal };
  await using testbed = new Testbed(network, it.deploy, options);
  await testbed.start();
  await testbed.shape(0, linkMs);
  for (const [column, expected] of columns) {
    await testbed.untilLed();
    const found = await count(testbed, column, expected);
    printFigure(column, cases.map((each) => found[nameOf(each)]).join(" "));
    expect.soft(found, column).toEqual(expected);
  }
});
