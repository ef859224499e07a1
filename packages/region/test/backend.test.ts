import { type OwnBackend, RegionalMember } from "@meridian/region";
import type { GroupMemberOptions } from "@meridian/replica";
import {
  codeOf,
  type Group,
  NodeClock,
  type Part,
  type Pending,
  Scene,
  VirtualClock,
} from "@meridian/replica/harness";
import { silentLog } from "@meridian/serving";
import { Tree } from "@meridian/tree";
import { expect, test } from "vitest";
import { BackendLink } from "../src/backend/backend-link.ts";
import { clientOf } from "./support/ack-fleet.ts";
import { MemoryBackend } from "./support/memory-backend.ts";

const root = "/regions/eu-west/app";
const plan = { cluster: "eu-west", voters: 3 };

/** A region of three members whose nodes below `root` also lie in another system. */
async function start(
  seed: number,
  { hasFolders = false, isAwaited = true, old = {}, hasSecond = false, history = {} } = {},
) {
  const scene = new Scene(seed, [plan]);
  const system = new MemoryBackend(scene.clock, hasFolders);
  const second = new MemoryBackend(scene.clock, !hasFolders);
  for (const [name, data] of Object.entries(old)) system.put(`${root}/${name}`, String(data));
  const backends: OwnBackend[] = [{ system: system.at(root), isAwaited }];
  if (hasSecond) backends.push({ system: second.at(root), isAwaited });
  const make = (options: GroupMemberOptions): Part => {
    const follow = scene.follow(options.place.node);
    const region = new RegionalMember({ ...options, follow, backends });
    return { member: region.member, services: () => region.services(), stop: () => region.stop() };
  };
  const group = await scene.group(plan, { make, ...history });
  const client = await clientOf(scene, group, 1);
  const made = client.write({ create: { path: root, parents: true } });
  await scene.answered(made);
  const isSame = (): boolean => String(valuesOf(group)) === String(Object.entries(system.values));
  return { scene, system, second, group, client, isSame };
}

/** Nodes with a value below `root`, as the leader has them. */
function valuesOf(group: Group): [string, string][] {
  const tree = group.leader?.tree;
  const found: [string, string][] = [];
  const visit = (parent: string): void => {
    for (const { name, value } of tree?.values.list(parent, "", 1_000) ?? []) {
      const path = `${parent}/${name}`;
      if (value !== undefined) found.push([path, Buffer.from(value.data).toString()]);
      visit(path);
    }
  };
  visit(root);
  return found.sort(([a], [b]) => (a < b ? -1 : 1));
}

test("a write is acknowledged once the backend has it", async () => {
  const { scene, system, client } = await start(1);
  const write = client.create(`${root}/a`, "1");
  let atAnswer = {};
  client.onAnswer = () => (atAnswer = system.values);
  await scene.answered(write);
  expect(codeOf(write)).toBe("");
  expect(atAnswer).toEqual({ [`${root}/a`]: "1" });
  await scene.answered(client.set(`${root}/a`, "2"));
  expect(system.values).toEqual({ [`${root}/a`]: "2" });
  await scene.answered(client.write({ delete: { path: `${root}/a`, version: -1 } }));
  expect(system.values).toEqual({});
});

test("the region serves what programs write there directly", async () => {
  const { scene, system, group, isSame } = await start(2, { old: { a: 1, "b/c": 2 } });
  await scene.until("the region has what was there", isSame);
  system.put(`${root}/a`, "3");
  system.put(`${root}/d`, "4");
  system.delete(`${root}/b/c`);
  await scene.run(50);
  expect(Object.fromEntries(valuesOf(group))).toEqual({ [`${root}/a`]: "3", [`${root}/d`]: "4" });
});

test("a later write here is not undone by an earlier one there", async () => {
  const { scene, system, client, isSame } = await start(8);
  await scene.answered(client.create(`${root}/a`));
  for (let delayMs = 0; delayMs < 12; delayMs += 0.5) {
    system.put(`${root}/a`, "there");
    await scene.run(delayMs);
    await scene.answered(client.set(`${root}/a`, `here ${delayMs}`));
    await scene.run(100);
    expect(system.values).toEqual({ [`${root}/a`]: `here ${delayMs}` });
    expect(isSame()).toBe(true);
  }
});

test("while the backend is away, writes say so at once, and arrive later", async () => {
  const { scene, system, client, isSame, group } = await start(3);
  await scene.answered(client.create(`${root}/a`, "1"));
  system.setAway(true);
  await scene.run(1_000);
  const write = client.set(`${root}/a`, "2");
  await scene.run(500);
  expect(codeOf(write)).toBe("UNKNOWN");
  expect(write.response?.error?.message).toMatch(/is on disk in eu-west, and follows in memory/);
  expect(group.leader?.status().backends?.[0]).toMatchObject({
    state: "away",
    reason: "no server answers there",
  });
  const elsewhere = client.create("/regions/eu-west/b", "1");
  await scene.answered(elsewhere);
  expect(codeOf(elsewhere)).toBe("");
  system.setAway(false);
  await scene.until("both are the same", isSame);
  expect(system.values).toEqual({ [`${root}/a`]: "2" });
});

test("where writes do not wait, the region goes on without it", async () => {
  const { scene, system, client, isSame } = await start(4, { isAwaited: false });
  system.setAway(true);
  const write = client.create(`${root}/a`, "1");
  await scene.answered(write);
  expect(codeOf(write)).toBe("");
  system.setAway(false);
  await scene.until("both are the same", isSame);
});

test("what changed on both sides during a pause is found", async () => {
  const { scene, system, group, client, isSame } = await start(5, { old: { a: 1, b: 1, c: 1 } });
  await scene.until("both are the same", isSame);
  await scene.run(500);
  system.setAway(true);
  client.set(`${root}/a`, "here");
  client.write({ delete: { path: `${root}/b`, version: -1 } });
  client.create(`${root}/new`, "here");
  system.put(`${root}/d`, "there");
  system.delete(`${root}/c`);
  await scene.run(1_000);
  group.crash(group.leader?.place.node ?? "");
  system.setAway(false);
  await group.led();
  await scene.until("both are the same", isSame);
  const expected = { a: "here", d: "there", new: "here" };
  expect(Object.values(system.values)).toEqual(Object.values(expected));
});

test("what others delete just before the leader is lost does not come back", async () => {
  const { scene, system, group, client, isSame } = await start(9);
  await scene.answered(client.create(`${root}/own`, "1"));
  for (let delayMs = 0; delayMs < 40; delayMs += 2) {
    system.put(`${root}/a`, "old");
    system.put(`${root}/b`, "old");
    await scene.until("the region has them", isSame);
    system.delete(`${root}/a`);
    system.delete(`${root}/b`);
    const name = group.leader?.place.node ?? "";
    group.crash(name);
    await group.boot(name);
    await group.led();
    await scene.run(delayMs);
    system.put(`${root}/b`, `new ${delayMs}`);
    await scene.run(1_000);
    expect(system.values).toEqual({ [`${root}/b`]: `new ${delayMs}`, [`${root}/own`]: "1" });
    expect(isSame()).toBe(true);
  }
});

test("a value that is too long for the backend stays when the leader is lost", async () => {
  const { scene, system, group, client } = await start(10, { old: { a: "short", b: "short" } });
  await scene.until("the region has them", () => valuesOf(group).length === 2);
  const long = "x".repeat(600);
  await scene.answered(client.set(`${root}/a`, long), client.create(`${root}/c`, long));
  system.put(`${root}/d`, "there");
  await scene.run(100);
  const name = group.leader?.place.node ?? "";
  group.crash(name);
  system.put(`${root}/b`, "later");
  await group.led();
  await scene.run(1_000);
  const values = { [`${root}/b`]: "later", [`${root}/d`]: "there" };
  expect(Object.fromEntries(valuesOf(group))).toEqual({
    ...values,
    [`${root}/a`]: long,
    [`${root}/c`]: long,
  });
  expect(system.values).toEqual({ ...values, [`${root}/a`]: "short" });
});

test("a node that the backend refuses fails its own write, and no other", async () => {
  const { scene, system, group, client } = await start(21);
  system.readOnly.add(`${root}/locked`);
  const writes = [
    client.create(`${root}/a`, "1"),
    client.create(`${root}/locked`, "2"),
    client.create(`${root}/long`, "x".repeat(600)),
    client.create(`${root}/b`, "3"),
  ];
  await scene.answered(...writes);
  expect(writes.map(codeOf)).toEqual(["", "UNKNOWN", "UNKNOWN", ""]);
  expect(writes[1]?.response?.error?.message).toContain(`memory refuses ${root}/locked`);
  expect(system.values).toEqual({ [`${root}/a`]: "1", [`${root}/b`]: "3" });
  const kept = () => group.leader?.status().backends?.[0]?.kept?.map(({ path }) => path);
  expect(kept()?.toSorted()).toEqual([`${root}/locked`, `${root}/long`]);

  const short = client.set(`${root}/long`, "short");
  await scene.answered(short);
  expect(codeOf(short)).toBe("");
  expect(kept()).toEqual([`${root}/locked`]);
});

test("a refused node outlives leaders, and arrives once the backend takes it", async () => {
  const { scene, system, group, client, isSame } = await start(22, { isAwaited: false });
  system.readOnly.add(`${root}/locked`);
  await scene.answered(client.create(`${root}/locked`, "1"));
  await scene.run(100);
  await scene.answered(client.create(`${root}/later`, "2"));
  for (let round = 0; round < 2; round += 1) {
    await scene.run(100);
    system.setAway(true);
    await scene.run(100);
    system.setAway(false);
    await scene.run(2_000);
    expect(valuesOf(group).map(([path]) => path)).toEqual([`${root}/later`, `${root}/locked`]);
  }
  system.readOnly.clear();
  group.crash(group.leader?.place.node ?? "");
  await group.led();
  await scene.until("the backend has it", isSame);
  expect(system.values).toHaveProperty([`${root}/locked`], "1");
});

test("nodes that the backend hides stay as they are, and the others go on", async () => {
  const old = { secret: "1", "secret/below": "2", open: "3" };
  const { scene, system, group, isSame } = await start(23, { old, hasFolders: true });
  await scene.until("the region has them", isSame);
  system.setAway(true);
  system.unreadable.add(`${root}/secret`);
  system.put(`${root}/open`, "4");
  await scene.run(100);
  system.setAway(false);
  await scene.run(2_000);
  expect(Object.fromEntries(valuesOf(group))).toEqual(system.values);
  expect(Object.keys(system.values)).toHaveLength(3);
  expect(group.leader?.status().backends?.[0]).toMatchObject({
    state: "connected",
    kept: [{ path: `${root}/secret`, reason: "may not be read" }],
  });
});

test("status says how a region that has lost its data imports it again", async () => {
  const { scene, system, group, isSame } = await start(24);
  system.setAway(true);
  system.put(`${root}/a`, "1");
  const note = {
    cluster: "eu-west",
    incarnation: group.leader?.incarnation ?? 0,
    term: 9,
    index: 90,
  };
  system.note = { note, revision: system.revision };
  await scene.run(100);
  system.setAway(false);
  await scene.run(2_000);
  expect(group.leader?.status().backends?.[0]?.reason).toContain("delete the note there");
  system.note = undefined;
  await scene.until("the region has the data", isSame);
  expect(valuesOf(group)).toEqual([[`${root}/a`, "1"]]);
});

test("many nodes are taken over at first", async () => {
  const old = Object.fromEntries(Array.from({ length: 1_000 }, (_, place) => [`m/${place}`, "1"]));
  const { scene, isSame } = await start(12, { old });
  await scene.run(10_000);
  expect(isSame()).toBe(true);
});

test("a second backend takes the place of one that is lost", async () => {
  const { scene, system, second, client, isSame, group } = await start(7, { hasSecond: true });
  await scene.answered(client.create(`${root}/a`, "1"), client.create(`${root}/b`, "1"));
  await scene.run(500);
  system.setAway(true);
  await scene.run(100);
  const write = client.set(`${root}/a`, "here");
  await scene.answered(write);
  expect(codeOf(write)).toBe("");
  expect(second.values).toEqual({ [`${root}/a`]: "here", [`${root}/b`]: "1" });
  // Programs still reach the first one.
  system.put(`${root}/a`, "there");
  system.put(`${root}/b`, "there");
  system.setAway(false);
  await scene.until("the first one is back", () => isSame());
  await scene.run(100);
  const values = { [`${root}/a`]: "here", [`${root}/b`]: "there" };
  expect([system.values, second.values]).toEqual([values, values]);
  const losses = [...(group.leader?.tree.losses() ?? [])];
  expect(losses.map(({ path, data }) => [path, Buffer.from(data).toString()])).toEqual([
    [`${root}/a`, "there"],
  ]);
});

test("a deletion reaches a backend for which nothing had come in a long time", async () => {
  const history = { tree: { historyTransactionsMax: 4_000 }, pageBytesMax: 0 };
  const { scene, system, client, isSame } = await start(11, { history, isAwaited: false });
  await scene.answered(client.create(`${root}/a`, "1"), client.create(`${root}/b`, "1"));
  const other = { path: "/regions/eu-west", data: Buffer.from("1"), version: -1 };
  for (let count = 0; count < 45; count += 1) {
    const writes = Array.from({ length: 100 }, () => ({ set: other }));
    await scene.answered(...client.writeAll(writes));
  }
  system.setAway(true);
  await scene.answered(client.write({ delete: { path: `${root}/a`, version: -1 } }));
  system.setAway(false);
  await scene.run(3_000);
  expect(system.values).toEqual({ [`${root}/b`]: "1" });
  expect(isSame()).toBe(true);
});

test("a system that another region has is refused", async () => {
  const { system, group, scene } = await start(6);
  const note = { cluster: "us-west", incarnation: 1, term: 1, index: 1 };
  system.note = { note, revision: 99 };
  system.setAway(true);
  system.setAway(false);
  await scene.run(3_000);
  expect(group.leader?.status().backends?.[0]?.reason).toBe(
    "it is the backend of region us-west already",
  );
});

test.each([false, true])("both sides end the same, with folders: %s", async (hasFolders) => {
  for (let seed = 1; seed <= 10; seed += 1) {
    const { values, owed } = await endure(seed, hasFolders);
    expect({ seed, ...values }).toEqual({ seed, ...owed });
  }
});

test("members of an earlier release could not read what is taken over", async () => {
  const clock = new VirtualClock();
  const link = new BackendLink({
    backend: new MemoryBackend(clock, false).at(root),
    isFinal: true,
    cluster: "eu-west",
    incarnation: 1,
    term: 1,
    tree: () => new Tree(),
    submit: () => false,
    lacking: () => new Set(["values"]),
    clock: new NodeClock(clock, 0),
    random: () => 0,
    log: silentLog,
    onNews: () => {},
  });
  await clock.run(1_000);
  expect(link.state.reason).toMatch(/an earlier release: upgrade them first/);
  link.stop();
});

/** Writes on both sides through losses of leaders and connections. */
async function endure(seed: number, hasFolders: boolean) {
  const { scene, system, group, isSame } = await start(seed, { hasFolders });
  const { random } = scene;
  let client = await clientOf(scene, group, 2);
  let clients = 2;
  /** The last acknowledged value of each node that only one side writes; undefined: deleted. */
  const owed = new Map<string, string | undefined>();
  const writes: { readonly pending: Pending; readonly path: string; readonly data: string }[] = [];
  const settle = (): void => {
    for (const { pending, path, data } of writes.splice(0)) {
      if (pending.response !== undefined && codeOf(pending) === "") owed.set(path, data);
      else owed.delete(path);
    }
  };
  for (let step = 0; step < 150; step += 1) {
    const data = String(step);
    const shared = `${root}/both${Math.floor(random() * 4)}`;
    const chance = random();
    if (chance < 0.3) {
      const path = `${root}/here${Math.floor(random() * 4)}`;
      const create = client.create(path, data);
      const pending = client.set(path, data);
      writes.push({ pending, path, data });
      void create;
    } else if (chance < 0.5) {
      const path = `${root}/there${Math.floor(random() * 4)}`;
      const isGone = random() < 0.3;
      if (isGone) system.delete(path);
      else system.put(path, data);
      owed.set(path, isGone ? undefined : data);
    } else if (chance < 0.6) {
      client.create(shared, data);
      client.set(shared, data);
    } else if (chance < 0.65) client.write({ delete: { path: shared, version: -1 } });
    else if (chance < 0.75) system.put(shared, data);
    else if (chance < 0.8) system.delete(shared);
    else if (chance < 0.84) system.setAway(!system.isAway);
    else if (chance < 0.87) {
      const name = (await group.led()).place.node;
      group.crash(name, random());
      await group.boot(name);
      await group.led();
      settle();
      clients += 1;
      client = await clientOf(scene, group, clients);
    } else await scene.run(random() * 300);
    if (random() < 0.3) await scene.run(random() * 10);
  }
  system.setAway(false);
  await scene.run(5_000);
  settle();
  await scene.until(`both are the same (seed ${seed})`, isSame);
  const values = new Map(valuesOf(group).filter(([path]) => owed.has(path)));
  return { values: Object.fromEntries(values), owed: Object.fromEntries(owed) };
}
