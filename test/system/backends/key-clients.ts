/** A common set of operations on each system's native API, on a door, and on the SDK. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";

import type { Meridian } from "@meridian/client";

import { pythonWith } from "../support/installed.ts";
import type { Scratch } from "../support/scratch.ts";
import { base64 } from "./real-etcd.ts";

interface Found {
  readonly text: string;
  readonly version: number;
  readonly isOwned: boolean;
}

/** A client whose keys are paths such as `/app/a`. A write returns false if its condition fails. */
export interface KeyClient {
  read(key: string): Promise<Found | undefined>;
  /** Writes a key. Without `version`, creates or replaces it unconditionally. */
  write(key: string, text: string, version?: number): Promise<boolean>;
  /** Creates a key that is deleted when this client's lease or session ends. */
  own(key: string, text: string): Promise<boolean>;
  remove(key: string, version: number): Promise<boolean>;
}

export const python: string | undefined = pythonWith("kazoo");
const plain = (text = ""): string => Buffer.from(text, "base64").toString();

async function request(url: string, method: string, body?: string): Promise<unknown> {
  const signal = AbortSignal.timeout(5_000);
  const response = await fetch(`http://${url}`, { method, signal, ...(body && { body }) });
  if (response.status === 404 && method === "GET") return undefined;
  if (!response.ok) throw new Error(await response.text());
  return await response.json();
}

export function etcdClient(address: string): KeyClient {
  type Answer = { kvs?: Record<string, string>[]; succeeded?: boolean; ID?: string };
  const call = async (method: string, body: object): Promise<Answer> => {
    return (await request(`${address}/v3/${method}`, "POST", JSON.stringify(body))) as Answer;
  };
  const change = async (key: string, mod_revision: number | undefined, operation: object) => {
    const condition = { key: base64(key), target: "MOD", result: "EQUAL", mod_revision };
    const compare = mod_revision === undefined ? [] : [condition];
    return (await call("kv/txn", { compare, success: [operation] })).succeeded === true;
  };
  const put = (key: string, text: string, lease?: string): object => {
    return { request_put: { key: base64(key), value: base64(text), lease } };
  };
  let lease: string | undefined;
  return {
    async read(key) {
      const [kv] = (await call("kv/range", { key: base64(key) })).kvs ?? [];
      const isOwned = (kv?.["lease"] ?? "0") !== "0";
      return kv && { text: plain(kv["value"]), version: Number(kv["mod_revision"]), isOwned };
    },
    write: (key, text, version) => change(key, version, put(key, text)),
    async own(key, text) {
      lease ??= (await call("lease/grant", { TTL: 600 })).ID;
      return await change(key, 0, put(key, text, lease));
    },
    remove: (key, version) => change(key, version, { request_delete_range: { key: base64(key) } }),
  };
}

export function consulClient(address: string): KeyClient {
  const change = async (method: string, path: string, body?: string): Promise<boolean> => {
    return (await request(`${address}/v1/kv${path}`, method, body)) === true;
  };
  let session: string | undefined;
  return {
    async read(key) {
      type Pairs = { Value: string | null; ModifyIndex: number; Session?: string }[] | undefined;
      const [pair] = ((await request(`${address}/v1/kv${key}?consistent`, "GET")) as Pairs) ?? [];
      const isOwned = pair?.Session !== undefined;
      return pair && { text: plain(pair.Value ?? ""), version: pair.ModifyIndex, isOwned };
    },
    write: (key, text, version) => change("PUT", version ? `${key}?cas=${version}` : key, text),
    async own(key, text) {
      const body = '{"Checks":[],"Behavior":"delete","TTL":"600s"}';
      const create = () => request(`${address}/v1/session/create`, "PUT", body);
      session ??= ((await create()) as { ID: string }).ID;
      return await change("PUT", `${key}?acquire=${session}`, text);
    },
    remove: (key, version) => change("DELETE", `${key}?cas=${version}`),
  };
}

/** Starts a kazoo client, which can also create sequential nodes. `Scratch` kills it. */
export function kazooClient(address: string, scratch: Scratch) {
  const script = join(import.meta.dirname, "scripts/native-client.py");
  const child = spawn(python ?? "", [script, address, scratch.path], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const ask = async (...asked: readonly unknown[]): Promise<unknown> => {
    child.stdin.write(`${JSON.stringify(asked)}\n`);
    const line = (await lines.next()).value as string;
    const { value, error } = JSON.parse(line) as { value?: unknown; error?: string };
    if (error !== undefined) throw new Error(error);
    return value;
  };
  const client: KeyClient = {
    read: async (key) => (await ask("read", key)) as Found | undefined,
    write: async (key, text, version) => (await ask("write", key, text, version)) === true,
    own: async (key, text) => (await ask("own", key, text)) === true,
    remove: async (key, version) => (await ask("remove", key, version)) === true,
  };
  return {
    ...client,
    enqueue: async (key: string) => (await ask("enqueue", key)) as string,
    /** Ends another session, given its id and password in hexadecimal. */
    end: (session: string) => ask("end", session),
  };
}

export function sdkClient(client: Meridian, root: string): KeyClient {
  const options = { deadlineMs: 8_000 };
  const unmet = (error: Error & { readonly code: string }): undefined => {
    if (["BAD_VERSION", "NODE_EXISTS", "NO_NODE"].includes(error.code)) return undefined;
    throw error;
  };
  const isDone = (write: Promise<unknown>) => write.then(() => true, unmet).then(Boolean);
  return {
    async read(key) {
      const strict = { ...options, consistency: "strict" } as const;
      const found = await client.get(root + key, strict).catch(unmet);
      const isOwned = found?.stat.ephemeralOwner !== 0;
      return found && { text: found.text, version: found.stat.version, isOwned };
    },
    async write(key, text, version) {
      const path = root + key;
      if (await isDone(client.set(path, text, { ...options, version }))) return true;
      const creation = { ...options, parents: true };
      return version === undefined && (await isDone(client.create(path, text, creation)));
    },
    own: (key, text) => isDone(client.create(root + key, text, { ...options, ephemeral: true })),
    remove: (key, version) => isDone(client.delete(root + key, { ...options, version })),
  };
}
