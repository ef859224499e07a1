/** Members with full disks reject writes, wait for space and then resume, without exiting. */
import type { MemoryDisk } from "@meridian/storage";
import { CreateMode } from "@meridian/wire";
import { expect, test } from "vitest";
import { codeOf, type Group, type Pending, Scene, SessionClient } from "../harness/index.ts";

const root = "/regions/us-west";
const limits = { snapshotEntries: 50, keptEntries: 10 };
const create = { create: { path: `${root}/n`, mode: CreateMode.PERSISTENT_SEQUENTIAL } };

async function started(seed: number) {
  const plan = { cluster: "us-west", voters: 3 };
  const scene = new Scene(seed, [plan]);
  const group = await scene.group(plan, { limits });
  const leader = await group.led();
  const client = new SessionClient(scene, "client", 7, 600_000);
  await client.open(leader.place.node);
  return { scene, group, client, leader: leader.place.node };
}

function write(client: SessionClient, count: number): readonly Pending[] {
  return client.writeAll(Array.from({ length: count }, () => create));
}

function disks(group: Group, names: readonly string[]): MemoryDisk[] {
  return names.map((name) => group.disk(name)).filter((disk) => disk !== undefined);
}

/** Checks that every member is still running, and that all have the same data. */
async function expectWhole(group: Group, children: number): Promise<void> {
  await group.led();
  await group.level();
  expect(group.fatal).toEqual(new Map());
  const counts = group.members.map(({ tree }) => tree.children(root)?.names.length);
  expect(counts).toEqual([children, children, children]);
  expect(new Set(group.members.map(({ tree }) => tree.digest())).size).toBe(1);
}

test("a follower with a full disk delays no writes, and catches up without a restart", async () => {
  const { scene, group, client } = await started(1);
  const [follower = ""] = group.followers.map(({ place }) => place.node);
  for (const disk of disks(group, [follower])) disk.full = true;
  const writes = write(client, 200);
  await scene.answered(...writes);
  expect(new Set(writes.map(codeOf))).toEqual(new Set([""]));
  await scene.run(30_000);
  expect(group.life(follower).storage.log.lastIndex()).toBeLessThan(50);
  for (const disk of disks(group, [follower])) disk.full = false;
  await expectWhole(group, 200);
});

test.each([
  ["is full", { full: true }],
  ["hangs", { delayMs: 60_000 }],
])("a leader whose disk %s hands over, says so, and does not campaign", async (_, trouble) => {
  const { scene, group, client, leader } = await started(2);
  await scene.answered(...write(client, 20));
  group.trouble(leader, trouble);
  const troubledAtMs = scene.clock.nowMs();
  write(client, 1);
  await scene.run(5_000);
  const successor = group.leader?.place.node ?? leader;
  expect(successor).not.toBe(leader);
  const stalled = group.member(leader);
  expect([stalled.ready, stalled.serving]).toEqual([false, false]);
  expect(stalled.status().alarms).toMatchObject([{ kind: "disk-stalled" }]);
  const other = new SessionClient(scene, "other", 8, 600_000);
  await other.open(successor);
  const writes = write(other, 100);
  await scene.answered(...writes);
  expect(new Set(writes.map(codeOf))).toEqual(new Set([""]));
  expect(scene.clock.nowMs() - troubledAtMs).toBeLessThan(10_000);

  group.crash(successor);
  for (let second = 0; second < 10; second += 1) {
    await scene.run(1_000);
    expect(stalled.replica.soft.role).toBe("follower");
  }
  group.trouble(leader, { full: false, delayMs: 1 });
  await group.boot(successor);
  await scene.run(60_000);
  await expectWhole(group, 121);
  expect(stalled.status().alarms).toEqual([]);
});

test("a group whose disks are all full acknowledges nothing until there is room", async () => {
  const { scene, group, client } = await started(3);
  await scene.answered(...write(client, 20));
  for (const disk of disks(group, group.names)) disk.full = true;
  const writes = write(client, 10);
  await scene.run(5_000);
  expect(writes.every(({ response }) => response === undefined)).toBe(true);
  expect(group.leader?.status().writeRefusal).toMatch(
    /is rejecting writes: the disk of .* is full/,
  );
  for (const disk of disks(group, group.names)) disk.full = false;
  await scene.answered(...writes);
  const done = writes.filter((pending) => codeOf(pending) === "").length;
  await expectWhole(group, 20 + done);
});
