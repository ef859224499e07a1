import { isInstalled, startEtcd } from "@meridian/doors/harness";
import { expect, test } from "vitest";

import { parseSource } from "../src/address.ts";
import { followSystem, snapshotOf } from "../src/index.ts";
import { EtcdKeys, pathsOf } from "../src/etcd/keys.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");

test("keys of a real etcd come page by page, with the paths of a door", async (context) => {
  context.skip(!isInstalled("etcd", "--version"), "needs etcd: apt-get install etcd-server");
  const etcd = await startEtcd();
  try {
    const call = async (method: string, body: object): Promise<unknown> => {
      const url = `http://${etcd.address}/v3/${method}`;
      const response = await fetch(url, { method: "POST", body: JSON.stringify(body) });
      return await response.json();
    };
    const put = (key: string, more: object = {}): object => {
      return { key: base64(key), value: base64("v"), ...more };
    };
    const numbers = Array.from({ length: 600 }, (_, at) => `/many/${String(at).padStart(3, "0")}`);
    for (let at = 0; at < numbers.length; at += 100) {
      const keys = numbers.slice(at, at + 100);
      await call("kv/txn", { success: keys.map((key) => ({ requestPut: put(key) })) });
    }
    await call("lease/grant", { TTL: 600, ID: 7 });
    await call("kv/put", put("/live", { lease: 7 }));
    await call("kv/put", put("plain"));
    const read = async (prefix: string) => {
      const source = parseSource(`etcd://${etcd.address}${prefix}`);
      const options = { onRead: () => {} };
      return (await snapshotOf((signal) => followSystem(source, "/etcd", options, signal))).nodes;
    };
    const all = await read("");
    expect(all.map(({ path }) => path)).toEqual([
      "/etcd/live",
      ...numbers.map((key) => `/etcd${key}`),
      "/etcd/~/plain",
    ]);
    expect(all.filter(({ ephemeral }) => ephemeral).map(({ path }) => path)).toEqual([
      "/etcd/live",
    ]);
    const part = await read("/many/59");
    expect(part).toHaveLength(10);
  } finally {
    await etcd.close();
  }
});

test("the paths of a part begin as its keys do", () => {
  expect(["", "/", "/a", "/a/", "/a/b"].map((prefix) => pathsOf("/r", prefix))).toEqual([
    "/r/",
    "/r/",
    "/r/a",
    "/r/a/",
    "/r/a/b",
  ]);
});

test("a range that ends in 0xff does not overflow", () => {
  expect(new EtcdKeys("/", "a\xff").range.range_end).toEqual(Buffer.from([0x61, 0xc3, 0xc0]));
});
