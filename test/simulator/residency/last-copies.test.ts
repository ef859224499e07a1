/** Regions leave the residency of an eventual zone, and purge their copies. */
import { zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";

async function staged(...residency: string[]) {
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([{ prefix: "/z", consistency: "eventual", residency }]);
  const { client } = stage.client("apac");
  const has = (region: string, path: string) => !!stage.group(region).leader?.tree.get(path);
  const link = (state: object) =>
    stage.scene.link(stage.group("apac").names, stage.group("eu-west").names, state);
  return { stage, client, has, link, done: stage.done.bind(stage) };
}

test("a change that leaves no region with a copy is refused", async () => {
  const { stage, client, has, done } = await staged("apac");
  await done(client.zones.put("/z/inner", { residency: ["eu-west"] }));
  await done(client.create("/z/inner/k", "v"));
  await done(client.create("/z/us-west/k", "v", { parents: true }));
  const { text } = await done(client.get(zonesPath));
  for (const change of [
    () => client.zones.remove("/z/inner"),
    () => client.set(zonesPath, text.replace('["apac"]', '["us-west"]')),
  ]) {
    await expect(done<unknown>(change())).rejects.toThrow(/BAD_ARGUMENTS.*only in (apac|eu-west)/);
  }
  await stage.scene.run(2_000);
  expect([has("apac", "/z/us-west/k"), has("eu-west", "/z/inner/k")]).toEqual([true, true]);
  expect((await done(client.get(zonesPath))).text).toBe(text);
});

test.each([
  ["/z", "eu-west", "eu-west"],
  ["/z/us-west", "eu-west", "eu-west"],
  ["/z/{region}", "{region}", "us-west"],
])("a put of %s with the residency %s carries the data there", async (prefix, name, region) => {
  const { stage, client, has, done } = await staged("apac");
  await done(client.create("/z/us-west/k", "v", { parents: true }));
  await done(client.zones.put(prefix, { residency: [name] }));
  await stage.scene.run(2_000);
  expect([has("apac", "/z/us-west/k"), has(region, "/z/us-west/k")]).toEqual([false, true]);
});

test("a region leaves only once the remaining ones have its nodes", async () => {
  const { stage, client, has, link, done } = await staged("apac");
  await done(client.create("/z/k", "v"));
  link({ cut: true });
  await done(client.zones.put("/z", { residency: ["apac", "eu-west"] }));
  const narrow = () => done(client.zones.put("/z", { residency: ["eu-west"] }));
  await expect(narrow()).rejects.toThrow(/eu-west has not confirmed .* writes of apac/);
  link({ cut: false });
  await stage.scene.run(10_000);
  await narrow();
  await stage.scene.run(2_000);
  expect([has("apac", "/z/k"), has("eu-west", "/z/k")]).toEqual([false, true]);
});

test("a region that is cut off does not leave with its writes", async () => {
  const { stage, client, has, done } = await staged("apac", "eu-west");
  stage.cut("apac", true);
  await done(client.create("/z/k", "v"));
  const narrow = stage.client("eu-west").client.zones.put("/z", { residency: ["eu-west"] });
  await expect(done(narrow)).rejects.toThrow(/apac does not respond/);
  stage.cut("apac", false);
  await stage.scene.until("the write arrives", () => has("eu-west", "/z/k"), 30_000);
});

test("a write that is cut off between the check and the purge is kept", async () => {
  const { stage, client, has, link, done } = await staged("apac", "eu-west");
  await done(client.create("/z/first", "v"));
  const global = stage.group("global");
  stage.scene.link(global.names, stage.group("apac").names, { delayMs: 200 });
  const narrow = stage.client("eu-west").client.zones.put("/z", { residency: ["eu-west"] });
  const isNarrow = () => global.leader?.tree.ownership("/z").residency?.length === 1;
  await stage.scene.until("the table has changed", isNarrow);
  link({ cut: true });
  await done(Promise.all([client.create("/z/late", "v"), narrow]));
  await stage.scene.run(1_000);
  link({ cut: false });
  await stage.scene.until("the write arrives", () => has("eu-west", "/z/late"), 20_000);
  expect(has("apac", "/z/late")).toBe(false);
});

test("no region joins while the only holder is silent, until that one is given up", async () => {
  const { stage, client, has, done } = await staged("apac");
  await done(client.create("/z/k", "v"));
  stage.cut("apac", true);
  const { client: other } = stage.client("eu-west");
  const widen = other.zones.put("/z", { residency: ["apac", "eu-west"] });
  await expect(done(widen)).rejects.toThrow("cannot be copied from apac");
  await expect(done(other.regions.remove("apac"))).rejects.toThrow("would be lost");
  await done(other.regions.remove("apac", { force: true }));
  await done(other.zones.put("/z", { residency: ["eu-west"] }));
  await done(other.create("/z/new", "v"));
  expect(has("eu-west", "/z/new")).toBe(true);
});
