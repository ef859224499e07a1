import { type Operation, type ValueOperation, zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { groupTiming } from "../harness/group.ts";
import { Scene, SessionClient } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 3 };
const root = "/regions/us-west/store";
const unnumbered = { session: 0, sequence: 0, acknowledged: 0, timeMs: 0 };

/** A cluster whose store has three prefixes of 3,000 keys. */
async function filled(timing = groupTiming) {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, { timing });
  const { replica } = await group.led();
  const write = (...operations: ValueOperation[]): number => {
    const operation = { kind: "values", operations } as const;
    return replica.propose({ session: 0, sequence: 0, acknowledged: 0, timeMs: 0, operation })!;
  };
  const [data, clear] = [
    Buffer.from("x"),
    (from: string, to: string) => write({ kind: "clear-keys", root, range: { from, to } }),
  ];
  for (const prefix of ["a", "b", "c"]) {
    const paths = Array.from({ length: 3_000 }, (_, at) => `${root}/${prefix}${at}`);
    write(...paths.map((path) => ({ kind: "put", path, data, owner: 0 }) as const));
  }
  await scene.run(500);
  const counts = () => group.members.map(({ tree }) => tree.stores.sizeOf(root).nodes);
  expect(counts()).toEqual([9_001, 9_001, 9_001]);
  return { scene, group, replica, clear, counts };
}

test("the followers know of a large delete's commit before the leader applies it", async () => {
  const { scene, group, replica, clear, counts } = await filled();
  const known: number[] = [];
  replica.listen({
    onApplied: () => known.push(...group.followers.map((it) => it.replica.status().commitIndex)),
  });
  const index = clear("\0", "\u00ff");
  await scene.run(500);
  expect([known.slice(0, 2), counts()]).toEqual([
    [index, index],
    [0, 0, 0],
  ]);
});

/** Whether every follower knew of a command's commit when the leader applied it. */
async function isAnnounced(stage: Awaited<ReturnType<typeof filled>>, operation: Operation) {
  const { scene, group, replica } = stage;
  const index = replica.propose({ ...unnumbered, operation });
  let isKnown = false;
  const onApplied = (at: number): void => {
    if (at === index)
      isKnown = group.followers.every((it) => it.replica.status().commitIndex >= at);
  };
  replica.listen({ onApplied });
  await scene.run(500);
  return isKnown;
}

test("so they do for a zone table, which may renumber or drop a whole store", async () => {
  const stage = await filled();
  const set = { kind: "set", data: stage.replica.tree.get(zonesPath)!.data, version: -1 } as const;
  expect(await isAnnounced(stage, { ...set, path: `${root}/a1` })).toBe(false);
  expect(await isAnnounced(stage, { ...set, path: zonesPath })).toBe(true);
});

test("so they do for the end of a session whose few znodes have long access lists", async () => {
  const stage = await filled();
  const client = new SessionClient(stage.scene, "client", 7, 60_000);
  await client.open(stage.replica.node);
  const entry = { permissions: 31, scheme: "digest" };
  const acl = Array.from({ length: 100 }, (_, at) => ({ ...entry, id: `${at}:x` }));
  for (let at = 1; at <= 60; at += 1) {
    const node = { path: `${root}/e${at}`, data: Buffer.of(), mode: "ephemeral", acl };
    const operation = { kind: "create", sequential: false, ttlMs: 0, ...node } as Operation;
    stage.replica.propose({ ...unnumbered, session: 7, sequence: at, operation });
  }
  await stage.scene.run(500);
  expect(stage.replica.tree.session(7)?.ephemerals.size).toBe(60);
  expect(await isAnnounced(stage, { kind: "close-session", session: 7 })).toBe(true);
});

test("a leader whom a large delete takes 600 ms longer than the others stays", async () => {
  const stage = await filled({ ...groupTiming, heartbeatTicks: 6, followsLink: true });
  const { scene, group, replica } = stage;
  const [{ term }, { clock }] = [replica.status(), group.life(replica.node)];
  const index = stage.clear("\0", "\u00ff");
  replica.listen({
    onApplied: (at) => {
      if (at === index) clock.pause();
    },
  });
  await scene.run(600);
  clock.resume();
  await scene.run(1_000);
  expect((await group.led()).replica.status().term).toBe(term);
});

test("several deletes that are committed together leave the node a turn in between", async () => {
  const { scene, replica, clear, counts } = await filled();
  const times: number[] = [];
  replica.listen({ onApplied: () => times.push(scene.clock.nowMs()) });
  const keys: string[] = [];
  replica.tree.values.visitKeys(root, { from: "\0", to: undefined }, (key) => keys.push(key) > 0);
  for (const at of [0, 3_000, 6_000]) clear(keys[at]!, keys[at + 3_000] ?? "\u00ff");
  await scene.run(500);
  const [first = NaN, second = NaN, third = NaN] = times;
  expect([second - first, Math.round(third - second), counts()]).toEqual([0, 5, [0, 0, 0]]);
});

test.each([
  [false, 1],
  [true, 0],
])("a leader that stalls for 600 ms, overloaded: %s, has %i successors", async (isBusy, count) => {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, {
    timing: { ...groupTiming, heartbeatTicks: 6, followsLink: true },
  });
  const leader = await group.led();
  const operation = { kind: "reap", paths: [] } as const;
  leader.replica.propose({ session: 0, sequence: 0, acknowledged: 0, timeMs: 0, operation });
  const { admission } = leader.sessions.pipeline;
  const flow = admission.flow({ address: "flood:1", identities: [], store: root });
  // The second item waits for the first, during which the node's timers wait too.
  if (isBusy) flow.run(0, () => (flow.run(0, () => undefined), scene.clock.jump(60)));
  await scene.run(1_000);
  const [{ term }, { clock }] = [leader.replica.status(), group.life(leader.place.node)];
  clock.pause();
  await scene.run(600);
  clock.resume();
  await scene.run(1_000);
  expect(Math.sign((await group.led()).replica.status().term - term)).toBe(count);
});
