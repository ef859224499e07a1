/** A client's later calls, while its region has its provisional writes. */
import { randomOf } from "@meridian/replica/harness";
import { expect, test, vi } from "vitest";
import { EventTrace } from "../trace.ts";
import { knownAfterMs } from "./faults.ts";
import { World, worldRegions } from "./world.ts";

vi.setConfig({ testTimeout: 120_000 });

const region = "eu-central";

/** A client creates /z/a in a provisional zone. Its region is cut off `mirroredForMs` later. */
async function cutOffAfter(mirroredForMs: number, hasEdges: boolean = false) {
  const world = new World(1, randomOf(1), hasEdges, new EventTrace());
  const { tiers } = world;
  const { scene } = tiers;
  const done = <T>(work: Promise<T>): Promise<T> => scene.clock.settled(work);
  await tiers.start();
  const { client } = await done(world.connect("app", region, 120_000));
  await done(client.zones.put("/z", { consistency: "strict", degraded: "provisional" }));
  await scene.run(500);
  await done(client.create("/z/a", "old"));
  if (mirroredForMs > 0) await scene.run(mirroredForMs);
  const others = worldRegions.filter((it) => it !== region).flatMap((it) => tiers.within(it));
  scene.link(tiers.within(region), others, { cut: true });
  await scene.run(knownAfterMs + 3_000);
  const reachHome = async (): Promise<void> => {
    scene.link(["app"], tiers.within("us-east"), { cut: false });
    await scene.run(10_000);
  };
  const loseRegion = async (): Promise<void> => {
    scene.isolate(...tiers.groups.get(region)!.names);
    await scene.run(10_000);
  };
  return { scene, client, done, reachHome, loseRegion };
}

test("a region that lacks what its client has seen denies nothing about a znode", async () => {
  const { client, done } = await cutOffAfter(0);
  await expect(done(client.set("/z/a", "new"))).rejects.toThrow(/STALE.*not written/);
  await expect(done(client.delete("/z/a"))).rejects.toThrow("STALE");
  await expect(done(client.create("/z/a/b"))).rejects.toThrow("STALE");
  await expect(done(client.multi([{ kind: "set", path: "/z/a", data: "" }]))).rejects.toThrow(
    "STALE",
  );
  expect((await done(client.create("/z/b"))).receipt.provisional).toBe(true);
});

test("a region that has what its client has seen denies a missing znode", async () => {
  const { client, done } = await cutOffAfter(500);
  await expect(done(client.set("/z/b", "new"))).rejects.toThrow("NO_NODE");
  await expect(done(client.create("/z/a"))).rejects.toThrow("NODE_EXISTS");
});

test("no call overtakes the pending write of a silent region until it is forgotten", async () => {
  const { client, done, reachHome, loseRegion } = await cutOffAfter(500);
  await done(client.set("/z/a", "new"));
  await reachHome();
  await loseRegion();
  await expect(done(client.get("/z/a"))).rejects.toThrow(/GLOBAL_UNAVAILABLE.*forget/);
  await expect(done(client.create("/global/b"))).rejects.toThrow("GLOBAL_UNAVAILABLE");
  client.forget(region);
  expect((await done(client.get("/z/a"))).text).toBe("old");
});

test("the loss of a region holds no call behind writes that have settled long before", async () => {
  const { scene, client, done, loseRegion } = await cutOffAfter(500);
  await done(client.set("/z/a", "new"));
  scene.heal();
  await scene.run(20_000);
  await loseRegion();
  expect((await done(client.get("/z/a"))).text).toBe("new");
  expect((await done(client.get("/z/a", { consistency: "regional" }))).text).toBe("new");
});

test.for(["regional", "eventual"] as const)(
  "no %s read misses its client's pending write at an edge or in another region",
  async (consistency) => {
    const { client, done, reachHome, loseRegion } = await cutOffAfter(500, true);
    await done(client.set("/z/a", "new"));
    await reachHome();
    expect((await done(client.get("/z/a", { consistency }))).text).toBe("new");
    await loseRegion();
    await expect(done(client.get("/z/a", { consistency }))).rejects.toThrow("UNAVAILABLE");
  },
);
