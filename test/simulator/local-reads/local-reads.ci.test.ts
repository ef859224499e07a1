import { EdgeObserver } from "@meridian/edge";
import { memberLimits } from "@meridian/replica";
import { NodeClock } from "@meridian/replica/harness";
import { silentLog } from "@meridian/serving";
import { Consistency } from "@meridian/wire";
import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
import { forcePromote } from "./faults.ts";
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

/** Regions of one member, and the group red. Each zone has the node `a`. */
async function small(zones: Readonly<Record<string, object>>, sites = ["us-west"]) {
  const exceptions = [{ ...groupIn("global", sites), isGroup: false }];
  const groups = [groupIn("red", ["us-west"])];
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups, exceptions });
  const usual = { consistency: "strict", strictReads: "local", replicate: "all" };
  await stage.start(Object.entries(zones).map(([prefix, own]) => ({ prefix, ...usual, ...own })));
  const [far, middle, near] = writerRegions.map((region) => stage.client(region).client);
  for (const prefix of Object.keys(zones)) await stage.done(near!.create(`${prefix}/a`, "0"));
  await stage.scene.run(3_000);
  return { stage, scene: stage.scene, far: far!, middle: middle!, near: near! };
}

test("a lock passes between regions with growing tokens, also after a move", async () => {
  const { stage, scene, far, near } = await small({ "/z": {} });
  let last = 0;
  for (const home of ["red", "global"]) {
    const held = await stage.done(near.lock("/z/lock").acquire());
    const waiting = far.lock("/z/lock").acquire();
    await stage.done(near.zones.move("/z", home));
    await scene.run(3_000);
    expect(await Promise.race([waiting, Promise.resolve("waits")])).toBe("waits");
    await stage.done(held.release());
    const next = await stage.done(waiting);
    expect(held.fencingToken).toBeGreaterThan(last);
    expect(next.fencingToken).toBeGreaterThan(held.fencingToken);
    last = next.fencingToken;
    await stage.done(next.release());
  }
});

test("a region names the leader with the owner's token, also after a move", async () => {
  const { stage, scene, far, near } = await small({ "/z": { replicate: ["apac"] } });
  const { reads } = stage.group("apac").leader!.sessions.settlement;
  const expectToken = async (fencingToken: number) => {
    await scene.run(3_000);
    const before = { ...reads };
    for (const client of [far, near])
      expect(await stage.done(client.election("/z/e").leader())).toMatchObject({ fencingToken });
    expect(reads.local).toBeGreaterThan(before.local);
    expect(reads.forwarded).toBe(before.forwarded);
  };
  for (const home of ["red", "global"]) {
    const leadership = await stage.done(near.election("/z/e").elect());
    await expectToken(leadership.fencingToken);
    await stage.done(near.zones.move("/z", home));
    await expectToken(leadership.fencingToken);
    await stage.done(leadership.resign());
  }
});

test("an edge holds back a write until it is settled, and no longer", async () => {
  const { stage, scene, near } = await small({ "/z": {} });
  scene.join("edge");
  const edge = new EdgeObserver({
    node: "edge",
    region: "eu-west",
    version: "0.0.0",
    log: silentLog,
    limits: memberLimits,
    upstreams: ["eu-west"],
    topology: scene.topology,
    follow: scene.follow("edge"),
    operate: scene.operate("edge"),
    clock: new NodeClock(scene.clock, 0),
    random: scene.random,
    memoryBytes: () => 0,
  });
  scene.network.serve("edge", edge.services());
  await scene.run(3_000);
  scene.link(["apac-1"], stage.group("global").names, { delayMs: 400 });
  const written = near.set("/z/a", "1").then(() => scene.clock.nowMs());
  await scene.run(200);
  const channel = scene.network.openChannel("client-eu-west", "edge");
  const request = { get: { path: "/z/a" }, consistency: Consistency.EVENTUAL };
  const { response } = await stage.done(channel.execute(request));
  expect(Buffer.from(response?.node?.data ?? []).toString()).toBe("1");
  expect(Math.abs(scene.clock.nowMs() - (await stage.done(written)))).toBeLessThan(20);
});

test("a region that has half of a multi waits for the readers of the other half", async () => {
  const { stage, scene, far, middle, near } = await small({
    "/y": { home: "red", replicate: ["eu-west"] },
    "/z": { home: "red", replicate: ["apac"] },
  });
  scene.link(["apac-1"], stage.group("red").names, { cut: true });
  const write = near.multi(
    ["/y/a", "/z/a"].map((each) => ({ kind: "set", path: each, data: "1" })),
  );
  await scene.run(200);
  expect((await stage.done(middle.get("/y/a"))).text).toBe("1");
  expect((await stage.done(far.get("/z/a"))).text).toBe("1");
  await stage.done(write);
});

test.for(["moves away", "is read from a snapshot"])(
  "the half of a multi in an ordinary zone stays hidden when it %s",
  async (event) => {
    const ordinary = { home: "red", strictReads: undefined, replicate: "none" };
    const { stage, scene, far, middle, near } = await small({
      "/y": ordinary,
      "/z": { home: "red" },
    });
    const red = stage.group("red");
    scene.link(["apac-1"], red.names, { cut: true });
    const write = near.multi(
      ["/y/a", "/z/a"].map((each) => ({ kind: "set", path: each, data: "1" })),
    );
    await scene.run(20);
    if (event === "moves away") await stage.done(middle.zones.move("/y", "global"));
    else {
      const { log } = red.life("red-primary-1").storage;
      while (log.snapshot() === undefined) await stage.done(middle.create(`/y/${log.lastIndex()}`));
      red.crash("red-primary-1");
      await red.boot("red-primary-1");
    }
    expect((await stage.done(middle.get("/y/a", { consistency: "eventual" }))).text).toBe("1");
    expect((await stage.done(far.get("/z/a"))).text).toBe("1");
    await stage.done(write);
  },
);

test("a region that drops a group's zone drops its leases too", async () => {
  const { stage, scene, far, near } = await small({ "/z": { home: "red" } });
  stage.client("apac").withholdsTopology = true;
  await stage.done(near.zones.put("/z", { replicate: ["eu-west"] }));
  await scene.run(100);
  expect((await stage.done(far.get("/z/a"))).text).toBe("0");
});

test("a region that is being removed gives up its leases", async () => {
  const { stage, scene, far, near } = await small({ "/z": { home: "red" } });
  scene.link(["apac-1"], stage.group("red").names, { cut: true });
  const removed = near.regions.remove("apac");
  const { tree } = stage.group("global").leader!;
  await scene.until("apac is removed", () => tree.isRemoved("apac"));
  scene.isolate("apac-1");
  scene.link(["apac-1"], ["client-apac"], { cut: false });
  await stage.done(near.set("/z/a", "1"));
  expect((await stage.done(far.get("/z/a"))).text).toBe("1");
  await stage.done(removed);
});

test("a promoted member does not hand out the zone table of its last snapshot", async () => {
  // Under that table, a group would drop the zones that have moved to it since.
  const { stage, scene, near } = await small({ "/z": {} }, [...writerRegions]);
  const group = stage.group("global");
  await stage.done(near.zones.move("/z", "red"));
  for (const node of ["primary-1", "witness-1"]) group.crash(node);
  await scene.run(2_500);
  const { appliedIndex } = group.member("secondary-1").tree;
  await forcePromote(stage, "global", "secondary-1");
  const follow = scene.follow("red-primary-1")("secondary-1");
  const offered: number[] = [];
  for (let tries = 0; tries < 500 && offered.length === 0; tries += 1) {
    const stream = follow({
      onFrame: ({ opened }) => {
        if (opened?.position?.incarnation === 2) offered.push(opened.position.index);
      },
      onClose: () => {},
    });
    stream.send({ open: { consumer: "red" } });
    await scene.run(10);
    stream.close();
  }
  expect(offered[0]).toBeGreaterThanOrEqual(appliedIndex);
});

test("a list of names does not wait for a child's value", async () => {
  const { stage, scene, timed, middle, near } = await staged();
  stage.cut("apac", true);
  const write = near.set(path, "1");
  await scene.run(200);
  for (const each of [zone, "/global"])
    expect((await timed(middle.children(each))).ms).toBeLessThan(500);
  await stage.done(write);
});

test("no region shows the nodes of a client that has closed", async () => {
  const { stage, far, near } = await staged();
  await stage.done(near.create(`${zone}/own`, "", { ephemeral: true }));
  await stage.done(far.get(`${zone}/own`));
  stage.cut("apac", true);
  await stage.done(near.close());
  await expect(stage.done(far.get(`${zone}/own`))).rejects.toThrow(/global/);
});

test("a read that waits for a write stays in its region", async () => {
  const { stage, scene, middle, near } = await staged();
  stage.cut("apac", true);
  const write = near.set(path, "1");
  await scene.run(100);
  const [{ text, receipt }] = await stage.done(Promise.all([middle.get(path), write]));
  expect([text, receipt.servedBy.region]).toEqual(["1", "eu-west"]);
});

test("a mirror's stated age includes the time for which its machine was suspended", async () => {
  const { stage, scene, near } = await small({ "/z": { strictReads: undefined } });
  const { clock } = stage.group("apac").life("apac-1");
  scene.isolate("apac-1", "client-apac");
  clock.sleep();
  await stage.done(near.set("/z/a", "1"));
  await scene.run(20_000);
  clock.resume();
  const { client } = stage.client("apac");
  const { text, receipt } = await stage.done(client.get("/z/a", { consistency: "regional" }));
  expect(text).toBe("0");
  expect(receipt.stalenessMs).toBeGreaterThanOrEqual(20_000);
});

test("writes outlast the last lease of a region that is removed by force", async () => {
  const { stage, scene, far, near } = await small({ "/z": { home: "red" } });
  // The group hears of the removal late, and grants leases until then.
  const [global, red] = [stage.group("global").names, stage.group("red").names];
  await stage.done(far.get("/z/a"));
  scene.isolate("apac-1", "client-apac", ...red);
  scene.link(red, ["eu-west-1", "us-west-1", "client-us-west"], { cut: false });
  await stage.done(near.regions.remove("apac", { force: true }));
  scene.link(red, ["apac-1", "client-apac"], { cut: true });
  scene.link(red, global, { cut: false });
  await stage.done(near.set("/z/a", "1"));
  await expect(stage.done(far.get("/z/a"))).rejects.toThrow(/red/);
});
