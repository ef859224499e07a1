/** Tests writes by Meridian's clients when a backend is the authority. */
import { textOf } from "@meridian/replica/harness";
import { lastGap, shownAt } from "@meridian/tree";
import { Consistency, CreateMode } from "@meridian/wire";
import { expect, test } from "vitest";
import { root, startRegion } from "./backed-region.ts";
import type { MemoryBackend } from "./memory-backend.ts";

const [a, b] = [`${root}/a`, `${root}/b`];
const data = Buffer.from("here");

test("the backend has a write before the tree does", async () => {
  const { first, client, outcome, values } = await startRegion(1);
  let atCommit = {};
  first.onCommitted = () => (atCommit = values());
  expect(await outcome(client.create(a, "1"))).toBe("");
  expect([atCommit, first.values]).toEqual([{}, { [a]: "1" }]);
  await outcome(client.write({ delete: { path: a, version: -1 } }));
  expect([atCommit, first.values]).toEqual([{ [a]: "1" }, {}]);
});

test("a condition is checked against what the backend's clients have written", async () => {
  const { first, client, outcome, values, level } = await startRegion(2, { old: { a: 1 } });
  await level();
  // Keep the leader from being notified of the following writes.
  for (const link of first.links) Object.assign(link.listener, { onChanged: () => {} });
  first.put(a, "there");
  expect(await outcome(client.write({ set: { path: a, data, version: 0 } }))).toBe("BAD_VERSION");
  first.put(b, "there");
  expect(await outcome(client.set(b, "here"))).toBe("");
  first.put(a, "again");
  const read = client.get(a, Consistency.STRICT);
  await outcome(read);
  expect(textOf(read)).toBe("again");
  expect(values()).toEqual(first.values);
});

test("writes of a session keep their order around those that wait for the backend", async () => {
  const { scene, client, outcome, tree } = await startRegion(3);
  const paths = Array.from({ length: 40 }, (_, at) => (at % 3 ? `${root}/${at}` : `${root}${at}`));
  const writes = client.writeAll(paths.map((path) => ({ create: { path, data } })));
  await scene.answered(...writes);
  for (const write of writes) expect(await outcome(write)).toBe("");
  const order = paths.map((path) => tree().stat(path)?.czxid ?? 0);
  expect(order).toEqual(order.toSorted((one, other) => one - other));
});

test.each([
  { size: 4, code: "" },
  { size: 20_000, code: "UNKNOWN" },
])("a write of $size bytes whose leader dies after the commit is done once", async (each) => {
  const { first, client, outcome, group, tree, level } = await startRegion(4, { old: { a: 1 } });
  await level();
  const leader = (await group.led()).place.node;
  first.onCommitted = () => {
    first.onCommitted = () => {};
    group.crash(leader);
  };
  const other = { check: { path: a, version: 0 } };
  const padding = Array.from({ length: Math.floor(each.size / 30) }, () => other);
  const operations = [...padding, { set: { path: a, data, version: 0 } }];
  expect(await outcome(client.write({ multi: { operations } }))).toBe(each.code);
  await level();
  expect([first.values, tree().stat(a)?.version]).toEqual([{ [a]: "here" }, 1]);
});

test("a contender whose leader dies comes after those that queued before it", async () => {
  const { first, client, outcome, group, tree, level } = await startRegion(5);
  await level();
  const leader = (await group.led()).place.node;
  for (const link of first.links) Object.assign(link.listener, { onChanged: () => {} });
  const wait = first.wait.bind(first);
  first.wait = () => {
    if (!first.nodes.has(b)) first.put(b, "native", "7");
    return wait();
  };
  first.onCommitted = () => {
    first.onCommitted = () => {};
    group.crash(leader);
  };
  expect(await outcome(client.create(a, "own", CreateMode.EPHEMERAL))).toBe("");
  expect(tree().stat(b)?.czxid).toBeLessThan(tree().stat(a)?.czxid ?? 0);
  expect([first.nodes.get(a)?.owner, tree().stat(a)?.ephemeralOwner]).toEqual(["meridian", 1]);
});

test("owners travel with nodes, in both directions", async () => {
  const { scene, first, clientOf, outcome, tree, status, killLeader } = await startRegion(6);
  const mortal = await clientOf(2, 4_000);
  await outcome(mortal.create(a, "own", CreateMode.EPHEMERAL));
  first.put(b, "native", "7");
  expect(first.nodes.get(a)?.owner).toBe("meridian");
  mortal.hangUp();
  await killLeader();
  await scene.run(30_000);
  expect(first.values).toEqual({ [b]: "native" });
  expect(tree().stat(b)?.ephemeralOwner).toBeGreaterThan(0);
  expect(status()).toMatchObject([{ holders: 1 }]);
});

test("what the backend cannot hold fails that write, and no other", async () => {
  const { first, client, outcome, values } = await startRegion(7);
  first.readOnly.add(b);
  const access = { entries: [{ permissions: 1, scheme: "world", id: "anyone" }] };
  const writes = client.writeAll([
    { create: { path: `${root}/large`, data: Buffer.alloc(501) } },
    { create: { path: a, data } },
    { create: { path: b, data } },
    { create: { path: `${root}/guarded`, data, access } },
    { create: { path: `${root}/c`, data } },
  ]);
  const codes = [];
  for (const write of writes) codes.push(await outcome(write));
  expect(codes).toEqual(["TOO_LARGE", "", "UNSUPPORTED", "UNSUPPORTED", ""]);
  expect([values(), first.values]).toEqual(Array(2).fill({ [a]: "here", [`${root}/c`]: "here" }));
});

test("without a successor, only the root's writes and strict reads fail", async () => {
  const { first, client, outcome, values, level } = await startRegion(8, { old: { a: 1 } });
  await level();
  first.setAway(true);
  const write = client.set(a, "2");
  expect(await outcome(write)).toBe("UNKNOWN");
  expect(write.response?.error?.message).toMatch(
    /first, the primary backend .* no server answers there/,
  );
  expect(await outcome(client.get(a, Consistency.STRICT))).toBe("STALE");
  expect(await outcome(client.get(a, Consistency.REGIONAL))).toBe("");
  expect(await outcome(client.create("/regions/eu-west/b"))).toBe("");
  first.setAway(false);
  await level();
  expect([values(), first.values]).toEqual([{ [a]: "1" }, { [a]: "1" }]);
});

test.each([false, true])(
  "a session ends before the backend that gets no renewals deletes its nodes (new leader: %s)",
  async (isKilled) => {
    const { scene, first, group, clientOf, outcome, tree, killLeader } = await startRegion(9);
    const holder = await clientOf(2, 10_000);
    await outcome(holder.create(a, "own", CreateMode.EPHEMERAL));
    const hold = async (isOver: () => boolean): Promise<void> => {
      while (!isOver()) {
        if (!holder.isOpen) await holder.open((await group.led()).place.node);
        holder.ask({ ping: {} });
        await scene.run(1_000);
      }
    };
    await hold(() => scene.clock.nowMs() > 60_000);
    first.isFrozen = true;
    const frozenAtMs = scene.clock.nowMs();
    const seconds = (): number => (scene.clock.nowMs() - frozenAtMs) / 1_000;
    await hold(() => seconds() > 14);
    if (isKilled) await killLeader();
    await hold(() => tree().session(2) === undefined);
    expect(seconds()).toBeGreaterThan(20);
    expect(seconds() + 10).toBeLessThanOrEqual(40);
  },
);

test("a new leader keeps the gap that watchers must be told of", async () => {
  const { first, tree, level, killLeader } = await startRegion(9);
  await level();
  first.setAway(true);
  first.put(a, "unseen");
  first.compact();
  first.setAway(false);
  await level();
  const index = lastGap(tree(), a, false);
  expect(index).toBeGreaterThan(0);
  await killLeader();
  await level();
  expect(lastGap(tree(), a, false)).toBe(index);
});

test.each([
  { note: { cluster: "us-west", term: 1 }, reason: "it is already the backend of region us-west" },
  {
    note: { cluster: "eu-west", term: 9 },
    reason: "delete the note in the backend to import the data",
  },
])("a backend of $note.cluster in term $note.term is refused", async ({ note, reason }) => {
  const { scene, first, status, values, level } = await startRegion(10, {
    old: { a: 1 },
    prepare: (system) =>
      (system.note = { note: { ...note, incarnation: 1, index: 9 }, revision: 1 }),
  });
  await scene.run(2_000);
  expect(status()[0]?.reason).toContain(reason);
  first.note = undefined;
  await level();
  expect(values()).toEqual({ [a]: "1" });
});

test("a thousand nodes are imported at first, and the tree's own are copied", async () => {
  const old = Object.fromEntries(Array.from({ length: 1_000 }, (_, place) => [`m/${place}`, "1"]));
  const region = await startRegion(11, { old, stores: [] });
  await region.outcome(region.client.create(a, "own"));
  region.configured.stores = ["first"];
  for (const name of region.group.names) region.group.crash(name, 1);
  for (const name of region.group.names) await region.group.boot(name);
  await region.level();
  expect(Object.keys(region.values())).toHaveLength(1_001);
  expect(region.first.values).toEqual(region.values());
});

test("a native deletion of 3,000 keys is one transaction in the tree", async () => {
  const old = Object.fromEntries(Array.from({ length: 3_000 }, (_, place) => [`m/${place}`, "1"]));
  const { scene, first, tree, level } = await startRegion(13, { old });
  await level();
  first.delete(...first.nodes.keys());
  const sizes = new Set<number>();
  await scene.until("the deletion", () =>
    sizes.add(tree().stat(`${root}/m`)?.numChildren ?? 0).has(0),
  );
  expect(sizes).toEqual(new Set([3_000, 0]));
});

test.each(["watching", "away"])(
  "a lease that ends while the leader is %s ends sessions",
  async (how) => {
    const { scene, first, clientOf, outcome, tree, level } = await startRegion(14);
    await outcome((await clientOf(2)).create(a, "own", CreateMode.EPHEMERAL));
    first.setAway(how === "away");
    first.loseLease();
    first.setAway(false);
    await scene.until("the node is gone", () => tree().stat(a) === undefined);
    expect([tree().session(1)?.id, tree().session(2)]).toEqual([1, undefined]);
    await level();
  },
);

test("an ephemeral node that a native client deletes leaves its session alive", async () => {
  const { first, client, outcome, tree, level } = await startRegion(15);
  await outcome(client.create(a, "own", CreateMode.EPHEMERAL));
  first.delete(a);
  await level();
  expect([tree().stat(a), tree().session(1)?.id]).toEqual([undefined, 1]);
});

test("a session outlives its own delete that the dying leader could not log", async () => {
  const { first, client, outcome, group, tree, level } = await startRegion(16);
  await outcome(client.create(a, "own", CreateMode.EPHEMERAL));
  const leader = (await group.led()).place.node;
  first.onCommitted = () => {
    first.onCommitted = () => {};
    group.crash(leader);
  };
  const operations = [
    { delete: { path: a, version: -1 } },
    { create: { path: `${root}-outside` } },
  ];
  expect(await outcome(client.write({ multi: { operations } }))).toBe("UNKNOWN");
  await level();
  expect([tree().stat(a), tree().session(1)?.id]).toEqual([undefined, 1]);
});

test("what the authority has deleted is gone, even if Meridian could not write it", async () => {
  const { first, values, level } = await startRegion(17, { old: { a: "x".repeat(600) } });
  await level();
  first.restore({ ...first.backup, nodes: new Map(), revision: first.revision + 1 });
  await level();
  expect(values()).toEqual({});
});

test.each([false, true])("versions, order and revisions survive, in a tree: %s", async (isTree) => {
  const paths = ["c", "a", "d", "b"].map((name) => `${root}/${name}`);
  const { first, tree, level } = await startRegion(18, {
    isTree,
    prepare: (system) => {
      system.revision = 5_000;
      for (const [at, path] of paths.entries())
        for (let n = 0; n <= at; n += 1) system.put(path, "1");
    },
  });
  await level();
  const stats = () => paths.map((path) => tree().stat(path));
  expect(stats().map((stat) => stat?.version)).toEqual([0, 1, 2, 3]);
  const created = stats().map((stat) => shownAt(tree().jumps, stat?.czxid ?? 0));
  expect(created).toEqual([...new Set(created)].sort((one, other) => one - other));
  expect(created[0]).toBeGreaterThan(5_010);
  first.setAway(true);
  for (const path of [a, a, b]) first.put(path, "1");
  first.setAway(false);
  await level();
  expect(stats().map((stat) => stat?.version)).toEqual([0, 3, 2, 4]);
});

test("writes that are missed right after the first import are replayed", async () => {
  const prepare = (first: MemoryBackend): void => first.setAway(true);
  const { scene, first, tree, status, level } = await startRegion(9, { prepare });
  const unwatched = tree().appliedIndex;
  first.setAway(false);
  await scene.until("the first import", () => status()[0]?.state === "connected");
  first.setAway(true);
  expect(tree().authorities.get(root)).toMatchObject({ record: "" });
  first.put(a, "brief");
  first.delete(a);
  first.setAway(false);
  await level();
  const read = tree().changesSince(unwatched);
  const changes = read.outcome === "continue" ? read.transactions : [];
  const kinds = changes.flatMap((it) => it.transaction.changes).filter(({ path }) => path === a);
  expect(kinds.map(({ kind }) => kind)).toEqual(["created", "deleted"]);
});

test.each([1, 750_000])(
  "a native transaction with values of %i bytes stays whole",
  async (size) => {
    const { first, tree, level } = await startRegion(30);
    await level();
    first.putLeased([a, b], "x".repeat(size));
    await level();
    const [one, other] = [tree().stat(a), tree().stat(b)];
    expect(other).toMatchObject({ mzxid: one?.mzxid, dataLength: size });
    expect(new Set([0, one?.ephemeralOwner, other?.ephemeralOwner]).size).toBe(3);
  },
);
