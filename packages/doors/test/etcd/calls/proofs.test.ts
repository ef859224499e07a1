import { admitAll } from "@meridian/transport";
import { expect, test } from "vitest";
import { CallTunnel } from "../../../src/etcd/forwarding/call-tunnel.ts";
import { HomeNumbers } from "../../../src/etcd/forwarding/home-numbers.ts";
import { HostedTunnel } from "../../../src/etcd/forwarding/hosted-tunnel.ts";
import { ownWire } from "../../../src/etcd/mirror/own-wire.ts";
import { loadMemberMethods, loadMethods } from "../../../src/etcd/protocol/protocol.ts";
import { rules, type StreamName, type UnaryName } from "../../../src/etcd/protocol/rules.ts";
import { type Message, threeSites } from "../support/sites.ts";

const key = Buffer.from("key");

test("the table has a row for each method of the protocol, and no client can call a step", () => {
  const names = [...loadMemberMethods().values()].map(({ name }) => name);
  expect(new Set([...names, "Watch/Create"])).toEqual(new Set(Object.keys(rules)));
  expect([...loadMethods().keys()].filter((path) => path.includes("meridian"))).toEqual([]);
});

test("a member that is cut off answers exactly the methods that need no quorum", async () => {
  const { scene, names, follower, settled } = await threeSites(5);
  await settled(follower.call("Lease/LeaseGrant", { ID: 1, TTL: 600 }));
  scene.isolate(names[1]!);
  const leader = { name: key, key, rev: 1 };
  const fields = { key, leader, lease: 1, TTL: 60, role: "role", user: "user", perm: { key } };
  const isUnavailable = new Map<string, boolean>();
  const methods = [...loadMemberMethods().values()].filter(
    ({ name }) => name !== "Maintenance/MoveLeader",
  );
  const streams = methods.flatMap(({ name, isResponseStream }) => {
    const isAuth = name.startsWith("Auth/");
    const account = { name: "name", options: { no_password: true } };
    const success = [{ request_put: { key } }];
    const request = { ...fields, ID: 1, success, ...(isAuth ? account : { name: key }) };
    if (isResponseStream) return [[name, follower.stream(name as StreamName, request)] as const];
    follower.call(name as UnaryName, request).then(
      () => isUnavailable.set(name, false),
      ({ code }: { code: number }) => isUnavailable.set(name, code === 14),
    );
    return [];
  });
  await scene.run(16_000);
  for (const [name, heard] of streams) isUnavailable.set(name, typeof heard[0] === "string");
  const needsQuorum = methods.map(({ name, rule: { proof } }) => {
    return [name, proof === "read-index" || proof === "leader"] as const;
  });
  expect(isUnavailable).toEqual(new Map(needsQuorum));
});

test("a watch at the leader reports no write that was acknowledged before it", async () => {
  const { scene, leader, follower, settled } = await threeSites(40);
  const put = (text: string) => settled(follower.call("KV/Put", { key, value: Buffer.from(text) }));
  await put("before the watch");
  const heard = leader.stream("Watch/Watch", { create_request: { key } }) as Message[];
  await scene.run(1_000);
  await put("after its start");
  await scene.run(1_000);
  const events = heard.flatMap((it) => it["events"] ?? []) as { kv: { value: Buffer } }[];
  expect(events.map(({ kv }) => String(kv.value))).toEqual(["after its start"]);
});

test.for(["leader", "third"] as const)("the %s renews no lease that is revoked", async (at) => {
  const { scene, follower, settled, ...doors } = await threeSites(40);
  await settled(follower.call("Lease/LeaseGrant", { ID: 1, TTL: 600 }));
  await settled(follower.call("Lease/LeaseGrant", { ID: 2, TTL: 5 }));
  for (const ID of [1, 2]) {
    await settled(follower.call("Lease/LeaseRevoke", { ID }));
    const heard = doors[at].stream("Lease/LeaseKeepAlive", { ID });
    await scene.run(1_000);
    expect(heard).toMatchObject([{ ID, TTL: 0 }]);
  }
});

test.for(["leader", "follower"] as const)("a late renewal at the %s is true", async (at) => {
  const { scene, tier, settled, ...doors } = await threeSites(150);
  const ids = Array.from({ length: 40 }, (_, place) => place + 1);
  await settled(Promise.all(ids.map((ID) => doors[at].call("Lease/LeaseGrant", { ID, TTL: 6 }))));
  await scene.run(4_500);
  const renewals = [];
  for (const ID of ids) {
    renewals.push(doors[at].stream("Lease/LeaseKeepAlive", { ID }));
    await scene.run(100);
  }
  await scene.run(1_000);
  const ttls = renewals.map(([answer]) => (answer as Message)["TTL"] ?? answer);
  expect(new Set(ttls)).toEqual(new Set([6, 0]));
  expect(ttls.filter(Boolean)).toHaveLength(tier.leader!.tree.sessionCount);
});

test("a renewal at a follower outlasts a failover, and not a partition", async () => {
  const { scene, tier, names, follower, settled } = await threeSites(80);
  await settled(follower.call("Lease/LeaseGrant", { ID: 1, TTL: 9 }));
  const renew = async (forMs: number) => {
    const heard = follower.stream("Lease/LeaseKeepAlive", { ID: 1 });
    await scene.run(forMs);
    return heard;
  };
  tier.crash(names[0]!);
  const renewals = [];
  for (let count = 0; count < 20; count += 1) renewals.push(await renew(150));
  await scene.run(1_000);
  expect(renewals).toMatchObject(renewals.map(() => [{ TTL: 9 }]));
  scene.isolate(names[1]!);
  expect(await renew(3_500)).toEqual([expect.stringContaining("previous leader failure")]);
});

test("a long lease that is renewed during an election lasts for its TTL", async () => {
  const { scene, tier, names, follower, third, settled } = await threeSites(40);
  const ids = Array.from({ length: 12 }, (_, place) => place + 1);
  await settled(Promise.all(ids.map((ID) => follower.call("Lease/LeaseGrant", { ID, TTL: 30 }))));
  await scene.run(14_000);
  tier.crash(names[0]!);
  const renewals = [];
  for (const ID of ids) {
    renewals.push((ID % 2 ? follower : third).stream("Lease/LeaseKeepAlive", { ID }));
    await scene.run(100);
  }
  await scene.run(27_000);
  expect(renewals).toMatchObject(ids.map(() => [{ TTL: 30 }]));
  expect(tier.leader!.tree.sessionCount).toBe(ids.length);
});

test("a leader that wakes up deposed does not count a renewal itself", async () => {
  const { scene, tier, names, connect, leader, settled } = await threeSites(5);
  await settled(leader.call("Lease/LeaseGrant", { ID: 1, TTL: 9 }));
  const { clock } = tier.life(names[0]!);
  scene.isolate(names[0]!);
  clock.pause();
  await scene.run(10_000);
  clock.resume();
  const heard = leader.stream("Lease/LeaseKeepAlive", { ID: 1 });
  connect();
  await scene.run(8_000);
  expect([heard, tier.leader!.tree.sessionCount]).toMatchObject([[{ TTL: 9 }], 1]);
});

type Sites = Awaited<ReturnType<typeof threeSites>>;

/** A tunnel to the follower, from a door whose clients have seen `revision`. */
function lineAfter(sites: Sites, revision: number) {
  const { clock } = sites.tier.member(sites.names[1]!);
  const methods = loadMemberMethods();
  const parts = { clock, service: sites.services[1]!, methods, admission: admitAll, node: "door" };
  const wire = ownWire((frames) => new HostedTunnel(frames, parts));
  const share = { revision, homes: new HomeNumbers(), onShared: () => 0 };
  return { tunnel: new CallTunnel(wire, { ...parts, cluster: "global" }, {}, share, clock), share };
}

async function readAfter(sites: Sites, revision: number) {
  const { tunnel } = lineAfter(sites, revision);
  const { path, request } = loadMethods().get("/etcdserverpb.KV/Range")!;
  const message = request.encode({ key, serializable: true }).finish();
  const outcome = new Promise((resolve) => {
    tunnel.begin({ path }, { onMessage: () => resolve("served"), onEnd: resolve }, message);
  });
  return await sites.settled(outcome);
}

test("a member that lacks a revision which the door has seen sends the call back", async () => {
  const sites = await threeSites(5);
  sites.scene.isolate(sites.names[1]!);
  await sites.settled(sites.leader.call("KV/Put", { key }));
  const { revision } = sites.services[0]!;
  expect(await readAfter(sites, revision)).toMatchObject({ code: "NOT_LEADER" });
  sites.connect();
  await sites.scene.run(5_000);
  expect(await readAfter(sites, revision)).toBe("served");
  // A read index proves that this one is from a history that was lost.
  expect(await readAfter(sites, revision + 1_000)).toBe("served");
});

test("a put that is cancelled while its member catches up is not sent", async () => {
  const sites = await threeSites(5);
  const { scene, leader, settled } = sites;
  const { tunnel, share } = lineAfter(sites, sites.services[1]!.revision + 1);
  const { path, request } = loadMethods().get("/etcdserverpb.KV/Put")!;
  const sink = { onMessage: () => undefined, onEnd: () => undefined };
  const call = tunnel.begin({ path }, sink, request.encode({ key }).finish());
  await scene.run(50);
  // The door has heard of a further revision by the time its client leaves.
  share.revision += 100;
  tunnel.cancel(call);
  await scene.run(50);
  await settled(leader.call("KV/Put", { key: Buffer.from("other") }));
  await scene.run(1_000);
  expect(await settled(leader.call("KV/Range", { key }))).toMatchObject({ count: 0 });
});

test.for([
  ["is behind its door", 1],
  ["has no leader", 0],
] as const)("a member that %s drops the write of a contender that has left", async ([, lack]) => {
  const sites = await threeSites(5);
  const { scene, leader, settled } = sites;
  await settled(leader.call("Lease/LeaseGrant", { ID: 1, TTL: 600 }));
  if (lack === 0) scene.isolate(sites.names[1]!);
  await scene.run(5_000);
  const { tunnel } = lineAfter(sites, sites.services[1]!.revision + lack);
  const { path, request } = loadMemberMethods().get("/meridian.door.Turns/Enqueue")!;
  const ends: unknown[] = [];
  const sink = { onMessage: () => undefined, onEnd: (error: unknown) => ends.push(error) };
  const call = tunnel.begin({ path }, sink, request.encode({ name: key, lease: 1 }).finish());
  await scene.run(50);
  tunnel.send({ call, hasLeft: true });
  await scene.run(50);
  sites.connect();
  await settled(leader.call("KV/Put", { key: Buffer.from("other") }));
  await scene.run(5_000);
  expect(ends).toEqual([expect.any(Error)]);
  const contender = { key: Buffer.from("key/1") };
  expect(await settled(leader.call("KV/Range", contender))).toMatchObject({ count: 0 });
});

test.for([
  ["Lease/LeaseGrant", "Lease/LeaseRevoke", -1],
  ["Lease/LeaseRevoke", "Lease/LeaseGrant", 600],
] as const)("a deposed leader's %s is not applied again after a %s", async ([first, next, TTL]) => {
  const { scene, names, leader, follower, settled, connect } = await threeSites(40);
  const lease = { ID: 7, TTL: 600 };
  if (first === "Lease/LeaseRevoke") await settled(follower.call("Lease/LeaseGrant", lease));
  const early = leader.call(first, lease);
  // The leader confirms its term in one round trip. Its entry then arrives, but no answer does.
  await scene.run(130);
  scene.isolate(names[0]!);
  await scene.run(2_000);
  await settled(follower.call(next, lease));
  connect();
  await settled(early);
  await scene.run(500);
  const left = await settled(follower.call("Lease/LeaseTimeToLive", lease));
  expect(left["grantedTTL"] || left["TTL"]).toBe(TTL);
});

test("a renewal outlasts a leader that hangs, whenever it comes", async () => {
  for (let beginsAfterMs = 0; beginsAfterMs <= 300; beginsAfterMs += 50) {
    const { scene, names, follower, settled } = await threeSites(120);
    await settled(follower.call("Lease/LeaseGrant", { ID: 1, TTL: 20 }));
    // An idle cluster has slow heartbeats, so the followers notice a loss late.
    await scene.run(16_000);
    scene.isolate(names[0]!);
    await scene.run(beginsAfterMs);
    const heard = follower.stream("Lease/LeaseKeepAlive", { ID: 1 });
    await scene.run(5_000);
    expect(heard).toMatchObject([{ TTL: 20 }]);
  }
});
