/** Tests planned and unplanned changes of the authority for a root. */
import { CreateMode } from "@meridian/wire";
import { expect, test } from "vitest";
import { type BackedRegion, root, startRegion } from "./backed-region.ts";
import { emptyBackup } from "./memory-backend.ts";

const [a, b, c, d] = [`${root}/a`, `${root}/b`, `${root}/c`, `${root}/d`];
const stores = ["first", "second"] as const;
const remove = (path: string) => ({ delete: { path, version: -1 } });

async function restart({ group, client }: BackedRegion): Promise<void> {
  for (const name of group.names) group.crash(name, 1);
  for (const name of group.names) await group.boot(name);
  await client.open((await group.led()).place.node);
}

test.each(["away", "frozen"])("the next store takes over from one that is %s", async (how) => {
  const region = await startRegion(1, { stores, old: { a: 1, b: 1, c: 1, d: 1 } });
  const { scene, first, second, client, outcome, authority, level } = region;
  await level();
  if (how === "away") first.setAway(true);
  else first.isFrozen = true;
  const beganMs = scene.clock.nowMs();
  expect(await outcome(client.set(a, "here"))).toBe("");
  expect(scene.clock.nowMs() - beganMs).toBeLessThan(4_000);
  expect([authority(), second.values[a]]).toEqual(["second", "here"]);
  await outcome(client.write(remove(d)));
  // Other applications can still reach the first backend.
  first.put(a, "there");
  first.put(b, "there");
  first.delete(c);
  await region.killLeader();
  first.setAway((first.isFrozen = false));
  await level();
  const values = { [a]: "here", [b]: "there" };
  expect([first.values, second.values, region.values()]).toEqual([values, values, values]);
  expect(region.losses()).toEqual([[a, "there"]]);
  expect(region.status()[0]).toMatchObject({
    successor: "first",
    obstacle: "the dwell time has not elapsed",
  });
  await scene.until("the authority returns", () => authority() === "first", 40_000);
  expect(region.status()[0]?.epoch).toBe(3);
});

test("a hold and a dry run keep the authority where it is", async () => {
  for (const dryRun of [false, true]) {
    const region = await startRegion(2, { stores, failover: { dryRun } });
    const { scene, first, client, outcome, authority } = region;
    await region.level();
    if (!dryRun) await region.ask({ hold: "hold" });
    first.setAway(true);
    expect(await outcome(client.create(a, "1"))).toBe("UNKNOWN");
    expect(authority()).toBe("first");
    await region.ask(dryRun ? { to: "second" } : { hold: "release" });
    await scene.run(2_000);
    expect(authority()).toBe("second");
  }
});

test("a second failover waits for the dwell time", async () => {
  const region = await startRegion(3, { stores: [...stores, "meridian"] });
  const { scene, first, second, authority } = region;
  await region.level();
  first.setAway(true);
  await scene.until("a failover", () => authority() === "second");
  second.setAway(true);
  await scene.run(25_000);
  expect(authority()).toBe("second");
  await scene.until("the next one", () => authority() === "meridian");
});

test("a backend whose connections keep failing loses the authority", async () => {
  const { scene, first, authority, level } = await startRegion(4, { stores });
  for (let failures = 0; failures < 3; failures += 1) {
    await level();
    expect(authority()).toBe("first");
    first.setAway(true);
    await scene.run(600);
    first.setAway(false);
  }
  expect(authority()).toBe("second");
});

test("a planned change is refused while native clients hold something", async () => {
  const region = await startRegion(5, { stores });
  const { first, second, client, outcome, authority, level } = region;
  first.put(a, "leader", "7");
  await outcome(client.create(b, "own", CreateMode.EPHEMERAL));
  await level();
  await expect(region.ask({ to: "second" })).rejects.toThrow(`7 owns ${a}`);
  expect([second.nodes.get(a)?.owner, second.nodes.get(b)?.owner]).toEqual([
    "meridian",
    "meridian",
  ]);
  first.delete(a);
  await level();
  for (const to of ["second", "meridian", "first"]) {
    await region.ask({ to });
    expect(await outcome(client.set(b, to))).toBe("");
    await region.scene.until(`${to} decides`, () => authority() === to);
    await level();
    expect([first.values, second.values]).toEqual([{ [b]: to }, { [b]: to }]);
  }
  expect(region.tree().stat(b)?.ephemeralOwner).toBe(1);
});

test("nodes of native sessions outlast their backend by a timeout, and never return", async () => {
  const region = await startRegion(6, { stores: ["first", "meridian"] });
  const { scene, first, authority, values, level } = region;
  await level();
  const { backup } = first;
  first.put(a, "leader", "7");
  await scene.run(20_000);
  first.setAway(true);
  await scene.until("a failover", () => authority() === "meridian");
  await scene.run(6_000);
  expect(values()).toEqual({ [a]: "leader" });
  first.restore(backup);
  first.setAway(false);
  await level();
  expect([values(), first.values]).toEqual([{}, {}]);
});

test.each(["wiped", "restored"])("a backend that is %s gets back what it has lost", async (how) => {
  const region = await startRegion(7, { old: { a: 1, b: 1 } });
  const { first, client, outcome, level } = region;
  await level();
  const backup = how === "wiped" ? emptyBackup : first.backup;
  await outcome(client.set(a, "here"));
  await outcome(client.write(remove(b)));
  await level();
  first.setAway(true);
  first.restore(backup);
  for (let count = 0; count < 20; count += 1) first.put(c, "there");
  first.put(a, "there");
  await restart(region);
  first.setAway(false);
  await level();
  // Without a note, nothing tells a new key from one of an old backup.
  const values = { [a]: "here", ...(how === "restored" && { [c]: "there" }) };
  const lost = (how === "wiped" ? [a, c] : [a]).map((path) => [path, "there"]);
  expect([first.values, region.values(), region.losses()]).toEqual([values, values, lost]);
});

test.each(["first", "meridian"])(
  "a backup from before the first visit undoes nothing while %s decides",
  async (to) => {
    const region = await startRegion(15, { old: { a: 1, b: 1, c: 1 } });
    const { first, client, outcome, level } = region;
    await level();
    const backup = { ...first.backup, note: undefined };
    await region.ask({ to });
    await outcome(client.write(remove(a)));
    await level();
    first.restore(backup);
    await level();
    const values = { [b]: "1", [c]: "1" };
    expect([first.values, region.values(), region.losses()]).toEqual([values, values, [[a, "1"]]]);
  },
);

test("a backup with a key that the note does not cover yet undoes no delete", async () => {
  const region = await startRegion(16, { stores: ["meridian", "first"] });
  const { first, client, outcome, level } = region;
  await level();
  first.put(a, "1");
  const { backup } = first;
  await level();
  expect(await outcome(client.write(remove(a)))).toBe("");
  first.restore(backup);
  await level();
  expect([first.values, region.values()]).toEqual([{}, {}]);
});

test("a standby that has refused a node is named, and a failover passes it by", async () => {
  const region = await startRegion(8, { stores: [...stores, "meridian"] });
  const { scene, first, second, client, outcome, authority, level } = region;
  second.readOnly.add(a);
  await outcome(client.create(a, "1"));
  await level();
  await region.ask({ to: "second" });
  await scene.run(2_000);
  expect(region.status()[1]).toMatchObject({
    authority: "first",
    obstacle: `second is not faithful: ${a} may not be written`,
  });
  first.setAway(true);
  await scene.until("a failover", () => authority() !== "first");
  expect(authority()).toBe("meridian");
  second.readOnly.clear();
  await region.killLeader();
  await scene.run(3_000);
  expect([region.values(), second.values]).toEqual([{ [a]: "1" }, { [a]: "1" }]);
});

test("a standby that has no key for a node of the first backend is not faithful", async () => {
  const region = await startRegion(8, { stores });
  const { scene, second, client, outcome, authority, status, level } = region;
  second.outside.add(a);
  await outcome(client.create(a, "1"));
  await level();
  const kept = [{ path: a, reason: "is in first, but this backend has no key for it" }];
  expect(status()[1]).toMatchObject({ kept });
  await region.killLeader();
  await level();
  await region.ask({ to: "second" });
  await scene.run(2_000);
  expect(status()[1]).toMatchObject({ authority: "first", kept });
  if (!client.isOpen) await client.open((await region.group.led()).place.node);
  await outcome(client.write(remove(a)));
  await scene.until("the change", () => authority() === "second");
});

test("a planned change waits for the last write, which the next store may refuse", async () => {
  const region = await startRegion(17, { stores: ["meridian", "first"] });
  const { scene, first, client, authority, status } = region;
  await region.level();
  first.readOnly.add(a);
  first.latencyMs = 300;
  await region.ask({ to: "first" });
  first.onCommitted = () => void client.create(a, "1");
  client.create(b, "1");
  await scene.until("an obstacle", () => status()[0]?.obstacle.includes("not faithful") === true);
  expect(authority()).toBe("meridian");
});

test("a store that refuses a node after a failover to it does not take office", async () => {
  const region = await startRegion(18, { stores });
  const { scene, first, second, client, outcome, authority, status } = region;
  await outcome(client.create(a, "old"));
  await region.level();
  second.setAway(true);
  await outcome(client.set(a, "new"));
  first.setAway(true);
  await scene.run(4_000);
  second.readOnly.add(a);
  second.latencyMs = 100;
  second.setAway(false);
  await scene.until("a failover", () => authority() === "second");
  await scene.until("the reason", () => status()[1]?.reason.includes("not faithful") === true);
  second.put(a, "old and more");
  await scene.until("the loss", () => region.losses().length > 0);
  expect(region.values()).toEqual({ [a]: "new" });
});

test("an ACL that a store masks or lacks rules out a change from it and to it", async () => {
  const region = await startRegion(19, { stores, isTree: true });
  const { first, status, level } = region;
  first.masked.add(a);
  first.put(a, "1");
  await level();
  expect(status().map(({ kept }) => kept)).toMatchObject([
    [{ path: a, reason: "has a masked ACL" }],
    [{ path: a, reason: "has an ACL, which the backend cannot store" }],
  ]);
  await expect(region.ask({ to: "meridian" })).rejects.toThrow(`first is not faithful: ${a}`);
  first.delete(a);
  await level();
  expect(status().flatMap(({ kept }) => kept)).toEqual([]);
});

test("a standby that is emptied while the leader is away deletes nothing", async () => {
  const region = await startRegion(9, { stores: ["meridian", "first"], old: { a: 1, b: 1 } });
  await region.level();
  region.first.setAway(true);
  for (const path of [a, b]) region.first.delete(path);
  region.first.setAway(false);
  await region.level();
  expect([region.values(), region.first.values]).toEqual(Array(2).fill({ [a]: "1", [b]: "1" }));
});

test("a backend may leave the configuration, be replaced, and return", async () => {
  const region = await startRegion(10, { old: { a: 1, b: 1 } });
  const { first, second, client, outcome, configured, level } = region;
  await level();
  configured.stores = ["second"];
  await restart(region);
  expect(await outcome(client.set(a, "2"))).toBe("");
  expect(second.values).toEqual({ [a]: "2", [b]: "1" });
  configured.stores = [];
  await restart(region);
  await outcome(client.write(remove(b)));
  configured.stores = ["first", "second"];
  await restart(region);
  await level();
  await region.scene.until("the first decides", () => region.authority() === "first");
  expect([first.values, second.values, region.values()]).toEqual(Array(3).fill({ [a]: "2" }));
});

test("a standby that is cleared and gets one new key deletes nothing", async () => {
  const old = Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`k${at}`, 1]));
  const { first, values, level } = await startRegion(11, { stores: ["meridian", "first"], old });
  await level();
  const expected = { ...values(), [a]: "new" };
  first.setAway(true);
  for (const path of first.nodes.keys()) first.delete(path);
  first.put(a, "new");
  first.setAway(false);
  await level();
  expect([values(), first.values]).toEqual([expected, expected]);
});

test("a restore is noticed when only native clients have written since the backup", async () => {
  const { scene, first, values, level } = await startRegion(12, { old: { a: 1 } });
  await level();
  const { backup } = first;
  first.put(a, "2");
  first.put(b, "2");
  await scene.run(200);
  first.restore({ ...backup, revision: first.revision + 100 });
  await level();
  expect([values(), first.values]).toEqual(Array(2).fill({ [a]: "2", [b]: "2" }));
});

test("contenders of etcd's recipe reach a returning backend in their order", async () => {
  const { first, client, outcome, level } = await startRegion(13, {
    stores: ["first", "meridian"],
  });
  await level();
  first.setAway(true);
  const queue = ["c3", "a1", "d4", "b2"].map((lease) => `${root}/${lease}`);
  for (const path of queue) await outcome(client.create(path, "1", CreateMode.EPHEMERAL));
  first.setAway(false);
  await level();
  const created = queue.map((path) => first.nodes.get(path)?.created ?? 0);
  expect(created).toEqual([...new Set(created)].sort((one, other) => one - other));
});

test("a node of a native session that releases its nodes outlasts the session", async () => {
  const region = await startRegion(14, { stores: ["first", "meridian"] });
  const { scene, first, tree, values, level } = region;
  first.put(a, "kept", "7", true);
  first.put(b, "deleted", "8");
  await level();
  first.setAway(true);
  await scene.run(20_000);
  expect([values(), tree().stat(a)?.ephemeralOwner]).toEqual([{ [a]: "kept" }, 0]);
});

test.each([false, true])(
  "a first authority's overwrites are journaled (tree: %s)",
  async (isTree) => {
    const old = { a: "there", same: "1", only: "2" };
    const region = await startRegion(1, { stores: [], isTree, old });
    const { client, outcome, group } = region;
    await outcome(client.create(a, "here"));
    await outcome(client.create(`${root}/same`, "1"));
    region.configured.stores = ["first"];
    for (const node of group.names) group.crash(node);
    for (const node of group.names) await group.boot(node);
    await region.level();
    expect([region.values()[a], region.losses()]).toEqual(["there", [[a, "here"]]]);
  },
);
