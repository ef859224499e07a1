/** A node changes zones for a caller of the admin API, by forwarded calls and without an SDK. */
import { forwardedAccess } from "@meridian/calls";
import type { GroupMemberOptions } from "@meridian/replica";
import { type GroupPlan, Scene } from "@meridian/replica/harness";
import { Zones } from "@meridian/zoning";
import { expect, test } from "vitest";
import { DoorNode } from "./door-node.ts";
import { execute } from "./znode-work.ts";

const groups = [
  { name: "primary", region: "east", voters: 1 },
  { name: "secondary", region: "europe", voters: 1 },
  { name: "third", region: "central", voters: 1, witness: true },
];
const plans: readonly GroupPlan[] = [
  { cluster: "global", voters: 0, groups },
  { cluster: "east", voters: 1 },
  { cluster: "europe", voters: 1 },
];

async function platform() {
  const scene = new Scene(1, plans);
  const make = (options: GroupMemberOptions) => new DoorNode(scene, options, () => undefined);
  const nodes: DoorNode[] = [];
  for (const plan of plans) {
    const group = await scene.group(plan, { make });
    nodes.push(...group.names.map((name) => group.life(name).part as DoorNode));
  }
  await scene.run(3_000);
  const [leader, follower, witness, east, europe] = nodes;
  const named = { leader: leader!, follower: follower!, witness: witness!, europe: europe! };
  const done = <T>(work: Promise<T>): Promise<T> => scene.clock.settled(work);
  const zonesAt = async ({ member, links }: DoorNode, left = new AbortController()) => {
    const caller = {
      address: "client:1",
      signal: left.signal,
      deadlineMs: undefined,
    };
    return new Zones(await done(forwardedAccess(member.sessions, links)(caller)));
  };
  return { scene, nodes, ...named, east: east!, done, zonesAt };
}

test.each(["leader", "follower", "witness", "europe"] as const)(
  "a zone is made, moved and removed at the node %s",
  async (name) => {
    const { done, zonesAt, east, ...nodes } = await platform();
    const zones = await zonesAt(nodes[name]);
    await done(zones.put("/z", { consistency: "regional", home: "east" }));
    await done(execute(east, { create: { path: "/z/a" } }));
    expect(await done(zones.move("/z", "europe"))).toMatchObject({ from: "east", to: "europe" });
    expect(await done(zones.show("/z/a"))).toMatchObject({ home: "europe" });
    await expect(done(zones.move("/z", "mars"))).rejects.toMatchObject({ code: "BAD_ARGUMENTS" });
    await expect(done(zones.remove("/y"))).rejects.toMatchObject({ code: "NO_NODE" });
    await done(zones.put("/y", { consistency: "eventual" }));
    await done(zones.remove("/y"));
    expect(await done(zones.show("/y"))).toBeUndefined();
  },
);

test("the calling node has the new zone table when it answers", async () => {
  const { scene, nodes, europe, done, zonesAt } = await platform();
  const others = nodes.filter((it) => it !== europe).map(({ member }) => member.place.node);
  scene.link([europe.member.place.node], others, { delayMs: 80 });
  await done((await zonesAt(europe)).put("/z", { consistency: "eventual" }));
  expect(europe.member.tree.ownership("/z").zone.prefix).toBe("/z");
});

test("a cut-off node refuses a move within seconds, and does not call it unknown", async () => {
  const { scene, europe, done, zonesAt } = await platform();
  scene.isolate(europe.member.place.node);
  await scene.run(10_000);
  const sinceMs = scene.clock.nowMs();
  const moved = (await zonesAt(europe)).move("/regions/east", "europe");
  await expect(done(moved)).rejects.toMatchObject({ code: "GLOBAL_UNAVAILABLE" });
  expect(scene.clock.nowMs() - sinceMs).toBeLessThan(5_000);
});

test("a node does not go on with a change after its caller has left", async () => {
  const { scene, leader, europe, done, zonesAt } = await platform();
  const left = new AbortController();
  const zones = await zonesAt(europe, left);
  scene.isolate(europe.member.place.node);
  const put = zones.put("/z", { consistency: "eventual" }).catch(() => undefined);
  await scene.run(300);
  left.abort();
  await scene.run(2_000);
  scene.heal();
  await done(put);
  await scene.run(5_000);
  expect(leader.member.tree.ownership("/z").zone.prefix).toBe("/");
});

test("a plan refuses a zone at a system record, as the change does", async () => {
  const { leader, done, zonesAt } = await platform();
  const zones = await zonesAt(leader);
  for (const call of ["plan", "put"] as const) {
    const change = zones[call]("/meridian/stores", { consistency: "eventual" });
    await expect(done(change)).rejects.toThrow("no zone can begin");
  }
});
