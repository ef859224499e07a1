import { expect, test } from "vitest";
import { Stage } from "./stage.ts";

async function started(): Promise<Stage> {
  const stage = new Stage(17, { globalVoters: 1, regionalVoters: 1 });
  await stage.start();
  return stage;
}

test("a client sets how many regions must have a write, and its receipt counts them", async () => {
  const stage = await started();
  const { client } = stage.client("apac");
  const orders = "/regions/{region}/orders";
  const plan = await stage.done(client.zones.put(orders, { acks: 1 }));
  expect(plan.after).toMatchObject({ consistency: "regional", home: "{region}", acks: 1 });
  expect(plan.effects).toEqual([
    "A write is acknowledged once 1 other region has persisted it, " +
      "which adds a cross-region round trip.",
  ]);
  await stage.scene.run(3_000);
  const path = "/regions/apac/orders/1";
  const { receipt } = await stage.done(client.create(path, "book"));
  expect(receipt.acks).toBeGreaterThanOrEqual(1);
  const { receipt: other } = await stage.done(client.create("/regions/apac/x", "book"));
  expect(other.acks).toBeUndefined();
  stage.cut("apac", true);
  const late = stage.done(client.set(path, "pen", { deadlineMs: 4_000 }));
  await expect(late).rejects.toMatchObject({
    code: "UNKNOWN",
    description: expect.stringContaining("0 of the 1 other regions that zone"),
  });
  // The write remains in the region that applied it.
  expect((await stage.done(client.get(path))).text).toBe("pen");
});

test("a zone within another keeps its promise, unless a change says otherwise", async () => {
  const stage = await started();
  const { zones } = stage.client("apac").client;
  await stage.done(zones.put("/shared", { acks: "all", acksShort: "fail" }));
  const likes = await stage.done(zones.put("/shared/likes", { conflict: "counter" }));
  expect(likes.after).toMatchObject({ acks: "all", acksShort: "fail" });
  const views = await stage.done(zones.put("/shared/views", { acks: "async" }));
  expect(views.after).not.toHaveProperty("acks");
  expect(await stage.done(zones.show("/shared/likes/1"))).toMatchObject({ acks: "all" });
});

test("what cannot be promised is refused", async () => {
  const stage = await started();
  const { zones } = stage.client("apac").client;
  const refused = [
    ["/shared", { acks: 3 }, "up to 2, found 3; the regions are apac, eu-west, us-west"],
    ["/shared", { acks: 0 }, "found 0"],
    ["/global", { acks: 1 }, "acks does not apply to strict zones"],
  ] as const;
  for (const [prefix, change, message] of refused) {
    for (const kind of ["plan", "put"] as const) {
      await expect(stage.done(zones[kind](prefix, change))).rejects.toMatchObject({
        code: "BAD_ARGUMENTS",
        description: expect.stringContaining(message),
      });
    }
  }
});

test("a write that its region may discard on returning from a long absence fails", async () => {
  const retention = { awayMs: 8_000, deletionsMax: 1_000 };
  const stage = new Stage(17, { globalVoters: 1, regionalVoters: 1, retention });
  await stage.start([{ prefix: "/many", consistency: "eventual", acks: 1 }]);
  const [away, other] = [stage.client("apac").client, stage.client("eu-west").client];
  await stage.done(other.create("/many/gone"));
  await stage.scene.run(1_000);
  stage.cut("apac", true);
  const write = away.set("/many/gone", "unsent", { deadlineMs: 90_000 }).then(String, String);
  await stage.scene.run(100);
  await stage.done(other.delete("/many/gone"));
  const state = () => stage.group("eu-west").leader?.tree.absences[0]?.state;
  await stage.scene.until("apac is given up", () => state() === "away", 30_000);
  stage.cut("apac", false);
  expect(await stage.done(write)).toMatch(/UNKNOWN.*apac was given up/);
  await stage.scene.until("it is back", () => state() === "back" && stage.isLevel("/many"), 40_000);
  expect(stage.group("apac").leader?.tree.stat("/many/gone")).toBeUndefined();
  expect((await stage.done(away.create("/many/later"))).receipt.acks).toBeGreaterThan(0);
});
