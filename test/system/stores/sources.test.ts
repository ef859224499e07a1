/** `store create` and `store restore` with a real etcd's files, and with another store. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { contentOfSnapshot } from "@meridian/backup";
import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { program } from "../support/program.ts";
import { base64, Gateway } from "./gateway.ts";
import { etcdctl, LineProgram } from "./line-program.ts";
import { StorePlatform } from "./store-platform.ts";

let platform: StorePlatform;
let original: object;
const file = (name: string): string => join(platform.scratch.path, name);

async function stateOf(door: Gateway): Promise<object> {
  const { kvs } = await door.must("kv/range", { key: base64("\0"), range_end: base64("\0") });
  const { perm } = await door.must("auth/role/get", { role: "reader" });
  const { grantedTTL } = await door.must("lease/timetolive", { ID: 77 });
  const { roles } = await door.must("auth/user/get", { name: "ann" });
  return { kvs, perm, roles, grantedTTL, leases: await door.leases() };
}

async function ctl({ address }: Gateway, words: string): Promise<string> {
  const tool = etcdctl(address, "--command-timeout=60s", "--dial-timeout=60s", ...words.split(" "));
  if ((await tool.ended) !== 0) throw new Error(tool.output);
  return tool.output;
}

async function create(name: string, ...source: readonly string[]): Promise<Gateway> {
  return new Gateway((await platform.create(name, "etcd", ...source))("eu-1"));
}

beforeAll(async () => {
  platform = await StorePlatform.start({
    regions: { eu: { voters: 1 } },
    processes: { eu: ["eu-1"] },
  });
  const etcd = new Gateway(`127.0.0.1:${platform.sparePort}`);
  const urls = ["listen", "advertise"].map((it) => `--${it}-client-urls=http://${etcd.address}`);
  const peer = `--listen-peer-urls=http://127.0.0.1:${platform.sparePort + 1}`;
  using _server = new LineProgram("etcd", [`--data-dir=${file("etcd")}`, peer, ...urls]);
  await until("etcd serves", 60_000, () => etcd.list("/"));
  const keys = ["/a/b", "/a/b", "/", "plain", "/a//ü", "/!\0", "/%!accounts", "/gone"];
  for (const key of keys) await etcd.put(key, key.repeat(700));
  await etcd.put("/empty", "");
  await etcd.put("/a", "parent", { lease: await etcd.grant(900) });
  await etcd.grant(800, 77);
  const setup = [
    "del /gone",
    "user add root:top",
    "user add ann:sécret",
    "role add reader",
    "role grant-permission reader read /a --prefix",
    "user grant-role ann reader",
  ];
  for (const words of setup) await ctl(etcd, words);
  original = await stateOf(etcd);
  await ctl(etcd, `snapshot save ${file("open.db")}`);
  await ctl(etcd, "auth enable");
}, 180_000);

afterAll(() => platform[Symbol.asyncDispose]());

test("a snapshot, a clone and the clone's own snapshot each give etcd's state", async () => {
  const imported = await create("imported", "--from-snapshot", file("open.db"));
  expect(await stateOf(imported)).toEqual(original);
  const clone = await create("clone", "--from-store", "imported");
  expect(await stateOf(clone)).toEqual(original);
  await ctl(clone, `snapshot save ${file("own.db")}`);
  expect(await imported.put("later", "")).toBeGreaterThan(2 ** 30);
  const restore = ["store", "restore", "imported", "--from-snapshot", file("own.db"), "-o", "json"];
  const plan = { created: [], changed: [], deleted: ["later"], changesUsers: false };
  expect(JSON.parse(await platform.must(...restore, "--dry-run"))).toMatchObject(plan);
  expect(JSON.parse(await platform.must(...restore))).toMatchObject({ source: { leases: 2 } });
  expect(await stateOf(imported)).toEqual(original);
}, 180_000);

test("the users of a member's database keep their passwords and roles", async () => {
  const door = await create("closed", "--from-snapshot", file("etcd/member/snap/db"));
  expect(await ctl(door, "--user ann:sécret get /a")).toContain("parent");
  await expect(ctl(door, "--user ann:sécret get plain")).rejects.toThrow("permission denied");
  const login = (password: string) => door.call("auth/authenticate", { name: "root", password });
  const [wrong, right] = await Promise.all([login("wrong"), login("top")]);
  expect(wrong.message).toContain("authentication failed");
  const twin = await create("twin", "--from-store", "closed");
  const request = {
    method: "POST",
    body: "{}",
    headers: { authorization: String(right["token"]) },
  };
  const admits = async ({ address }: Gateway) =>
    (await fetch(`http://${address}/v3/auth/user/list`, request)).ok;
  expect([await admits(door), await admits(twin)]).toEqual([true, false]);
}, 180_000);

test("a damaged file gets a clear error, and leaves nothing", async () => {
  const [sound, bad] = [readFileSync(file("open.db")), file("bad.db")];
  const zeroed = Buffer.from(sound.subarray(0, -32)).fill(0, 8_192);
  const damaged: Uint8Array[] = [zeroed, sound.subarray(0, -1), sound.subarray(0, 12_288)];
  for (let at = 0; at < sound.length; at += 1_999)
    damaged.push(sound.subarray(0, at), sound.with(at, sound[at]! ^ 1));
  for (const bytes of damaged) {
    writeFileSync(bad, bytes);
    expect(() => contentOfSnapshot(bad)).toThrow(/no sound snapshot of etcd: .+; take another/);
  }
  const { code, stderr } = await platform.command("store", "create", "bad", "--from-snapshot", bad);
  expect([code, stderr]).toEqual([1, expect.stringContaining("its SHA-256 does not match")]);
  expect(await platform.must("store", "ls", "--all")).not.toContain("bad");
}, 120_000);

test("Ctrl-C cancels a creation that is sending its content", async () => {
  const large = await create("large");
  for (let at = 0; at < 40; at += 1) await large.put(`/${at}`, Buffer.alloc(270_000));
  const words = [
    "store",
    "create",
    "half",
    "--from-store",
    "large",
    "--endpoints",
    platform.endpoints.join(),
  ];
  const child = spawn(process.execPath, [program, ...words]);
  let told = "";
  child.stderr.on("data", (text: Buffer) => {
    told += String(text);
    if (told.includes("sending") && !child.killed) child.kill("SIGINT");
  });
  expect(await once(child, "close")).toEqual([1, null]);
  expect(told).toContain("store half is not created");
  expect(await platform.must("store", "ls", "--all")).not.toContain("half");
}, 120_000);
