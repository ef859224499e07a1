/** Three members of Meridian, etcd or ZooKeeper, with default settings, behind one interface. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  etcdArguments,
  etcdPorts,
  etcdProgram,
  java,
  PeerServer,
  zookeeperArguments,
  zookeeperConfig,
  zookeeperPorts,
} from "@meridian/bench";

import { StorePlatform, threeNodes } from "../../system/stores/store-platform.ts";
import { until } from "../../system/support/condition.ts";
import { meridianOk } from "../../system/support/program.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";
import { EtcdClient } from "./etcd-client.ts";

export type Member = Pick<PeerServer, "pid" | "data" | "start" | "restart" | "kill">;

export interface Cluster extends AsyncDisposable {
  readonly members: readonly Member[];
  /** The nodes of other homes. */
  readonly others?: readonly Member[];
  /** Runs `meridian`, and throws if it fails. */
  command?(...args: readonly string[]): Promise<unknown>;
  readonly directory: string;
  /** Creates a store, and returns its address at each member. A peer has one key space for all. */
  store(name: string, protocol: string): Promise<readonly string[]>;
  /** Kills a member and deletes its data. Its next start is that of its successor. */
  wipe(at: number): Promise<void>;
}

async function erase(member: Member | undefined, part = ""): Promise<void> {
  if (member === undefined) throw new Error("there is no such member");
  await member.kill();
  rmSync(join(member.data, part), { recursive: true, maxRetries: 5 });
}

const layouts = {
  /** Its small history is full within minutes, so that further growth shows. */
  one: {
    regions: { eu: { voters: 1 } },
    processes: { eu: ["eu-1"] },
    limits: { historyBytes: 64 * 2 ** 20 },
  },
  three: threeNodes,
  /** The group `other` has one voter. */
  twoHomes: {
    ...threeNodes,
    groups: { other: { primary: { region: "us", voters: 1 } } },
    processes: { ...threeNodes.processes, other: ["us-other-1"] },
  },
};

export async function meridianCluster(layout: keyof typeof layouts = "three"): Promise<Cluster> {
  const platform = await StorePlatform.start(layouts[layout]);
  const processes: Readonly<Record<string, readonly string[]>> = layouts[layout].processes;
  const [names, directory] = [Object.keys(processes), platform.scratch.path];
  const members = names.map((name) => ({
    get pid() {
      return platform.pidOf(name);
    },
    data: join(directory, String(processes[name])),
    start: () => platform.run(name),
    restart: () => platform.stop(name, "SIGTERM").then(() => platform.run(name)),
    kill: () => platform.stop(name),
  }));
  return {
    members: members.slice(0, 3),
    others: members.slice(3),
    command(...args) {
      const environment = { MERIDIAN_ENDPOINTS: platform.endpoints.join() };
      return meridianOk(args, { environment, deadlineMs: 3_600_000 });
    },
    directory,
    async store(name, protocol) {
      const doorAt = await platform.create(name, protocol);
      return names.slice(0, 3).map((it) => doorAt(String(processes[it])));
    },
    wipe: (at) => erase(members[at]),
    [Symbol.asyncDispose]: () => platform[Symbol.asyncDispose](),
  };
}

type Place = Parameters<typeof zookeeperConfig>[0];

async function peers(
  command: string,
  prepare: (place: Place, data: string) => { port: number; args: readonly string[] },
) {
  const [scratch, basePort] = [new Scratch("size"), await claimPorts("servers")];
  const members = [0, 1, 2].map((place) => {
    const data = join(scratch.path, String(place));
    mkdirSync(data, { mode: 0o700 });
    const { port, args } = prepare({ basePort, place, servers: 3 }, data);
    const address = `127.0.0.1:${port}`;
    return new PeerServer({ name: address, address, data, log: `${data}.log`, command, args });
  });
  for (const member of members) member.start();
  return {
    members,
    basePort,
    directory: scratch.path,
    store: async () => members.map(({ address }) => address),
    [Symbol.asyncDispose]: () => scratch[Symbol.asyncDispose](),
  };
}

export async function etcdCluster(): Promise<Cluster> {
  const lines: string[][] = [];
  const cluster = await peers(etcdProgram(), (place, data) => {
    const args = (lines[place.place] = [...etcdArguments(place, data)]);
    return { port: etcdPorts(place.basePort, place.place).client, args };
  });
  const { members, basePort } = cluster;
  const wipe = async (at: number): Promise<void> => {
    using own = new EtcdClient(members[at]?.address ?? "");
    using other = new EtcdClient(members.at(at - 1)?.address ?? "");
    const { id } = await own.status();
    await erase(members[at], "member");
    const peerURLs = [`http://127.0.0.1:${etcdPorts(basePort, at).peer}`];
    await until("it is removed", 30_000, () => other.call("Cluster/MemberRemove", { ID: id }));
    await until("it is added", 30_000, () => other.call("Cluster/MemberAdd", { peerURLs }));
    lines[at]?.push("--initial-cluster-state=existing");
  };
  return { ...cluster, wipe };
}

export async function zookeeperCluster(): Promise<Cluster> {
  const cluster = await peers(java, (place, data) => {
    writeFileSync(join(data, "myid"), `${place.place + 1}\n`);
    writeFileSync(join(data, "zoo.cfg"), zookeeperConfig(place, data));
    return {
      port: zookeeperPorts(place.basePort, place.place).client,
      args: zookeeperArguments(data),
    };
  });
  return { ...cluster, wipe: (at) => erase(cluster.members[at], "version-2") };
}
