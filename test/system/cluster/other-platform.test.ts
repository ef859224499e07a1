/** A platform is replaced by another at the same address, while its clients keep running. */
import { rmSync } from "node:fs";
import { join } from "node:path";

import { connect } from "@meridian/client";
import { expect, test } from "vitest";

import { Cluster, type Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { typeBlock } from "./incident-page.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { ZookeeperFrames } from "../support/zookeeper-frames.ts";

test("clients refuse the other platform, and return to their own after its restore", async () => {
  await using scratch = new Scratch("other-platform");
  const door = `127.0.0.1:${await claimPorts("servers")}`;
  await using cluster = await Cluster.start(scratch, 1, { doors: { zookeeper: { listen: door } } });
  const [node] = cluster.nodes as [Server];
  const identity = () => {
    return until("the node has an identity", 30_000, async () => {
      return (await node.status()).platform || undefined;
    });
  };
  const replace = async (...flags: readonly string[]): Promise<string> => {
    await node.stop("SIGKILL");
    rmSync(node.data, { recursive: true });
    node.start(flags);
    return await identity();
  };
  const own = await identity();
  await typeBlock("A node or a client reaches another platform", 0, (args) => cluster.run(args));
  await using client = await connect({ endpoints: [node.address] });
  const session = await ZookeeperFrames.greet(door);
  await expect(client.delete("/meridian/identity")).rejects.toThrow("cannot be changed");
  const backups = join(scratch.path, "backups");
  expect(await cluster.run(["backup", "create", "--to", backups])).toMatchObject({ code: 0 });

  const other = await replace();
  expect(other).not.toBe(own);
  await until("the client names the cause", 5_000, async () => {
    const outcome = await client.create("/stray", "", { deadlineMs: 2_000 }).catch(String);
    expect(outcome).toContain("another platform");
    return true;
  });
  expect(await ZookeeperFrames.greet(door, session)).toBeUndefined();
  expect(node.output).toContain("another platform");
  expect(await cluster.run(["get", "/stray"])).toMatchObject({ code: 4 });
  expect(await cluster.run(["backup", "restore", "--to", backups])).toMatchObject({
    code: 0,
  });
  expect(await identity()).toBe(other);

  expect(await replace("--restore", backups)).toBe(own);
  await until("the session has expired", 30_000, async () => {
    const timeoutMs = (await ZookeeperFrames.greet(door, session))?.readInt32BE(4);
    return timeoutMs === 0 || undefined;
  });
  await until("the client reads", 30_000, () => client.sibling().exists("/"));
});
