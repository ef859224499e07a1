import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";

async function stageWith(seed: number, zones: readonly object[] = []): Promise<Stage> {
  const stage = new Stage(seed, { globalVoters: 3, regionalVoters: 1 });
  await stage.start(zones);
  await stage.scene.run(2_000);
  return stage;
}

function treeOf(stage: Stage, region: string) {
  const { leader } = stage.group(region);
  if (leader === undefined) throw new Error(`${region} has no leader`);
  return leader.tree;
}

test("every write that a leaving region has acknowledged stays, and watches go on", async () => {
  const stage = await stageWith(1);
  const [leaving, staying] = [stage.client("apac"), stage.client("us-west").client];
  stage.scene.link(stage.group("apac").names, stage.group("us-west").names, { delayMs: 400 });
  const watch = staying.watch("/shared", { recursive: true });
  await stage.done(watch.ready);
  const [seen, made]: [string[], string[]] = [[], []];
  void (async () => {
    for await (const { kind, path } of watch) if (kind === "created") seen.push(path);
  })();
  const writing = (async () => {
    for (let at = 0; at < 200; at += 1) {
      made.push((await leaving.client.create(`/shared/${at}`)).path);
      await leaving.runtime.pause(20);
    }
  })();
  await stage.scene.run(500);
  const removed = await stage.done(staying.regions.remove("apac"));
  expect(removed).toMatchObject({ regions: ["eu-west", "us-west"], silent: [] });
  await stage.done(writing);
  await stage.toggle("apac", 0);
  await stage.scene.run(3_000);
  expect(seen.toSorted()).toEqual(made.toSorted());
  for (const region of removed.regions) {
    expect(treeOf(stage, region).countBelow("/shared")).toBe(200);
    expect(treeOf(stage, region).children("/regions")?.names).toEqual(removed.regions);
  }
  await stage.done(staying.delete("/shared/0"));
  await stage.scene.until("the deletion is forgotten", () => {
    return removed.regions.every((region) => treeOf(stage, region).tombstoneCount === 0);
  });
  await stage.done(staying.get("/shared/1", { maxStalenessMs: 1_000 }));
});

test("the regions that stay share what each had of a lost one", async () => {
  const stage = await stageWith(2);
  const [lost, staying] = [stage.client("apac").client, stage.client("us-west").client];
  await stage.done(lost.create("/shared/gone"));
  await stage.scene.run(1_000);
  stage.scene.link(stage.group("apac").names, stage.group("us-west").names, { cut: true });
  await stage.done(lost.create("/shared/last"));
  await stage.done(lost.delete("/shared/gone"));
  await stage.scene.run(1_000);
  stage.cut("apac", true);
  const refused = staying.regions.remove("apac").then(String, String);
  expect(await stage.done(refused)).toMatch(/no response from apac/);
  await stage.done(staying.regions.remove("apac", { force: true }));
  await stage.scene.run(10_000);
  expect(treeOf(stage, "us-west").children("/shared")?.names).toEqual(["last"]);
  stage.cut("apac", false);
  await stage.scene.run(10_000);
  await stage.done(lost.create("/shared/late"));
  await stage.scene.run(1_000);
  expect(treeOf(stage, "us-west").children("/shared")?.names).toEqual(["last", "late"]);
});

test("a provisional write of a region that was removed meanwhile is not applied", async () => {
  const stage = await stageWith(5, [
    { prefix: "/s", consistency: "strict", degraded: "provisional" },
  ]);
  const [lost, staying] = [stage.client("apac").client, stage.client("us-west").client];
  await stage.done(lost.create("/s/k", "strict"));
  await stage.scene.run(1_000);
  stage.cut("apac", true);
  await stage.scene.run(10_000);
  const written = await stage.done(lost.set("/s/k", "provisional"));
  await stage.done(staying.regions.remove("apac", { force: true }));
  stage.cut("apac", false);
  expect(await stage.done(written.settled.catch(String))).toMatch(/REJECTED|apac is not a known/);
  await stage.scene.run(10_000);
  expect((await stage.done(staying.get("/s/k"))).text).toBe("strict");
});

test("the watches of a leaving region's client go on in another one", async () => {
  const stage = await stageWith(6, [{ prefix: "/carts", consistency: "regional", home: "apac" }]);
  const [leaving, staying] = [stage.client("apac").client, stage.client("us-west").client];
  const watches = ["/shared", "/carts"].map((path) => leaving.watch(path, { recursive: true }));
  await stage.done(Promise.all(watches.map(({ ready }) => ready)));
  const write = async (name: string): Promise<void> => {
    for (const watch of watches) {
      await stage.done(staying.create(`${watch.path}/${name}`));
      expect((await stage.done(watch.next())).value?.path).toBe(`${watch.path}/${name}`);
    }
  };
  await write("before");
  await stage.done(staying.zones.move("/carts", "us-west"));
  await stage.done(staying.regions.remove("apac"));
  await stage.toggle("apac", 0);
  await write("after");
});

test("a removal ends when its caller and the member that it asked have died", async () => {
  const stage = await stageWith(3);
  const asker = await stage.connect("us-west", "asker");
  const global = stage.group("global");
  stage.scene.link(global.names, stage.group("apac").names, { delayMs: 100 });
  void asker.client.regions.remove("apac").catch(String);
  await stage.scene.until("apac is leaving", () => treeOf(stage, "global").regionList.length > 0);
  stage.scene.isolate(asker.name);
  for (const place of global.names.keys()) await stage.toggle("global", place);
  await stage.mend();
  await stage.scene.until(
    "apac is removed",
    () => treeOf(stage, "us-west").isRemoved("apac"),
    60_000,
  );
  expect(treeOf(stage, "us-west").regions).toEqual(["eu-west", "us-west"]);
});

test("what lives in a region is named, and what only lists it is changed", async () => {
  const priority = ["apac", "us-west"];
  const stage = await stageWith(4, [
    { prefix: "/carts", consistency: "regional", home: "apac" },
    { prefix: "/safe", consistency: "regional", home: "us-west", acks: 2 },
    { prefix: "/only", consistency: "eventual", residency: ["apac"] },
    { prefix: "/own/{region}", consistency: "regional", home: "{region}", residency: ["{region}"] },
    {
      prefix: "/both",
      consistency: "eventual",
      conflict: "region-priority",
      priority,
      residency: priority,
    },
  ]);
  const { client } = stage.client("us-west");
  await stage.done(client.create("/own/apac/a"));
  const { obstacles } = await stage.done(client.regions.remove("apac", { dryRun: true }));
  expect(obstacles).toEqual([
    expect.stringContaining("meridian zone move /carts --to eu-west"),
    expect.stringContaining("/only is not allowed in any other region"),
    expect.stringContaining("/safe requires acks from 2"),
    expect.stringContaining(
      "/own/apac has its home in apac and is not permitted in any other region",
    ),
  ]);
  await stage.done(client.delete("/own/apac/a"));
  for (const prefix of ["/carts", "/safe", "/only"]) await stage.done(client.zones.remove(prefix));
  await stage.done(client.regions.remove("apac"));
  expect(JSON.stringify(await stage.done(client.zones.list()))).not.toContain("apac");
  await stage.done(client.regions.remove("eu-west"));
  const last = client.regions.remove("us-west").then(String, String);
  expect(await stage.done(last)).toMatch(/us-west is the last region/);
});
