/** Tests what a region refuses, so that a backend exposes and loses nothing. */
import { accountsName } from "@meridian/tree";
import { CreateMode } from "@meridian/wire";
import { expect, test } from "vitest";
import { root, startRegion } from "./backed-region.ts";

const [a, b] = [`${root}/a`, `${root}/b`];

test("a backend with credentials joins only a closed root, and then keeps serving", async () => {
  const guards = { needsClosedRoot: true, keepsData: true };
  const region = await startRegion(1, { guards, old: { a: "secret" }, prepare: () => {} });
  const { scene, group, status, values, level } = region;
  await scene.run(5_000);
  const reason = expect.stringContaining("acceptOpen");
  expect(status()).toMatchObject([{ state: "away", reason }]);
  expect(values()).toEqual({});

  const path = `${root}/${accountsName}`;
  const data = Buffer.from('{"enabled":true,"closesRoot":true}');
  const operation = { kind: "create", path, data, mode: "persistent", ttlMs: 0 } as const;
  const issued = {
    session: 0,
    sequence: 0,
    acknowledged: 0,
    timeMs: 1,
    identities: ["super:node"],
  };
  group.leader?.replica.propose({ ...issued, operation: { ...operation, parents: true } });
  await level();
  expect([status()[0]?.open, values()]).toEqual([false, { [a]: "secret" }]);
});

test("a backend that has joined an open root keeps serving, and is listed as open", async () => {
  const guards = { needsClosedRoot: false, keepsData: false };
  const region = await startRegion(2, { guards, stores: ["first", "second"], old: { a: "1" } });
  await region.level();
  Object.assign(guards, { needsClosedRoot: true, keepsData: true });
  await region.killLeader();
  await region.level();
  expect(region.status()).toMatchObject([{ open: true }, { open: true }]);
});

test("a standby does not join while that would overwrite its data", async () => {
  const guards = { needsClosedRoot: false, keepsData: true };
  const options = { guards, old: { a: "1" }, prepare: () => {} };
  const region = await startRegion(3, { ...options, stores: ["first", "second"], isTree: true });
  const { scene, second, status, level } = region;
  second.put(b, "its own");
  await scene.run(5_000);
  expect(status()[1]).toMatchObject({ state: "away", reason: expect.stringContaining(b) });
  expect(second.values).toEqual({ [b]: "its own" });
  second.delete(b);
  await level();
  expect(second.values).toEqual({ [a]: "1" });
});

test("the status names a backend's keys only to a caller that may read them", async () => {
  const guards = { needsClosedRoot: false, keepsData: true };
  const options = { guards, old: { a: "1" }, prepare: () => {} };
  const region = await startRegion(3, { ...options, stores: ["first", "second"], isTree: true });
  const { scene, group, second } = region;
  second.put(b, "its own");
  await scene.run(5_000);
  const path = `${root}/${accountsName}`;
  const data = Buffer.from('{"enabled":true,"closesRoot":true}');
  const operation = {
    kind: "create",
    path,
    data,
    mode: "persistent",
    ttlMs: 0,
    parents: true,
  } as const;
  const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1 };
  group.leader?.replica.propose({ ...issued, identities: ["super:node"], operation });
  await scene.run(5_000);
  const toldTo = async (...identities: readonly string[]): Promise<string> => {
    const caller = { address: "", identities, signal: new AbortController().signal, deadlineMs: 1 };
    return JSON.stringify((await group.leader!.services().admin!.status(caller)).backends);
  };
  expect(await toldTo("role:admin")).toContain(b);
  for (const told of [await toldTo("user:ann"), await toldTo()]) {
    expect(told).toContain("would overwrite its data");
    expect(told).not.toContain(`${root}/`);
  }
});

test("a session that is longer than the backend's lease gets no new znode there", async () => {
  const { scene, first, client, clientOf, outcome, warnings } = await startRegion(9);
  expect(await outcome(client.create(`${root}/old`, "", CreateMode.EPHEMERAL))).toBe("");
  first.leaseMsMax = 40_000;
  expect(await outcome((await clientOf(2, 40_000)).create(a, "", CreateMode.EPHEMERAL))).toBe("");
  expect(await outcome(client.create(b, "", CreateMode.EPHEMERAL))).toBe("UNSUPPORTED");
  expect(first.values).not.toHaveProperty([b]);

  const set = { path: `${root}/old`, data: Buffer.from("1"), version: -1 };
  expect(await outcome(client.write({ set }))).toBe("");
  await scene.run(12_000);
  expect(warnings.filter((message) => message.includes("at most 40000 ms"))).toHaveLength(1);
});

test("a switch waits for the sessions that would outlast their znodes", async () => {
  const region = await startRegion(4, { stores: ["first", "second"] });
  const { second, client, outcome, status, level, authority } = region;
  second.leaseMsMax = 40_000;
  await outcome(client.create(a, "", CreateMode.EPHEMERAL));
  await level();
  await region.ask({ to: "second" });
  await level();
  expect([authority(), status()[0]?.obstacle]).toEqual(["first", expect.stringContaining("40 s")]);
  await outcome(client.write({ delete: { path: a, version: -1 } }));
  await level();
  expect(authority()).toBe("second");
});
