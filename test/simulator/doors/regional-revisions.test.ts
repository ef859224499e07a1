/** A door whose region has counted the revisions of a strict root, as those of 0.1.0 do. */
import type { GroupMemberOptions } from "@meridian/replica";
import { Scene } from "@meridian/replica/harness";
import { compactionMark, shownAt, storeMark } from "@meridian/tree";
import { expect, test } from "vitest";
import { DoorNode } from "./door-node.ts";
import { execute } from "./znode-work.ts";

const root = "/global/etcd";
const countingMark = `${root}/%!counted-in-europe`;
const plans = [
  { cluster: "global", voters: 0, groups: [{ name: "primary", region: "east", voters: 1 }] },
  { cluster: "europe", voters: 1 },
];
const firstAbilities = ["access", "growth", "policies", "provisional", "quotas", "values"];

/** A region whose log is ahead of the global tier's, with data of 0.1.0 or a later door's mark. */
async function withOldData(trace: "configuration" | "mark" | "none") {
  const scene = new Scene(1, plans);
  const make = (options: GroupMemberOptions) => new DoorNode(scene, options, () => undefined);
  const tier = await scene.group(plans[0]!, { make });
  const region = await scene.group(plans[1]!, { make });
  await scene.run(3_000);
  const node = () => region.life(region.names[0]!).part as DoorNode;
  const create = (at: DoorNode, path: string) =>
    scene.clock.settled(execute(at, { create: { path, parents: true } }));
  for (let count = 0; count < 50; count += 1) await create(node(), `/regions/europe/${count}`);
  if (trace === "mark") await create(tier.life(tier.names[0]!).part as DoorNode, countingMark);
  const { replica } = node().member;
  const notes = { "#abilities": JSON.stringify(firstAbilities) };
  if (trace === "configuration") replica.proposeConfiguration({ ...replica.configuration, notes });
  await scene.run(1_000);
  const tree = () => tier.member(tier.names[0]!).tree;
  return {
    scene,
    tier,
    region,
    tree,
    counted: replica.lastIndex,
    open: () => node().openEtcdStore(root, undefined, 2_379),
    /** A door is listed once the global tier has taken its calls. */
    isServed: () => tree().stat(`${root}/${storeMark}`) !== undefined,
    revision: () => shownAt(tree().jumps, tree().appliedIndex),
  };
}

test.each(["configuration", "mark"] as const)(
  "a door serves only above its old revisions, with their %s and a late global tier",
  async (trace) => {
    const { scene, tier, tree, counted, open, isServed, revision } = await withOldData(trace);
    tier.crash(tier.names[0]!);
    const door = open();
    await scene.run(20_000);
    await tier.boot(tier.names[0]!);
    await scene.until("the door is served", isServed, 60_000);
    const compaction = tree().get(`${root}/${compactionMark}`)!;
    expect(shownAt(tree().jumps, Number(Buffer.from(compaction.data)))).toBeGreaterThan(counted);
    expect(compaction.stat.mzxid).toBeLessThan(tree().stat(`${root}/${storeMark}`)!.czxid);
    expect(tree().stat(countingMark)).toBeUndefined();
    await door.close();
    const before = revision();
    const again = open();
    await scene.run(5_000);
    expect(revision() - before).toBeLessThan(10);
    await again.close();
  },
);

test.each(["tier", "region"] as const)("the %s may be killed at any step", async (victim) => {
  for (let entries = 0; entries <= 2; entries += 1) {
    const made = await withOldData("configuration");
    const { scene, tree, counted, open, isServed, revision } = made;
    const index = tree().appliedIndex + entries;
    const first = open();
    await scene.until("it has come so far", () => tree().appliedIndex >= index);
    await first.close();
    const group = made[victim];
    group.crash(group.names[0]!);
    await group.boot(group.names[0]!);
    const door = open();
    await scene.until("the door is served", isServed, 60_000);
    expect(revision()).toBeGreaterThan(counted);
    await door.close();
  }
});

test("the door of a later platform raises nothing", async () => {
  const { scene, counted, open, isServed, revision } = await withOldData("none");
  const door = open();
  await scene.until("the door is served", isServed);
  expect(revision()).toBeLessThan(counted);
  await door.close();
});
