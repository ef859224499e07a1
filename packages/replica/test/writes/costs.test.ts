/** The leader admits a write by what it will cost the smallest member. */
import { GroupMember, type MemoryBudget } from "@meridian/replica";
import { decodeCommand } from "@meridian/serving";
import type { Operation, ValueOperation } from "@meridian/tree";
import { expect, test, vi } from "vitest";
import { codeOf, Scene, SessionClient } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 3 };
const root = "/regions/us-west";
const mebibyte = 1024 * 1024;
const roomy = { heapBytes: 2 ** 40, totalBytes: 2 ** 40, commandBytes: 2 ** 40 };
/** Room for commands of about 1,500 znodes, and for 512 keys of one lease. */
const narrow = { commandBytes: 3 * mebibyte };
const data = new Uint8Array(0);

/** Starts a group in which one follower has little memory, with a client at the other. */
async function started(budget: Partial<MemoryBudget>) {
  const scene = new Scene(5, [plan]);
  const budgets = new Map(["1", "2", "3"].map((at) => [`us-west-${at}`, { ...roomy }]));
  const group = await scene.group(plan, {
    make(options) {
      const member = new GroupMember({ ...options, memoryBudget: budgets.get(options.place.node) });
      return { member, services: () => member.services(), stop: () => member.stop() };
    },
  });
  const leader = await group.led();
  const [small = "", other = ""] = group.followers.map(({ place }) => place.node);
  Object.assign(budgets.get(small)!, budget);
  const client = new SessionClient(scene, "client", 7, 600_000);
  await client.open(other);
  await scene.run(1_000);
  const write = async (...writes: Parameters<SessionClient["write"]>[0][]) => {
    const all = client.writeAll(writes);
    await scene.answered(...all);
    return all.map(codeOf);
  };
  /** Offers operations in one turn, and returns "" or the message of each. */
  const offer = async (...operations: Operation[]) => {
    const told: string[] = [];
    const { sessions, clock } = group.member(other);
    for (const operation of operations) {
      sessions.pipeline.writes.enter({ operation }, clock.nowMs() + 20_000, (outcome) => {
        const result = outcome.kind === "applied" ? outcome.applied.result : undefined;
        told.push(result === undefined ? outcome.kind : "message" in result ? result.message : "");
      });
    }
    await scene.until("all are answered", () => told.length === operations.length, 30_000);
    return told;
  };
  return { scene, group, leader, small, other, client, write, offer };
}

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));
const deep = (name: number | string, depth: number) => ({
  create: { path: `${root}/${name}${"/a".repeat(depth)}`, parents: true },
});
const bush = (name: number | string, paths: number) => ({
  multi: { operations: times(paths, (at) => deep(`${name}-${at}`, 9)) },
});
const values = (operations: ValueOperation[]): Operation => ({ kind: "values", operations });
const puts = (name: number, count: number, owner = 0): Operation =>
  values(times(count, (at) => ({ kind: "put", path: `${root}/k/${name}-${at}`, data, owner })));
const clear = (from: string, to: string): Operation =>
  values([{ kind: "clear-keys", root, range: { from, to } }]);

test("the znodes and paths that a write implies count, and the next write passes", async () => {
  const { write, leader } = await started(narrow);
  const codes = await write(deep("long", 1_200), bush("wide", 200), bush("fits", 100));
  expect(codes).toEqual(["TOO_LARGE", "TOO_LARGE", ""]);
  expect(leader.tree.stat(root)?.numChildren).toBe(100);
});

test("no write creates more znodes than take a second or two", async () => {
  const { write } = await started({});
  expect(await write(bush("slow", 10_001))).toEqual(["TOO_LARGE"]);
});

test("a member that is down still bounds the writes, also under the next leader", async () => {
  const { scene, group, leader, small, other, write } = await started(narrow);
  group.crash(small);
  leader.replica.transferLeadership(other);
  await scene.run(10_000);
  expect(group.leader?.place.node).toBe(other);
  expect(await write(bush("wide", 200))).toEqual(["TOO_LARGE"]);
});

test("a member that is down still bounds the writes after the others have restarted", async () => {
  const { scene, group, leader, small, other, client, write } = await started(narrow);
  const restarted = [leader.place.node, other];
  for (const node of [small, ...restarted]) group.crash(node);
  for (const node of restarted) await group.boot(node);
  await group.led();
  await client.open(other);
  await scene.run(1_000);
  expect(await write(bush("wide", 200))).toEqual(["TOO_LARGE"]);
});

test("the writes under way count, long before an alarm reaches the leader", async () => {
  const heapBytes = 2 * mebibyte;
  const { write, leader } = await started({ heapBytes });
  const codes = await write(...times(200, (at) => deep(at, 100)));
  expect(new Set(codes)).toEqual(new Set(["", "QUOTA_EXCEEDED"]));
  expect(leader.tree.footprint.heapBytes).toBeLessThan(2.1 * heapBytes);
  const leaf = { delete: { path: deep(0, 100).create.path, version: -1 } };
  expect(await write(leaf)).toEqual([""]);
});

test("a large write must fit within the bound, and leaves the reserve to locks", async () => {
  const { write } = await started({ heapBytes: 2 * mebibyte });
  expect(await write(bush("large", 550), bush("small", 100))).toEqual(["QUOTA_EXCEEDED", ""]);
});

test("a retry gets its result, although the write would now be refused", async () => {
  const { scene, other, write } = await started(narrow);
  expect(await write(bush("first", 150))).toEqual([""]);
  const again = new SessionClient(scene, "again", 7, 600_000);
  await again.open(other);
  const writes = again.writeAll([bush("first", 150), bush("second", 150)]);
  await scene.answered(...writes);
  expect(writes.map(codeOf)).toEqual(["", "TOO_LARGE"]);
});

test("a range counts the keys that are still on their way into it", async () => {
  const { offer } = await started(narrow);
  const told = await offer(...times(4, (at) => puts(at, 400)), clear("/k/", "/k0"));
  expect(told).toEqual(["", "", "", "", expect.stringContaining("delete the range in parts")]);
  expect(await offer(clear("/k/", "/k0"), clear("/k/1-", "/k/1."))).toEqual([
    expect.stringContaining("delete the range in parts"),
    "",
  ]);
});

test("a follower judges the writes that it sends to a leader that does not", async () => {
  const { scene, group, leader, small } = await started(narrow);
  leader.replica.contact.health!.smallestMemory = () => undefined;
  const propose = vi.spyOn(leader.replica.proposals, "propose");
  const client = new SessionClient(scene, "near", 8, 600_000);
  await client.open(small);
  await scene.run(1_000);
  await scene.answered(client.write(bush("wide", 200)));
  const [[command]] = propose.mock.lastCall!;
  expect(decodeCommand(command!).operation.kind).toBe("refuse");
  expect(group.fatal.size).toBe(0);
});

test("short writes are not decoded while there is room", async () => {
  const { write, leader } = await started({});
  const estimate = vi.spyOn(leader.tree.costs, "of");
  expect(await write(...times(3, (at) => deep(at, 3)))).toEqual(["", "", ""]);
  expect(estimate).not.toHaveBeenCalled();
});

test("the access control list of an imported znode is never refused", async () => {
  const { leader } = await started({ heapBytes: 1 });
  const acl = times(20_000, (at) => ({ permissions: 31, scheme: "digest", id: `${at}:x` }));
  const operation = { kind: "set-acl", path: root, acl, version: -1 } as const;
  const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation };
  const refusals = ["super:node", "super:backend"].map((identity) => {
    return leader.replica.proposals.refusalOf({ ...issued, identities: [identity] })?.kind;
  });
  expect(refusals).toEqual(["refuse", undefined]);
});

const list = (length: number) => ({
  entries: [
    ...times(length, (at) => ({ permissions: 1, scheme: "digest", id: `user${at}:hash` })),
    { permissions: 31, scheme: "world", id: "anyone" },
  ],
});
const guarded = { create: { path: `${root}/n`, access: list(15_000) } };
const setGuarded = { set: { path: `${root}/n`, version: -1 } };
const repeats = {
  sets: times(40, () => setGuarded),
  checks: times(300, () => ({ check: { path: `${root}/n`, version: -1 } })),
  children: times(250, (at) => ({ create: { path: `${root}/n/${at}` } })),
};

test.for(Object.entries(repeats))(
  "a long access list counts for each of a short multi's %s",
  async ([, operations]) => {
    const { write } = await started({ commandBytes: 8 * mebibyte });
    const multi = { multi: { operations } };
    const together = { multi: { operations: [guarded, ...operations] } };
    expect(await write(together)).toEqual(["TOO_LARGE"]);
    expect(await write(guarded, multi)).toEqual(["", "TOO_LARGE"]);
    expect(await write(setGuarded, bush("other", 20))).toEqual(["", ""]);
    expect(await write(multi)).toEqual(["TOO_LARGE"]);
  },
);
