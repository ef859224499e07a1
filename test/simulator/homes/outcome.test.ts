import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";

async function stageWith(seed: number): Promise<Stage> {
  const stage = new Stage(seed, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([{ prefix: "/carts", consistency: "regional", home: "us-west" }]);
  // Leaves time for a fault between two steps of a move.
  stage.scene.link(stage.group("global").names, stage.group("eu-west").names, { delayMs: 200 });
  return stage;
}

function zoneOf(stage: Stage) {
  return stage.group("global").leader?.tree.ownership("/carts").zone;
}

test.each(["move", "moveLost"] as const)(
  "%s succeeds if the new home falls silent after the switch",
  async (method) => {
    const stage = await stageWith(1);
    await stage.scene.run(1_000);
    if (method === "moveLost") stage.cut("us-west", true);
    const steps: string[] = [];
    const options = { deadlineMs: 30_000, onStep: (step: string) => steps.push(step) };
    const moving = stage.client("apac").client.zones[method]("/carts", "eu-west", options);
    await stage.scene.until("it switches", () => zoneOf(stage)?.home === "eu-west", 30_000);
    stage.cut("eu-west", true);
    expect(await stage.done(moving)).toMatchObject({ from: "us-west", to: "eu-west" });
    expect(steps).not.toContain("started");
  },
);

test("a caller that loses the table's cluster during a move learns how to find out", async () => {
  const stage = await stageWith(2);
  const { client, name } = stage.client("apac");
  const moving = client.zones.move("/carts", "eu-west", { deadlineMs: 4_000 }).then(String, String);
  await stage.scene.until("it is sealed", () => zoneOf(stage)?.moving !== undefined);
  stage.scene.link([name], stage.group("global").names, { cut: true });
  expect(await stage.done(moving)).toMatch(/UNKNOWN.*meridian zone show \/carts/);
  expect(zoneOf(stage)?.home).toBe("eu-west");
});

test("a move that could not even be asked for is not in doubt", async () => {
  const stage = await stageWith(3);
  const { client, name } = stage.client("apac");
  stage.scene.link([name], stage.group("global").names, { cut: true });
  const moving = client.zones.move("/carts", "eu-west", { deadlineMs: 4_000 }).then(String, String);
  expect(await stage.done(moving)).toMatch(/GLOBAL_UNAVAILABLE/);
  stage.scene.heal();
  await stage.scene.run(3_000);
  expect(zoneOf(stage)).toMatchObject({ home: "us-west" });
});

test("a move that is asked for again while it is sealed joins it, and tells its end", async () => {
  const stage = await stageWith(4);
  const first = stage.client("apac").client.zones.move("/carts", "eu-west").then(String, String);
  await stage.scene.until("it is sealed", () => zoneOf(stage)?.moving !== undefined);
  stage.cut("eu-west", true);
  const second = stage.client("us-west").client.zones.move("/carts", "eu-west");
  expect(await stage.done(second.then(String, String))).toMatch(/accepts writes again/);
  expect(await stage.done(first)).toMatch(/accepts writes again/);
});
