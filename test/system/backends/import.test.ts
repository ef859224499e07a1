/** Tests `meridian import`, which copies data from real systems into a cluster. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";

import { expect, test } from "vitest";

import { hasZookeeper, ZookeeperServer } from "../../zookeeper/zookeeper-server.ts";
import { Cluster } from "../support/cluster.ts";
import { pythonWith } from "../support/installed.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { createZnodes } from "./znodes.ts";

test("a tree comes whole, though its lists forbid others to write below it", async (context) => {
  const python = pythonWith("kazoo");
  if (python === undefined) return context.skip("needs kazoo: apt-get install python3-kazoo");
  context.skip(!hasZookeeper, "needs ZooKeeper: apt-get install zookeeper");
  await using scratch = new Scratch("import");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false });
  execFileSync(python, [join(import.meta.dirname, "scripts/guarded-tree.py"), server.address]);
  await using cluster = await Cluster.start(scratch, 1);
  const source = `zookeeper://${server.address}/app`;
  const copy = ["import", source, "/regions/local/app", "--auth", "digest:ann:secret"];

  const first = await cluster.run([...copy, "-o", "json"]);
  expect(JSON.parse(first.stdout)).toMatchObject({ created: 4, refused: [] });
  expect(JSON.parse(first.stdout)).toMatchObject({ omissions: [{ kind: "containers" }] });
  const leaf = await cluster.run(["get", "/regions/local/app/mid/item-0000000004"]);
  expect(leaf.stdout).toBe("leaf");
  for (const path of ["app/new", "app/mid/new"]) {
    const refused = await cluster.run(["set", `/regions/local/${path}`, "x", "--create"]);
    expect(refused).toMatchObject({ code: 6, stderr: expect.stringContaining("access control") });
  }
  const hidden = await cluster.run(["get", "/regions/local/app/mid/own"]);
  expect(hidden.code).toBe(6);

  const plan = await cluster.run(["migrate", "plan", ...copy.slice(1), "-o", "json"]);
  const denied = { path: "/regions/local/app", reason: expect.stringContaining("access control") };
  expect(JSON.parse(plan.stdout).misfits).toContainEqual(denied);

  // Only the nodes that this client cannot read could have changed.
  const second = await cluster.run([...copy, "-o", "json"]);
  expect(JSON.parse(second.stdout)).toMatchObject({
    unchanged: 3,
    refused: [{ path: "/regions/local/app/mid/own" }],
  });

  const copies = join(scratch.path, "copies");
  await cluster.run(["backup", "create", "--to", copies, "--path", "/regions/local/app"]);
  await using place = new Scratch("import-restored");
  await using other = await Cluster.start(place, 1);
  const restored = await other.run(["backup", "restore", "--to", copies, "-o", "json"]);
  expect(JSON.parse(restored.stdout)).toMatchObject({ created: 4, refused: [] });
  const guarded = await other.run(["set", "/regions/local/app/mid/new", "x", "--create"]);
  expect(guarded.code).toBe(6);
});

test("after each import, sequential names go on as in ZooKeeper", async (context) => {
  const python = pythonWith("kazoo");
  if (python === undefined) return context.skip("needs kazoo: apt-get install python3-kazoo");
  context.skip(!hasZookeeper, "needs ZooKeeper: apt-get install zookeeper");
  await using scratch = new Scratch("import-counters");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false });
  const door = `127.0.0.1:${await claimPorts("servers")}`;
  await using cluster = await Cluster.start(scratch, 1, { doors: { zookeeper: { listen: door } } });
  const script = join(import.meta.dirname, "scripts/counters.py");
  const kazoo = (step: string, address: string): string =>
    execFileSync(python, [script, step, address], { encoding: "utf8" });
  // The first import creates the parents, and the second finds them.
  for (const flags of [[], ["--overwrite", "--delete"]]) {
    kazoo("use", server.address);
    const copy = ["import", `zookeeper://${server.address}`, "/regions/local", ...flags];
    const { code, stderr } = await cluster.run(copy);
    expect([code, stderr]).toEqual([0, expect.stringMatching(/SHA-1 no longer match.*guarded/)]);
    expect(kazoo("next", door)).toBe(kazoo("next", server.address));
  }
});

test("an import names first what it overwrites, deletes and leaves out", async (context) => {
  const python = pythonWith("kazoo");
  if (python === undefined) return context.skip("needs kazoo: apt-get install python3-kazoo");
  context.skip(!hasZookeeper, "needs ZooKeeper: apt-get install zookeeper");
  await using scratch = new Scratch("import-losses");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false });
  const nodes = { "/emptied": "", "/same": "1", "/new": "1", "/%!x": "1", "/%migration": "mine" };
  createZnodes(python, server.address, nodes);
  await using cluster = await Cluster.start(scratch, 1);
  const to = "/regions/local/app";
  const run = (...args: readonly string[]) =>
    cluster.run([...args, `zookeeper://${server.address}`, to]);
  const client = await cluster.client();
  for (const name of ["emptied", "same", "extra"])
    await client.create(`${to}/${name}`, "1", { parents: true });

  const plan = await run("migrate", "plan");
  expect(plan.stdout).toMatch(/%migration +it has the name of the migration's record/);
  expect(plan.stderr).toContain(`are left out; see 1 znode: ${to}/%!x`);
  const flags = ["--delete", "--overwrite", "--accept-loss"];
  for (const flag of flags.slice(1)) {
    const refused = await run("import", ...flags.filter((it) => it !== flag));
    expect(refused).toMatchObject({ code: 5, stderr: expect.stringContaining(`add ${flag}`) });
  }
  const first = await run("import", ...flags);
  expect(first.code).toBe(0);
  expect(first.stderr).toContain(`are left out; see 1 znode: ${to}/%!x`);
  expect(first.stderr).toContain(`overwriting 1 znode: ${to}/emptied\n`);
  expect(first.stderr).toContain(`deleting 1 znode: ${to}/extra,`);
  const second = await run("import", "--delete", "--accept-loss");
  expect([second.code, second.stderr]).toEqual([0, expect.not.stringMatching(/overwr|deleting/)]);
  const verified = await run("migrate", "verify");
  expect([verified.code, verified.stderr]).toEqual([5, expect.stringContaining("is no record")]);
});
