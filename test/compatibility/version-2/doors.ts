/** The data that ZooKeeper and etcd clients store in the fixture and later read back. */
import { createHash } from "node:crypto";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";

import { ZookeeperFrames, zookeeperRequest } from "../../system/support/zookeeper-frames.ts";
import type { Platform } from "./platform.ts";

const credentials = "ann:secret";
const digest = `ann:${createHash("sha1").update(credentials).digest("base64")}`;
const permissions = { read: 1, all: 31 } as const;

/** The ACL of each node. An entry consists of permissions, scheme and id. */
const accessLists = {
  "/open": [[permissions.all, "world", "anyone"]],
  "/private": [[permissions.all, "digest", digest]],
  "/published": [
    [permissions.read, "world", "anyone"],
    [permissions.all, "digest", digest],
  ],
  "/loopback": [[permissions.read, "ip", "127.0.0.0/8"]],
  "/elsewhere": [[permissions.all, "ip", "192.0.2.1"]],
} as const;

/** Creates a node for each kind of ACL. */
export async function writeAccessLists(platform: Pick<Platform, "addressOf">): Promise<void> {
  using client = await ZookeeperFrames.open(platform.addressOf("zookeeper"));
  for (const [path, list] of Object.entries(accessLists)) {
    const code = await client.ask(
      zookeeperRequest.create,
      path,
      path,
      list.length,
      ...list.flat(),
      0,
    );
    if (code !== 0) throw new Error(`creating ${path} failed with ZooKeeper's error ${code}`);
  }
}

/** ZooKeeper's error codes for a read and a write of each node, without and with credentials. */
export async function tryAccessLists(platform: Pick<Platform, "addressOf">): Promise<object> {
  using client = await ZookeeperFrames.open(platform.addressOf("zookeeper"));
  const tryAll = async (): Promise<object> => {
    const codes: Record<string, object> = {};
    for (const path of Object.keys(accessLists)) {
      const read = await client.ask(zookeeperRequest.getData, path, false);
      codes[path] = { read, write: await client.ask(zookeeperRequest.setData, path, "new", -1) };
    }
    return codes;
  };
  const anonymous = await tryAll();
  await client.ask(zookeeperRequest.auth, 0, "digest", credentials);
  return { anonymous, authenticated: await tryAll() };
}

/** The parts of etcd responses that later requests depend on. */
export interface EtcdAnswer {
  readonly kvs?: readonly { readonly create_revision: string }[];
  readonly result?: { readonly events?: readonly object[]; readonly canceled?: boolean };
}

const lease = "7587";
/** Encodes a key or a value for etcd's JSON gateway. */
export const base64 = (text: string): string => Buffer.from(text).toString("base64");
const key = (text: string) => ({ key: base64(text) });
const allKeys = { key: base64("\0"), range_end: base64("\0") };

/** Writes keys of every form, a lease, replaced and deleted values, a user and a role. */
export async function writeKeys(platform: Platform): Promise<void> {
  const { ask, put } = writerAt(platform);
  for (const value of ["one", "two", "three"]) await put("/app/config", value);
  for (const name of ["relative/key", "/a/", "/a//b", "/a/\0ü", "/gone"]) await put(name, name);
  await ask("kv/deleterange", key("/gone"));
  await ask("lease/grant", { ID: lease, TTL: 3_600 });
  await put("/leased", "with its lease", { lease });
  await ask("auth/role/add", { name: "reader" });
  await ask("auth/role/grant", { name: "reader", perm: { permType: "READ", ...key("/large") } });
  await ask("auth/user/add", { name: "root", password: "secret" });
  await ask("auth/user/grant", { user: "root", role: "root" });
}

/** Writes a history to watch. It must stay in the log, from which a restarted node rebuilds it. */
export async function writeKeyHistory(platform: Platform): Promise<void> {
  const { ask, put } = writerAt(platform);
  for (const letter of ["a", "b"]) await put("/large", letter.repeat(100_000));
  await put("/brief", "deleted next");
  await ask("kv/deleterange", key("/brief"));
}

/** A platform, or anything else that has the address of an etcd door. */
export interface EtcdDoor {
  addressOf(listener: "etcd"): string;
}

/** Requests to the etcd door that throw unless they succeed. */
interface EtcdWriter {
  readonly ask: (method: string, request: object) => Promise<void>;
  readonly put: (name: string, value: string, options?: object) => Promise<void>;
}

/** Returns a writer at the platform's etcd door. */
export function writerAt(platform: EtcdDoor): EtcdWriter {
  const ask = async (method: string, request: object): Promise<void> => {
    const response = await post(platform, method, request);
    const answer = await response.text();
    if (!response.ok) throw new Error(`${method} failed: ${answer}`);
  };
  const put = (name: string, value: string, options = {}) =>
    ask("kv/put", { ...key(name), value: base64(value), ...options });
  return { ask, put };
}

/** Returns the door's responses for all keys. Revokes the lease and enables authentication. */
export async function readKeys(platform: Platform): Promise<object> {
  const ask = (method: string, request: object) => askEtcd(platform, method, request);
  const { kvs: [large] = [] } = await ask("kv/range", key("/large"));
  return {
    keys: await ask("kv/range", allKeys),
    history: await watch(platform, { ...allKeys, start_revision: large?.create_revision }, 4),
    lease: await ask("lease/timetolive", { ID: lease, keys: true }),
    revoked: await ask("lease/revoke", { ID: lease }),
    leased: await ask("kv/range", key("/leased")).then(({ kvs = [] }) => kvs.length),
    role: await ask("auth/role/get", { role: "reader" }),
    enabled: await ask("auth/enable", {}),
    wrongPassword: await ask("auth/authenticate", { name: "root", password: "guess" }),
    rightPassword: await ask("auth/authenticate", { name: "root", password: "secret" }),
  };
}

/** The door's response or refusal, without the values that vary between runs. */
export async function askEtcd(
  platform: EtcdDoor,
  method: string,
  request: object,
): Promise<EtcdAnswer> {
  return parseAnswer(await (await post(platform, method, request)).text());
}

/** The first `count` events of a watch, or fewer if the door cancels it. */
export async function watch(platform: EtcdDoor, request: object, count: number): Promise<object[]> {
  const { body } = await post(platform, "watch", { create_request: request });
  const input = Readable.from(body ?? []);
  const events: object[] = [];
  for await (const line of createInterface({ input })) {
    const { result } = parseAnswer(line);
    events.push(...(result?.events ?? []));
    if (events.length >= count || result?.canceled === true) break;
  }
  input.destroy();
  return events;
}

function post(platform: EtcdDoor, method: string, request: object): Promise<Response> {
  const url = `http://${platform.addressOf("etcd")}/v3/${method}`;
  const signal = AbortSignal.timeout(120_000);
  return fetch(url, { method: "POST", body: JSON.stringify(request), signal });
}

/** Replaces values that vary between runs with their type, and long values with their digest. */
function parseAnswer(text: string): EtcdAnswer {
  return JSON.parse(text, (name, value: unknown) => {
    if (["header", "TTL", "token"].includes(name)) return typeof value;
    if (typeof value !== "string" || value.length < 1_000) return value;
    return createHash("sha1").update(value).digest("base64");
  }) as EtcdAnswer;
}
