import { expect, test } from "vitest";
import { Stage, writerRegions } from "../writers/stage.ts";

const [zone, path] = ["/global/hot", "/global/hot/a"];
const delaysMs: Readonly<Record<string, number>> = { apac: 100, "eu-west": 40, "us-west": 10 };

/** Three regions at different distances from the global tier, which has a zone that they read. */
async function staged() {
  const stage = new Stage(1, { globalVoters: 3, regionalVoters: 3 });
  await stage.start([{ prefix: zone, consistency: "strict", strictReads: "local" }]);
  const { scene } = stage;
  for (const region of writerRegions) {
    const own = [...stage.group(region).names, `client-${region}`];
    scene.link(own, stage.group("global").names, { delayMs: delaysMs[region]! });
  }
  const [far, middle, near] = writerRegions.map((region) => stage.client(region).client);
  for (const each of [path, `${zone}/b`, "/global/plain"])
    await stage.done(near!.create(each, "0"));
  for (const each of [far, middle]) await stage.done(each!.get(path));
  await scene.run(3_000);
  const timed = async <T extends object>(work: Promise<T>): Promise<T & { ms: number }> => {
    const fromMs = scene.clock.nowMs();
    const result = await stage.done(work);
    return Object.assign(result, { ms: scene.clock.nowMs() - fromMs });
  };
  return { stage, scene, timed, far: far!, middle: middle!, near: near! };
}

test("a read takes no distance, and a write one round trip to the farthest reader", async () => {
  const { scene, timed, far, near } = await staged();
  for (let round = 1; round <= 10; round += 1) {
    const plain = await timed(near.set("/global/plain", "x"));
    const write = await timed(near.set(path, String(round)));
    expect(plain.ms).toBeLessThan(40);
    expect(write.ms - plain.ms).toBeGreaterThan(190);
    expect(write.ms - plain.ms).toBeLessThan(220);
    expect((await timed(far.get(path))).text).toBe(String(round));
    await scene.run(137 * round);
    const { ms, receipt } = await timed(far.get(path));
    expect(ms).toBeLessThan(10);
    expect(receipt).toMatchObject({
      consistency: "strict",
      stalenessMs: 0,
      servedBy: { region: "apac", tier: "regional" },
      position: { cluster: "global" },
    });
  }
});

test("a region that is cut off refuses, and writes elsewhere go on", async () => {
  const { stage, scene, timed, far, middle, near } = await staged();
  stage.cut("apac", true);
  expect((await timed(far.get(path))).text).toBe("0");
  expect((await timed(near.set(path, "1"))).ms).toBeLessThan(2_500);
  await expect(timed(far.get(path))).rejects.toMatchObject({
    code: expect.stringMatching(/GLOBAL_UNAVAILABLE|DEADLINE/),
  });
  expect((await timed(middle.get(path))).receipt.servedBy.region).toBe("eu-west");
  const { settlement } = stage.group("global").leader!.sessions;
  expect(settlement.slowRegions).toEqual(["apac"]);
  stage.cut("apac", false);
  await scene.run(15_000);
  expect(await timed(far.get(path))).toMatchObject({
    text: "1",
    receipt: { servedBy: { region: "apac" } },
  });
  expect(settlement.slowRegions).toEqual([]);
});

test("nothing reveals an unsettled write, and nothing else waits for it", async () => {
  const { stage, scene, timed, middle, near } = await staged();
  const { client: watcher } = await stage.connect("eu-west", "watcher");
  const watches = (["strict", "regional"] as const).map((consistency) => {
    return watcher.watch(path, { kind: "persistent", consistency });
  });
  const changes = watcher.changes({ prefix: zone });
  await stage.done(Promise.all([changes, ...watches].map(({ ready }) => ready)));
  stage.cut("apac", true);
  const fromMs = scene.clock.nowMs();
  const write = near.set(path, "1");
  await scene.run(200);
  const transaction = async () => {
    for await (const { kind } of changes) if (kind === "transaction") return;
  };
  const failed = near.set(path, "2", { version: 0 }).catch(({ code }) => code);
  const revealing = [
    write,
    middle.get(path),
    middle.get(path, { consistency: "regional" }),
    middle.children(zone, { withData: true }),
    failed,
    transaction(),
    ...watches.map((watch) => watch[Symbol.asyncIterator]().next()),
  ].map((answer) => answer.then(() => scene.clock.nowMs() - fromMs > 2_000));
  expect((await timed(middle.get(`${zone}/b`))).ms).toBeLessThan(10);
  expect((await timed(near.set("/global/plain", "1"))).ms).toBeLessThan(40);
  expect(await stage.done(Promise.all(revealing))).toEqual(revealing.map(() => true));
  expect(await failed).toBe("BAD_VERSION");
});

test("a strict read follows the client's own open write", async () => {
  const { stage, far } = await staged();
  await stage.done(far.set(path, "1"));
  const [, { text }] = await stage.done(Promise.all([far.set(path, "2"), far.get(path)]));
  expect(text).toBe("2");
});

test.for([{ strictReads: "owner" }, { replicate: ["eu-west"] }] as const)(
  "the change to %o outlasts the lease of a region that does not hear of it",
  async (change) => {
    const { stage, timed, far, near } = await staged();
    stage.cut("apac", true);
    await stage.done(near.zones.put(zone, change));
    expect((await timed(near.set(path, "1"))).ms).toBeLessThan(1_000);
    await expect(timed(far.get(path))).rejects.toThrow(/global/);
  },
);

test("combinations that cannot be right are refused", async () => {
  const { stage, near } = await staged();
  const refusals = [
    [() => near.zones.put(zone, { degraded: "provisional" }), /set degraded to refuse/],
    [() => near.zones.put(zone, { replicate: "none" }), /name the reading regions/],
    [() => near.zones.put("/shared", { strictReads: "local" }), /a strict zone/],
    [() => near.zones.put("/meridian", { strictReads: "local" }), /outside \/meridian/],
    [() => near.zones.move(zone, "apac"), /--strict-reads owner/],
  ] as const;
  for (const [change, reason] of refusals)
    await expect(stage.done<unknown>(change())).rejects.toThrow(reason);
});
