/** A session's write is stuck at a member when its caller leaves, and the leader then changes. */
import { bodyOf } from "@meridian/doors/simulation";
import { opcode, setDataRequest } from "@meridian/doors/zookeeper-protocol";
import { silentLog } from "@meridian/serving";
import { expect, test } from "vitest";
import { ClientProcess } from "../platform/client-process.ts";
import type { DoorNode } from "./door-node.ts";
import { farSite } from "./far-site.ts";
import { znode } from "./znode-work.ts";
import { ZookeeperClient } from "./zookeeper-client.ts";

/** Europe's voter, and a function that makes the leader vanish before a write reaches it. */
async function stage() {
  const { scene, tier, leader, voter } = await farSite(1);
  const node = tier.life(voter).part as DoorNode;
  const loseLeader = () => scene.isolate(leader.member.place.node);
  const version = () => node.member.tree.stat(znode)?.version;
  return { scene, node, voter, loseLeader, version };
}

test("the SDK's cancelled write is not sent to the next leader, but later ones are", async () => {
  const { scene, node, voter, loseLeader, version } = await stage();
  const sdk = new ClientProcess(scene, "client-europe", "europe", { ended: () => undefined });
  await scene.clock.settled(sdk.connect([voter], 30_000));
  await scene.clock.settled(sdk.client.set(znode, "first"));
  loseLeader();
  const cancel = new AbortController();
  const { signal } = cancel;
  const cancelled = [
    sdk.client.set(znode, "cancelled", { signal }),
    sdk.client.create(`${znode}/held`, "", { signal, ephemeral: true }),
  ].map((call) => call.catch((error: unknown) => error));
  const later = sdk.client.set(znode, "later");
  await scene.run(100);
  cancel.abort();
  expect(await Promise.all(cancelled)).toMatchObject([{ code: "UNKNOWN" }, { code: "UNKNOWN" }]);
  await scene.clock.settled(later);
  expect([version(), node.member.tree.stat(`${znode}/held`)]).toEqual([2, undefined]);
});

test("a ZooKeeper write is not sent again once its connection has closed", async () => {
  const { scene, node, loseLeader, version } = await stage();
  const session = new ZookeeperClient(node.openZookeeper(silentLog));
  await scene.clock.settled(session.open(30_000));
  loseLeader();
  const set = bodyOf(setDataRequest, { path: "/znode", data: Buffer.of(1), version: -1 });
  const outcome = session.call(opcode.setData, set).catch(() => "lost");
  await scene.run(100);
  session.close();
  await scene.run(5_000);
  expect([await outcome, version()]).toEqual(["lost", 0]);
});
