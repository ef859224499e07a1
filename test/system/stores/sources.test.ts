/** `store create` and `store restore` with a real etcd's files, and with another store. */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { gzipSync, zstdCompressSync } from "node:zlib";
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
  await etcd.put("/licence", "valid", { lease: await etcd.grant(365 * 86_400) });
  await ctl(etcd, `snapshot save ${file("long.db")}`);
  await etcd.put(`/${"k".repeat(40_000)}`, "");
  await ctl(etcd, `snapshot save ${file("unfit.db")}`);
  await ctl(etcd, "del /k --prefix");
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
  const restore = [
    "store",
    "restore",
    "imported",
    "--yes",
    "--from-snapshot",
    file("own.db"),
    "-o",
    "json",
  ];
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

test("content with authentication closes the native port", async () => {
  await platform.must("store", "create", "locked", "--from-snapshot", file("etcd/member/snap/db"));
  const { code, stderr } = await platform.command("ls", "/stores/locked");
  expect([code, stderr]).toEqual([6, expect.stringContaining("etcd's authentication closes")]);
  await platform.must("store", "rm", "locked", "--delete-data", "--yes");
}, 180_000);

test("a damaged file gets a clear error, and leaves nothing", async () => {
  const [sound, bad] = [readFileSync(file("open.db")), file("bad.db")];
  const zeroed = Buffer.from(sound.subarray(0, -32)).fill(0, 8_192);
  const damaged: Uint8Array[] = [zeroed, sound.subarray(0, -1), sound.subarray(0, 12_288)];
  for (let at = 0; at < sound.length; at += 1_999)
    damaged.push(sound.subarray(0, at), sound.with(at, sound[at]! ^ 1));
  for (const bytes of damaged) {
    writeFileSync(bad, bytes);
    await expect(contentOfSnapshot(bad)).rejects.toThrow(
      /no sound snapshot of etcd: .+; take another/,
    );
  }
  const { code, stderr } = await platform.command("store", "create", "bad", "--from-snapshot", bad);
  expect([code, stderr]).toEqual([1, expect.stringContaining("its SHA-256 does not match")]);
  expect(await platform.must("store", "ls", "--all")).not.toContain("bad");
}, 120_000);

test("a packed or piped snapshot has the same content, and leaves no file", async () => {
  const place = { temporaryFolder: file("temporary") };
  mkdirSync(place.temporaryFolder);
  const keysIn = async (path: string, bytes = Buffer.alloc(0)) => {
    const stdin = Readable.from([bytes]);
    const { nodes } = await contentOfSnapshot(path === "-" ? path : file(path), {
      ...place,
      stdin,
    });
    return nodes.filter((it) => it.path !== "/%!accounts");
  };
  const run = (command: string, ...words: readonly string[]) =>
    execFileSync(command, words, { cwd: platform.scratch.path });
  cpSync(file("open.db"), file("saved/snapshot"));
  writeFileSync(file("saved/certificates.gz"), gzipSync("no database"));
  const gzipped = gzipSync(readFileSync(file("open.db")));
  writeFileSync(file("gzipped"), gzipped);
  run("tar", "-cf", "a.tar", "saved");
  writeFileSync(file("a.tar.zst"), zstdCompressSync(readFileSync(file("a.tar"))));
  run("tar", "-czf", "a.tgz", "saved");
  run("python3", "-m", "zipfile", "-c", "a.zip", "saved");
  const plain = await keysIn("open.db");
  for (const name of ["open.db", "gzipped", "a.tar", "a.tgz", "a.tar.zst", "a.zip"]) {
    const bytes = readFileSync(file(name));
    expect(await keysIn(name)).toEqual(plain);
    expect(await keysIn("-", bytes)).toEqual(plain);
    await expect(keysIn("-", bytes.subarray(0, 600))).rejects.toMatchObject({ code: "CORRUPT" });
  }
  run("tar", "-cf", "two.tar", "open.db", "long.db");
  run("tar", "-cf", "none.tar", "gzipped");
  await expect(keysIn("two.tar")).rejects.toThrow("both open.db and long.db; unpack");
  await expect(keysIn("none.tar")).rejects.toThrow("tar archive without a plain database");
  const bzipped = "import zipfile as z; z.ZipFile('b.zip', 'w', z.ZIP_BZIP2).write('open.db')";
  run("python3", "-c", bzipped);
  await expect(keysIn("b.zip")).rejects.toThrow("other than by deflate; unpack");
  const longer = Buffer.concat([readFileSync(file("open.db")), Buffer.from("text")]);
  await expect(keysIn("-", longer)).rejects.toThrow("extra bytes");
  await expect(keysIn("-")).rejects.toThrow("the standard input: it is empty");
  await expect(keysIn("-", Buffer.from("fd377a585a0000", "hex"))).rejects.toThrow("`xz -dc FILE`");
  const nested = gzipSync(gzipSync(gzipSync(gzipSync(gzipped))));
  await expect(keysIn("-", nested)).rejects.toThrow("packed over 4 times");
  const nowhere = contentOfSnapshot(file("gzipped"), { temporaryFolder: file("absent") });
  await expect(nowhere).rejects.toThrow("set TMPDIR");
  expect(readdirSync(place.temporaryFolder)).toEqual([]);

  const command = `"$0" "$1" store create piped --dry-run --endpoints ${platform.endpoints.join()}`;
  for (const source of ["/dev/stdin", `<(cat ${file("a.zip")})`]) {
    const words = ["-c", `${command} --from-snapshot ${source}`, process.execPath, program];
    const { stdout } = spawnSync("bash", words, { input: gzipped, encoding: "utf8" });
    expect(stdout).toContain("dry run: 8 created");
  }
}, 120_000);

test("a dry run is refused by the servers, and both runs say first what changes", async () => {
  const unfit = ["store", "create", "unfit", "--from-snapshot", file("unfit.db")];
  for (const flags of [["--dry-run"], []]) {
    const refused = { code: 2, stderr: expect.stringContaining("cannot be restored") };
    expect(await platform.command(...unfit, ...flags)).toMatchObject(refused);
  }
  await ctl(await create("team"), "user add bob:secret");
  const restore = ["store", "restore", "team", "--yes", "--from-snapshot", file("long.db")];
  for (const flags of [["--dry-run"], []]) {
    const { code, stderr } = await platform.command(...restore, ...flags);
    const [first] = stderr.split(/checking|sending/);
    expect(code).toBe(0);
    expect(first).toMatch(/1 lease is shortened to 49 days.*\/licence/);
    expect(first).toContain("the store loses users that the source lacks: bob");
  }
}, 180_000);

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
