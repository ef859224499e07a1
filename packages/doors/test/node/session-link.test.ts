import { systemClock } from "@meridian/serving";
import { ZoneTable } from "@meridian/tree";
import { expect, test } from "vitest";
import { AbsentClusters } from "../../src/node/absent-clusters.ts";
import { Clusters, type PlatformView } from "../../src/node/clusters.ts";
import { SessionLink } from "../../src/node/session-link.ts";
import { startedNode } from "../support/own-node-scene.ts";

test.each([
  ["us-west", "welcome"],
  ["global", "ended"],
])("a new session whose root turns out to belong to %s gets: %s", async (found, outcome) => {
  const { scene, node } = await startedNode();
  let owner = "us-west";
  const table = () => new ZoneTable([]);
  const platform = { cluster: owner, clusters: [], ownerOf: () => owner, has: () => true, table };
  const clusters = new Clusters(node, "/app", platform as unknown as PlatformView);
  const seen: string[] = [];
  const link = new SessionLink(
    { clock: systemClock, random: Math.random, clusters, absent: new AbsentClusters() },
    { address: "127.0.0.1:1", identities: [] },
    { sessionId: 9, secret: Buffer.alloc(16), timeoutMs: 60_000, create: true },
    {
      welcome: () => seen.push("welcome"),
      ended: () => seen.push("ended"),
      failed: () => seen.push("failed"),
      events: () => undefined,
    },
  );
  owner = found;
  await scene.until("the handshake ends", () => seen.length > 0);
  link.close();
  expect(seen).toEqual([outcome]);
});
