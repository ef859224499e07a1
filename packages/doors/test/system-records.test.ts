/** No protocol can damage a record below /meridian. The simulator tests the SDK and backends. */
import { accessPath, quotasPath, systemRecords, zonesPath } from "@meridian/tree";
import { CreateMode, type Encodable, type IRequest } from "@meridian/wire";
import { expect, onTestFinished, test } from "vitest";
import { errorCode } from "../src/zookeeper/protocol/error-code.ts";
import { RawClient } from "./etcd/support/client.ts";
import { ExecutingNode } from "./support/executing-node.ts";
import { type LivePlatform, livePlatform } from "./support/live-platform.ts";
import { PlainClient } from "./support/plain-client.ts";

/** Attempts to damage the record at a path. Each returns the answer as text. */
type Attempts = Readonly<Record<string, (path: string) => Promise<string>>>;

const refused = /BAD_ARGUMENTS|NODE_EXISTS|meridian: .*(cannot|must)/;
const [oops, empty] = [Buffer.from("oops"), Buffer.from("[]")];
const noRules = '{"version":1,"roles":{},"bindings":[]}';

function plainCalls(platform: LivePlatform) {
  const node = new ExecutingNode(platform.group("global").leader!.sessions.handlers());
  const ask = (request: Encodable<IRequest>) =>
    node.execute(request).then(() => "accepted", String);
  const write = (path: string) =>
    platform.tree("global").stat(path)
      ? { set: { path, data: oops, version: -1 } }
      : { create: { path, data: oops } };
  const attempts: Attempts = {
    write: (path) => ask(write(path)),
    multi: (path) =>
      ask({ multi: { operations: [{ create: { path: "/global/a" } }, write(path)] } }),
    child: (path) => ask({ create: { path: `${path}/child`, parents: true } }),
    ttl: (path) => ask({ create: { path, data: empty, mode: CreateMode.TTL, ttlMs: 60_000 } }),
    container: (path) => ask({ create: { path, data: empty, mode: CreateMode.CONTAINER } }),
  };
  return { attempts, ask };
}

async function zookeeper(platform: LivePlatform) {
  const client = await PlainClient.at(await platform.door("us", "/"));
  // Only an admin may write the revocations.
  const refusals: readonly number[] = [errorCode.badArguments, errorCode.noAuth];
  const textOf = (code: number) => (refusals.includes(code) ? "BAD_ARGUMENTS" : `${code}`);
  const attempts: Attempts = {
    async set(path) {
      await plainCalls(platform).ask({ create: { path, data: valid(path) }, ownWork: true });
      return textOf(await client.set(path, "oops"));
    },
    ephemeral: (path) => client.create(path, 1).then(textOf),
    child: (path) => client.create(`${path}/child`).then(textOf),
  };
  return { attempts };
}

function valid(path: string): Buffer {
  const roles = { all: [{ prefix: "/", verbs: ["read", "write", "create", "delete", "admin"] }] };
  const rules = { version: 1, roles, bindings: [{ role: "all", to: ["anyone"] }] };
  return path === accessPath ? Buffer.from(JSON.stringify(rules)) : empty;
}

async function etcd(platform: LivePlatform, cluster: string) {
  const address = await platform.etcdDoor(cluster, "/");
  const client = new RawClient(address);
  onTestFinished(() => client.close());
  const ask = async (name: string, request: object): Promise<string> => {
    const answer = await client.call(name, request);
    return answer.ok ? "accepted" : answer.text;
  };
  expect(await ask("Lease/LeaseGrant", { ID: 7, TTL: 600 })).toBe("accepted");
  const pair = (path: string, value = "oops") => ({ key: btoa(path), value: btoa(value) });
  const put = (path: string, value?: string, lease = 0) =>
    ask("KV/Put", { ...pair(path, value), lease });
  const attempts: Attempts = {
    put,
    lease: (path) => put(path, valid(path).toString(), 7),
    "leased parent": () => put("/meridian", "", 7),
    child: (path) => put(`${path}/child`),
    txn: (path) => ask("KV/Txn", { success: [{ request_put: pair(path) }] }),
    async gateway(path) {
      const request = { method: "POST", body: JSON.stringify(pair(path)) };
      return await (await fetch(`http://${address}/v3/kv/put`, request)).text();
    },
  };
  const remove = (from: string, to = "") =>
    ask("KV/DeleteRange", { key: btoa(from), range_end: btoa(to) });
  return { attempts, put, remove };
}

/** Starts a platform with a zone for `/`, which a door needs for its own nodes. */
async function rootedAt(cluster: string): Promise<LivePlatform> {
  const platform = await livePlatform();
  const owner =
    cluster === "global" ? { consistency: "strict" } : { consistency: "regional", home: cluster };
  await platform.setZones({ prefix: "/", ...owner });
  return platform;
}

test.each([
  ["plain calls", "global", plainCalls],
  ["a ZooKeeper door", "us", zookeeper],
  ["an etcd door at the owner", "global", etcd],
  ["an etcd door that forwards", "us", etcd],
])("every record is safe from %s", async (_, cluster, open) => {
  const platform = await rootedAt(cluster);
  const { attempts } = await open(platform, cluster);
  for (const { path } of systemRecords) {
    for (const [name, attempt] of Object.entries(attempts)) {
      expect(await attempt(path), `${name} ${path}`).toMatch(refused);
      const { data = empty, stat } = platform.tree("global").get(path) ?? {};
      expect([oops.equals(data), stat?.numChildren ?? 0]).toEqual([false, 0]);
    }
  }
});

test.each(["global", "us"])("an etcd door in %s edits only operators' tables", async (cluster) => {
  const platform = await rootedAt(cluster);
  const { put, remove } = await etcd(platform, cluster);
  expect(await put(quotasPath, "[]")).toBe("accepted");
  expect(await remove(quotasPath)).toBe("accepted");
  expect(await put(accessPath, noRules)).toMatch("lock out");
  const table = Buffer.from(platform.tree("global").get(zonesPath)!.data).toString();
  expect(await put(zonesPath, table)).toMatch("use `meridian zone`");
  expect(await remove(zonesPath)).toMatch("cannot be deleted");
  expect(await remove("/meridian/", "/meridian0")).toMatch("cannot be deleted");
  expect(await remove("/meridian/a/", "/meridian/a0")).toBe("accepted");
});

test("a range delete is refused if it can hold a record that must stay", async () => {
  const { remove } = await etcd(await rootedAt("global"), "global");
  expect(await remove("/m", "/n")).toMatch(refused);
  for (const { path } of systemRecords.filter(({ isOptional }) => !isOptional)) {
    expect(await remove(path, `${path}!`), `at ${path}`).toMatch(refused);
    expect(await remove(`${path}/a`, `${path}/b`), `at ${path}`).toMatch(refused);
  }
});
