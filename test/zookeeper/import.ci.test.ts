/** Tests what `meridian import` reads from a real ZooKeeper. */
import { spawn } from "node:child_process";

import { java, zookeeperClassPath, zookeeperInstallation } from "@meridian/bench";
import { nullData } from "@meridian/client";
import { expect, test } from "vitest";

import { snapshotAt } from "../system/backends/sources.ts";
import { until } from "../system/support/condition.ts";
import { Scratch } from "../system/support/scratch.ts";
import { hasZookeeper, ZookeeperServer } from "./zookeeper-server.ts";

const commands = [
  "addauth digest ann:secret",
  "create /app top",
  "create /app/q",
  "create -s /app/q/item- one",
  "create -s /app/q/item- two",
  "create -e /app/live x",
  "create /app/own x auth::rwa",
  "create /app/last",
];

test("a subtree comes with its access control lists and marked ephemerals", async (context) => {
  context.skip(!hasZookeeper, `needs ZooKeeper: ${zookeeperInstallation}`);
  await using scratch = new Scratch("import");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false });
  const source = `zookeeper://${server.address}/app`;
  // The scratch path on the command line lets `Scratch` kill the process.
  const options = ["-cp", zookeeperClassPath, `-Djava.io.tmpdir=${scratch.path}`];
  const program = "org.apache.zookeeper.ZooKeeperMain";
  const client = spawn(java, [...options, program, "-server", server.address], {
    stdio: ["pipe", "ignore", "ignore"],
  });
  client.stdin.write(`${commands.join("\n")}\n`);
  const nodes = await until("ZooKeeper's own client has written all", 30_000, async () => {
    const { nodes: found } = await snapshotAt(source, { auth: "digest:ann:secret" });
    return found.some(({ path }) => path === "/copy/last") ? found : undefined;
  });
  const told = nodes.map(({ path, data, ephemeral, access }) => ({
    path,
    ephemeral,
    access,
    text: Buffer.from(data).toString(),
  }));
  expect(told.toSorted((a, b) => (a.path < b.path ? -1 : 1))).toEqual([
    { path: "/copy", text: "top" },
    { path: "/copy/last", text: "" },
    { path: "/copy/live", text: "x", ephemeral: true },
    {
      path: "/copy/own",
      text: "x",
      access: [{ scheme: "digest", id: expect.stringMatching(/^ann:/), permissions: 19 }],
    },
    { path: "/copy/q", text: "" },
    { path: "/copy/q/item-0000000000", text: "one" },
    { path: "/copy/q/item-0000000001", text: "two" },
  ]);
  const nulls = nodes.filter(({ data }) => data === nullData).map(({ path }) => path);
  expect(nulls.toSorted()).toEqual(["/copy/last", "/copy/q"]);
  const stranger = snapshotAt(source);
  await expect(stranger).rejects.toThrow("permission denied reading /app/own");
});
