import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";
import { groupIn } from "./plans.ts";

const groups = [groupIn("europe", ["eu-west"]), groupIn("jobs", ["us-west"])];
const inEurope = { prefix: "/z", consistency: "strict", home: "europe" };

async function staged(zones: readonly object[]) {
  const stage = new Stage(1, { globalVoters: 3, regionalVoters: 1, groups });
  await stage.start(zones);
  return { stage, client: stage.client("apac").client, done: stage.done.bind(stage) };
}

test("a refusal is certain, whichever member a new client meets first", async () => {
  const { stage, done } = await staged([{ ...inEurope, residency: ["eu-west"] }]);
  for (let at = 0; at < 8; at += 1) {
    const { client } = await stage.connect("apac", `new${at}`);
    await expect(done(client.zones.move("/z", "jobs"))).rejects.toThrow("[RESIDENCY_DENIED]");
  }
});

test("a move does not split a quota", async () => {
  const { client, done } = await staged([inEurope, { ...inEurope, prefix: "/z/v" }]);
  const quotaOn = (path: string) => JSON.stringify([{ path, nodesMax: 8 }]);
  await done(client.create("/meridian/quotas", quotaOn("/z")));
  for (const prefix of ["/z", "/z/v"]) {
    await expect(done(client.zones.move(prefix, "jobs"))).rejects.toThrow(
      "the quota on /z would not cover /z/v",
    );
  }
  await done(client.set("/meridian/quotas", quotaOn("/z/v")));
  await done(client.zones.move("/z/v", "jobs"));
});

test("a residency that only a move's copy is outside of has to wait", async () => {
  const { stage, client, done } = await staged([inEurope]);
  await done(client.zones.move("/z", "jobs"));
  const restrict = () => done(client.zones.put("/z", { residency: ["us-west"] }));
  await expect(restrict()).rejects.toThrow(/group europe keeps a mirror .* try again/);
  await stage.scene.run(30_000);
  await restrict();
});
