/** Homes move while ZooKeeper and etcd clients have ephemeral nodes in them. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import { expect, test } from "vitest";

import { pythonWith, succeeds } from "../../support/installed.ts";
import { until } from "../../support/condition.ts";
import { moveHome } from "../../support/repeated-calls.ts";
import { platform } from "./platform.ts";

const run = promisify(execFile);
const home = "us-west";
/** Longer than an 8 s session can survive without a heartbeat, at successive homes. */
const afterMs = 12_000;

test("ephemeral nodes and locks of kazoo go on when their home moves", async (context) => {
  const python = pythonWith("kazoo");
  if (python === undefined) return context.skip("needs kazoo: apt-get install python3-kazoo");
  const operator = await platform().connect("us-central");
  const zone = `/regions/${home}/kazoo`;
  await operator.zones.put(zone, { consistency: "regional", home });
  const holder = join(import.meta.dirname, "../../doors/kazoo-holder.py");
  const { zookeeper } = platform().doorsOf(home);
  const client = spawn(python, [holder, zookeeper, "/kazoo"], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  const lines = createInterface({ input: client.stdout })[Symbol.asyncIterator]();
  expect((await lines.next()).value).toBe("held");
  await moveHome(operator, zone, "eu-west");
  await sleep(afterMs);
  const left = async (): Promise<number> => {
    const { names } = await operator.children(`${zone}/lock`, { consistency: "strict" });
    const { exists } = await operator.exists(`${zone}/here`, { consistency: "strict" });
    return names.length + Number(exists);
  };
  expect(await left()).toBe(2);
  client.stdin.end("\n");
  expect((await lines.next()).value).toBe('["written", 3, "CONNECTED"]');
  await once(client, "close");
  await operator.delete(`${zone}/job-0000000002`);
  await until("the nodes of the closed session are gone", 20_000, async () => {
    return (await left()) === 0 || undefined;
  });
});

test("keys with a lease of etcdctl go on when their home moves", async (context) => {
  if (!succeeds("etcdctl", "version"))
    return context.skip("needs etcdctl: apt-get install etcd-client");
  const operator = await platform().connect("us-central");
  const zone = `/regions/${home}/etcd/leased`;
  await operator.zones.put(zone, { consistency: "regional", home });
  const options = { env: { ...process.env, ETCDCTL_API: "3" } };
  const flags = ["--endpoints", platform().doorsOf(home).etcd];
  const etcdctl = async (...args: readonly string[]): Promise<string> => {
    return (await run("etcdctl", [...flags, ...args], options)).stdout;
  };
  const [, lease = ""] = /lease (\w+) granted/.exec(await etcdctl("lease", "grant", "8")) ?? [];
  const keeper = spawn("etcdctl", [...flags, "lease", "keep-alive", lease], {
    ...options,
    stdio: "ignore",
  });
  await etcdctl("put", "/leased/key", "value", `--lease=${lease}`);
  await moveHome(operator, zone, "eu-west");
  await sleep(afterMs);
  const { text } = await operator.get(`${zone}/key`, { consistency: "strict" });
  expect([text, keeper.exitCode]).toEqual(["value", null]);
  expect(await etcdctl("get", "/leased/key")).toBe("/leased/key\nvalue\n");
  await etcdctl("lease", "revoke", lease);
  await until("the key of the revoked lease is gone", 20_000, async () => {
    const { exists } = await operator.exists(`${zone}/key`, { consistency: "strict" });
    return !exists || undefined;
  });
  keeper.kill();
});

test("etcdctl goes on writing to keys whose home moves", async (context) => {
  if (!succeeds("etcdctl", "version"))
    return context.skip("needs etcdctl: apt-get install etcd-client");
  const operator = await platform().connect("us-central");
  const zone = `/regions/${home}/etcd/going`;
  await operator.zones.put(zone, { consistency: "regional", home });
  const etcdctl = async (args: string, input = ""): Promise<string> => {
    const env = { ...process.env, ETCDCTL_API: "3" };
    const flags = ["--endpoints", platform().doorsOf(home).etcd];
    const running = run("etcdctl", [...flags, ...args.split(" ")], { env });
    running.child.stdin?.end(input);
    return (await running).stdout.trim();
  };
  const refusal = (args: string): Promise<string> => {
    return etcdctl(args).catch((error: unknown) => (error as { readonly stderr: string }).stderr);
  };
  await etcdctl("put /going/old before");
  const endpoints = platform().doorsOf(home).etcd;
  const watch = spawn("etcdctl", ["--endpoints", endpoints, "watch", "--prefix", "/going/"]);
  let seen = "";
  watch.stdout.on("data", (chunk: Buffer) => (seen += chunk.toString()));
  const moved = moveHome(operator, zone, "eu-west");
  // Some of these arrive while the zone is sealed.
  for (let count = 0; count < 20; count += 1) await etcdctl(`put /going/count ${count}`);
  await moved;

  expect(await etcdctl("put --prev-kv /going/old after")).toBe("OK\n/going/old\nbefore");
  await etcdctl("put /going/a/b new");
  expect(await etcdctl("get --prefix --print-value-only /going/")).toBe("new\n19\nafter");
  const { text } = await operator.get(`${zone}/old`, { consistency: "strict" });
  expect(text).toBe("after");

  const swap = (from: string, to: string): Promise<string> => {
    const compare = `value("/going/old") = "${from}"`;
    return etcdctl("txn", `${compare}\n\nput /going/old ${to}\n\nget /going/old\n\n`);
  };
  expect(await swap("after", "swapped")).toBe("SUCCESS\n\nOK");
  expect(await swap("after", "again")).toBe("FAILURE\n\n/going/old\nswapped");

  const [, lease = ""] = /lease (\w+) granted/.exec(await etcdctl("lease grant 60")) ?? [];
  await etcdctl(`put --lease=${lease} /going/leased here`);
  expect(await etcdctl("get --print-value-only /going/leased")).toBe("here");
  expect(await etcdctl(`lease timetolive --keys ${lease}`)).toContain("keys([/going/leased])");
  await etcdctl(`lease revoke ${lease}`);
  expect(await etcdctl("get /going/leased")).toBe("");

  expect(await refusal("lock /going/lock")).toContain("etcd locks and elections");
  expect(await etcdctl("del /going/old")).toBe("1");
  expect(await etcdctl("del --prefix /going")).toBe("2");
  expect(await etcdctl("get --prefix /going/")).toBe("");
  await until("the watch has seen the last deletion", 20_000, () => {
    return seen.includes("DELETE\n/going/count") || undefined;
  });
  expect(seen).toContain("PUT\n/going/old\nswapped\n");
  watch.kill();
});
