/**
 * A cluster that runs out of disk space or memory rejects writes that add data, and can recover.
 */
import { GroupMember } from "@meridian/replica";
import { CreateMode } from "@meridian/wire";
import { expect, test } from "vitest";
import { codeOf, type Group, type Pending, Scene, SessionClient } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 3 };
const root = "/regions/us-west";
const data = Buffer.alloc(10_000);
const reserveBytes = 1_000_000;

/** Starts a group in which one follower is short of memory, with a client at the other follower. */
async function started(totalBytes = Infinity) {
  const scene = new Scene(5, [plan]);
  const budgets = new Map<string, { heapBytes: number; totalBytes: number }>();
  const group = await scene.group(plan, {
    make(options) {
      const memoryBudget = { heapBytes: Infinity, totalBytes: Infinity, countsStored: true };
      budgets.set(options.place.node, memoryBudget);
      const member = new GroupMember({ ...options, memoryBudget });
      return { member, services: () => member.services(), stop: () => member.stop() };
    },
  });
  const leader = (await group.led()).place.node;
  const [small = "", other = ""] = group.followers.map(({ place }) => place.node);
  budgets.get(small)!.totalBytes = totalBytes;
  const client = new SessionClient(scene, "client", 7, 600_000);
  await client.open(other);
  const codeOfWrite = async (write: Parameters<SessionClient["write"]>[0]) => {
    const pending: Pending = client.write(write);
    await scene.answered(pending);
    await scene.run(1_000);
    return codeOf(pending);
  };
  return { scene, group, client, leader, small, codeOfWrite };
}

function leaveRoom(group: Group, names: readonly string[], roomBytes: number): void {
  for (const name of names) group.disk(name)!.space = { roomBytes, reserveBytes };
}

const create = (name: number | string) => ({ create: { path: `${root}/${name}`, data } });
const remove = (name: number | string) => ({ delete: { path: `${root}/${name}`, version: -1 } });
const set = (bytes: number) => ({
  set: { path: `${root}/0`, data: Buffer.alloc(bytes), version: -1 },
});

test("the memory of one member warns, then stops growth until data is deleted", async () => {
  const { group, small, codeOfWrite } = await started(100_000);
  const kinds = new Set<string | undefined>();
  for (let count = 0; (await codeOfWrite(create(count))) === "" && count < 20; count += 1) {
    kinds.add(group.member(small).status().alarms?.[0]?.kind);
  }
  expect([...kinds]).toEqual([undefined, "memory-low", "memory-full"]);
  expect(group.leader?.growthRefusal).toContain(`the memory of ${small} is full`);
  const swap = { multi: { operations: [remove(1), create("b")] } };
  const twice = { multi: { operations: [remove(2), create("c"), create("d")] } };
  const codes = [];
  for (const write of [
    create("a"),
    set(10_001),
    twice,
    set(10_000),
    swap,
    remove(2),
    create("a"),
  ]) {
    codes.push(await codeOfWrite(write));
  }
  expect(codes).toEqual([...Array<string>(3).fill("QUOTA_EXCEEDED"), "", "", "", ""]);
});

test("locks go on in a full tree, until its reserve is used up", async () => {
  const { group, small, codeOfWrite } = await started(100_000);
  for (let count = 0; (await codeOfWrite(create(count))) === "" && count < 20;) count += 1;
  const lock = (name: number, bytes = 100, mode: CreateMode = CreateMode.EPHEMERAL) =>
    codeOfWrite({
      create: { path: `${root}/l/${name}`, data: Buffer.alloc(bytes), mode, parents: true },
    });
  expect(await lock(0, 2_000)).toBe("QUOTA_EXCEEDED");
  expect(await lock(0, 100, CreateMode.PERSISTENT)).toBe("QUOTA_EXCEEDED");
  let held = 0;
  while ((await lock(held)) === "" && held < 100) held += 1;
  expect(held).toBeGreaterThan(2);
  expect(held).toBeLessThan(20);
  expect(group.member(small).status().alarms?.[0]?.kind).toBe("memory-exhausted");
  for (let name = 0; name < held; name += 1) await codeOfWrite(remove(`l/${name}`));
  expect([await lock(0), await codeOfWrite(create("a"))]).toEqual(["", "QUOTA_EXCEEDED"]);
});

test("growth stops when no quorum has disk space, and not before", async () => {
  const { scene, group, leader, small, codeOfWrite } = await started();
  leaveRoom(group, [small], 900_000);
  await scene.run(1_000);
  expect(await codeOfWrite(create(0))).toBe("");
  leaveRoom(group, [leader], 900_000);
  await scene.run(1_000);
  expect(await codeOfWrite(create(1))).toBe("QUOTA_EXCEEDED");
  leaveRoom(group, group.names, 100_000_000);
  await scene.run(1_000);
  expect(await codeOfWrite(create(1))).toBe("");
});

test("a leader that is down to its reserve hands over before it stalls", async () => {
  const { scene, group, leader } = await started();
  leaveRoom(group, [leader], 500_000);
  await scene.run(2_000);
  expect([undefined, leader]).not.toContain(group.leader?.place.node);
});

test("a repeated write is never refused after it was applied", async () => {
  const { scene, group, client, leader } = await started();
  const first = client.write(create(0));
  await scene.answered(first);
  leaveRoom(group, group.names, 900_000);
  await scene.run(1_000);
  // Simulate a retry: the same session, on a new stream, numbers its writes from 1 again.
  const again = new SessionClient(scene, "again", 7, 600_000);
  await again.open(leader);
  const writes = again.writeAll([create(0), create(1)]);
  await scene.answered(...writes);
  expect(writes.map(codeOf)).toEqual(["", "QUOTA_EXCEEDED"]);
});

test("deleting on a full disk is followed by a snapshot and a compaction", async () => {
  const { scene, group, client, leader } = await started();
  const names = Array.from({ length: 600 }, (_, at) => at);
  for (const name of names) await scene.answered(client.write(create(name)));
  leaveRoom(group, group.names, 8_000_000);
  await scene.run(5_000);
  const { log } = group.life(leader).storage;
  const saved = log.snapshot()?.index ?? 0;
  expect(log.firstIndex()).toBe(saved + 1);
  leaveRoom(group, group.names, 900_000);
  await scene.answered(...client.writeAll(names.map(remove)));
  await scene.run(5_000);
  expect(log.firstIndex()).toBeGreaterThan(saved + 400);
});

test("access control lists count as memory", async () => {
  const { group, small, codeOfWrite } = await started(100_000);
  const entry = (at: number) => ({
    permissions: 31,
    scheme: "ip",
    id: `10.0.${at >> 8}.${at & 255}`,
  });
  const anyone = { permissions: 31, scheme: "world", id: "anyone" };
  const list = (count: number) => {
    const entries = [anyone, ...Array.from({ length: count }, (_, at) => entry(at))];
    return { setAccess: { path: `${root}/0`, access: { entries }, version: -1 } };
  };
  // The session remembers the result of its last write, here and at the end.
  for (const write of [create(0), remove(0)]) await codeOfWrite(write);
  const { heapBytes } = group.member(small).tree.footprint;
  const codes = [];
  for (const write of [create(0), list(500), create(1), list(501), list(1), remove(0)]) {
    codes.push(await codeOfWrite(write));
  }
  expect(codes).toEqual(["", "", "QUOTA_EXCEEDED", "QUOTA_EXCEEDED", "", ""]);
  expect(group.member(small).tree.footprint.heapBytes).toBe(heapBytes);
});

test("the store that fills the disks stops before its neighbour does", async () => {
  const { group, codeOfWrite } = await started();
  for (const name of ["a", "a/%!members", "b", "b/%!members"]) await codeOfWrite(create(name));
  let [count, code] = [0, ""];
  for (; code === "" && count < 40; count += 1) {
    leaveRoom(group, group.names, reserveBytes + 600_000 - count * data.length);
    code = await codeOfWrite(create(`a/${count}`));
  }
  expect([code, await codeOfWrite(create("b/0"))]).toEqual(["QUOTA_EXCEEDED", ""]);
  expect(count).toBeGreaterThan(15);
});
