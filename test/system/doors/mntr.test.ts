/** Reads `mntr` at three voters and an observer, of Meridian and of ZooKeeper, as members die. */
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  askZookeeper,
  java,
  PeerServer,
  zookeeperClassPath,
  zookeeperConfig,
  zookeeperPorts,
} from "@meridian/bench";
import { expect, onTestFinished, test } from "vitest";

import { hasZookeeper } from "../../zookeeper/zookeeper-server.ts";
import { openSession } from "../stores/zookeeper-client.ts";
import { Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

interface Member {
  readonly address: string;
  readonly pid: () => number | undefined;
  readonly start: () => void;
  readonly kill: () => Promise<unknown>;
}
type Figures = Readonly<Record<string, string>>;

const places = [0, 1, 2, 3];
const observerPlace = 3;

function zookeepers(scratch: Scratch, basePort: number): readonly Member[] {
  const { quorum, election } = zookeeperPorts(basePort, observerPlace);
  const settings = {
    "server.4": `127.0.0.1:${quorum}:${election}:observer`,
    "4lw.commands.whitelist": "*",
  };
  return places.map((place) => {
    const data = join(scratch.path, `zookeeper-${place}`);
    mkdirSync(data);
    writeFileSync(`${data}/myid`, `${place + 1}`);
    writeFileSync(`${data}.cfg`, zookeeperConfig({ basePort, place, servers: 3 }, data, settings));
    // A door always serves read-only clients while it has no quorum.
    const flags = ["-Xmx128m", "-XX:TieredStopAtLevel=1", "-Dreadonlymode.enabled=true"];
    const main = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
    const args = [...flags, "-cp", zookeeperClassPath, main, `${data}.cfg`];
    const address = `127.0.0.1:${zookeeperPorts(basePort, place).client}`;
    const it = new PeerServer({
      name: data,
      address,
      data,
      log: `${data}.log`,
      command: java,
      args,
    });
    return { address, pid: () => it.pid, start: () => it.start(), kill: () => it.kill() };
  });
}

function doors(scratch: Scratch, basePort: number): readonly Member[] {
  const cluster = places.map((place) => ({
    node: `local-${place + 1}`,
    region: "local",
    role: place === observerPlace ? "regional-observer" : "regional-voter",
    address: `127.0.0.1:${basePort + place}`,
  }));
  return cluster.map(({ address: listen, ...own }, place) => {
    const address = `127.0.0.1:${basePort + places.length + place}`;
    const config = { ...own, listen, data: own.node, cluster, regions: { local: cluster } };
    const text = JSON.stringify({ ...config, doors: { zookeeper: { listen: address } } });
    const it = new Server(scratch, { name: own.node, address: listen }, text);
    return { address, pid: () => it.pid, start: () => it.start(), kill: () => it.stop("SIGKILL") };
  });
}

async function mntr({ address }: Member): Promise<Figures> {
  const lines = (await askZookeeper(address, "mntr")).matchAll(/^zk_(\w+)\t(.*)$/gm);
  return Object.fromEntries([...lines].map(([, name = "", value = ""]) => [name, value]));
}

/** Waits until one of the members reports these figures, and returns it. */
function reporting(members: readonly Member[], wanted: Record<string, string | number>) {
  return until(JSON.stringify(wanted), 20_000, async () => {
    const all = await Promise.all(members.map(mntr));
    const shown = all.map((figures) =>
      Object.keys(wanted)
        .map((name) => figures[name])
        .join(),
    );
    expect(shown).toContain(Object.values(wanted).join());
    return members[shown.indexOf(Object.values(wanted).join())];
  });
}

const leading = (followers: number, observers: number) => ({
  server_state: "leader",
  learners: followers + observers,
  synced_followers: followers,
  synced_observers: observers,
  pending_syncs: 0,
});

async function checkClientFigures(member: Member): Promise<void> {
  using session = await until("a session", 20_000, () => openSession(member.address));
  const open = [[31, "world", "anyone"]];
  await session.ask("create", "/a", "", open, 0);
  const before = await mntr(member);
  using other = await openSession(member.address);
  await session.ask("create", "/a/b", "12345", open, 0);
  await other.ask("create", "/a/c", "1", open, 1);
  for (const call of ["exists", "getData", "getChildren"] as const)
    await other.ask(call, "/a", true);
  await session.ask("addWatch", "/a/b", 0);
  await session.ask("ping");
  const after = await mntr(member);
  const figure = (name: string): number => Number(after[name]);
  const growth = (name: string): number => figure(name) - Number(before[name]);
  expect.soft(after).toMatchObject({
    version: expect.stringMatching(/^3\.\d+\.\d+-.*, built on /),
    znode_count: "8",
    ephemerals_count: "1",
    global_sessions: "2",
    watch_count: "4",
  });
  expect.soft(growth("approximate_data_size")).toBe("/a/b12345/a/c1".length);
  // A handshake, seven requests and a word. ZooKeeper sends its long answer in several packets.
  expect.soft(growth("packets_received")).toBe(9);
  expect.soft(growth("packets_sent")).toBeGreaterThanOrEqual(9);
  expect.soft(growth("uptime")).toBeGreaterThan(0);
  const latencies = ["min", "avg", "max"].map((it) => figure(`${it}_latency`));
  expect.soft(latencies).toEqual(latencies.toSorted((a, b) => a - b));
  expect.soft(figure("max_latency")).toBeGreaterThan(0);
  const files = readdirSync(`/proc/${member.pid()}/fd`).length;
  expect.soft(figure("open_file_descriptor_count") / files).toBeCloseTo(1, 0);
  expect.soft(figure("max_file_descriptor_count")).toBeGreaterThan(files);
  await reporting([member], { num_alive_connections: 3, outstanding_requests: 0 });
  await other.ask("closeSession");
  const left = { znode_count: 7, ephemerals_count: 0, global_sessions: 1, watch_count: 2 };
  await reporting([member], { ...left, num_alive_connections: 2 });
}

test.for([
  ["ZooKeeper", zookeepers],
  ["a door", doors],
] as const)("mntr of %s follows its members and clients", async ([, create], { skip }) => {
  skip(create === zookeepers && !hasZookeeper, "needs ZooKeeper");
  const scratch = new Scratch("mntr");
  const members = create(scratch, await claimPorts("servers"));
  onTestFinished(async () => {
    await Promise.all(members.map((it) => it.kill()));
    await scratch[Symbol.asyncDispose]();
  });
  for (const member of members) member.start();
  const without = (...dead: Member[]) => members.filter((it) => !dead.includes(it));
  const observer = await reporting(members, { server_state: "observer" });
  const first = await reporting(members, { server_state: "follower", synced_followers: "" });
  await reporting(members, leading(2, 1));

  await first.kill();
  await checkClientFigures(await reporting(without(first), leading(1, 1)));

  const second = await reporting(without(first), { server_state: "follower" });
  await second.kill();
  for (const member of without(first, second)) {
    await reporting([member], { server_state: "read-only", synced_followers: "" });
    expect(await askZookeeper(member.address, "isro")).toBe("ro");
  }

  await observer.kill();
  first.start();
  await reporting(without(second, observer), leading(1, 0));
});
