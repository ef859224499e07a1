/** Members in which faulty memory has changed a value. */
import type { GroupMember } from "@meridian/replica";
import { codeOf, plainCall, Scene, SessionClient } from "@meridian/replica/harness";
import { storeMark, valueChangesOf } from "@meridian/tree";
import { Consistency, type Encodable, type IRequest } from "@meridian/wire";
import { expect, test } from "vitest";
import { expectKnownIssue } from "./known-issue.ts";

const root = "/regions/us-west";
const path = `${root}/key`;

async function started(voters: number) {
  const plan = { cluster: "us-west", voters };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, { limits: { snapshotEntries: 10, keptEntries: 2 } });
  const client = new SessionClient(scene, "client", 7, 120_000);
  await client.open((await group.led()).place.node);
  const write = async (...requests: readonly Encodable<IRequest>[]): Promise<void> => {
    const writes = client.writeAll(requests);
    await scene.answered(...writes);
    expect(new Set(writes.map(codeOf))).toEqual(new Set([""]));
    await group.level();
  };
  /** Writes until a snapshot has the earlier values, and members share no buffer of them. */
  const moveOn = async (count: number): Promise<void> => {
    const paths = Array.from({ length: count }, (_, at) => `${root}/${at}`);
    await write(...paths.map((it) => ({ create: { path: it } })));
    await scene.run(11_000);
  };
  return { scene, group, write, moveOn };
}

test("a member does not serve a value that has changed before it got a checksum", async () => {
  const { scene, group, write, moveOn } = await started(3);
  await write({ create: { path, data: Buffer.from("right") } });
  await moveOn(1_100);
  const isWrongAt = async (at: GroupMember): Promise<boolean> => {
    const read = await plainCall(scene, { get: { path }, consistency: Consistency.STRICT }, { at });
    return Buffer.from(read.node?.data ?? []).toString() === "might";
  };
  const odd = group.followers[0]!;
  odd.tree.get(path)!.data.set(Buffer.from("m"));
  // The member's own hashes then match the wrong value.
  for (let pass = 0; pass < 3; pass += 1) odd.tree.beginDigest(Infinity);
  odd.tree.digest();
  expect(await isWrongAt(group.leader!)).toBe(false);
  expectKnownIssue("A diverged member serves until it is found", await isWrongAt(odd), {
    right: false,
    wrong: true,
  });
});

test("a member whose old revision differs from the others' is found", async () => {
  const { scene, group, write } = await started(3);
  await write({ create: { path: `${root}/${storeMark}` } });
  await write({ create: { path, data: Buffer.from("right") } });
  const index = group.leader!.tree.appliedIndex;
  await write({ set: { path, data: Buffer.from("later"), version: -1 } });
  const oldValueAt = ({ tree }: GroupMember) => {
    const { transaction } = tree.values.since(index, path)!.entries[0]!;
    return valueChangesOf(transaction, path)![0]!.before!;
  };
  const odd = group.followers[0]!;
  Object.assign(oldValueAt(odd), { data: Buffer.from("might") });
  // Each member reads all its data again within ten minutes.
  await scene.run(11 * 60_000);
  const isFound = group.fatal.size > 0 || odd.health.alarms.length > 0;
  const texts = [group.leader!, odd].map((it) => Buffer.from(oldValueAt(it).data).toString());
  expect(texts).toEqual(["right", "might"]);
  expectKnownIssue("Old revisions and mirrors are never compared", isFound, {
    right: true,
    wrong: false,
  });
});
