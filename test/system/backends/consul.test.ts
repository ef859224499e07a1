/** Tests the Consul connector. */
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { systemAt } from "@meridian/connectors";
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { Proxies } from "../support/proxy.ts";
import { Scratch } from "../support/scratch.ts";
import {
  callConsul,
  consulInstallation,
  hasConsul,
  masterToken,
  startConsul,
  startConsulAgent,
} from "./real-consul.ts";
import { level, root } from "./real-systems.ts";
import { claimed, Follower, note, put, snapshotAt } from "./sources.ts";

test("what Consul hides is not taken for deleted", async (context) => {
  context.skip(!hasConsul, `needs Consul: ${consulInstallation}`);
  await using scratch = new Scratch("consul-acl");
  const address = await startConsul(scratch, masterToken);
  await using cluster = await Cluster.start(scratch, 1);
  const [source, to] = [`consul://${address}/app/`, "/regions/local/copy"];
  for (const key of ["app/open", "app/secret"]) await callConsul(address, "PUT", `kv/${key}`, "1");
  const copy = ["import", source, to, "--auth", masterToken];
  const open = await cluster.run(copy);
  expect(open).toMatchObject({ code: 5, stderr: expect.stringContaining("would be open") });
  expect((await cluster.run([...copy, "--accept-open"])).code).toBe(0);

  const denied = await cluster.run(["import", source, to, "--delete"]);
  expect(denied.stderr).toContain("pass a token with --auth");

  // Callers with no token may now read only some keys, and Consul silently omits the rest.
  const Rules = 'key_prefix "app/" { policy = "read" } key "app/secret" { policy = "deny" }';
  await callConsul(address, "PUT", "acl/policy", JSON.stringify({ Name: "part", Rules }));
  const anonymous = "acl/token/00000000-0000-0000-0000-000000000002";
  await callConsul(address, "PUT", anonymous, JSON.stringify({ Policies: [{ Name: "part" }] }));
  for (const command of [
    ["import", source, to, "--delete"],
    ["migrate", "cutover", source, to, "--yes", "--overwrite"],
  ]) {
    const refused = await cluster.run(command);
    expect(refused).toMatchObject({ code: 5, stderr: expect.stringContaining("hides keys") });
  }

  await callConsul(address, "DELETE", "kv/app/?recurse");
  const empty = await cluster.run(["import", source, to, "--delete", "--auth", masterToken]);
  expect(empty).toMatchObject({ code: 5, stderr: expect.stringContaining("source is empty") });
  expect((await cluster.run(["get", `${to}/app/secret`])).stdout).toBe("1");
});

test("a list that Consul marks as filtered is refused", async () => {
  // Consul 1.11 and later send this header.
  const server = createServer((_, response) => {
    response.writeHead(200, { "X-Consul-Index": 5, "X-Consul-Results-Filtered-By-ACLs": "true" });
    response.end('[{"Key":"app/a","Value":null,"Flags":0,"ModifyIndex":5}]');
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const source = `consul://127.0.0.1:${(server.address() as AddressInfo).port}/app/`;
  await expect(snapshotAt(source, { auth: "token" })).rejects.toThrow("hides keys from this token");
  server.close();
});

test("locks stay behind, flags stay, and a quiet source costs no values", async (context) => {
  context.skip(!hasConsul, `needs Consul: ${consulInstallation}`);
  await using scratch = new Scratch("consul-keys");
  const address = await startConsul(scratch);
  const flags = "3304740253564472344";
  await callConsul(address, "PUT", `kv/app/large?flags=${flags}`, "x".repeat(200_000));
  const created = await callConsul(address, "PUT", "session/create", '{"Checks":[]}');
  const { ID } = JSON.parse(created) as { readonly ID: string };
  await callConsul(address, "PUT", `kv/app/lock?acquire=${ID}`, "me");
  let bytes = 0;
  await using proxies = await Proxies.before([address], () => ({
    fromClient() {},
    fromServer(chunk, pass) {
      bytes += chunk.byteLength;
      pass(chunk);
      return true;
    },
  }));
  await using follower = new Follower(`consul://${proxies.addressOf(address)}/app/`);
  const whole = await follower.next("whole");
  expect(whole).toMatchObject({ nodes: [{}, { path: "/copy/app/lock", ephemeral: true }] });
  expect(whole).not.toHaveProperty("incomplete");
  bytes = 0;
  for (let round = 0; round < 3; round += 1) await follower.next("current");
  expect(bytes).toBeLessThan(5_000);

  const system = systemAt(`consul://${address}/app/`, "/", () => Promise.resolve({}));
  using connection = await claimed(system);
  const write = put("/app/large", "small");
  await connection.commit({ writes: [write] }, note);
  expect(await callConsul(address, "GET", "kv/app/large")).toContain(`"Flags":${flags},`);
  expect(await follower.next("changes")).toMatchObject({ nodes: [{ data: write.data }] });
});

test("a restore into a running Consul fails the next renewal", async (context) => {
  context.skip(!hasConsul, `needs Consul: ${consulInstallation}`);
  await using scratch = new Scratch("consul-restore");
  const address = await startConsul(scratch);
  const system = systemAt(`consul://${address}/app/`, "/", () => Promise.resolve({}));
  using connection = await claimed(system);
  const snapshot = `http://${address}/v1/snapshot`;
  const body = await (await fetch(snapshot)).arrayBuffer();
  await connection.commit({ writes: [put("/app/a", "1")] }, note);
  await connection.renew();
  expect((await fetch(snapshot, { method: "PUT", body })).ok).toBe(true);
  await expect(connection.renew()).rejects.toThrow("as happens after a restore");
});

const connectTo = (server: string, prefix: string, auth?: string) => {
  return claimed(systemAt(`consul://${server}/${prefix}`, "/", () => Promise.resolve({ auth })));
};
const leased = { owner: { timeoutMs: 300_000 } };

test("the leader's keys outlive the agent that it has used", async (context) => {
  context.skip(!hasConsul, `needs Consul: ${consulInstallation}`);
  await using scratch = new Scratch("consul-agent");
  const address = await startConsul(scratch);
  const agent = await startConsulAgent(scratch, address);
  using first = await connectTo(agent.address, "app/");
  await first.commit({ writes: [put("/app/lock", "1", leased)] }, note);
  agent.process.kill("SIGTERM");
  await until("the agent has left", 60_000, async () => {
    return !(await callConsul(address, "GET", "catalog/nodes")).includes('"agent"') || undefined;
  });
  using second = await connectTo(`${agent.address},${address}`, "app/");
  expect(second.nodes).toMatchObject([{ path: "/app/lock", owner: "meridian" }]);
  await second.commit({ writes: [put("/app/other", "1", leased)] }, note);
  expect(JSON.parse(await callConsul(address, "GET", "session/list"))).toHaveLength(1);
});

test("a recursive delete above the prefix is seen, and is no restore", async (context) => {
  context.skip(!hasConsul, `needs Consul: ${consulInstallation}`);
  await using scratch = new Scratch("consul-recursive");
  const address = await startConsul(scratch);
  const indexNow = async (): Promise<number> => {
    const { headers } = await fetch(`http://${address}/v1/kv/app/db/?keys`);
    return Number(headers.get("x-consul-index"));
  };
  // The index returns to the prefix's last tombstone, so first it stays and then it falls.
  for (const isFalling of [false, true]) {
    for (const key of ["a", "lock"]) await callConsul(address, "PUT", `kv/app/db/${key}`, "1");
    await callConsul(address, "DELETE", "kv/app/db/lock");
    if (isFalling) await callConsul(address, "PUT", "kv/app/db/a", "2");
    using strict = await connectTo(address, "app/db/");
    using watching = await claimed(
      systemAt(`consul://${address}/app/db/`, "/", () => Promise.resolve({})),
      false,
    );
    const before = await indexNow();
    await callConsul(address, "DELETE", "kv/app/?recurse");
    expect(Math.sign((await indexNow()) - before)).toBe(isFalling ? -1 : 0);
    expect(await strict.sync(note)).toMatchObject([{ gone: ["/app/db/a"] }]);
    await until("the listener hears of it", 30_000, () => watching.heard.count > 0 || undefined);
    expect(await watching.take()).toMatchObject([{ gone: ["/app/db/a"] }]);
    expect(await strict.commit({ writes: [put("/app/db/a", "3")] }, note)).toBeDefined();
    expect(await watching.sync()).toMatchObject([{ nodes: [{ path: "/app/db/a" }] }]);
  }
});

test("with ACLs, keys that no URL can name are deleted like others", async (context) => {
  context.skip(!hasConsul, `needs Consul: ${consulInstallation}`);
  await using scratch = new Scratch("consul-names");
  const address = await startConsul(scratch, masterToken);
  const tokenFor = async (Name: string, Rules: string): Promise<string> => {
    await callConsul(address, "PUT", "acl/policy", JSON.stringify({ Name, Rules }));
    const body = JSON.stringify({ Policies: [{ Name }] });
    return JSON.parse(await callConsul(address, "PUT", "acl/token", body)).SecretID as string;
  };
  const keys = ["app/http://db:5432", "app/a/../b", "app/./c", "app/\u0001"];
  const sets = keys.map((Key) => ({ KV: { Verb: "set", Key } }));
  await callConsul(address, "PUT", "txn", JSON.stringify(sets));
  const writing = 'key_prefix "" { policy = "write" } session_prefix "" { policy = "write" }';
  using connection = await connectTo(address, "app/", await tokenFor("backend", writing));
  const auth = await tokenFor("reader", 'key_prefix "app/" { policy = "read" }');
  await using follower = new Follower(`consul://${address}/app/`, { auth });
  await follower.next("whole");
  await callConsul(address, "DELETE", "kv/app/?recurse");
  expect(await connection.sync(note)).toMatchObject([{ gone: { length: keys.length } }]);
  expect(await follower.next("changes")).toMatchObject({ gone: { length: keys.length } });
  // This token may not write the catalog.
  expect(await connection.commit({ writes: [put("/app/a", "1", leased)] }, note)).toBeDefined();
  const redirected = snapshotAt(`consul://${address}/app//a/`, { auth });
  await expect(redirected).rejects.toThrow("the Consul agent returned 301");
});

test("a move names the keys with flags, and its source is not imported again", async (context) => {
  context.skip(!hasConsul, `needs Consul: ${consulInstallation}`);
  await using scratch = new Scratch("consul-move");
  const server = await startConsul(scratch);
  for (const key of ["a?flags=7", "b"]) await callConsul(server, "PUT", `kv/app/${key}`, "old");
  const address = `consul://${server}/app/`;
  await using cluster = await Cluster.start(scratch, 1, { backend: { address, root } });
  await level(cluster);
  const told = `only Consul stores the flags of 1 znode: ${root}/app/a\n`;
  for (const command of ["backends check", `migrate plan ${address}`, "backends switch meridian"]) {
    expect((await cluster.run(command.split(" "))).stderr).toContain(told);
  }
  for (const node of cluster.nodes) {
    await node.stop();
    const config = JSON.parse(readFileSync(node.config, "utf8")) as object;
    writeFileSync(node.config, JSON.stringify({ ...config, backend: undefined }));
    node.start();
  }
  await cluster.untilWritable();
  const record = `${root}/%!backends`;
  for (const command of [["import"], ["migrate", "cutover", "--yes"]]) {
    const refused = await cluster.run([...command, address, root]);
    expect(refused).toMatchObject({ code: 5, stderr: expect.stringContaining(record) });
  }
  await (await cluster.client()).delete(record);
  const { code, stderr } = await cluster.run(["import", address, root, "--accept-loss"]);
  expect([code, stderr]).toEqual([
    0,
    expect.stringContaining(`${told}meridian: Consul before 1.11`),
  ]);
});
