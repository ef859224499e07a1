/** What a ZooKeeper door does for its client while a member of the home is away. */
import { bodyOf, creation } from "@meridian/doors/simulation";
import { opcode, pathWatch, setDataRequest } from "@meridian/doors/zookeeper-protocol";
import { every, silentLog } from "@meridian/serving";
import { expect, test } from "vitest";
import type { DoorNode } from "./door-node.ts";
import { type FarSite, farSite } from "./far-site.ts";
import { execute, znode } from "./znode-work.ts";
import { ZookeeperClient } from "./zookeeper-client.ts";

const timeoutMs = 4_000;
const ephemeral = 1;
const get = bodyOf(pathWatch, { path: "/znode", watch: false });
const setTo = (text: string) =>
  bodyOf(setDataRequest, { path: "/znode", data: Buffer.from(text), version: -1 });

async function connected({ scene }: FarSite, node: DoorNode): Promise<ZookeeperClient> {
  const client = new ZookeeperClient(node.openZookeeper(silentLog));
  await scene.clock.settled(client.open(timeoutMs));
  return client;
}

/** Starts a lock's holder at the far door that keeps reading from the mirror. */
async function reading(linkMs?: number) {
  const site = await farSite(1, linkMs);
  const { scene, door } = site;
  const client = await connected(site, door);
  await scene.clock.settled(client.call(opcode.create, creation("/lock", ephemeral)));
  const reads = { failures: 0, answeredAtMs: 0 };
  every(door.member.clock, 100, () => {
    client.call(opcode.getData, get).then(
      () => (reads.answeredAtMs = scene.clock.nowMs()),
      () => (reads.failures += 1),
    );
  });
  await scene.run(1_000);
  return { ...site, client, reads };
}

test("a reader keeps its connection through an election over long links", async () => {
  const { scene, leader, door, voter, client, reads } = await reading(100);
  // The session moves to the leader, as in a region without a voter.
  scene.link([door.member.place.node], [voter], { cut: true });
  await scene.run(timeoutMs);
  scene.isolate(leader.member.place.node);
  await scene.run(timeoutMs);
  expect([client.isOpen, reads.failures]).toEqual([true, 0]);
  expect(scene.clock.nowMs() - reads.answeredAtMs).toBeLessThanOrEqual(100);
});

test("a holder behind a cut leaves before its lock goes, even if its door dies", async () => {
  const { scene, tier, leader, door, client, reads } = await reading();
  const { tree } = leader.member;
  const isHeld = () => tree.stat(znode.replace(/znode$/, "lock")) !== undefined;
  scene.link([door.member.place.node], tier.names, { cut: true });
  await scene.until("the door closes the connection", () => !client.isOpen);
  expect(isHeld()).toBe(true);
  await scene.until("the session expires", () => !isHeld());
  // Without the door's close, the client would have waited for its read timeout.
  expect(reads.answeredAtMs + (2 * timeoutMs) / 3).toBeLessThan(scene.clock.nowMs());
});

test.for(["leader", "follower"])(
  "a %s that wakes up sends no write of a client that has hung up",
  async (role) => {
    const site = await farSite(1);
    const { scene, tier, leader, voter } = site;
    const name = role === "leader" ? leader.member.place.node : voter;
    const { clock, part } = tier.life(name);
    const other = tier.life(tier.names.find((it) => it !== name)!).part as DoorNode;
    const client = await connected(site, part as DoorNode);
    await scene.clock.settled(client.call(opcode.setData, setTo("first")));
    // The node takes the write in its last step, and finds the end of the input when it wakes up.
    clock.pause();
    const old = client.call(opcode.setData, setTo("old")).catch(() => "no answer");
    await scene.run(10);
    clock.enter(() => client.hangUp());
    await scene.run(3_000);
    const set = { path: znode, data: Buffer.from("new"), version: -1 };
    await scene.clock.settled(execute(other, { set }));
    clock.resume();
    await scene.run(2_000);
    expect(other.member.tree.stat(znode)?.version).toBe(2);
    expect(await old).toBe("no answer");
  },
);
