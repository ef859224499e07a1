/** Regions whose data also lies in a real etcd or ZooKeeper. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { connect } from "@meridian/client";
import { systemAt } from "@meridian/connectors";
import { expect, test } from "vitest";

import { hasZookeeper, ZookeeperServer } from "../../zookeeper/zookeeper-server.ts";
import { until } from "../support/condition.ts";
import { succeeds } from "../support/installed.ts";
import { killNow, processesNaming } from "../support/process-table.ts";
import { meridian } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { consulInstallation, hasConsul, startConsul } from "./real-consul.ts";
import { callEtcd, etcdReleases, EtcdWriters, startEtcd } from "./real-etcd.ts";

const hasEtcd = succeeds("etcd", "--version");
const root = "/regions/us-west/app";

function backendAt(address: string) {
  return systemAt(address, root, () => Promise.resolve({}));
}

const systems = [
  ...etcdReleases.map(({ program, ...release }) => ({
    ...release,
    start: async (scratch: Scratch) => `etcd://${await startEtcd(scratch, { program })}/app/`,
    top: `${root}/app`,
  })),
  {
    name: "Consul",
    isThere: hasConsul,
    remedy: consulInstallation,
    start: async (scratch: Scratch) => `consul://${await startConsul(scratch)}/app/`,
    top: `${root}/app`,
  },
  {
    name: "ZooKeeper",
    isThere: hasZookeeper,
    remedy: "apt-get install zookeeper",
    start: async (scratch: Scratch) => {
      const { address } = await ZookeeperServer.start(scratch, { isDurable: false });
      return `zookeeper://${address}/app`;
    },
    top: root,
  },
];

test.for(systems)("$name does what a region needs", async ({ top, ...each }, context) => {
  context.skip(!each.isThere, `needs ${each.name}: ${each.remedy}`);
  await using scratch = new Scratch("backend");
  const system = backendAt(await each.start(scratch));
  const told: string[] = [];
  const listener = { onChanged: (path: string) => void told.push(path), onLost: () => undefined };
  const connection = await system.connect(listener);
  const text = (value: string): Buffer => Buffer.from(value);
  const note = { cluster: "us-west", incarnation: 1, term: 1, index: 7 };
  expect(await connection.readNote()).toBeUndefined();
  const put = { kind: "put", path: `${top}/a/b`, data: text("1") } as const;
  expect(await connection.write([put, { ...put, path: `${top}/ü` }], note)).toBe(true);
  const gone = { kind: "delete", path: `${top}/ü` } as const;
  expect(await connection.write([{ ...put, data: text("2") }, gone], note)).toBe(true);
  const [found, nothing] = await connection.read([put.path, gone.path]);
  expect(found?.data.toString()).toBe("2");
  expect(nothing).toBeUndefined();

  const second = await system.connect({ ...listener, onChanged: () => undefined });
  const stored = await second.readNote();
  expect(stored?.note).toMatchObject(note);
  expect(stored?.revision).toBe(found?.revision);
  const all: string[] = [];
  for await (const nodes of second.readAll()) all.push(...nodes.map(({ path }) => path));
  expect(all).toContain(put.path);
  expect(all.every((path) => system.holds(path))).toBe(true);
  // Own writes may be told too, and nothing else.
  expect([put.path, gone.path]).toEqual(expect.arrayContaining(told));
  const wide = Array.from({ length: system.nodesMax }, (_, place) => {
    return { ...put, path: `${top}/wide/${place}` };
  });
  expect(await second.write(wide, { ...note, term: 2 })).toBe(true);
  await until("all changes of others are told", 5_000, () => {
    return wide.every(({ path }) => told.includes(path)) || undefined;
  });
  const longest = { ...put, data: Buffer.alloc(system.dataBytesMax, 1) };
  const seen = Array.from({ length: 300 }, (_, place) => `${place}`.padStart(11, "x"));
  expect(await second.write([longest], { ...note, seen, refused: seen.slice(100) })).toBe(true);
  // The first one is shut out from now on.
  await expect(connection.write([put], note)).rejects.toThrow("another process writes there");
  connection.close();
  second.close();
});

test("a key of etcd keeps its lease when its value is written here", async (context) => {
  context.skip(!hasEtcd, "needs etcd: apt-get install etcd-server");
  await using scratch = new Scratch("backend-lease");
  const address = await startEtcd(scratch);
  const [key, value] = ["/app/a", "1"].map((text) => Buffer.from(text).toString("base64"));
  await callEtcd(address, "lease/grant", { TTL: 60, ID: 7 });
  await callEtcd(address, "kv/put", { key, value, lease: 7 });
  const system = backendAt(`etcd://${address}/app/`);
  const connection = await system.connect({ onChanged: () => undefined, onLost: () => undefined });
  const puts = ["a", "b"].map((name) => {
    return { kind: "put", path: `${root}/app/${name}`, data: Buffer.from("2") } as const;
  });
  await connection.readNote();
  await connection.write(puts, { cluster: "us-west", incarnation: 1, term: 1, index: 7 });
  connection.close();
  const { kvs } = (await callEtcd(address, "kv/range", { key })) as { kvs: readonly object[] };
  expect(kvs).toMatchObject([{ lease: "7", value: Buffer.from("2").toString("base64") }]);
  await callEtcd(address, "lease/revoke", { ID: 7 });
  expect(await callEtcd(address, "kv/range", { key })).not.toHaveProperty("kvs");
});

test("both sides are written to while leaders are lost", async (context) => {
  context.skip(!hasEtcd, "needs etcd: apt-get install etcd-server");
  await using scratch = new Scratch("backend-load");
  const etcd = await startEtcd(scratch);
  await using load = new EtcdWriters(etcd, 2);
  await load.more(50);
  const base = await claimPorts("platform");
  const region = { region: "us-west", role: "regional-voter" };
  const cluster = [0, 1, 2].map((place) => {
    return { ...region, node: `n${place}`, address: `127.0.0.1:${base + place}` };
  });
  const endpoints = cluster.map(({ address }) => address);
  const backend = { address: `etcd://${etcd}` };
  const start = ({ node, address }: { readonly node: string; readonly address: string }) => {
    const file = join(scratch.path, `${node}.json`);
    const place = { node, listen: address, data: join(scratch.path, node) };
    writeFileSync(file, JSON.stringify({ ...region, ...place, cluster, backend }));
    return new RunningCommand(["server", "--config", file], {});
  };
  const nodes = new Map(cluster.map((member) => [member.node, start(member)]));
  const environment = { MERIDIAN_ENDPOINTS: endpoints.join(",") };
  const backends = async () => {
    const { stdout } = await meridian(["backends", "check", "-o", "json"], { environment });
    const { backends: found } = JSON.parse(stdout) as { readonly backends: readonly State[] };
    return found.find(({ state }) => state === "connected");
  };
  await until("the region is connected", 30_000, backends);
  await using client = await connect({ region: "us-west", endpoints });
  const written = new Map<string, string>();
  let isOver = false;
  const writing = (async () => {
    for (let number = 0; !isOver; number += 1) {
      const key = `/own/${number % 40}`;
      const path = `/regions/us-west/etcd${key}`;
      if (number < 40) await client.create(path, `${number}`, { parents: true });
      else await client.set(path, `${number}`);
      written.set(key, `${number}`);
    }
  })();
  for (let round = 0; round < 2; round += 1) {
    await load.more(200);
    const { stdout } = await meridian(["status", "-o", "json"], { environment });
    const { clusters } = JSON.parse(stdout) as { readonly clusters: Clusters };
    const leader = cluster.find(({ node }) => node === clusters["us-west"]?.leader);
    if (leader === undefined) continue;
    nodes.get(leader.node)?.signal("SIGKILL");
    await load.more(200);
    nodes.set(leader.node, start(leader));
  }
  isOver = true;
  await writing;
  await load[Symbol.asyncDispose]();
  expect(written.size).toBe(40);
  const expected = new Map([...load.acknowledged, ...written]);
  const keys = [...expected.keys()].sort();
  const own = [...(await valuesAt(etcd, "/own/")), ...(await valuesAt(etcd, "/load/"))];
  expect(new Map(own)).toEqual(expected);
  await until("the region has the same", 10_000, async () => {
    const found = await Promise.all(keys.map((key) => client.get(`/regions/us-west/etcd${key}`)));
    const texts = found.map((node) => node && Buffer.from(node.data).toString());
    return keys.every((key, place) => texts[place] === expected.get(key)) || undefined;
  });
  expect(await backends()).toMatchObject({ waiting: 0, kept: [] });
});

test("a ZooKeeper takes the place of an etcd that is lost", async (context) => {
  context.skip(!hasEtcd || !hasZookeeper, "needs etcd and ZooKeeper");
  await using scratch = new Scratch("backend-incident");
  const etcd = await startEtcd(scratch);
  await using zookeeper = await ZookeeperServer.start(scratch, { isDurable: false });
  const address = `127.0.0.1:${await claimPorts("platform")}`;
  const place = { region: "us-west", role: "regional-voter", node: "n0" };
  const backend = [`etcd://${etcd}`, `zookeeper://${zookeeper.address}/app`].map((system) => {
    return { address: system, root };
  });
  const file = join(scratch.path, "node.json");
  const data = join(scratch.path, "n0");
  const config = { ...place, listen: address, data, cluster: [{ ...place, address }], backend };
  writeFileSync(file, JSON.stringify(config));
  await using _node = new RunningCommand(["server", "--config", file], {});
  const environment = { MERIDIAN_ENDPOINTS: address };
  const run = (...args: readonly string[]) => meridian(args, { environment });
  await until("both are connected", 30_000, async () => {
    const { stdout } = await run("backends", "check", "-o", "json");
    return stdout.split('"connected"').length === 3 || undefined;
  });
  await using client = await connect({ region: "us-west", endpoints: [address] });
  await client.create(`${root}/count`, "0", { parents: true });
  for (let number = 1; number <= 300; number += 1) {
    if (number === 100)
      for (const { pid } of processesNaming(join(scratch.path, "etcd"))) killNow(pid);
    await client.set(`${root}/count`, `${number}`);
  }
  const { stdout, stderr, code } = await run("backends", "check");
  expect([stdout, code]).toEqual([
    expect.stringMatching(/etcd:.* away .*\n.*zookeeper:.* connected /),
    8,
  ]);
  expect(stderr).toContain("no etcd server answers there");
  const { stdout: events } = await run("events");
  expect(events).toContain(`writes below ${root} wait for zookeeper://${zookeeper.address}/app`);
  const there = backendAt(`zookeeper://${zookeeper.address}/app`);
  const connection = await there.connect({ onChanged: () => undefined, onLost: () => undefined });
  const [count] = await connection.read([`${root}/count`]);
  connection.close();
  expect(count?.data.toString()).toBe("300");
});

interface State {
  readonly state: string;
}

type Clusters = Readonly<Record<string, { readonly leader: string }>>;

/** Keys of a real etcd with a prefix. */
async function valuesAt(address: string, prefix: string): Promise<[string, string][]> {
  const base64 = (text: string): string => Buffer.from(text).toString("base64");
  const end = `${prefix.slice(0, -1)}0`;
  const body = JSON.stringify({ key: base64(prefix), range_end: base64(end) });
  const response = await fetch(`http://${address}/v3/kv/range`, { method: "POST", body });
  const { kvs } = (await response.json()) as { readonly kvs: readonly Record<string, string>[] };
  const text = (value = ""): string => Buffer.from(value, "base64").toString();
  return kvs.map(({ key, value }) => [text(key), text(value)]);
}
