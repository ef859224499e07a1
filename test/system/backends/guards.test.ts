/** Data that a backend hides from Meridian, or cannot name, never causes a wrong response. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { python, sdkClient } from "./key-clients.ts";
import { callConsul, masterToken, startConsul } from "./real-consul.ts";
import { callEtcd } from "./real-etcd.ts";
import { consul, etcd, level, RealSystem, root, untilAll, zookeeper } from "./real-systems.ts";

test("ACLs of ZooKeeper hold at a door in front of it", async (context) => {
  context.skip(!zookeeper.isThere, `needs ZooKeeper: ${zookeeper.remedy}`);
  await using scratch = new Scratch("backend-acls");
  await using system = await RealSystem.start(zookeeper);
  const [auth, listen] = [join(scratch.path, "auth"), `127.0.0.1:${await claimPorts("servers")}`];
  writeFileSync(auth, "digest:meridian:secret\n");
  const backend = { address: system.address, root, auth };
  const doors = { zookeeper: { listen, root } };
  await using cluster = await Cluster.start(scratch, 1, { backend, doors });
  await level(cluster);
  const args = [join(import.meta.dirname, "scripts/zookeeper-acls.py"), system.server, listen];
  expect(JSON.parse(execFileSync(python ?? "", args, { timeout: 100_000 }).toString())).toEqual({
    "write after a native change of the ACL": "NoAuthError",
    "read after a native change of the ACL": "NoAuthError",
    "read of a node that is hidden from the backend": "NoAuthError",
    "ACL without the backend's user": "UnimplementedError",
    "ACL with the backend's user": "done",
    "native read of a node that was replaced with an ACL": "NoAuthError",
    "lock with a hidden holder": "NoAuthError",
  });
});

test("a key that Consul hides stays, and one that it cannot name is refused", async (context) => {
  context.skip(!consul.isThere, `needs Consul: ${consul.remedy}`);
  await using scratch = new Scratch("backend-hidden");
  const address = await startConsul(scratch, masterToken);
  const put = async (path: string, body: object): Promise<Record<string, string>> => {
    return JSON.parse(await callConsul(address, "PUT", path, JSON.stringify(body))) as never;
  };
  const Rules = 'key_prefix "" { policy = "write" } session_prefix "" { policy = "write" }';
  const { ID } = await put("acl/policy", { Name: "backend", Rules });
  const auth = join(scratch.path, "auth");
  writeFileSync(auth, (await put("acl/token", { Policies: [{ ID }] }))["SecretID"] ?? "");
  const backend = { address: `consul://${address}/app/`, root, auth };
  {
    await using place = new Scratch("backend-open");
    await using open = await Cluster.start(place, 1, { backend });
    await untilAll(open, ({ reason }) => reason.includes("is open to every client"));
  }
  await using cluster = await Cluster.start(scratch, 1, {
    backend: { ...backend, acceptOpen: true },
  });
  await level(cluster);
  const client = await cluster.client();
  await client.create(`${root}/app/secret`, "1", { parents: true });
  await expect(client.create(`${root}/app/%%FF`, "1")).rejects.toThrow("not valid UTF-8");

  const denied = `${Rules} key "app/secret" { policy = "deny" }`;
  await put(`acl/policy/${ID}`, { ID, Name: "backend", Rules: denied });
  await put("kv/app/open", {});
  await untilAll(cluster, ({ reason }) => reason.includes("hides keys from this token"));
  expect((await client.get(`${root}/app/secret`)).text).toBe("1");
});

test("a quota refuses Meridian's clients, and hides nothing of the backend", async (context) => {
  context.skip(!etcd.isThere, `needs etcd: ${etcd.remedy}`);
  await using scratch = new Scratch("backend-quota");
  await using system = await RealSystem.start(etcd);
  const backend = { address: system.address, root };
  await using cluster = await Cluster.start(scratch, 1, { backend });
  await level(cluster);
  const [sdk, native] = [sdkClient(await cluster.client(), root), system.client()];
  await sdk.write("/app/a", "1");
  expect((await cluster.run(["quota", "set", `${root}/app`, "--nodes", "2"])).code).toBe(0);
  await expect(sdk.write("/app/b", "1")).rejects.toMatchObject({ code: "QUOTA_EXCEEDED" });
  await native.own("/app/lock", "native");
  expect(await sdk.read("/app/lock")).toMatchObject({ text: "native", isOwned: true });
});

test("an etcd with a login joins once the door has authentication", async (context) => {
  context.skip(!etcd.isThere, `needs etcd: ${etcd.remedy}`);
  await using scratch = new Scratch("backend-login");
  await using system = await RealSystem.start(etcd);
  await system.client().write("/app/key", "secret");
  const [auth, listen] = [join(scratch.path, "auth"), `127.0.0.1:${await claimPorts("servers")}`];
  writeFileSync(auth, "root:secret\n");
  const backend = { address: system.address, root, auth };
  const doors = { etcd: { listen, root } };
  await using cluster = await Cluster.start(scratch, 1, { backend, doors });
  await untilAll(cluster, ({ reason }) => reason.includes("is open to every client"));
  await callEtcd(listen, "auth/user/add", { name: "root", password: "secret" });
  await callEtcd(listen, "auth/user/grant", { user: "root", role: "root" });
  await callEtcd(listen, "auth/enable", {});
  await level(cluster);
  const read = [`--endpoints=${listen}`, "--user=root:secret", "get", "/app/key"];
  expect(execFileSync("etcdctl", read, { encoding: "utf8" })).toBe("/app/key\nsecret\n");
  expect(await cluster.run(["get", `${root}/app/key`])).toMatchObject({ code: 6 });
});

test.for([etcd, zookeeper, consul])(
  "a $name with other data is no standby",
  async (kind, context) => {
    context.skip(!kind.isThere || !etcd.isThere, `needs: ${kind.remedy}; ${etcd.remedy}`);
    await using scratch = new Scratch("backend-standby");
    await using first = await RealSystem.start(etcd);
    await using second = await RealSystem.start(kind);
    const native = second.client();
    await native.write("/app/own", "mine");
    const backend = [first, second].map(({ address }) => ({ address, root }));
    await using cluster = await Cluster.start(scratch, 1, { backend });
    await untilAll(cluster, ({ name, state, reason }) => {
      return name === first.address ? state === "connected" : reason.includes("`overwrite: true`");
    });
    expect(await native.read("/app/own")).toMatchObject({ text: "mine" });
  },
);
