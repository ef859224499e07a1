/** Tests the ZooKeeper connector. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

import { systemAt } from "@meridian/connectors";
import { beforeEach, expect, test } from "vitest";

import { hasZookeeper, ZookeeperServer } from "../../zookeeper/zookeeper-server.ts";
import { Cluster } from "../support/cluster.ts";
import { pythonWith } from "../support/installed.ts";
import { Proxies } from "../support/proxy.ts";
import { Scratch } from "../support/scratch.ts";
import { claimed, Follower, note, put, snapshotAt } from "./sources.ts";

const python = pythonWith("kazoo") ?? "";
const script = join(import.meta.dirname, "scripts/awkward-tree.py");

beforeEach((context) => {
  context.skip(!hasZookeeper || python === "", "needs: apt-get install zookeeper python3-kazoo");
});

function connectTo(address: string) {
  return claimed(systemAt(address, "/", () => Promise.resolve({})));
}

test("an ACL that ZooKeeper masks is not copied", async () => {
  await using scratch = new Scratch("zookeeper-acl");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false });
  execFileSync(python, [script, server.address, "owned"]);
  await using cluster = await Cluster.start(scratch, 1);
  const source = `zookeeper://${server.address}/app`;
  const reason = expect.stringContaining("has an ACL that ZooKeeper hides");
  const plan = await cluster.run(["migrate", "plan", source, "--accept-open", "-o", "json"]);
  const misfits = [{ path: "/regions/local/app/owned", reason }];
  expect(JSON.parse(plan.stdout)).toMatchObject({ misfits });
  const cutover = ["migrate", "cutover", source, "--yes", "--quiet", "100ms", "--accept-open"];
  for (const command of [["import", source], cutover]) {
    expect(await cluster.run(command)).toMatchObject({ code: 5, stderr: reason });
  }
  expect((await cluster.run([...cutover, "--auth", "digest:ann:secret"])).code).toBe(0);
});

test("a connection that ends between two requests fails the next one", async () => {
  await using scratch = new Scratch("zookeeper-lost");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false });
  await using proxies = await Proxies.before([server.address]);
  await using follower = new Follower(`zookeeper://${proxies.addressOf(server.address)}`);
  await follower.next("current");
  proxies.cut();
  await expect(follower.next()).rejects.toThrow(/ECONNRESET|closed the connection/);
});

test("a node that ZooKeeper refuses is named, and the others go on", async () => {
  await using scratch = new Scratch("zookeeper-refusals");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false });
  // The scratch path on the command line lets `Scratch` kill the process.
  const owner = spawn(python, [script, server.address, "refusing", scratch.path]);
  await once(owner.stdout, "data");
  using connection = await connectTo(`zookeeper://${server.address}/app`);
  for (const path of ["/team-🚀", "/owned", "/owned/new", "/live/below", "/secret"]) {
    const refused = connection.commit({ writes: [put("/fine", "1"), put(path, "1")] }, note);
    await expect(refused).rejects.toMatchObject({ name: "RefusedNodesError", paths: [path] });
  }
  const gone = { kind: "delete", path: "/team-🚀" } as const;
  expect(await connection.commit({ writes: [put("/fine", "1"), gone] }, note)).toBeDefined();
  const found = connection.nodes.map(({ path, unreadable }) => [path, unreadable === undefined]);
  expect(Object.fromEntries(found)).toEqual({
    "/": true,
    "/live": true,
    "/owned": true,
    "/secret": false,
  });
});

test("a node with 140,000 children is listed", async () => {
  await using scratch = new Scratch("zookeeper-wide");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false, tickMs: 2_000 });
  const source = `zookeeper://${server.address}/app`;
  using connection = await connectTo(source);
  for (let from = 0; from < 140_000; from += 2_000) {
    const writes = Array.from({ length: 2_000 }, (_, at) => put(`/${from + at}`, ""));
    await connection.commit({ writes }, note);
  }
  const onRead = (count: number): void => {
    if (count > 1_000) throw new Error("the children are being read");
  };
  await expect(snapshotAt(source, { onRead })).rejects.toThrow("the children are being read");
});

test("ZooKeeper numbers sequential nodes, from a number that the leader can raise", async () => {
  await using scratch = new Scratch("zookeeper-sequence");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false });
  using connection = await connectTo(`zookeeper://${server.address}/app`);
  const access = [{ permissions: 21, scheme: "world", id: "anyone" }];
  await connection.commit({ writes: [put("/queue", ""), put("/guarded", "", { access })] }, note);
  await connection.raiseSequence?.("/queue", 1_234);
  const writes = [put("/queue/0000000007", "", { unnumbered: "/queue/" })];
  const { numbered } = (await connection.commit({ writes }, note)) ?? {};
  expect(numbered).toEqual(new Map([["/queue/0000000007", "/queue/0000001234"]]));
  await expect(connection.raiseSequence?.("/queue", 2e9)).rejects.toThrow("counter 1235 in ZooK");
  const { nodes } = await snapshotAt(`zookeeper://${server.address}/app`);
  expect(nodes.find(({ path }) => path === "/copy/guarded")).toMatchObject({ access });
});
