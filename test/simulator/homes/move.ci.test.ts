import { expect, test } from "vitest";
import { Counter } from "../platform/counter.ts";
import { Stage, writerRegions } from "../writers/stage.ts";
import { writeOldTable } from "../zones/old-table.ts";
import { ZoneWork } from "./work.ts";

const root = "/carts/n";

async function stageWith(seed: number): Promise<Stage> {
  const stage = new Stage(seed, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([{ prefix: "/carts", consistency: "regional", home: "us-west" }]);
  return stage;
}

/** Gives the regions the latency between Europe and the US West Coast. */
function spread(stage: Stage): void {
  const sites = ["global", ...writerRegions].map((cluster) => {
    return [...stage.group(cluster).names, `client-${cluster}`];
  });
  for (const [place, site] of sites.entries()) {
    for (const other of sites.slice(place + 1)) stage.scene.link(site, other, { delayMs: 70 });
  }
}

test("a home moves within five round trips under 500 writes a second, each done once", async () => {
  const stage = await stageWith(1);
  const { client } = stage.client("us-west");
  await stage.done(client.create(root));
  spread(stage);
  const counter = new Counter();
  const work = new ZoneWork(stage, counter, "/carts");
  work.start(200, 45);
  await stage.scene.run(1_000);
  work.measure();
  const steps: string[] = [];
  const onStep = (step: string): number => steps.push(step);
  const moved = await stage.done(client.zones.move("/carts", "eu-west", { onStep }));
  await stage.scene.run(1_000);
  expect(work.longestPauseMs).toBeLessThan(5 * 140);
  expect(steps).toEqual(["sealed", "drained", "switched", "started"]);
  expect(moved).toMatchObject({ from: "us-west", to: "eu-west" });
  await work.end();
  await work.check();
  await work.checkOrder();
  expect(counter.of("write failed") + counter.of("write open")).toBe(0);
  expect(counter.of("writes")).toBeGreaterThan(1_000);
});

test("writes go on when the new home is too far behind", async () => {
  const stage = await stageWith(5);
  const { client } = stage.client("us-west");
  await stage.done(client.create(root));
  const [home, target] = [stage.group("us-west").names, stage.group("eu-west").names];
  stage.scene.link(home, target, { cut: true });
  const counter = new Counter();
  const work = new ZoneWork(stage, counter, "/carts");
  work.start(50);
  work.measure();
  const steps: string[] = [];
  const onStep = (step: string): number => steps.push(step);
  const refused = client.zones.move("/carts", "eu-west", { onStep }).then(String, String);
  expect(await stage.done(refused)).toMatch(/remains in us-west.*eu-west is \d+ s behind/);
  expect(steps).toEqual([]);
  expect(work.longestPauseMs).toBeLessThan(500);
  stage.scene.link(home, target, { cut: false });
  await stage.done(client.zones.move("/carts", "eu-west", { onStep }));
  expect(steps).toEqual(["sealed", "drained", "switched", "started"]);
  await work.end();
  await work.check();
});

test("writes stay in order when a client learns of a new zone amid them", async () => {
  const stage = await stageWith(7);
  spread(stage);
  const { client: operator } = stage.client("us-west");
  await stage.done(operator.zones.put("/new", { consistency: "regional", home: "eu-west" }));
  await stage.done(operator.create("/new/n", "", { parents: true }));
  const { client } = stage.client("apac");
  const writes: Promise<unknown>[] = [];
  for (let number = 0; number < 80; number += 1) {
    writes.push(client.create("/new/n/x-", String(number), { sequential: true }));
    await stage.scene.run(5);
  }
  await stage.done(Promise.all(writes));
  const options = { consistency: "strict", withData: true } as const;
  const { children } = await stage.done(operator.children("/new/n", options));
  const found = children.map(({ data }) => Number(Buffer.from(data ?? "").toString()));
  expect(found).toEqual(writes.map((_, number) => number));
});

test("the best copy follows a lost home, whose journal keeps what only it had", async () => {
  const stage = await stageWith(2);
  const [lost, left] = [stage.client("us-west").client, stage.client("apac").client];
  await stage.done(lost.create("/carts/a", "known"));
  await stage.scene.run(2_000);
  const early = left.zones.moveLost("/carts").catch((error: unknown) => error);
  expect(await stage.done(early)).toMatchObject({ code: "BAD_ARGUMENTS" });
  stage.cut("us-west", true);
  await stage.done(lost.set("/carts/a", "unknown"));
  await stage.scene.run(5_000);
  const plan = await stage.done(left.zones.planLost("/carts", "eu-west"));
  expect(plan).toMatchObject({ from: "us-west", to: "eu-west", nodes: 2 });
  expect(plan.kept.ageMs).toBeGreaterThan(5_000);
  await stage.done(left.zones.moveLost("/carts", "eu-west"));
  // A client that saw the lost home's last write must learn that no region has it.
  const { client: witness } = await stage.connect("apac", "witness");
  const seeing = witness.get("/carts/a", { after: lost.token }).catch((error: unknown) => error);
  expect(await stage.done(seeing)).toMatchObject({ code: "CAUSALITY_LOST" });
  witness.forget("us-west");
  expect((await stage.done(witness.get("/carts/a"))).text).toBe("known");
  expect((await stage.done(left.get("/carts/a", { consistency: "strict" }))).text).toBe("known");
  await stage.done(left.create("/carts/b", "new"));
  stage.cut("us-west", false);
  const home = stage.group("us-west");
  await stage.scene.until("the old home follows", () => {
    return home.leader?.tree.get("/carts/b") !== undefined;
  });
  const [loss] = await stage.done(lost.journal.list({ region: "us-west" }));
  expect(loss).toMatchObject({ path: "/carts/a", reason: "home was lost", lostTo: "eu-west" });
  expect(Buffer.from(loss?.data ?? "").toString()).toBe("unknown");
  expect((await stage.done(lost.get("/carts/a"))).text).toBe("known");
});

test("the zone of one region moves out of its template, or stays if that fails", async () => {
  const stage = await stageWith(8);
  const [west, asia] = [stage.client("us-west").client, stage.client("apac").client];
  await stage.done(west.create("/regions/us-west/a", "1"));
  await stage.scene.run(1_000);
  const before = await stage.done(asia.zones.list());
  const cut = (isCut: boolean): void => {
    stage.scene.link(stage.group("eu-west").names, stage.group("us-west").names, { cut: isCut });
  };
  cut(true);
  await stage.done(west.set("/regions/us-west/a", "2"));
  const failing = asia.zones.move("/regions/us-west", "eu-west", { deadlineMs: 60_000 });
  expect(await stage.done(failing.then(String, String))).toMatch(/remains in us-west/);
  expect(await stage.done(asia.zones.list())).toEqual(before);
  cut(false);
  const plan = await stage.done(asia.zones.planMove("/regions/us-west", "eu-west"));
  expect(plan).toMatchObject({ from: "us-west", nodes: 2, bytes: 1 });
  expect(plan.effects.join(" ")).toContain("zxids at a ZooKeeper door may fall");
  await stage.done(asia.zones.move("/regions/us-west", "eu-west"));
  const { receipt } = await stage.done(west.set("/regions/us-west/a", "3"));
  expect(receipt.position.cluster).toBe("eu-west");
  expect((await stage.done(west.create("/regions/apac/b"))).receipt.position.cluster).toBe("apac");
  expect((await stage.done(asia.zones.show("/regions/us-west/a")))?.home).toBe("eu-west");
  await stage.done(asia.zones.move("/regions/us-west", "us-west"));
  const prefixes = (await stage.done(asia.zones.list())).map(({ prefix }) => prefix);
  expect(prefixes).toEqual(before.map(({ prefix }) => prefix));
  expect((await stage.done(west.set("/regions/us-west/a", "4"))).stat.version).toBe(3);
});

test.each([false, true])(
  "a move in old data ends, with its leader killed: %s",
  async (isKilled) => {
    const stage = await stageWith(10);
    const { client } = stage.client("apac");
    const before = await stage.done(client.zones.list());
    const moving = { to: "eu-west", id: "1", isNew: true };
    const sealed = { prefix: "/regions/us-west", consistency: "regional", home: "us-west", moving };
    await writeOldTable(stage, [...before, sealed]);
    const tier = stage.group("global");
    if (isKilled) {
      tier.crash(tier.names[0]!);
      await tier.boot(tier.names[0]!);
    }
    await stage.scene.run(8_000);
    const zone = () => stage.done(client.zones.show("/regions/us-west"));
    expect(await zone()).toMatchObject({ home: "eu-west", moved: { from: "us-west" } });
  },
);

test("a zone that a move made ends if the move fails after its caller has died", async () => {
  const stage = await stageWith(11);
  const { client } = stage.client("us-west");
  const before = await stage.done(client.zones.list());
  const mover = await stage.connect("apac", "mover");
  stage.scene.link(stage.group("global").names, stage.group("eu-west").names, { delayMs: 200 });
  void mover.client.zones.move("/regions/us-west", "eu-west").catch(String);
  const { leader } = stage.group("global");
  const isMoving = () => leader?.tree.ownership("/regions/us-west").zone.moving !== undefined;
  await stage.scene.until("the zone is sealed", isMoving);
  stage.scene.isolate(mover.name);
  stage.cut("eu-west", true);
  await stage.scene.until("the zone is open", () => !isMoving(), 15_000);
  expect(await stage.done(client.zones.list())).toEqual(before);
});

test("another region takes over the zone of a lost one in a template", async () => {
  const stage = await stageWith(9);
  const [lost, left] = [stage.client("us-west").client, stage.client("apac").client];
  await stage.done(lost.create("/regions/us-west/a", "known"));
  await stage.scene.run(2_000);
  const early = left.zones.moveLost("/regions/us-west").then(String, String);
  expect(await stage.done(early)).toMatch(/us-west is reachable, not lost/);
  stage.cut("us-west", true);
  await stage.done(lost.set("/regions/us-west/a", "unknown"));
  await stage.scene.run(5_000);
  const plan = await stage.done(left.zones.planLost("/regions/us-west"));
  expect(plan).toMatchObject({ from: "us-west", nodes: 2, bytes: 5 });
  await stage.done(left.zones.moveLost("/regions/us-west", plan.to));
  expect((await stage.done(left.get("/regions/us-west/a"))).text).toBe("known");
  await stage.done(left.create("/regions/us-west/b", "new"));
  stage.cut("us-west", false);
  await stage.scene.until("the old home follows", () => {
    return stage.group("us-west").leader?.tree.get("/regions/us-west/b") !== undefined;
  });
  const [loss] = await stage.done(lost.journal.list({ region: "us-west" }));
  expect(loss).toMatchObject({ path: "/regions/us-west/a", lostTo: plan.to });
  expect(Buffer.from(loss?.data ?? "").toString()).toBe("unknown");
});

test("a zone that cannot move is refused with the cause", async () => {
  const stage = await stageWith(3);
  const { zones } = stage.client("apac").client;
  const refusal = async (prefix: string, to: string): Promise<string> => {
    return await stage.done(zones.move(prefix, to).then(String, String));
  };
  expect(await refusal("/carts", "mars")).toMatch(/there is no region mars/);
  const unknown = zones.put("/new", { consistency: "regional", home: "mars" });
  expect(await stage.done(unknown.then(String, String))).toMatch(/there is no region mars/);
  expect(await refusal("/carts", "us-west")).toMatch(/is already us-west/);
  expect(await refusal("/meridian", "apac")).toMatch(/must stay in global/);
  expect(await refusal("/shared", "apac")).toMatch(/is eventual/);
  expect(await refusal("/regions/{region}", "apac")).toMatch(/depends on the path/);
  expect(await refusal("/carts/a", "apac")).toMatch(
    /there is no zone \/carts\/a: it belongs to \/carts/,
  );
  await stage.done(zones.put("/carts", { residency: ["us-west", "eu-west"] }));
  expect(await refusal("/carts", "apac")).toMatch(
    /RESIDENCY_DENIED.*may be stored only in us-west/,
  );
});

test("watches in all regions go on through a move, and miss nothing", async () => {
  const stage = await stageWith(4);
  const { client } = stage.client("us-west");
  await stage.done(client.create(root));
  await stage.scene.run(1_000);
  const seen = new Map<string, string[]>();
  for (const { region, client: watcher } of stage.clients) {
    const paths: string[] = [];
    seen.set(region, paths);
    const watch = watcher.watch(root, { recursive: true });
    await stage.done(watch.ready);
    void (async () => {
      for await (const { kind, path } of watch) if (kind === "created") paths.push(path);
    })();
  }
  const made: string[] = [];
  const create = async (): Promise<void> => {
    const { path } = await client.create(`${root}/x-`, "", { sequential: true });
    made.push(path);
  };
  for (const to of ["eu-west", "apac", "us-west"]) {
    const moving = client.zones.move("/carts", to);
    for (let number = 0; number < 20; number += 1) await stage.done(create());
    await stage.done(moving);
    await stage.done(create());
  }
  for (const paths of seen.values()) {
    await stage.scene.until("all events have come", () => paths.length >= made.length, 20_000);
    expect(paths).toEqual(made);
  }
});

test("watches of a busy node report every write, also where the table arrives late", async () => {
  const stage = await stageWith(5);
  const { client } = stage.client("eu-west");
  await stage.done(client.create(root));
  await stage.done(client.lock("/carts/lock").acquire());
  await stage.scene.run(1_000);
  stage.scene.link(stage.group("apac").names, stage.group("global").names, { delayMs: 30 });
  for (const region of ["apac", "us-west"]) {
    stage.scene.link(stage.group(region).names, stage.group("eu-west").names, { delayMs: 15 });
  }
  const seen = new Map<string, (number | string)[]>();
  for (const { region, client: watcher } of stage.clients) {
    const versions: (number | string)[] = [];
    seen.set(region, versions);
    const watch = watcher.watch(root);
    await stage.done(watch.ready);
    void (async () => {
      for await (const { stat } of watch) versions.push(stat?.version ?? -1);
    })().catch((error: unknown) => versions.push(String(error)));
  }
  const written: number[] = [];
  for (const to of ["eu-west", "us-west", "eu-west"]) {
    const moving = client.zones.move("/carts", to);
    const untilMs = stage.scene.clock.nowMs() + 600;
    while (stage.scene.clock.nowMs() < untilMs) {
      written.push((await stage.done(client.set(root, "x"))).stat.version);
    }
    await stage.done(moving);
  }
  await stage.scene.run(1_000);
  for (const versions of seen.values()) expect(versions).toEqual(written);
});

test("a session that ends during a move is gone also where the old home is not heard", async () => {
  const stage = await stageWith(8);
  const { scene } = stage;
  const { client: owner } = await stage.connect("us-west", "owner");
  await stage.done(owner.create(root, "", { mode: "ephemeral" }));
  await scene.run(1_000);
  scene.link(stage.group("apac").names, stage.group("us-west").names, { cut: true });
  const { client } = stage.client("eu-west");
  // The new home learns that the session ended before it learns of the switch.
  scene.link(stage.group("eu-west").names, stage.group("global").names, { delayMs: 200 });
  const moving = client.zones.move("/carts", "eu-west");
  const keeper = stage.group("global").leader?.tree;
  scene.link(stage.group("us-west").names, stage.group("global").names, { delayMs: 200 });
  await scene.until("the table names it", () => keeper?.ownership(root).cluster === "eu-west");
  await stage.done(owner.close());
  await stage.done(moving);
  const mirror = stage.group("apac").leader?.tree;
  await scene.until("the node is gone", () => mirror?.stat(root) === undefined, 3_000);
  expect(stage.group("eu-west").leader?.tree.stat(root)).toBeUndefined();
});

test("a watch that resumes after a move reports the last writes of the old home", async () => {
  const stage = await stageWith(7);
  const { client } = stage.client("apac");
  await stage.done(client.create(root));
  const first = client.watch(root);
  await stage.done(first.ready);
  const from = first.token;
  first.close();
  await stage.done(client.set(root, "old home"));
  await stage.done(client.zones.move("/carts", "eu-west"));
  await stage.done(client.set(root, "new home"));
  const second = client.watch(root, { from });
  expect((await stage.done(second.next())).value?.text).toBe("old home");
  expect((await stage.done(second.next())).value?.text).toBe("new home");
});

test("what a client wrote at the old home shows in a region that has not heard of it", async () => {
  const stage = await stageWith(6);
  const { client } = stage.client("apac");
  await stage.done(client.create("/carts/a", "old"));
  await stage.scene.run(1_000);
  // The region is cut off from both homes, but its clients are not.
  for (const home of ["us-west", "eu-west"]) {
    stage.scene.link(stage.group("apac").names, stage.group(home).names, { cut: true });
  }
  await stage.done(client.set("/carts/a", "new"));
  await stage.done(stage.client("us-west").client.zones.move("/carts", "eu-west"));
  // Clients learn of new zones within 30 seconds.
  await stage.scene.run(40_000);
  const nearby = { consistency: "regional" } as const;
  expect((await stage.done(client.get("/carts/a", nearby))).text).toBe("new");
});
