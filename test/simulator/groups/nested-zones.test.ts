import { draftRequest } from "@meridian/client";
import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";
import { groupIn } from "./plans.ts";

const groups = [groupIn("europe", ["eu-west"]), groupIn("jobs", ["us-west"])];

/** Starts a platform with `/n` in europe, and `/n/x/z` in `home`. */
async function staged(home: string, replicate = "none") {
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups });
  await stage.start([
    { prefix: "/n", consistency: "strict", home: "europe", replicate },
    { prefix: "/n/x/z", consistency: "strict", home, replicate },
  ]);
  const { client } = stage.client("apac");
  await stage.done(client.set("/n/x/z", "root"));
  await stage.done(client.create("/n/x/z/k", "1"));
  await stage.scene.run(2_000);
  return { stage, client, done: stage.done.bind(stage) };
}

test("a strict cache has the zones of other groups", async () => {
  const { stage, client, done } = await staged("jobs", "all");
  const cached = client.cachedSubtree("/n", { consistency: "strict" });
  await done(cached.ready);
  const values = () => ["/n/x/z", "/n/x/z/k"].map((path) => cached.get(path)?.text);
  expect(values()).toEqual(["root", "1"]);
  await done(client.set("/n/x/z", "new"));
  await done(client.delete("/n/x/z/k"));
  await stage.scene.run(2_000);
  expect(values()).toEqual(["new", undefined]);
});

test("what would miss a zone of another group is refused", async () => {
  const { client, done } = await staged("jobs");
  const count = { ...draftRequest(), descendants: { path: "/n" } };
  const told = new Promise((settle) => client.session("europe").submit(count, settle)).then(String);
  expect(await done(told)).toMatch("europe does not store /n/x/z");
  await expect(done(client.delete("/n/x", { recursive: true }))).rejects.toThrow(/other zones/);
  await expect(done(client.cachedSubtree("/n/x").ready)).rejects.toThrow(
    "both /n/x and the zones below it (/n/x/z)",
  );
});
