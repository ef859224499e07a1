import { expect, test, vi } from "vitest";
import { FakeFleet } from "../fakes/fake-fleet.ts";

const root = "/regions/us-west";

/** Siblings that have each created an ephemeral node, at different times, and then rested. */
async function idle(count: number, sessionTimeoutMs = 20_000) {
  const fleet = new FakeFleet();
  const { runtime } = fleet;
  const cluster = fleet.cluster("us-west");
  cluster.seed(root);
  const states: string[] = [];
  const client = await fleet.client({ sessionTimeoutMs });
  for (let at = 0; at < count; at += 1) {
    const sibling = at === 0 ? client : client.sibling();
    await runtime.until(sibling.create(`${root}/${at}`, "", { ephemeral: true }));
    sibling.onSession(({ state }) => states.push(state));
    await runtime.run(317);
  }
  await runtime.run(60_000);
  const members = fleet.select(({ place }) => place.node.startsWith("us-west"));
  for (const { hellos, pingedAtMs } of members) hellos.length = pingedAtMs.length = 0;
  const hellos = (): number => members.flatMap((member) => member.hellos).length;
  const leader = fleet.server(cluster.leader);
  return { fleet, runtime, cluster, client, states, members, leader, hellos };
}

test.each([21_000, 60_000])("an idle session of %i ms pings thrice a timeout", async (ms) => {
  const { runtime, leader, states } = await idle(1, ms);
  const status = vi.spyOn(leader, "status");
  await runtime.run(10 * ms);
  expect(leader.pingedAtMs).toHaveLength(30);
  expect(status).not.toHaveBeenCalled();
  expect(states).toEqual([]);
});

test("the idle sessions of a connection ping together", async () => {
  const { runtime, leader } = await idle(20, 21_000);
  await runtime.run(21_000);
  expect(leader.pingedAtMs).toHaveLength(60);
  expect(new Set(leader.pingedAtMs).size).toBe(3);
});

test("an idle session moves once when its node dies, and to the leader with work", async () => {
  const { runtime, cluster, client, members, leader, hellos } = await idle(20);
  leader.kill();
  await runtime.run(1_000);
  cluster.leader =
    members.findLast(({ streams, isDown }) => !isDown && streams.size === 0)?.place.node ?? "";
  await runtime.run(60_000);
  expect(hellos()).toBe(20);
  await runtime.until(client.set(root, "a"));
  await runtime.run(4_000);
  const { receipt } = await runtime.until(client.set(root, "b"));
  expect(receipt.servedBy.node).toBe(cluster.leader);
});

test("idle sessions wait for a node that a crowd has slowed down", async () => {
  const { fleet, runtime, leader, states, hellos } = await idle(20);
  fleet.latencyMs = 1_600;
  leader.kill();
  await runtime.run(60_000);
  expect(states).not.toContain("expired");
  expect(hellos()).toBe(20);
});

const phasesMs = [0, 1_000, 2_000, 3_000, 4_000, 5_000, 6_000];

test.each(phasesMs)("an idle session outlives a node that falls silent at %i ms", async (atMs) => {
  const { runtime, leader, states } = await idle(1);
  await runtime.run(atMs);
  leader.isSilent = true;
  await runtime.run(12_000);
  expect(states).toEqual(["detached", "attached"]);
});

test.each(phasesMs)("a write at %i ms of a rest leaves a silent node in 2 s", async (atMs) => {
  const { runtime, client, leader, states } = await idle(1, 120_000);
  await runtime.run(atMs);
  leader.isSilent = true;
  const write = client.set(root, "a");
  await runtime.run(1_000);
  expect(states).toEqual([]);
  await runtime.run(1_000);
  expect(states[0]).toBe("detached");
  await runtime.until(write);
});

test("the holder of a lock leaves a silent node in 5 s, whatever its timeout", async () => {
  const { runtime, client, leader, states } = await idle(1, 120_000);
  await runtime.until(client.lock(`${root}/lock`).acquire());
  await runtime.run(60_000);
  leader.isSilent = true;
  await runtime.run(5_000);
  expect(states[0]).toBe("detached");
});
