import { Consistency } from "@meridian/wire";
import { expect, test } from "vitest";
import { GroupMember, type ReplicaTiming } from "../../src/index.ts";
import { groupTiming, Scene, SessionClient, textOf } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 3, observers: 1 };
const path = "/regions/us-west/flag";
const fast = { ...groupTiming, tickMs: 10 };
const slow = { ...groupTiming, tickMs: 400 };

function leased(timing: ReplicaTiming): ReplicaTiming {
  return { ...timing, reads: "lease" };
}

/** A group whose members start with `first`. `change` restarts the voters that do not lead. */
async function started(first: ReplicaTiming) {
  const scene = new Scene(1, [plan]);
  let timing = first;
  const group = await scene.group(plan, {
    make(options) {
      const member = new GroupMember({ ...options, timing });
      return { member, services: () => member.services(), stop: () => member.stop() };
    },
  });
  const leader = (await group.led()).place.node;
  const observer = group.names.at(-1)!;
  const others = group.names.filter((name) => name !== leader && name !== observer);
  const change = async (next: ReplicaTiming): Promise<void> => {
    timing = next;
    for (const name of others) {
      group.crash(name);
      await group.boot(name);
    }
  };
  const cut = (): void => scene.link([leader, observer], others, { cut: true });
  const succeeded = async (): Promise<GroupMember> => {
    const find = () => others.map((it) => group.member(it)).find((it) => it.replica.isSettled);
    await scene.until("another member leads", () => find() !== undefined);
    return find()!;
  };
  return { scene, group, leader, observer, others, change, cut, succeeded };
}

test.each([
  ["shorter ticks", "before", leased(fast)],
  ["shorter ticks", "after", leased(fast)],
  ["no leases", "before", fast],
  ["no leases", "after", fast],
])("no lease read is stale if the voters get %s %s a cut", async (_, when, timing) => {
  const { scene, group, leader, change, cut, succeeded } = await started(leased(groupTiming));
  const reader = new SessionClient(scene, "reader", 7, 60_000);
  await reader.open(leader);
  await scene.answered(reader.create(path, "old"));
  if (when === "before") await change(timing);
  await scene.run(3_000);
  expect(group.leader?.place.node).toBe(leader);
  cut();
  // The second restart must not forget what the first still owes.
  if (when === "after") await change(timing).then(() => change(timing));
  const writer = new SessionClient(scene, "writer", 8, 60_000);
  await writer.open((await succeeded()).place.node);
  await scene.answered(writer.set(path, "new"));
  const read = reader.get(path, Consistency.STRICT);
  await scene.run(100);
  expect(textOf(read)).not.toBe("old");
});

test("a member owes no promise once it has run without leases for that long", async () => {
  const { scene, group, others, change } = await started(leased(groupTiming));
  const owedMs = () => group.life(others[0]!).storage.member.promiseMs;
  await change(groupTiming);
  await scene.run(900);
  expect(owedMs()).toBe(950);
  await scene.run(100);
  expect(owedMs()).toBe(0);
});

test.each(["leader", "observer"] as const)(
  "a successor with shorter timeouts ends no session that the cut-off %s has renewed",
  async (place) => {
    const stage = await started(slow);
    const { scene, group } = stage;
    await stage.change(groupTiming);
    await scene.run(3_000);
    expect(group.leader?.place.node).toBe(stage.leader);
    const client = new SessionClient(scene, "client", 7, 2_000);
    await client.open(stage[place]);
    stage.cut();
    const successor = await stage.succeeded();
    let renewedAtMs = scene.clock.nowMs();
    while (successor.tree.session(7) !== undefined) {
      const ping = client.ask({ ping: {} });
      await scene.run(50);
      if (ping.response !== undefined && !ping.response.error) renewedAtMs = scene.clock.nowMs();
    }
    expect(scene.clock.nowMs() - renewedAtMs).toBeGreaterThanOrEqual(2_000);
  },
);

test.each([
  ["round trips of 800 ms", groupTiming, 400],
  ["a heartbeat of 4 s", { ...slow, heartbeatTicks: 10 }, 1],
  ["a heartbeat of 4 s and leases", leased({ ...slow, heartbeatTicks: 10 }), 1],
])("all members keep renewing sessions with %s", async (_, timing, delayMs) => {
  const { scene, group } = await started(timing);
  scene.link(group.names, group.names, { delayMs });
  await scene.run(3_000);
  for (let step = 0; step < 200; step++) {
    await scene.run(50);
    expect(group.members.map(({ vouches }) => vouches)).not.toContain(false);
  }
});

test("a leader that cannot commit its first entry keeps renewing sessions", async () => {
  const { scene, group, leader, others } = await started(groupTiming);
  const successor = group.member(others[0]!);
  await group.level();
  group.member(leader).replica.transferLeadership(others[0]!);
  successor.replica.listen({
    onSoftState({ role }) {
      if (role !== "leader") return;
      for (const name of [leader, others[1]!]) group.trouble(name, { delayMs: 20_000 });
    },
  });
  await scene.run(6_000);
  expect(successor.replica).toMatchObject({ isLeader: true, isSettled: false });
  expect(successor.vouches).toBe(true);
});
