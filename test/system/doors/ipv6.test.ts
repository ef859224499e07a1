import { connect } from "node:net";
import { networkInterfaces } from "node:os";
import { text } from "node:stream/consumers";

import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

test("doors on IPv6 answer, and name addresses that a client can dial", async ({ skip }) => {
  const addresses = Object.values(networkInterfaces()).flat();
  skip(!addresses.some((each) => each?.address === "::1"), "needs IPv6 on loopback");
  await using scratch = new Scratch("ipv6");
  const port = await claimPorts("servers");
  const [zookeeper, etcd] = [`[::1]:${port}`, `[::1]:${port + 1}`];
  const doors = { zookeeper: { listen: zookeeper }, etcd: { listen: etcd } };
  await using cluster = await Cluster.start(scratch, 1, { doors });

  const members = await until("the member list", 30_000, async () => {
    const url = `http://${etcd}/v3/cluster/member/list`;
    const response = await fetch(url, { method: "POST", body: "{}" });
    return response.ok ? await response.json() : undefined;
  });
  expect(members).toMatchObject({ members: [{ clientURLs: [`http://${etcd}`] }] });
  expect((await cluster.run(["doors"])).stdout).toContain(zookeeper);
  const socket = connect(port, "::1");
  socket.write("ruok");
  expect(await text(socket)).toBe("imok");
});
