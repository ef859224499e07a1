/** What a member has to apply again when it starts. */
import type { GroupMember } from "@meridian/replica";
import { expect, test } from "vitest";
import { codeOf, Scene, SessionClient } from "../harness/index.ts";

const root = "/regions/us-west";

async function started() {
  const plan = { cluster: "us-west", voters: 1 };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const member = await group.led();
  const client = new SessionClient(scene, "client", 7, 600_000);
  await client.open(member.place.node);
  let next = 0;
  /** Creates znodes, a hundred in each entry. */
  const fill = async (count: number): Promise<void> => {
    for (const end = next + count; next < end;) {
      const operations = Array.from({ length: 100 }, () => {
        return { create: { path: `${root}/${next++}` } };
      });
      const writes = client.writeAll([{ multi: { operations } }]);
      await scene.answered(...writes);
      expect(writes.map(codeOf)).toEqual([""]);
    }
  };
  /** The number of entries that a start would apply again. */
  const replayed = ({ place, tree }: GroupMember): number =>
    tree.appliedIndex - (group.life(place.node).storage.log.snapshot()?.index ?? 0);
  return { scene, group, member, fill, replayed };
}

test("few entries with many changes cause a snapshot", async () => {
  const { scene, member, fill, replayed } = await started();
  await fill(55_000);
  await scene.run(1_000);
  expect(replayed(member)).toBeLessThan(400);
});

test("a planned stop leaves a snapshot, unless the log is short", async () => {
  const { scene, group, member, fill, replayed } = await started();
  await fill(1_000);
  expect(member.replica.shortenReplay()).toBeUndefined();
  await fill(7_000);
  expect(replayed(member)).toBeGreaterThan(80);
  let isDone = false;
  void member.replica.shortenReplay()?.then(() => (isDone = true));
  await scene.until("the snapshot is complete", () => isDone, 2_000);
  expect(replayed(member)).toBe(0);
  const { nodeCount } = member.tree;
  group.crash(member.place.node);
  await group.boot(member.place.node);
  expect((await group.led()).tree.nodeCount).toBe(nodeCount);
});
