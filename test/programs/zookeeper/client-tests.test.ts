/** Runs ZooKeeper 3.9's own client tests against a door, and against ZooKeeper as the control. */
import { join } from "node:path";

import { expect, test } from "vitest";

import { Cluster, Server } from "../../system/support/cluster.ts";
import { until } from "../../system/support/condition.ts";
import { printFigure } from "../../system/support/figures.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";
import { ZookeeperFrames } from "../../system/support/zookeeper-frames.ts";
import { configOf, type Place } from "../../system/surroundings/slow-platform.ts";
import { resultsAtZookeeper } from "./control.ts";
import { controlFailuresMax, differences } from "./expectations.ts";
import { compile, resultsAt, sideMaxMs, superDigest } from "./suite.ts";

test(
  "doors at home and far from a strict root pass the client tests that ZooKeeper passes",
  { timeout: 2 * sideMaxMs },
  async (context) => {
    await using scratch = new Scratch("zookeeper-tests");
    const suite = await compile(context, scratch);
    const door = await claimPorts("servers");
    const doors = { zookeeper: { listen: `127.0.0.1:${door}`, superDigest } };
    await using _cluster = await Cluster.start(scratch, 1, { doors });
    const farDoor = await startFarDoor(scratch);
    await using _servers = farDoor.servers;
    const [control, home, far] = await Promise.all([
      resultsAtZookeeper(suite, scratch),
      resultsAt(door, suite, scratch),
      resultsAt(farDoor.port, suite, scratch),
    ]);

    const fair = [...control.keys()].filter((name) => control.get(name) === "");
    printFigure("tests", `${control.size}, of which ZooKeeper passes ${fair.length}`);
    for (const [where, own] of Object.entries({ home, far })) {
      const failed = fair.filter((name) => own.get(name) !== "");
      printFigure(`of those, the ${where} door passes`, String(fair.length - failed.length));
      const unknown = failed.filter((name) => !(name in differences));
      const mended = Object.keys(differences).filter((name) => !failed.includes(name));
      const told = unknown.map((name) => `${name}: ${own.get(name) ?? "did not run"}`);
      expect.soft({ told, mended }, where).toEqual({ told: [], mended: [] });
    }
    // A broken harness fails on both sides, and would leave nothing to compare.
    const unfair = [...control].filter(([, failure]) => failure !== "");
    expect(unfair.length > controlFailuresMax ? unfair : []).toEqual([]);
  },
);

/** Starts a global voter, and in another region a node whose door has a strict root. */
async function startFarDoor(scratch: Scratch): Promise<{ port: number; servers: AsyncDisposable }> {
  const base = await claimPorts("servers");
  const places: readonly Place[] = [
    { node: "owner", region: "there", role: "global-voter", group: "primary" },
    { node: "door", region: "here", role: "regional-voter" },
  ];
  const members = places.map((place, at) => ({ ...place, address: `127.0.0.1:${base + at}` }));
  const zookeeper = { listen: `127.0.0.1:${base + 2}`, root: "/global/zookeeper", superDigest };
  const servers = members.map((own) => {
    const doors = own.node === "door" ? { zookeeper } : {};
    const config = { ...configOf(own, members), data: join(scratch.path, own.node), doors };
    return new Server(scratch, { name: own.node, address: own.address }, JSON.stringify(config));
  });
  for (const server of servers) server.start();
  await until("the far door takes a session", 60_000, async () => {
    using _session = await ZookeeperFrames.open(zookeeper.listen);
    return true;
  });
  const stop = async () => {
    await Promise.all(servers.map((it) => it.stop("SIGKILL")));
  };
  return { port: base + 2, servers: { [Symbol.asyncDispose]: stop } };
}
