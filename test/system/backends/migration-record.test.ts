/** What ZooKeeper's clients see of a migration's record. */
import { expect, test } from "vitest";

import { hasZookeeper, ZookeeperServer } from "../../zookeeper/zookeeper-server.ts";
import { Cluster } from "../support/cluster.ts";
import { pythonWith } from "../support/installed.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { createZnodes } from "./znodes.ts";

test("after a cutover, a queue has only the children that it had in ZooKeeper", async (context) => {
  const python = pythonWith("kazoo");
  if (python === undefined) return context.skip("needs kazoo: apt-get install python3-kazoo");
  context.skip(!hasZookeeper, "needs ZooKeeper: apt-get install zookeeper");
  await using scratch = new Scratch("migration-record");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false });
  createZnodes(python, server.address, { "/jobs/one": "1" });
  const door = `127.0.0.1:${await claimPorts("servers")}`;
  await using cluster = await Cluster.start(scratch, 1, { doors: { zookeeper: { listen: door } } });
  const move = [`zookeeper://${server.address}/jobs`, "/regions/local/jobs"];
  const cutover = await cluster.run(["migrate", "cutover", ...move, "--yes", "--quiet", "0s"]);
  expect([cutover.code, cutover.stderr]).toEqual([0, expect.not.stringContaining("%migration")]);
  expect(createZnodes(python, door, {}, "/jobs")).toEqual(["one"]);
  const status = await cluster.run(["migrate", "status", "/regions/local/jobs"]);
  expect(status.stdout).toContain("cut over");
  expect((await cluster.run(["import", ...move])).code).toBe(5);
});
