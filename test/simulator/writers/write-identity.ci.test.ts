/** A write that is open when a partition begins goes both to its home and to its region. */
import { countOf, FencedNode, type MeridianError } from "@meridian/client";
import { expect, test, vi } from "vitest";
import { Stage } from "./stage.ts";

vi.setConfig({ testTimeout: 120_000 });

const path = "/late/theme";

async function stageWith(conflict: "lww" | "counter" | "set" | "map") {
  const stage = new Stage(16, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([
    { prefix: "/late", consistency: "strict", conflict, degraded: "provisional" },
  ]);
  const [far, near] = [stage.client("apac").client, stage.client("us-west").client];
  const { scene } = stage;
  const home = stage.group("global").names[0]!;
  /** Cuts apac off, except that its client's requests still reach the home. */
  const swallowAnswers = (): void => {
    stage.cut("apac", true);
    scene.network.setLink("client-apac", home, { cut: false });
  };
  const heal = async (): Promise<void> => {
    scene.heal();
    await scene.run(10_000);
  };
  const failure = (call: Promise<unknown>) =>
    stage.done(
      call.then(
        () => expect.unreachable(),
        (error: MeridianError) => error,
      ),
    );
  return { stage, scene, far, near, swallowAnswers, heal, failure, done: stage.done.bind(stage) };
}

test.for([0, 300_000])(
  "a write that its home has applied is not repeated %d ms later",
  async (ms) => {
    const { stage, scene, far, near, swallowAnswers, heal, done } = await stageWith("lww");
    await done(far.create(path, "start"));
    await scene.run(1_000);
    swallowAnswers();
    const writing = far.set(path, "dark");
    await scene.until(
      "it is applied",
      () => stage.group("global").leader?.tree.get(path)?.stat.version === 1,
    );
    await done(near.set(path, "light"));
    const written = await done(writing);
    expect(written.receipt.provisional).toBe(true);
    // The home takes snapshots, and starts again from one.
    for (let at = 0; at < 100; at += 1) await done(near.create(`/late/${at}`));
    for (const _ of ["kill", "start"]) await stage.toggle("global", 0);
    await scene.run(ms);
    await heal();
    expect(await done(written.settled)).toBe("COMMITTED");
    near.renew();
    expect(await done(near.get(path))).toMatchObject({ text: "light", stat: { version: 2 } });
  },
);

test("writes that are open when a partition begins are applied once, in call order", async () => {
  const { stage, scene, far, near, swallowAnswers, heal, done } = await stageWith("lww");
  await done(far.create(path, "start"));
  await scene.run(1_000);
  swallowAnswers();
  const writes = [];
  for (let at = 1; at <= 40; at += 1) {
    writes.push(far.set(path, `${at}`));
    await scene.run(130);
    if (at === 3) stage.cut("apac", true);
  }
  const all = await done(Promise.all(writes));
  expect((await done(far.get(path, { consistency: "regional" }))).text).toBe("40");
  await heal();
  const states = await done(Promise.all(all.map(({ settled }) => settled)));
  expect(new Set(states)).toEqual(new Set(["COMMITTED"]));
  expect(await done(near.get(path))).toMatchObject({ text: "40", stat: { version: 40 } });
});

test("a counter under its own policy counts through a partition, and says how", async () => {
  const { stage, scene, far, near, swallowAnswers, heal, done, failure } =
    await stageWith("counter");
  const [there, here] = [far.counter(path), near.counter(path)];
  const withReceipt = true;
  expect(await done(there.increment({ withReceipt }))).toMatchObject({ kind: "exact", value: 1 });
  expect(await done(here.increment())).toBe(2);
  expect(await done(there.increment())).toBe(3);
  await scene.run(1_000);
  swallowAnswers();
  const updates = [await done(there.increment({ withReceipt }))];
  stage.cut("apac", true);
  for (const amount of [10, 100]) updates.push(await done(there.add(amount, { withReceipt })));
  expect(updates.map(({ kind, value }) => `${kind} ${value}`)).toEqual(
    [4, 14, 114].map((value) => `provisional ${value}`),
  );
  expect(await failure(there.set(0))).toMatchObject({ code: "GLOBAL_UNAVAILABLE" });
  expect(await done(here.add(1_000))).toBe(1_004);
  await heal();
  const states = await done(Promise.all(updates.map(({ settled }) => settled)));
  expect(states).toEqual(["COMMITTED", "MERGED", "MERGED"]);
  expect(await done(there.increment())).toBe(1_115);
});

test("a counter goes on although its region lacks the client's last write", async () => {
  const { stage, scene, far, near, heal, done } = await stageWith("counter");
  await done(far.counter(path).increment());
  await scene.run(1_000);
  scene.link(stage.group("apac").names, stage.group("global").names, { delayMs: 400 });
  await done(far.counter(path).increment());
  stage.cut("apac", true);
  await scene.run(8_000);
  await done(far.counter(path).increment());
  await heal();
  expect(await done(near.counter(path).get())).toBe(3);
});

test("under another policy, recipes write nothing that could be lost", async () => {
  const { stage, scene, far, near, done, failure } = await stageWith("lww");
  await done(far.counter(path).increment());
  await done(far.create("/late/fenced"));
  const watch = near.watch(path);
  await done(watch.ready);
  await done(far.counter(path).increment());
  expect(countOf((await done(watch.next())).value!)).toBe(2);
  stage.cut("apac", true);
  await scene.run(8_000);
  const sinceMs = scene.clock.nowMs();
  expect((await failure(far.counter(path).increment())).message).toMatch(
    /GLOBAL_UNAVAILABLE.*was not changed.*the policy counter/,
  );
  expect((await failure(far.replicatedSet("/late/set").add(1))).message).toMatch("policy set");
  expect(scene.clock.nowMs() - sinceMs).toBeLessThan(5_000);
  await failure(new FencedNode(far, "/late/fenced").write(1, "x"));
  await failure(far.barrier("/late/barrier").raise({ deadlineMs: 5_000 }));
  expect(await done(far.receipts({ region: "apac" }))).toEqual([]);
});

test.for(["set", "map"] as const)("both sides' changes of a %s are merged", async (type) => {
  const { stage, scene, far, near, heal, done } = await stageWith(type);
  const options = { withReceipt: true } as const;
  const put = (client: typeof far, key: string) =>
    done(
      type === "set"
        ? client.replicatedSet(path).add(key, options)
        : client.replicatedMap(path).set(key, 1, options),
    );
  const remove = (client: typeof far, key: string) =>
    done((type === "set" ? client.replicatedSet(path) : client.replicatedMap(path)).delete(key));
  for (const key of ["old", "again"]) expect((await put(far, key)).kind).toBe("exact");
  // The region's mirror still has what the home has lost, and must not make the next put needless.
  scene.link(stage.group("apac").names, stage.group("global").names, { delayMs: 300 });
  await scene.run(2_000);
  await remove(near, "again");
  await put(far, "again");
  await scene.run(2_000);
  stage.cut("apac", true);
  const update = await put(far, "far");
  await remove(far, "old");
  await put(near, "near");
  await heal();
  expect([update.kind, await done(update.settled)]).toEqual(["provisional", "MERGED"]);
  const value = JSON.parse((await done(near.get(path))).text) as object;
  expect((Array.isArray(value) ? (value as string[]) : Object.keys(value)).toSorted()).toEqual([
    "again",
    "far",
    "near",
  ]);
});

test("an eventual zone takes updates of a client that is ahead of its region", async () => {
  const { stage, scene, far, done } = await stageWith("lww");
  scene.link(stage.group("apac").names, stage.group("us-west").names, { delayMs: 2_000 });
  await done(far.create("/regions/us-west/seen"));
  stage.cut("apac", true);
  const options = { deadlineMs: 1_000, withReceipt: true } as const;
  const updates = [
    far.counter("/shared/count").increment(options),
    far.replicatedMap("/shared/map").set("key", 1, options),
  ];
  expect(await done(Promise.all(updates))).toMatchObject([{ kind: "merged" }, { kind: "merged" }]);
});

test("after a partition, a write waits until its client's earlier ones have settled", async () => {
  const { stage, scene, far, done } = await stageWith("lww");
  await done(far.create(path, "start"));
  scene.link(stage.group("apac").names, stage.group("global").names, { delayMs: 150 });
  await scene.run(1_000);
  stage.cut("apac", true);
  await scene.run(6_000);
  for (let at = 0, isProvisional = true; isProvisional; at += 1) {
    isProvisional = (await done(far.set(path, `${at}`))).receipt.provisional;
    expect((await done(far.get(path, { consistency: "regional" }))).text).toBe(`${at}`);
    if (at === 2) scene.heal();
    await scene.run(20);
  }
  const states = (await done(far.receipts({ region: "apac" }))).map(({ state }) => state);
  expect(new Set(states)).toEqual(new Set(["COMMITTED"]));
});
