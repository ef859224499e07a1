/** Running members whose files rot write them anew from memory, and serve on. */
import { silentLog } from "@meridian/serving";
import { CreateMode } from "@meridian/wire";
import { expect, test } from "vitest";
import { FileCare } from "../../src/recovery/file-care.ts";
import { codeOf, type Group, type GroupPlan, Scene, SessionClient } from "../harness/index.ts";

const region = { cluster: "us-west", voters: 3 };
const global = {
  cluster: "global",
  voters: 0,
  groups: [
    { name: "a", region: "us-east", voters: 1 },
    { name: "b", region: "us-west", voters: 1 },
    { name: "c", region: "eu-west", voters: 1, witness: true },
  ],
};

async function started(plan: GroupPlan, snapshotEntries: number, verifyPauseMs: number) {
  const scene = new Scene(1, [plan]);
  const limits = { snapshotEntries, keptEntries: 10, verifyPauseMs };
  const group = await scene.group(plan, { limits, storage: { cacheBytesMax: 0 } });
  const client = new SessionClient(scene, "client", 7, 600_000);
  await client.open((await group.led()).place.node);
  const root = plan.cluster === "global" ? "/global" : "/regions/us-west";
  const write = async (count: number): Promise<void> => {
    const create = { create: { path: `${root}/n`, mode: CreateMode.PERSISTENT_SEQUENTIAL } };
    const writes = client.writeAll(Array.from({ length: count }, () => create));
    await scene.answered(...writes);
    expect(new Set(writes.map(codeOf))).toEqual(new Set([""]));
    await scene.run(100);
  };
  const counts = () => group.members.map(({ tree }) => tree.children(root)?.names.length);
  return { scene, group, write, counts };
}

/** Restarts all members at once, which only intact files survive. */
async function restartAll(group: Group): Promise<void> {
  for (const name of group.names) group.crash(name);
  await group.start();
  await group.led();
  await group.level();
}

test.each([
  ["snapshot", 100],
  ["log", 10_000],
] as const)("a lagging member is served although the %s has rotted", async (part, entries) => {
  const { scene, group, write, counts } = await started(region, entries, Infinity);
  const behind = group.followers[0]?.place.node ?? "";
  group.crash(behind);
  for (let round = 0; round < 10; round += 1) await write(30);
  const leader = await group.led();
  group.disk(leader.place.node)?.flipBit(() => 0.75, [part]);
  await group.boot(behind);
  await scene.until("it has caught up", () => counts().every((count) => count === 300));
  await scene.run(500);
  expect([...group.fatal]).toEqual([]);
  expect(leader.status()).toMatchObject({ state: "leader", damagesFound: 1, alarms: [] });
  await restartAll(group);
  expect(counts()).toEqual([300, 300, 300]);
});

test.each([region, global])("idle members of $cluster find and repair rot", async (plan) => {
  const { scene, group, write, counts } = await started(plan, 100, 5_000);
  await write(300);
  await scene.run(3_000);
  const before = counts();
  const parts = ["log", "snapshot", "state", "member", "acquaintances", "description"] as const;
  for (const [round, part] of parts.entries()) {
    for (const name of group.names) group.disk(name)?.flipBit(() => 0.5, [part]);
    await scene.run(7_000);
    for (const member of group.members) {
      const { damagesFound, alarms } = member.status();
      expect([part, damagesFound, alarms]).toEqual([part, round + 1, []]);
    }
  }
  await restartAll(group);
  expect(counts()).toEqual(before);
});

test("a witness gives up no entry that a full member lacks, and repairs later", async () => {
  const { scene, group, write } = await started(global, 10_000, 1_000);
  const behind = group.leader?.place.node === "a-1" ? "b-1" : "a-1";
  group.crash(behind);
  for (let round = 0; round < 10; round += 1) await write(1);
  group.disk("c-1")?.flipBit(() => 0.75, ["log"]);
  await scene.run(10_000);
  expect(group.member("c-1").status()).toMatchObject({ damagesFound: 1, firstIndex: 1 });
  expect(group.member("c-1").health.alarms).toMatchObject([{ kind: "files-damaged" }]);
  await group.boot(behind);
  await scene.until("it is repaired", () => group.member("c-1").health.alarms.length === 0);
  await restartAll(group);
});

test("files are read at 4 MiB a second, with a pause between the passes", async () => {
  const readAtMs: number[] = [];
  let nowMs = 0;
  async function* verify(): AsyncGenerator<number, void> {
    for (let file = 0; file < 3; file += 1) {
      readAtMs.push(nowMs);
      yield 4 * 1024 * 1024;
    }
  }
  const care = new FileCare({
    storage: { damage: undefined, verify },
    rewrite: () => expect.unreachable(),
    pauseMs: 10_000,
    clock: { nowMs: () => nowMs },
    log: silentLog,
  });
  for (; nowMs <= 23_000; nowMs += 250) {
    care.sweep();
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(readAtMs).toEqual([10_000, 11_000, 12_000, 23_000]);
});
