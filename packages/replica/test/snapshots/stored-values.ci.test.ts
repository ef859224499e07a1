/** Large values and old revisions, on the disks of a group. */
import { DivergedError, type GroupMember } from "@meridian/replica";
import { type Operation, storeMark, valueChangesOf, type ValueOperation } from "@meridian/tree";
import { expect, test } from "vitest";
import { codeOf, Scene, SessionClient } from "../harness/index.ts";

const root = "/regions/us-west";
const path = `${root}/key`;

async function started(voters: number) {
  const plan = { cluster: "us-west", voters };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, { limits: { snapshotEntries: 10, keptEntries: 2 } });
  const client = new SessionClient(scene, "client", 7, 120_000);
  await client.open((await group.led()).place.node);
  const write = async (request: Parameters<typeof client.writeAll>[0][number]): Promise<void> => {
    const writes = client.writeAll([request]);
    await scene.answered(...writes);
    expect(writes.map(codeOf)).toEqual([""]);
  };
  const set = async (letters: string, bytes = 5_000): Promise<void> => {
    for (const it of letters)
      await write({ set: { path, data: Buffer.alloc(bytes, it), version: -1 } });
  };
  await write({ create: { path, data: Buffer.alloc(5_000, "-") } });
  /** Stores the first value in a file, and flips a bit of it at some members. */
  const damage = async (...members: readonly GroupMember[]): Promise<void> => {
    for (let at = 0; at < 12; at += 1) await write({ create: { path: `${root}/${at}` } });
    await scene.run(3_000);
    for (const { place } of members)
      expect(group.disk(place.node)?.flipBit(() => 0.5, ["values"])).toContain("values-");
  };
  return { scene, group, client, write, set, damage };
}

function failToRead({ tree }: GroupMember): void {
  expect(() => tree.get(path)).toThrow("is damaged");
}

/** The last letter of each value that was replaced after an index. */
function replacedAfter({ tree }: GroupMember, index: number): string {
  let letters = "";
  for (let at = index; at < tree.appliedIndex;) {
    const part = tree.values.since(at, path);
    if (part === undefined) return "compacted";
    for (const { transaction } of part.entries)
      for (const { before } of valueChangesOf(transaction, path) ?? [])
        letters += String.fromCodePoint(before?.data.at(-1) ?? 63);
    at = part.through;
  }
  return letters;
}

test("old revisions reach a member with its snapshot, and outlast a power failure", async () => {
  const { scene, group, write, set } = await started(3);
  await write({ create: { path: `${root}/${storeMark}` } });
  const [index, { node }] = [group.leader!.tree.appliedIndex, group.followers[0]!.place];
  group.crash(node);
  await set("A", 900_000);
  await set("abcdefghijklmnopqrstuvwxyz");
  await set("01", 10);
  await scene.run(3_000);
  expect(group.life(group.leader!.place.node).storage.log.firstIndex()).toBeGreaterThan(index + 9);
  await group.boot(node);
  await group.level();
  for (const name of group.names) group.crash(name);
  for (const name of group.names) await group.boot(name);
  await group.led();
  await scene.run(25_000);
  const found = new Set(group.members.map((it) => replacedAfter(it, index)));
  expect([[...found], group.fatal.size]).toEqual([["-Aabcdefghijklmnopqrstuvwxyz0"], 0]);
});

test.each(["a client", "a command"])("damage that %s meets has the member rebuilt", async (who) => {
  const { scene, group, write, damage } = await started(3);
  const odd = group.followers[0]!;
  const { node } = odd.place;
  await damage(odd);
  if (who === "a client") failToRead(odd);
  else {
    const entries = [{ scheme: "world", id: "anyone", permissions: 31 }];
    await write({ setAccess: { path, access: { entries }, version: -1 } });
  }
  await scene.until("it ends", () => group.fatal.has(node), 30_000);
  expect([...group.fatal]).toEqual([[node, expect.any(DivergedError)]]);
  group.crash(node);
  group.fatal.clear();
  await group.boot(node);
  await group.level();
  expect(group.member(node).tree.get(path)?.data).toEqual(Buffer.alloc(5_000, "-"));
});

test("a member without peers refuses only the damaged value, until it is replaced", async () => {
  const { scene, group, set, damage } = await started(1);
  const member = await group.led();
  await damage(member);
  failToRead(member);
  await scene.run(25_000);
  expect(member.health.alarms).toMatchObject([{ kind: "value-lost" }]);
  await set("abcdefghijkl");
  await scene.run(3_000);
  expect([member.health.alarms, group.fatal.size]).toEqual([[], 0]);
});

test("a member without peers refuses the writes that need a damaged value", async () => {
  const { scene, group, client, set, damage } = await started(1);
  const member = await group.led();
  await damage(member);
  const entries = [{ scheme: "world", id: "anyone", permissions: 31 }];
  const writes = client.writeAll([{ setAccess: { path, access: { entries }, version: -1 } }]);
  await scene.answered(...writes);
  const codes = writes.map(codeOf);
  const test = { target: "data", orders: 2, operand: Buffer.of() } as const;
  const steps: readonly ValueOperation[] = [
    { kind: "put", path, data: undefined, owner: 0 },
    { kind: "compare", path, test },
    { kind: "compare-keys", root, range: { from: "", to: undefined }, test },
  ];
  const data = Buffer.from("1");
  const operations: readonly Operation[] = [
    ...steps.map((step) => ({ kind: "values", operations: [step] }) as const),
    { kind: "set", path, data, version: -1, base: data },
    { kind: "create", path, data, mode: "persistent", ttlMs: 0, parents: true, isAddition: true },
  ];
  for (const operation of operations) {
    member.sessions.pipeline.writes.propose({ operation, region: "us-west" }, Infinity, (it) => {
      codes.push(it.kind === "refused" ? it.refusal.code : it.kind);
    });
  }
  await scene.run(25_000);
  expect(codes).toEqual(Array.from({ length: 6 }, () => "CORRUPT"));
  expect(member.health.alarms).toMatchObject([{ kind: "value-lost" }]);
  await set("a");
  expect(group.fatal.size).toBe(0);
});

test("two damaged members of three are rebuilt one after the other", async () => {
  const { scene, group, damage } = await started(3);
  await damage(...group.followers);
  group.followers.forEach(failToRead);
  for (const node of group.followers.map(({ place }) => place.node).sort()) {
    await scene.until("one ends", () => group.fatal.size > 0, 40_000);
    group.crash(node);
    await scene.run(25_000);
    expect([...group.fatal.keys()]).toEqual([node]);
    group.fatal.clear();
    await group.boot(node);
    await group.level();
    expect(group.member(node).tree.get(path)?.data).toEqual(Buffer.alloc(5_000, "-"));
  }
});

test("members that are all damaged serve everything else", async () => {
  const { scene, group, damage } = await started(3);
  await damage(...group.members);
  group.members.forEach(failToRead);
  await scene.run(25_000);
  const states = group.members.map((it) => `${it.serving} ${it.health.alarms[0]?.kind}`);
  expect([...new Set(states), group.fatal.size]).toEqual(["true value-lost", 0]);
});

test("a handover for slowness does not delay one for a lost value", async () => {
  const { scene, group, damage } = await started(3);
  const odd = await group.led();
  const { node } = odd.place;
  await damage(odd);
  group.trouble(node, { delayMs: 400 });
  const operation = { kind: "expire-sessions", sessions: [] } as const;
  const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 0, operation };
  const writeUntil = async (isDone: () => boolean): Promise<void> => {
    for (let left = 100; left > 0 && !isDone(); left -= 1) {
      group.leader?.replica.propose(command);
      await scene.run(200);
    }
    expect(isDone()).toBe(true);
  };
  await writeUntil(() => !odd.replica.isLeader);
  group.trouble(node, { delayMs: 1 });
  await writeUntil(() => odd.health.alarms.length === 0);
  (await group.led()).replica.transferLeadership(node);
  await scene.until("it leads again", () => odd.replica.isLeader, 5_000);
  failToRead(odd);
  // Without the third member, the comparison cannot find it wrong.
  const third = group.followers[0]!.place.node;
  group.crash(third);
  await scene.until("it hands over again", () => !odd.replica.isLeader, 20_000);
});
