import type { Watch } from "@meridian/client";
import { expect, test } from "vitest";
import { Stage, writerRegions } from "../writers/stage.ts";
import { groupIn } from "./plans.ts";

const groups = [groupIn("europe", ["eu-west", "us-west", "apac"]), groupIn("jobs", ["us-west"])];
const clusters = ["global", "europe", "jobs", ...writerRegions];
const inEurope = { prefix: "/z", consistency: "strict", home: "europe" };

async function staged(zones: readonly object[] = [inEurope], failback = {}) {
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups, ...failback });
  await stage.start(zones);
  const [{ client }, { client: far }] = [stage.client("us-west"), stage.client("apac")];
  const treeOf = (cluster: string) => stage.group(cluster).leader!.tree;
  const holders = (path: string) => clusters.filter((it) => treeOf(it).get(path) !== undefined);
  return { stage, client, far, treeOf, holders, done: stage.done.bind(stage) };
}

/** Collects a watch's values, and the code of the error that ends it. */
function heard(watch: Watch): readonly string[] {
  const all: string[] = [];
  const read = async () => {
    for await (const { kind, text } of watch) if (kind === "changed") all.push(text ?? "");
  };
  read().catch(({ code }: { code: string }) => all.push(code));
  return all;
}

test("a group's writes pass through no other log, and all reads are routed", async () => {
  const { stage, client, far, done, treeOf, holders } = await staged();
  await done(client.create("/z/a", "0"));
  await stage.scene.run(3_000);
  const others = clusters.filter((it) => it !== "europe");
  const before = others.map((it) => treeOf(it).appliedIndex);
  for (let at = 1; at <= 50; at += 1) await done(client.set("/z/a", String(at)));
  await stage.scene.run(1_000);
  expect(others.map((it) => treeOf(it).appliedIndex)).toEqual(before);
  expect(holders("/z/a")).toEqual(["europe"]);
  for (const consistency of ["strict", "regional", "eventual", "quorum"] as const) {
    expect((await done(far.get("/z/a", { consistency }))).text).toBe("50");
  }
  await done(client.create("/global/a"));
  await stage.scene.run(1_000);
  expect(holders("/global/a")).toEqual(["global", ...writerRegions]);
  expect(client.regions.names).toEqual(writerRegions);
  expect(client.groups.names).toEqual(["global", "europe", "jobs"]);
});

test("mirrors come and go with replicate, and their watchers miss nothing", async () => {
  const { stage, client, far, done, holders } = await staged();
  await done(client.create("/z/a", "0"));
  await done(client.zones.put("/z", { replicate: ["apac"] }));
  await done(far.get("/shared"));
  await stage.scene.run(3_000);
  expect(holders("/z/a")).toEqual(["europe", "apac"]);
  const watch = far.watch("/z/a");
  const values = heard(watch);
  await done(watch.ready);
  expect(stage.group("apac").leader?.sessions.watches.size).toBe(1);
  await done(client.set("/z/a", "1"));
  await done(client.zones.put("/z", { replicate: "none" }));
  await done(client.set("/z/a", "2"));
  await stage.scene.run(5_000);
  expect(holders("/z/a")).toEqual(["europe"]);
  expect(values).toEqual(["1", "2"]);
});

test("a watch above a zone that no region mirrors is refused", async () => {
  const { stage, client, far, done } = await staged([]);
  const values = heard(far.watch("/global", { recursive: true }));
  await stage.scene.run(1_000);
  await done(client.zones.put("/global/z", { home: "jobs" }));
  await stage.scene.run(5_000);
  expect(values).toEqual(["UNSUPPORTED"]);
  await expect(done(far.changes({ prefix: "/global" }).next())).rejects.toThrow(/does not store/);
});

test.each([
  ["all", ["eu-west", "europe", "jobs", "global", "europe", "apac", "global", "us-west"]],
  ["none", ["europe", "jobs", "global", "europe", "apac", "jobs", "europe"]],
])(
  "a zone mirrored in %s visits %j with its lock and watches",
  async (replicate, [home, ...tour]) => {
    const consistency = home === "europe" ? "strict" : "regional";
    const { stage, client, far, done, holders } = await staged([
      { prefix: "/z", consistency, home, replicate },
    ]);
    await done(client.create("/z/a", "0"));
    await done(client.create("/z/quiet", "0"));
    const held = await done(far.lock("/z/lock").acquire());
    const watches = [{}, { consistency: "strict" } as const].flatMap((options) => {
      return [far.watch("/z/a", options), far.watch("/z", { ...options, recursive: true })];
    });
    const [values, quiet] = [watches.map(heard), heard(far.watch("/z/quiet"))];
    await stage.scene.run(1_000);
    const written: string[] = [];
    for (const to of tour) {
      const move = { isOver: false };
      const moved = client.zones.move("/z", to).finally(() => (move.isOver = true));
      while (!move.isOver && to !== "jobs") {
        written.push(String(written.length + 1));
        await done(client.set("/z/a", String(written.length)));
      }
      await done(moved);
      await stage.scene.run(30_000);
      const isEverywhere = replicate === "all" || writerRegions.includes(to);
      expect(holders("/z/a")).toEqual(
        [...new Set([to, ...(isEverywhere ? writerRegions : [])])].sort(
          (a, b) => clusters.indexOf(a) - clusters.indexOf(b),
        ),
      );
      expect((await done(far.get("/z/a"))).stat.version).toBe(written.length);
      expect([to, held.isHeld, ...values]).toEqual([to, true, ...values.map(() => written)]);
    }
    await done(client.set("/z/quiet", "1"));
    await done(held.release());
    const next = await done(client.lock("/z/lock").acquire());
    expect(next.fencingToken).toBeGreaterThan(held.fencingToken);
    expect(quiet).toEqual(["1"]);
  },
);

test("a group goes on without the global tier and without its home region", async () => {
  const { stage, client, far, done } = await staged();
  const held = await done(far.lock("/z/lock").acquire());
  await stage.toggle("global", 0);
  stage.cut("eu-west", true);
  await stage.scene.run(20_000);
  await done(client.create("/z/a"));
  expect(held.isHeld).toBe(true);
});

test("a region that is cut off from a group writes provisionally, once", async () => {
  const zone = { ...inEurope, degraded: "provisional" };
  const { stage, client, far, done, treeOf } = await staged([zone]);
  await done(client.create("/z/a", "0"));
  await stage.scene.run(2_000);
  stage.cut("apac", true);
  await stage.scene.run(6_000);
  await done(far.set("/z/a", "1"));
  expect(treeOf("apac").provisional.pendingCount).toBe(1);
  await done(client.zones.move("/z", "jobs"));
  stage.cut("apac", false);
  await stage.scene.until("it is settled", () => treeOf("apac").provisional.pendingCount === 0);
  expect(await done(client.get("/z/a"))).toMatchObject({ text: "1", stat: { version: 1 } });
});

test("the lead returns to a steady primary, and not to one that flaps", async () => {
  const { stage } = await staged([inEurope], { failbackMs: 10_000 });
  const led = () => stage.group("europe").leader?.place.region;
  await stage.scene.until("the primary leads", () => led() === "eu-west");
  for (let flap = 0; flap < 6; flap += 1) {
    stage.cut("eu-west", true);
    await stage.scene.run(flap === 0 ? 8_000 : 2_000);
    stage.cut("eu-west", false);
    await stage.scene.run(9_000);
    expect(led()).toBe("us-west");
  }
  await stage.scene.run(15_000);
  expect(led()).toBe("eu-west");
});

test("the lead leaves a primary with a slow disk, and returns once that is sound", async () => {
  const { stage, client, done } = await staged([inEurope], { failbackMs: 1_000 });
  const group = stage.group("europe");
  await stage.scene.until("the primary leads", () => group.leader?.place.region === "eu-west");
  const { node, soft } = group.leader!.replica;
  const afterWrites = async (delayMs: number) => {
    group.trouble(node, { delayMs });
    for (let count = 0; count < 60; count += 1) {
      await done(client.create("/z/n", "", { sequential: true }));
      await stage.scene.run(500);
    }
    return [group.leader?.place.region, group.leader!.replica.soft.term - soft.term];
  };
  expect(await afterWrites(300)).toEqual(["us-west", 1]);
  expect(await afterWrites(1)).toEqual(["eu-west", 2]);
});

test("without failback, the lead stays where it went", async () => {
  const { stage } = await staged();
  stage.cut("eu-west", true);
  await stage.scene.run(8_000);
  stage.cut("eu-west", false);
  await stage.scene.run(90_000);
  expect(stage.group("europe").leader?.place.region).toBe("us-west");
});

test("bad input is refused with what to change", async () => {
  const { stage, client, done } = await staged([
    inEurope,
    { ...inEurope, prefix: "/j", home: "jobs" },
  ]);
  const { zones, groups: known } = client;
  const voters = ["apac", "us-west"].map((region) => {
    return { node: `x-${region}`, region, group: region, address: "x:1" };
  });
  const both = ["/z/a", "/j/a"].map((path) => ({ kind: "create", path }) as const);
  const refused = (work: Promise<unknown>) => ({
    toThrow: (message: RegExp) => expect(done(work)).rejects.toThrow(message),
  });
  await refused(known.add("pair", voters)).toThrow(/would not survive the loss of apac: give it/);
  await refused(zones.put("/n", { consistency: "strict", home: "mars" })).toThrow(
    /no group mars; the groups are europe, global, jobs/,
  );
  await refused(zones.move("/z", "mars")).toThrow(/the groups are europe/);
  await refused(zones.move("/meridian", "jobs")).toThrow(/must stay in global/);
  await refused(zones.moveLost("/z")).toThrow(/fails over by itself/);
  await refused(known.remove("jobs")).toThrow(/zone move \/j --to/);
  await refused(client.regions.remove("us-west")).toThrow(/group europe has .*group jobs has /s);
  await refused(client.multi(both)).toThrow(/europe.*jobs/);
  await refused(zones.put("/z", { residency: ["eu-west", "us-west"] })).toThrow(/in apac: permit/);
  await done(zones.put("/j", { residency: ["us-west"] }));
  await refused(zones.move("/j", "europe")).toThrow(/RESIDENCY_DENIED/);
  await done(client.create("/z/a"));
  await refused(
    client.set("/meridian/zones", JSON.stringify((await done(zones.list())).slice(0, -2))),
  ).toThrow(/would not move/);
  await done(zones.move("/j", "us-west"));
  await stage.scene.run(30_000);
  await done(known.remove("jobs"));
  expect(known.names).toEqual(["global", "europe"]);
});

test("a group's own records can be watched", async () => {
  const { stage, client, far, done } = await staged();
  const { path } = await done(client.create("/meridian/groups/europe/a", "0", { parents: true }));
  const watch = far.watch(path);
  const values = heard(watch);
  await done(watch.ready);
  await done(client.set(path, "1"));
  await stage.scene.run(1_000);
  expect(values).toEqual(["1"]);
});
