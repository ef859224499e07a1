import { expect, test, vi } from "vitest";
import { Stage } from "./stage.ts";

vi.setConfig({ testTimeout: 60_000 });

const options = { consistency: "regional" } as const;

test("a region that was away for too long keeps its new nodes, and no deleted ones", async () => {
  const retention = { awayMs: 8_000, deletionsMax: 1_000 };
  const stage = new Stage(17, { globalVoters: 1, regionalVoters: 1, retention });
  await stage.start([{ prefix: "/many", consistency: "eventual" }]);
  const away = stage.client("apac").client;
  const other = stage.client("eu-west").client;
  for (const name of ["gone", "edited", "kept"]) {
    await stage.done(other.create(`/many/${name}`, "old"));
  }
  await stage.done(other.create("/many/likes", ""));
  await stage.done(other.counter("/many/likes").add(1));
  await stage.scene.run(3_000);
  stage.cut("apac", true);
  await stage.scene.run(1_000);
  await stage.done(away.set("/many/edited", "too late"));
  await stage.done(away.set("/many/kept", "new"));
  await stage.done(away.create("/many/unsent", "alone"));
  await stage.done(other.delete("/many/gone"));
  await stage.done(other.delete("/many/edited"));
  // After restarting from a snapshot, the region has no history that records the deletions.
  for (let count = 0; count < 100; count += 1) {
    await stage.done(other.set("/regions/eu-west", String(count)));
  }
  await stage.toggle("eu-west", 0);
  await stage.toggle("eu-west", 0);
  await stage.group("eu-west").led();
  const tree = () => stage.group("eu-west").leader?.tree;
  expect(tree()?.tombstoneCount).toBe(2);
  await stage.scene.until("deletions are forgotten", () => tree()?.tombstoneCount === 0, 30_000);
  expect(tree()?.absences).toMatchObject([{ region: "apac", state: "away" }]);

  stage.cut("apac", false);
  const isBack = () => tree()?.absences[0]?.state === "back" && stage.isLevel("/many");
  await stage.scene.until("apac is back", isBack, 40_000);
  for (const { client } of stage.clients) {
    const { names } = await stage.done(client.children("/many", options));
    expect(names).toEqual(["kept", "likes", "unsent"]);
    expect((await stage.done(client.get("/many/kept", options))).text).toBe("new");
    expect(await stage.done(client.counter("/many/likes").get())).toBe(1);
  }
  const losses = await stage.done(other.journal.list({ path: "/many" }));
  expect(losses.map(({ path, region, reason }) => `${path} ${region}: ${reason}`).sort()).toEqual([
    "/many/edited apac: away for too long",
  ]);
  await stage.done(away.set("/many/kept", "newer"));
  await stage.scene.run(2_000);
  expect((await stage.done(other.get("/many/kept", options))).text).toBe("newer");
});

/** Cuts apac off, and returns a function that joins it once the others have given it up. */
async function partitioned(stage: Stage): Promise<() => Promise<void>> {
  await stage.scene.run(3_000);
  stage.cut("apac", true);
  await stage.scene.run(1_000);
  const tree = () => stage.group("eu-west").leader?.tree;
  return async () => {
    const isGivenUp = () => tree()?.absences[0]?.state === "away" && tree()?.tombstoneCount === 0;
    await stage.scene.until("apac is given up", isGivenUp, 30_000);
    // After restarting from a snapshot, a region has no history that records the deletions.
    for (const region of ["eu-west", "us-west"]) {
      const { client } = stage.client(region);
      for (let count = 0; count < 100; count += 1) {
        await stage.done(client.set(`/regions/${region}`, String(count)));
      }
      await stage.toggle(region, 0);
      await stage.toggle(region, 0);
      await stage.group(region).led();
    }
    stage.cut("apac", false);
    const isBack = () => tree()?.absences[0]?.state === "back" && stage.isLevel("/many");
    await stage.scene.until("apac is back", isBack, 40_000);
  };
}

const impatient = {
  globalVoters: 1,
  regionalVoters: 1,
  retention: { awayMs: 8_000, deletionsMax: 1_000 },
};

test("values that both sides have begun during a long absence are merged", async () => {
  const stage = new Stage(18, impatient);
  const policies = ["lww", "counter", "set"];
  await stage.start(
    policies.map((conflict) => ({
      prefix: `/many/${conflict}`,
      consistency: "eventual",
      conflict,
    })),
  );
  const join = await partitioned(stage);
  for (const region of ["apac", "eu-west"]) {
    const { client } = stage.client(region);
    for (const policy of ["lww", "counter"]) {
      await stage.done(client.counter(`/many/${policy}/likes`).add(2));
      await stage.done(client.counter(`/many/${policy}/likes`).add(3));
    }
    for (const policy of ["lww", "set"]) {
      await stage.done(client.replicatedSet(`/many/${policy}/tags`).add(region));
    }
  }
  await join();
  for (const { client } of stage.clients) {
    for (const policy of ["lww", "counter"]) {
      expect(await stage.done(client.counter(`/many/${policy}/likes`).get(options))).toBe(10);
    }
    for (const policy of ["lww", "set"]) {
      const tags = await stage.done(client.replicatedSet(`/many/${policy}/tags`).values(options));
      expect(new Set(tags)).toEqual(new Set(["apac", "eu-west"]));
    }
  }
});

test.each(["lww", "siblings"])(
  "equal indexes in two logs confuse no znodes: %s",
  async (conflict) => {
    const stage = new Stage(19, impatient);
    await stage.start([{ prefix: "/many", consistency: "eventual", conflict }]);
    const away = stage.client("apac").client;
    const other = stage.client("eu-west").client;
    // These writes arrive in few entries, so the log of eu-west gets ahead.
    await stage.done(
      Promise.all(Array.from({ length: 60 }, () => other.set("/regions/eu-west", "busy"))),
    );
    const { stat: old } = await stage.done(other.create("/many/old", "old"));
    await stage.done(other.create("/many/brief", ""));
    await stage.done(other.delete("/many/brief"));
    const join = await partitioned(stage);
    const { stat: made } = await stage.done(away.create("/many/new", "first"));
    expect(made.czxid).toBeLessThan(old.czxid);
    await stage.done(away.set("/many/new", "second"));
    for (let count = 0; count < 100; count += 1) await stage.done(away.set("/many/old", "edited"));
    expect((await stage.done(away.get("/many/old", options))).stat.mzxid).toBeGreaterThan(
      old.czxid,
    );
    await stage.done(other.delete("/many/old"));
    await join();
    for (const { client } of stage.clients) {
      expect((await stage.done(client.children("/many", options))).names).toEqual(["new"]);
    }
  },
);

test("a region that is given up twice under one leader resyncs twice", async () => {
  const stage = new Stage(20, impatient);
  await stage.start([{ prefix: "/many", consistency: "eventual" }]);
  const away = stage.client("apac").client;
  const other = stage.client("eu-west").client;
  for (const path of ["/many/first", "/many/second"]) {
    await stage.done(other.create(path, "old"));
    const join = await partitioned(stage);
    await stage.done(away.set(path, "too late"));
    await stage.scene.run(100);
    await stage.done(other.delete(path));
    await join();
    expect((await stage.done(other.children("/many", options))).names).toEqual([]);
  }
});
