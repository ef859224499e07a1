/** Two teams with private stores call every method of every port of a node. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect, type Meridian } from "@meridian/client";
import { loadMethods } from "@meridian/doors/etcd-protocol";
import { secretOf } from "@meridian/serving";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { filesIn, tlsIn } from "../../certificates/certificate-files.ts";
import { Cluster } from "../../support/cluster.ts";
import { until } from "../../support/condition.ts";
import { meridian, meridianOk } from "../../support/program.ts";
import { claimPorts, Scratch } from "../../support/scratch.ts";
import { base64 } from "../gateway.ts";
import { type Call, openSession } from "../zookeeper-client.ts";
import { etcdRequest, pages, words, zookeeperRequests } from "./door-calls.ts";
import {
  answeredOperations,
  callsAgainst,
  callsOnLimits,
  deniedOperations,
  type NativeCall,
  nativeMethods,
} from "./native-calls.ts";
import { type Exchange, Tenant } from "./tenant.ts";

const scratch = new Scratch("tenants");
const dir = join(scratch.path, "certificates");
const environment = { MERIDIAN_CONTEXTS: join(scratch.path, "contexts.json") };
const run = (line: string) => meridianOk(line.split(" "), { environment });
const superDigest = `super:${createHash("sha1").update("super:secret").digest("base64")}`;
const base = await claimPorts("platform");
const teams = {
  a: { etcd: base, zookeeper: base + 1, lease: 71 },
  b: { etcd: base + 2, zookeeper: base + 3, lease: 72 },
};
/** The doors in the node's file, whose root is `/`, and the metrics port. */
const shared = { etcd: base + 4, zookeeper: base + 5, metrics: base + 6 };
type Team = keyof typeof teams;
const rootsOf = (team: Team) => [`/stores/${team}-etcd`, `/stores/${team}-zookeeper`] as const;
const denial =
  /status 7 |does not allow|only (admins|nodes)|different secret|the servers|requires a stream/;
let [cluster, admin] = [] as unknown as [Cluster, Meridian];

beforeAll(async () => {
  const node = "issue local-1 --role node --region local --host 127.0.0.1";
  for (const line of ["init --platform shop", node, "issue ann --role admin", "issue a", "issue b"])
    await run(`certs ${line} --dir ${dir}`);
  const doors = { ports: `${base}-${base + 3}` };
  const metrics = { listen: `127.0.0.1:${shared.metrics}`, certificates: "required" };
  const settings = { tls: filesIn(dir, "local-1"), doors, metrics };
  cluster = await Cluster.start(scratch, 1, settings, { tls: tlsIn(dir, "ann") });
  const server = cluster.nodes[0]!;
  const flags = Object.entries(filesIn(dir, "ann")).map(([flag, path]) => `--${flag} ${path}`);
  await run(`context add ann --endpoints ${server.address} --region local ${flags.join(" ")}`);
  for (const team of ["a", "b"] as const) {
    for (const protocol of ["etcd", "zookeeper"] as const) {
      const more = protocol === "etcd" ? "--quota 1MiB" : `--super-digest ${superDigest}`;
      const door = `--protocol ${protocol} --port ${teams[team][protocol]} --allow ${team}`;
      await run(`store create ${team}-${protocol} ${door} ${more}`);
    }
  }
  // No store can be created below a door, so these doors come second.
  const at = (port: number) => ({ listen: `127.0.0.1:${port}`, root: "/" });
  const all = {
    ...doors,
    etcd: at(shared.etcd),
    zookeeper: { ...at(shared.zookeeper), superDigest },
  };
  const config = JSON.parse(readFileSync(server.config, "utf8")) as object;
  writeFileSync(server.config, JSON.stringify({ ...config, doors: all }));
  await server.stop();
  server.start();
  await cluster.untilWritable();
  await until("the doors are open", 30_000, () => run("store ls"));
  admin = await cluster.client();
  for (const team of ["a", "b"] as const) await fill(team);
}, 240_000);

afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
  await scratch[Symbol.asyncDispose]();
});

function clientOf(team: Team): Promise<Meridian> {
  return connect({
    endpoints: [cluster.nodes[0]!.address],
    region: "local",
    tls: tlsIn(dir, team),
  });
}

/** A team writes its secret into names and values, natively and through its doors. */
async function fill(team: Team): Promise<void> {
  const [secret, { etcd, zookeeper, lease }] = [`SECRET-${team}`, teams[team]];
  await using client = await clientOf(team);
  for (const root of rootsOf(team)) {
    await client.set(root, secret);
    for (const name of ["key", `key/${secret}`, "leaf"])
      await client.create(`${root}/${name}`, secret);
  }
  using tenant = new Tenant(tlsIn(dir, team));
  const calls = {
    "lease/grant": { ID: lease, TTL: 3_600 },
    "kv/put": { key: base64(`/leased-${secret}`), lease },
    "auth/role/add": { name: secret },
  };
  for (const [path, body] of Object.entries(calls))
    expect(await ended([tenant.http(etcd, `/v3/${path}`, body)])).toEqual([
      expect.stringContaining("header"),
    ]);
  const session = await openSession(`:${zookeeper}`, {}, (port) => tenant.socket(port));
  expect(await session.ask("setData", "/leaf", Buffer.from(secret), -1)).toHaveLength(1);
  await admin.create(`${rootsOf(team)[1]}/held-${secret}`, "", { ephemeral: true });
}

/** Returns the texts of calls, once each has ended or has a text that matches. */
async function ended(all: readonly Exchange[], enough?: RegExp): Promise<readonly string[]> {
  await until("the calls end", 20_000, () => {
    const open = all.findIndex(({ isOver, text }) => !isOver && enough?.test(text) !== true);
    if (open >= 0) throw new Error(`call ${open} has only ${JSON.stringify(all[open]?.text)}`);
    return true;
  });
  return all.map(({ text }) => text);
}

async function dump(path: string): Promise<unknown> {
  const [{ data, stat }, { names }] = await Promise.all([admin.get(path), admin.children(path)]);
  const below = names.filter((name) => name !== "%!members");
  return [
    path,
    Buffer.from(data).toString("latin1"),
    stat.version,
    stat.aversion,
    await Promise.all(below.map((name) => dump(`${path}/${name}`))),
  ];
}

async function sweepNative(tenant: Tenant, own: Team, other: Team): Promise<void> {
  const port = Number(cluster.nodes[0]!.address.split(":")[1]);
  const send = ({ method, request }: NativeCall): Exchange => {
    const { path, request: codec, requestStream } = nativeMethods.get(method)!;
    return tenant.grpc(port, path, codec.encode(request), requestStream);
  };
  const { stat } = await admin.get(`${rootsOf(other)[0]}/leased-SECRET-${other}`);
  const secret = secretOf({ id: BigInt(teams[other].lease), ttlSeconds: 3_600 });
  for (const root of rootsOf(other)) {
    const { denied, answered } = callsAgainst(root, { sessionId: stat.ephemeralOwner, secret });
    const calls = [...denied, ...callsOnLimits(rootsOf(own)[0])];
    const texts = await ended(calls.map(send), denial);
    const passed = texts.flatMap((text, at) =>
      denial.test(text) ? [] : `${calls[at]?.method} ${text}`,
    );
    expect(passed).toEqual([]);
    await ended(answered.map(send), /./s);
  }
}

async function sweepEtcd(tenant: Tenant, own: Team, other: Team): Promise<void> {
  for (const port of [teams[own].etcd, shared.etcd, teams[other].etcd]) {
    for (const prefix of [...rootsOf(other), `/../${other}-etcd`, "/meridian"]) {
      const calls = [...loadMethods().values()].flatMap(({ path, httpPath, request: type }) => {
        const request = etcdRequest(path, prefix, teams[other].lease);
        const fields = Object.entries(request).filter(([name]) => name in type.fields);
        const body = Object.fromEntries(fields) as object;
        const message = type.encode(type.fromObject(body)).finish();
        const both = [tenant.grpc(port, path, message, path.endsWith("Watch/Watch"))];
        if (httpPath && prefix === rootsOf(other)[0]) both.push(tenant.http(port, httpPath, body));
        // These may wait in silence, for a lock or a leader that the caller may see.
        return /Observe|Lock\/Lock|Campaign/.test(path) ? [] : both;
      });
      await ended(calls, /./s);
    }
    const everything = { key: base64("\0"), range_end: base64("\0") };
    await ended([
      tenant.http(port, "/v3/kv/range", everything),
      ...pages.map((page) => tenant.http(port, page)),
    ]);
  }
}

async function sweepZookeeper(tenant: Tenant, own: Team, other: Team): Promise<void> {
  const open = (port: number) => openSession(`:${port}`, {}, () => tenant.socket(port));
  await expect(open(teams[other].zookeeper)).rejects.toThrow(/closed|ECONNRESET|EPIPE/);
  for (const port of [teams[own].zookeeper, shared.zookeeper]) {
    await (await open(port)).ask("addWatch", "/", 1);
    for (const root of [...rootsOf(other), `/../${other}-zookeeper`]) {
      let session = await open(port);
      for (const [call, fields] of Object.entries(zookeeperRequests(root))) {
        if ((await session.ask(call as Call, ...fields)) !== "disconnected") continue;
        // The request before it may have ended the connection.
        session = await open(port);
        await session.ask(call as Call, ...fields);
      }
    }
    for (const word of words) {
      const socket = tenant.socket(port);
      socket.write(word);
      await once(socket, "close");
    }
    await ended(
      ["/metrics", ...words.map((it) => `/commands/${it}`)].map((it) => tenant.http(port, it)),
    );
  }
}

async function sweepMetrics(tenant: Tenant): Promise<void> {
  await ended(pages.map((page) => tenant.http(shared.metrics, page)));
}

test("every operation of a request is tried", () => {
  const proto = new URL("../../../../protos/meridian/v1/coordination.proto", import.meta.url);
  const [, fields = ""] =
    /^message Request \{.*?oneof operation \{(.*?)^ {2}\}/ms.exec(readFileSync(proto, "utf8")) ??
    [];
  const names = [...fields.matchAll(/ (\w+) = \d+;/g)].map(([, it]) => it?.replaceAll("_", ""));
  const tried = Object.keys({ ...deniedOperations("/a"), ...answeredOperations("/a", {}) });
  expect(new Set(tried.map((it) => it.toLowerCase()))).toEqual(new Set(names));
});

describe.for([
  ["a", "b"],
  ["b", "a"],
] as const)("team %s beside team %s", ([own, other]) => {
  const sweeps = {
    native: sweepNative,
    etcd: sweepEtcd,
    ZooKeeper: sweepZookeeper,
    metrics: sweepMetrics,
  };
  test.for(Object.entries(sweeps))(
    "neither reads nor changes its data, or any limit, at the %s ports",
    { timeout: 180_000 },
    async ([name, sweep]) => {
      using tenant = new Tenant(tlsIn(dir, own));
      const tables = ["zones", "quotas", "stores"].map((it) => `/meridian/${it}`);
      const state = () => Promise.all([...rootsOf(other), ...tables].map(dump));
      const before = await state();
      await sweep(tenant, own, other);
      expect(await state()).toEqual(before);
      // An open watch gets the other team's write, if at all, before that of its own team.
      for (const team of [other, own])
        for (const root of rootsOf(team))
          await admin.create(`${root}/key/SECRET-${team}-${own}-${name}`);
      const awaited =
        {
          native: `SECRET-${own}-${own}-native`,
          ZooKeeper: `${own}-etcd/key/SECRET`,
          etcd: `SECRET-${own}`,
        }[name] ?? "meridian_";
      await until("the team sees its own data", 10_000, () => tenant.saw(awaited)[0]);
      expect([...tenant.saw(`SECRET-${other}`), ...tenant.saw(superDigest)]).toEqual([]);
    },
  );
});

test("a recursive delete on or above a root deletes nothing", async () => {
  const [, root] = rootsOf("a");
  await Promise.all(Array.from({ length: 200 }, (_, at) => admin.create(`${root}/many-${at}`)));
  const before = await dump("/stores");
  for (const path of [...rootsOf("a"), "/stores"])
    await expect(admin.delete(path, { recursive: true })).rejects.toThrow(
      /store rm \S+ --delete-data/,
    );
  expect(await dump("/stores")).toEqual(before);
}, 60_000);

test("a new list of certificates ends a native watch, and holds for a removed store", async () => {
  const [root] = rootsOf("a");
  await using client = await clientOf("a");
  const watch = client.watch(root);
  await watch.ready;
  const reading = (async () => {
    for await (const _ of watch);
  })().catch((error: unknown) => error);
  await run("store set a-etcd --allow b");
  expect(await reading).toMatchObject({ code: "PERMISSION_DENIED" });
  await run("store rm a-etcd");
  await expect(client.get(root)).rejects.toThrow("does not allow");
  const asked = ["access", "test", "meridian://shop/any/client/a", "read", root];
  expect(await meridian(asked, { environment })).toMatchObject({ code: 6 });
}, 120_000);
