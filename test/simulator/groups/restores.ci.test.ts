import { restoreBackup } from "@meridian/migrate/restore";
import { compactionMark, shownAt, storeMark, verbs, zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";
import { createOldTable } from "../zones/old-table.ts";
import { groupIn } from "./plans.ts";

async function staged() {
  // Virtual time would not wait for a restore to load this.
  await import("@meridian/backup");
  const groups = [groupIn("busy", ["us-west"]), groupIn("jobs", ["us-west"])];
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups });
  await stage.start([
    { prefix: "/z", consistency: "strict", home: "jobs" },
    { prefix: "/busy", consistency: "strict", home: "busy" },
  ]);
  const { client } = stage.client("us-west");
  const done = stage.done.bind(stage);
  for (let at = 0; at < 200; at += 1) await done(client.set("/busy", ""));
  const backUp = async () => {
    const data = Buffer.from((await done(client.get(zonesPath))).data).toString("base64");
    const table = { path: zonesPath, data };
    return () => done(restoreBackup(client, { nodes: [table], table }, () => {}, 1));
  };
  const token = async (path: string) => {
    const held = await done(client.lock(path).acquire());
    await done(held.release());
    return held.fencingToken;
  };
  return { stage, client, done, backUp, token };
}

test.each([[["busy"]], [["busy", "jobs"]]])("a restore keeps the moves to %j", async (tour) => {
  const { client, done, backUp, token } = await staged();
  const restore = await backUp();
  for (const home of tour) await done(client.zones.move("/z", home));
  const before = await token("/z");
  const moved = { path: "/z", reason: expect.stringContaining('the backup has home "jobs"') };
  const unrestored = tour.at(-1) === "jobs" ? [] : [moved];
  expect(await restore()).toMatchObject({ refused: [], unrestored });
  expect(await token("/z")).toBeGreaterThan(before);
  expect(await done(client.zones.show("/z"))).toMatchObject({ home: tour.at(-1) });
});

test("a restore does not repeat an old move", async () => {
  const { stage, client, done, backUp } = await staged();
  await done(client.zones.move("/z", "busy"));
  const restore = await backUp();
  await done(client.zones.move("/z", "jobs"));
  await stage.scene.run(30_000);
  await done(client.create("/z/later", "kept"));
  expect(await restore()).toMatchObject({ changed: 0, unchanged: 1, refused: [] });
  expect((await done(client.get("/z/later"))).text).toBe("kept");
});

test("a restore resets policies, and keeps a later zone that has its own home", async () => {
  const { client, done, backUp, token } = await staged();
  await done(client.zones.put("/z/gone", { home: "apac" }));
  const zones = await done(client.zones.list());
  const restore = await backUp();
  await done(client.zones.remove("/z/gone"));
  await done(client.zones.put("/z", { replicate: "all" }));
  await done(client.zones.put("/z/part", {}));
  const { after } = await done(client.zones.put("/z/later", { home: "busy" }));
  const before = await token("/z/later");
  expect(await restore()).toMatchObject({
    changed: 1,
    refused: [],
    unrestored: [{ path: "/z/later" }],
  });
  const policies = (all: readonly (object | undefined)[]) =>
    new Set(all.map((zone) => ({ ...zone, fence: undefined })));
  expect(policies(await done(client.zones.list()))).toEqual(policies([...zones, after]));
  expect(await token("/z/later")).toBeGreaterThan(before);
});

test("a restore lifts no restriction that is newer than its backup", async () => {
  const { client, done, backUp } = await staged();
  await done(client.zones.put("/r", { home: "apac" }));
  await done(client.zones.put("/r/gone", {}));
  const restore = await backUp();
  await done(client.zones.remove("/r/gone"));
  for (const path of ["/r", "/shared/own"])
    await done(client.zones.put(path, { residency: ["apac"] }));
  await done(client.zones.put("/global/keys", { edge: "none" }));
  for (const path of ["/regions/{region}", "/shared/safe"])
    await done(client.zones.put(path, { acks: 1 }));
  const zones = await done(client.zones.list());
  const named = (await restore()).unrestored.map(({ path }) => path).sort();
  expect(named.join(" ")).toBe(
    "/global/keys /r /r/gone /regions/{region} /shared/own /shared/safe",
  );
  expect(await done(client.zones.list())).toEqual(zones);
});

test("a restore replaces the access rules only if asked", async () => {
  const path = "/meridian/access";
  const { client, done } = await staged();
  const roles = { all: [{ prefix: "/", verbs }] };
  const rulesFor = (...names: string[]) => {
    return JSON.stringify({
      version: 1,
      roles,
      bindings: [{ role: "all", to: names }],
    });
  };
  const [old, present] = [rulesFor("anyone", "user:former"), rulesFor("anyone")];
  const restore = async (asked: string) => {
    const backup = { nodes: [{ path, data: btoa(old) }], table: undefined, path: asked };
    const { kept, refused } = await done(restoreBackup(client, backup, () => {}, 1));
    expect(refused).toEqual([]);
    return [kept, (await done(client.get(path))).text];
  };
  expect(await restore("/")).toEqual([[], old]);
  await done(client.set(path, present));
  expect(await restore("/")).toEqual([[path], present]);
  expect(await restore(path)).toEqual([[], old]);
});

test("a restore keeps etcd's present users, and only an admin's may replace them", async () => {
  const { stage, client, done } = await staged();
  const path = "/global/%!accounts";
  await createOldTable(stage, path, { users: { present: {} } });
  const nodes = [{ path, data: btoa(JSON.stringify({ users: { former: {} } })) }];
  const restore = (asked: string) =>
    done(restoreBackup(client, { nodes, table: undefined, path: asked }, () => {}, 1));
  expect(await restore("/")).toMatchObject({ kept: [path], refused: [] });
  const reason = expect.stringContaining("PERMISSION_DENIED");
  expect(await restore(path)).toMatchObject({ kept: [], refused: [{ path, reason }] });
  expect((await done(client.get(path))).text).toContain("present");
});

test.each(["running", "lost"])("revisions leap when a store's %s group goes", async (state) => {
  const { stage, client, done } = await staged();
  await done(client.create(`/busy/${storeMark}`));
  await done(client.zones.move("/busy", "jobs"));
  const [old, { tree }] = [stage.group("busy").leader!.tree, stage.group("jobs").leader!];
  const before = tree.appliedIndex;
  if (state === "lost")
    for (const { place } of stage.group("busy").members) stage.group("busy").crash(place.node, 0);
  await expect(done(client.groups.remove("busy"))).rejects.toThrow(/\/busy, .* lower revisions/);
  await done(client.groups.remove("busy", { force: true }));
  expect(shownAt(tree.jumps, tree.appliedIndex)).toBeGreaterThan(old.appliedIndex);
  const { text } = await done(client.get(`/busy/${compactionMark}`));
  expect(Number(text)).toBeGreaterThan(before);
});

test("a region that serves an etcd store for a zone that has left goes only by force", async () => {
  const { client, done } = await staged();
  await done(client.zones.put("/left", { consistency: "regional", home: "apac" }));
  await done(client.create(`/left/${storeMark}`));
  await done(client.zones.move("/left", "jobs"));
  const obstacles = async (force: boolean) =>
    String((await done(client.regions.remove("apac", { dryRun: true, force }))).obstacles);
  expect(await obstacles(false)).toMatch(/etcd store \/left, .* lower revisions/);
  expect(await obstacles(true)).not.toContain("/left");
});
