/** What becomes of the copies at clusters that stored a zone earlier. */
import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";
import { a, staged } from "../zones/staged.ts";
import { groupIn } from "./plans.ts";

/** Writes a secret to /z, and moves the zone to a group in us-west. */
async function moved(settings: object, europe = groupIn("europe", ["eu-west"], 3)) {
  const groups = [europe, groupIn("jobs", ["us-west"])];
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups });
  await stage.start([{ prefix: "/z", consistency: "strict", ...settings }]);
  const { client } = stage.client("us-west");
  await stage.done(stage.client("eu-west").client.create("/z/secret", "secret"));
  await stage.done(client.zones.move("/z", "jobs"));
  await stage.done(client.zones.put("/z", { replicate: ["us-west"] }));
  await stage.scene.run(30_000);
  const holders = () => {
    const nodes = stage.scene.topology.filter(({ cluster, node }) => {
      return stage.group(cluster).disk(node)?.find(Buffer.from("secret")).length;
    });
    return [...new Set(nodes.map(({ cluster }) => cluster))].sort();
  };
  return { stage, client, holders };
}

test.each([
  ["a group and its mirrors", { home: "europe", replicate: "all" }],
  ["the global tier", {}],
  ["a group that was permitted", { home: "europe", residency: ["eu-west", "us-west"] }],
])("a later residency purges %s", async (_, settings) => {
  const { stage, client, holders } = await moved(settings);
  await stage.toggle("europe", 0);
  await stage.scene.run(8_000);
  await stage.done(client.zones.put("/z", { residency: ["us-west"] }));
  await stage.mend();
  await stage.scene.run(5_000);
  expect(holders()).toEqual(["jobs", "us-west"]);
  // Only the former home gives up its history.
  const restarted = ["europe", "global"].filter((it) => stage.group(it).leader?.tree.evictedIndex);
  expect(restarted).toEqual(["home" in settings ? "europe" : "global"]);
});

test("a witness purges too, and reports it while the secondary still needs its log", async () => {
  const europe = groupIn("europe", ["eu-west", "us-east", "apac"], 1);
  const { stage, client, holders } = await moved({ home: "europe" }, europe);
  const witness = stage.group("europe").members.find(({ place }) => place.region === "apac");
  await stage.toggle("europe", 1);
  await stage.done(client.zones.put("/z", { residency: ["us-west"] }));
  await stage.scene.run(5_000);
  expect(witness?.status().residue).toBe(true);
  await stage.mend();
  await stage.scene.run(10_000);
  expect([holders(), witness?.status().residue]).toEqual([["jobs", "us-west"], false]);
});

test("a restricted zone that leaves a group does not end the history of the others", async () => {
  const { stage } = await moved({ home: "europe", residency: ["eu-west", "us-west"] });
  const { tree } = await stage.group("europe").led();
  expect([tree.evictedIndex, tree.residueIndex > 0]).toEqual([0, true]);
});

test("a zone moves back while its former home's copy is dropped", async () => {
  const { client, done, run, link } = await staged();
  link(a, "global", { delayMs: 200 });
  // The copy is dropped after 15 to 25 s. Each move takes longer than the step of this loop.
  for (let restMs = 14_000; restMs <= 22_000; restMs += 800) {
    await done(client.zones.move("/z", "global"));
    await done(client.zones.move("/z", a));
    await run(restMs);
  }
  expect(await done(client.zones.list())).toContainEqual(
    expect.objectContaining({ prefix: "/z", home: a }),
  );
});
