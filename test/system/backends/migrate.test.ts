/** Tests `meridian migrate`: real systems migrate into a small platform while taking writes. */
import { execFileSync, spawn } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

import { hasZookeeper, ZookeeperServer } from "../../zookeeper/zookeeper-server.ts";
import { until } from "../support/condition.ts";
import { pythonWith, succeeds } from "../support/installed.ts";
import { meridian } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { EtcdWriters, startEtcd } from "./real-etcd.ts";

interface Ready {
  readonly event: string;
  readonly topology: string;
  readonly doors: Readonly<Record<string, { readonly etcd: string; readonly zookeeper: string }>>;
}

/** Starts a single-region platform and waits until it is serving. `Scratch` stops it. */
async function startPlatform(scratch: Scratch) {
  const base = await claimPorts("platform");
  const place = ["--data", join(scratch.path, "platform"), "--base-port", `${base}`];
  const flags = ["--profile", "small", "--nodes", "1", "--headless"];
  const platform = new RunningCommand(["dev", ...flags, ...place], {});
  const { topology, doors } = await until("the platform is ready", 20_000, () => {
    const events = platform.lines.map((line) => JSON.parse(line) as Ready);
    return events.find(({ event }) => event === "ready");
  });
  const environment = { MERIDIAN_TOPOLOGY: topology };
  return {
    doors: doors["local"],
    run: (...args: readonly string[]) => meridian(args, { environment }),
    start: (...args: readonly string[]) => new RunningCommand(args, environment),
  };
}

test("etcd is followed under load, also after the command was killed", async (context) => {
  context.skip(!succeeds("etcd", "--version"), "needs etcd: apt-get install etcd-server");
  await using scratch = new Scratch("migrate");
  const address = await startEtcd(scratch);
  const { doors, run, start } = await startPlatform(scratch);
  const source = `etcd://${address}`;
  await using load = new EtcdWriters(address);
  await load.put("/load/empty", "");
  await load.more(100);
  await run("import", source);
  expect((await keysAt(doors?.etcd ?? "")).get("/load/empty")).toBe("");
  // Later changes at the source would make the imported nodes count as modified by others.
  await run("rm", "-r", "/regions/local/etcd/load");
  const copied = (command: RunningCommand) => {
    return until(
      "everything is copied",
      20_000,
      () => command.stdout.includes('"copied"') || undefined,
    );
  };
  const first = start("migrate", "follow", source, "-o", "json");
  await copied(first);
  await load.more(100);
  first.signal("SIGKILL");
  await first.ended;
  await load.more(100);
  await using second = start("migrate", "follow", source, "-o", "json");
  await copied(second);
  await load.more(100);
  const during = await run("migrate", "verify", source);
  expect(during.stdout).toMatch(/^\/regions\/local\/etcd: all \d+ znodes match\n$/);

  const path = "/regions/local/etcd/load/0/0";
  await run("set", path, "by hand", "--create");
  await load.more(200);
  const after = await run("migrate", "verify", source, "-o", "json");
  expect(after.code).toBe(8);
  expect(JSON.parse(after.stdout)).toMatchObject({ differences: [{ path }] });
  expect((await run("get", path)).stdout).toBe("by hand");

  const refused = await run("migrate", "cutover", source, "--yes");
  expect(refused).toMatchObject({ code: 5, stderr: expect.stringContaining(path) });
  await load[Symbol.asyncDispose]();
  const options = ["--yes", "--overwrite", "-o", "json"];
  const over = await run("migrate", "cutover", source, ...options);
  const doorsOf = { doors: [doors?.etcd], nodes: load.acknowledged.size };
  expect(JSON.parse(over.stdout)).toMatchObject(doorsOf);
  expect(await keysAt(doors?.etcd ?? "")).toEqual(load.acknowledged);
  // The cutover took the migration over from the command that was following the source.
  expect(await second.ended).toBe(5);

  // The load deletes keys too, so this one may be gone.
  expect((await run("set", path, "newer", "--create")).code).toBe(0);
  const late = await run("import", source);
  expect(late).toMatchObject({ code: 5, stderr: expect.stringContaining("was cut over from") });
  expect((await run("get", path)).stdout).toBe("newer");
});

test("ZooKeeper goes over with its data, lists and numbers", async (context) => {
  const python = pythonWith("kazoo");
  if (python === undefined) return context.skip("needs kazoo: apt-get install python3-kazoo");
  context.skip(!hasZookeeper, "needs ZooKeeper: apt-get install zookeeper");
  await using scratch = new Scratch("migrate-zookeeper");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false });
  const { doors, run, start } = await startPlatform(scratch);
  const source = `zookeeper://${server.address}/app`;
  const writer = spawn(python, [
    join(import.meta.dirname, "scripts/zookeeper-writer.py"),
    server.address,
  ]);
  let told = "";
  writer.stdout.on("data", (chunk: Buffer) => (told += chunk.toString()));
  await until("writes", 30_000, () => told.includes("100\n") || undefined);
  const auth = ["--auth", "digest:ann:secret"];
  const target = "/regions/local/app";
  await using follower = start("migrate", "follow", source, target, ...auth, "--accept-open");
  await until("the copy", 30_000, async () => {
    const { stdout } = await run("migrate", "verify", source, target, ...auth);
    return stdout.includes("znodes match") || undefined;
  });
  writer.stdin.end();
  const written = await until("the end of the writes", 30_000, () => {
    const [line = ""] = told.split("\n").slice(-2);
    return line.startsWith("{") ? (JSON.parse(line) as Written) : undefined;
  });
  const over = await run("migrate", "cutover", source, target, ...auth, "--yes");
  expect(over.stdout).toContain(`point ZooKeeper clients to ${doors?.zookeeper}/app`);
  expect(await follower.ended).toBe(5);
  const reader = join(import.meta.dirname, "scripts/zookeeper-reader.py");
  const found = execFileSync(python, [reader, doors?.zookeeper ?? ""]).toString();
  const number = Number(written.last.slice(-10)) + 1;
  expect(JSON.parse(found)).toEqual({
    data: written.data,
    next: `/app/queue/item-${String(number).padStart(10, "0")}`,
    users: ["ann"],
  });
});

interface Written {
  readonly data: Readonly<Record<string, string>>;
  readonly last: string;
}

/** Returns all of the load's keys from an etcd server or door. */
async function keysAt(address: string): Promise<ReadonlyMap<string, string>> {
  const base64 = (text: string): string => Buffer.from(text).toString("base64");
  const body = JSON.stringify({ key: base64("/load/"), range_end: base64("/load0") });
  const response = await fetch(`http://${address}/v3/kv/range`, { method: "POST", body });
  const { kvs } = (await response.json()) as { readonly kvs: readonly Record<string, string>[] };
  const text = (value = ""): string => Buffer.from(value, "base64").toString();
  return new Map(kvs.map(({ key, value }) => [text(key), text(value)]));
}
