import { expect, test } from "vitest";
import { beginCall, Scene } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 3 };

test("a leader that stops is succeeded at once, not after an election timeout", async () => {
  const scene = new Scene(5, [plan]);
  const group = await scene.group(plan);
  const old = (await group.led()).place.node;
  const startedAtMs = scene.clock.nowMs();
  await scene.clock.settled(group.member(old).handOver());
  expect(group.leader?.place.node).not.toBe(old);
  expect(group.member(old).replica.isLeader).toBe(false);
  // Without a transfer, the others would wait a second before campaigning.
  expect(scene.clock.nowMs() - startedAtMs).toBeLessThan(500);
});

test("a leader does not hand over to members that stop with it, nor to silent ones", async () => {
  const scene = new Scene(6, [plan]);
  const group = await scene.group(plan);
  const leader = await group.led();
  const [first = "", second = ""] = group.followers.map(({ place }) => place.node);
  await scene.clock.settled(leader.handOver([first, second]));
  expect(leader.replica.isLeader).toBe(true);
  await scene.clock.settled(leader.handOver([first]));
  expect(group.leader?.place.node).toBe(second);
  await scene.clock.settled(leader.handOver());
  expect(group.leader?.place.node).toBe(second);
});

test("a follower that stops sends its callers away, and first finishes their writes", async () => {
  const scene = new Scene(7, [plan]);
  const group = await scene.group(plan);
  const [leader, follower] = [await group.led(), group.followers[0]!];
  scene.link([leader.place.node], [follower.place.node], { delayMs: 150 });
  await scene.run(2_000);
  scene.join("caller");
  const channel = scene.network.openChannel("caller", follower.place.node);
  const known = { term: leader.replica.soft.term, hasLeader: true, waitMs: 5_000 };
  const probe = channel.members({ deadlineMs: 1_000 }, known);
  await scene.run(50);
  const { appliedIndex } = follower.tree;
  beginCall({ create: { path: "/regions/us-west/a" } }, { at: follower });
  await scene.clock.settled(follower.retire());
  expect(follower.tree.appliedIndex).toBe(appliedIndex + 1);
  expect((await scene.clock.settled(probe)).membership).toMatchObject({ leader: "" });
});

test("a member of a region offers tickets", async () => {
  const scene = new Scene(8, [plan]);
  const leader = await (await scene.group(plan)).led();
  scene.join("caller");
  const probe = scene.network
    .openChannel("caller", leader.place.node)
    .members({ deadlineMs: 1_000 });
  const { membership } = await scene.clock.settled(probe);
  expect(membership?.ticket?.term).toBe(leader.replica.soft.term);
});
