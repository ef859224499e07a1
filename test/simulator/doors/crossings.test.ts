/** Counts on virtual time the links that each way in crosses from a site that does not lead. */
import { createHash } from "node:crypto";
import { bodyOf } from "@meridian/doors/simulation";
import { opcode, pathOnly, setDataRequest } from "@meridian/doors/zookeeper-protocol";
import type { GroupMemberOptions } from "@meridian/replica";
import { type GroupPlan, Scene } from "@meridian/replica/harness";
import { silentLog } from "@meridian/serving";
import { Consistency } from "@meridian/wire";
import { expect, test } from "vitest";
import { ClientProcess } from "../platform/client-process.ts";
import { DoorNode, sites } from "./door-node.ts";
import { EtcdClient } from "./etcd-client.ts";
import { execute, znode } from "./znode-work.ts";
import { ZookeeperClient } from "./zookeeper-client.ts";

const regions = ["east", "europe", "central"];
const linkMs = 40;
const [key, data] = [Buffer.from("key"), Buffer.from("x")];

async function platform(voters: number, cluster: string) {
  const groups = sites.map((name, rank) => ({ name, region: regions[rank]!, voters }));
  const plans: GroupPlan[] = [{ cluster: "global", voters: 0, groups }];
  if (cluster === "europe") plans.push({ cluster, voters: 1 });
  const scene = new Scene(1, plans);
  const within = (region: string) => [
    `client-${region}`,
    ...scene.topology.flatMap((it) => (it.region === region ? it.node : [])),
  ];
  scene.join("client-europe");
  for (const [at, one] of regions.entries())
    for (const other of regions.slice(0, at))
      scene.link(within(one), within(other), { delayMs: linkMs });
  const make = (options: GroupMemberOptions) => new DoorNode(scene, options, () => undefined);
  const tier = await scene.group(plans[0]!, { make });
  const entrance = plans[1] ? await scene.group(plans[1], { make }) : tier;
  const { place } = await tier.led();
  expect(place.region).toBe("east");
  const leader = tier.life(place.node).part as DoorNode;
  const name = entrance.names.find((it) => within("europe").includes(it))!;
  await scene.clock.settled(execute(leader, { create: { path: znode } }));
  await scene.run(3_000);
  /** Counts the crossings of a call, after one that may have had to connect. */
  const count = async (call: () => Promise<unknown>): Promise<number> => {
    await scene.clock.settled(call());
    const fromMs = scene.clock.nowMs();
    await scene.clock.settled(call());
    return Math.floor((scene.clock.nowMs() - fromMs) / linkMs);
  };
  return { scene, tier, leader, name, node: entrance.life(name).part as DoorNode, count };
}

/** Returns a function that writes and reads through each way in, and lists unexpected counts. */
async function connect({ scene, name, node, count }: Awaited<ReturnType<typeof platform>>) {
  const etcd = new EtcdClient(node.openEtcd(), false);
  const session = new ZookeeperClient(node.openZookeeper(silentLog));
  const sdk = new ClientProcess(scene, "client-europe", "europe", { ended: () => undefined });
  await scene.clock.settled(Promise.all([session.open(30_000), sdk.connect([name], 30_000)]));
  const path = "/znode";
  const calls = {
    "etcd write": () => etcd.call("KV/Put", { key, value: data }),
    "etcd read": () => etcd.call("KV/Range", { key }),
    "ZooKeeper write": () =>
      session.call(opcode.setData, bodyOf(setDataRequest, { path, data, version: -1 })),
    "ZooKeeper sync": () => session.call(opcode.sync, bodyOf(pathOnly, { path })),
    "plain write": () => execute(node, { set: { path: znode, data, version: -1 } }),
    "plain read": () => execute(node, { get: { path: znode }, consistency: Consistency.STRICT }),
    "SDK write": () => sdk.client.set(znode, "x"),
    "SDK read": () => sdk.client.get(znode),
  };
  return async (expected?: number) => {
    const others: Record<string, number> = {};
    for (const [what, call] of Object.entries(calls)) {
      const crossings = await count(call);
      if (crossings !== expected) others[what] = crossings;
    }
    return others;
  };
}

const layouts = [1, 3].flatMap((voters) => ["global", "europe"].map((at) => ({ voters, at })));

test.for(layouts)("$voters voters a site, a node of $at: calls cross two links", async (it) => {
  const countAll = await connect(await platform(it.voters, it.at));
  expect(await countAll(2)).toEqual({});
});

test.for(layouts)("$voters voters a site, a node of $at: events cross one link", async (it) => {
  const { scene, leader, node, count } = await platform(it.voters, it.at);
  const [writer, watcher] = [leader, node].map((at) => {
    const flow = at.member.sessions.pipeline.admission.flow({
      address: "client:1",
      identities: [],
    });
    return new EtcdClient(at.openEtcd(), false, flow);
  });
  await scene.clock.settled(writer!.call("KV/Put", { key, value: data }));
  let onEvent = (): void => undefined;
  const send = watcher!.stream(
    "Watch/Watch",
    () => onEvent(),
    () => undefined,
  );
  send({ create_request: { key } });
  // The watch alone must keep the voter subscribed.
  await scene.run(30_000);
  const write = () => {
    void writer!.call("KV/Put", { key, value: data });
    return new Promise<void>((resolve) => (onEvent = resolve));
  };
  expect(await count(write)).toBe(1);
});

test("callers go to the leader while their site's voter is down, and return to it", async () => {
  const stage = await platform(1, "europe");
  const countAll = await connect(stage);
  const voter = stage.tier.names.find((name) => name.startsWith("secondary"))!;
  expect(await countAll(2)).toEqual({});
  stage.tier.crash(voter);
  await stage.scene.run(3_000);
  for (let round = 0; round < 4; round += 1) await countAll();
  expect(await countAll(4)).toEqual({});
  await stage.tier.boot(voter);
  for (let round = 0; round < 10; round += 1) await countAll();
  expect(await countAll(2)).toEqual({});
});

test("the leader's compares see a put that a follower has just acknowledged", async () => {
  const { scene, leader, node } = await platform(1, "global");
  const [near, far] = [leader, node].map((at) => new EtcdClient(at.openEtcd(), false));
  await scene.clock.settled(far!.call("KV/Put", { key, value: data }));
  const compared = near!.call("KV/Txn", { compare: [{ key, version: 1 }] });
  expect((await scene.clock.settled(compared)).succeeded).toBe(true);
});

test("the leader lists a session that a follower has just acknowledged", async () => {
  const { scene, leader, node } = await platform(1, "global");
  await scene.clock.settled(new ZookeeperClient(node.openZookeeper(silentLog)).open(30_000));
  expect([leader, node].map(({ member }) => member.tree.sessionCount)).toEqual([0, 1]);
  const list = leader.services().admin!.roster!.list({ after: 0, limit: 0 }, {} as never);
  expect((await scene.clock.settled(Promise.resolve(list))).sessions).toHaveLength(1);
});

test("a backup from the leader has a write that a follower has just acknowledged", async () => {
  const { scene, leader, node } = await platform(1, "global");
  const set = { path: znode, data, version: -1 };
  const { index } = await scene.clock.settled(execute(node, { set }));
  expect(leader.member.tree.appliedIndex).toBeLessThan(index);
  scene.join("client-east");
  let at: number | undefined;
  const stream = scene.network.openChannel("client-east", leader.member.place.node).follow({
    onFrame: ({ opened }) => void (at ??= opened?.position?.index),
    onClose: () => undefined,
  });
  stream.send({ open: { takesInventory: true }, creditBytes: 1e6 });
  await scene.run(500);
  expect(at).toBe(index);
});

test("a large write that crosses slow links is no partition", async () => {
  const { scene, tier, leader, node } = await platform(1, "europe");
  const [east, europe, central] = tier.names.map((name) => [name]);
  const set = (at: DoorNode, outputLength: number) => {
    const incompressible = createHash("shake256", { outputLength }).digest();
    return execute(at, { set: { path: znode, data: incompressible, version: -1 } });
  };
  const states = async (forMs: number) => {
    const seen = new Set<string>();
    for (let ms = 0; ms < forMs; ms += 250) {
      await scene.run(250);
      seen.add(node.member.status().partitionState);
    }
    return [...seen];
  };
  // With a call, europe's voter subscribes to permits, which the leader's reads then wait for.
  await scene.clock.settled(set(node, 1));
  scene.link(east!, [...europe!, ...central!], { delayMs: linkMs, bytesPerSecond: 125_000 });
  const write = set(leader, 1e6);
  expect(await states(7_000)).toEqual(["CONNECTED"]);
  expect(leader.member.ageMs("global")).toBeGreaterThan(6_000);
  await scene.clock.settled(write);
  scene.link(central!, [...east!, ...europe!], { cut: true });
  scene.link(east!, europe!, { cut: true });
  expect(await states(7_000)).toEqual(["CONNECTED", "SUSPECT", "ISOLATED"]);
});
