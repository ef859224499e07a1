/** A slow disk is named, and its member gives up the lead only where that helps. */
import { expect, test } from "vitest";
import { globalPlan, type GroupPlan, Scene } from "../harness/index.ts";

async function started(plan: GroupPlan = { cluster: "us-west", voters: 3 }) {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const first = await group.led();
  const { term } = first.replica.soft;
  const operation = { kind: "expire-sessions", sessions: [] } as const;
  return {
    scene,
    group,
    first: first.place.node,
    others: group.followers.map(({ place }) => place.node),
    elections: () => group.leader!.replica.soft.term - term,
    named: () =>
      group.names.filter((name) => {
        const { alarms = [] } = group.member(name).status();
        return alarms.some(({ kind }) => kind === "disk-slow");
      }),
    delay: (delayMs: number, ...names: readonly string[]) => {
      for (const name of names) group.trouble(name, { delayMs });
    },
    write: async (forMs: number, everyMs = 200) => {
      for (let ms = 0; ms < forMs; ms += everyMs) {
        const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 0, operation };
        group.leader?.replica.propose(command);
        await scene.run(everyMs);
      }
    },
  };
}

test("a leader with a slow disk is named, hands over once, and is cleared", async () => {
  const { group, first, delay, write, named, elections } = await started();
  delay(400, first);
  await write(15_000);
  expect([named(), elections()]).toEqual([[first], 1]);
  expect(group.member(first)).toMatchObject({ ready: true, replica: { isLeader: false } });
  await write(90_000);
  expect(named()).toEqual([first]);
  delay(1, first);
  await write(7_000);
  expect([named(), elections()]).toEqual([[], 1]);
});

test.each([
  [400, 400, 200],
  [400, 300, 10_000],
  [250, 1_400, 200],
])("the lead stays if all disks are slow: %i and %i ms, every %i ms", async (own, ms, everyMs) => {
  const { group, first, others, delay, write, named, elections } = await started();
  delay(own, first);
  delay(ms, ...others);
  await write(20_000 + 30 * everyMs, everyMs);
  expect([named(), elections()]).toEqual([group.names, 0]);
  delay(1, ...group.names);
  await write(20_000, everyMs);
  expect([named(), elections()]).toEqual([[], 0]);
});

test("the lead stays while every quorum needs the slow disk", async () => {
  const { group, first, others, delay, write, elections } = await started();
  group.crash(others[0]!);
  delay(400, first);
  await write(30_000);
  expect(elections()).toBe(0);
});

test("handovers become rare if each leader's disk turns slow", async () => {
  const { group, delay, write, elections } = await started();
  for (let second = 0; second < 600; second += 1) {
    for (const { place, replica } of group.members) delay(replica.isLeader ? 400 : 1, place.node);
    await write(1_000, 500);
  }
  // Each of the three may hand over at once, and after one, three and seven minutes.
  expect(elections()).toBeGreaterThan(3);
  expect(elections()).toBeLessThanOrEqual(12);
});

test("a leader that stops passes over a slow follower", async () => {
  const { scene, group, first, others, delay, write } = await started();
  delay(400, others[0]!);
  await write(10_000);
  await group.level();
  await scene.run(2_000);
  await scene.clock.settled(group.member(first).handOver());
  expect(group.leader?.place.node).toBe(others[1]);
});

test("the lead stays in its region if it can, and leaves it only without a hold", async () => {
  const { group, first, delay, write, elections } = await started(globalPlan);
  const home = first.replace(/-\d$/, "");
  const voters = group.names.filter((name) => name.startsWith(home));
  delay(400, first);
  await write(15_000);
  expect(voters.filter((name) => name !== first)).toContain(group.leader?.place.node);
  const { replica } = group.leader!;
  const free = replica.configuration;
  replica.proposeConfiguration({ ...free, heldBy: home });
  delay(400, ...voters);
  await write(30_000);
  expect(elections()).toBe(1);
  replica.proposeConfiguration(free);
  await write(5_000);
  expect(elections()).toBe(2);
  expect(voters).not.toContain(group.leader?.place.node);
});
