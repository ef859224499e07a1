/** Provisional writes that their own client's later calls miss. */
import { randomOf } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import { knownAfterMs } from "../simulator/degraded/faults.ts";
import { World, worldRegions } from "../simulator/degraded/world.ts";
import { EventTrace } from "../simulator/trace.ts";
import { expectKnownIssue } from "./known-issue.ts";

const region = "eu-central";

/** A client creates /z/a in a provisional zone. Its region is cut off `mirroredForMs` later. */
async function cutOffAfter(mirroredForMs: number) {
  const world = new World(1, randomOf(1), false, new EventTrace());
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
  const answerOf = (call: Promise<string>) =>
    done(call.catch(({ code }: { code: string }) => code));
  return { world, tiers, scene, client, done, answerOf };
}

test("a cut-off region does not deny a znode that its client has created", async () => {
  const setAfter = async (mirroredForMs: number): Promise<string> => {
    const { client, answerOf } = await cutOffAfter(mirroredForMs);
    return await answerOf(client.set("/z/a", "new").then(() => "taken"));
  };
  expect(await setAfter(500)).toBe("taken");
  expectKnownIssue("A cut-off region denies a znode that was just created", await setAfter(0), {
    right: "STALE",
    wrong: "NO_NODE",
  });
});

test("a read with the causal token of a pending write shows it, or is refused", async () => {
  const { world, client, done, answerOf } = await cutOffAfter(500);
  await done(client.set("/z/a", "new"));
  const readIn = async (where: string): Promise<string> => {
    const { client: reader } = await done(world.connect(`reader-${where}`, where, 60_000));
    const options = { consistency: "regional", after: client.token } as const;
    return await answerOf(reader.get("/z/a", options).then(({ text }) => text));
  };
  expectKnownIssue("Other regions ignore a pending write's causal token", await readIn("us-east"), {
    right: "STALE",
    wrong: "old",
  });
});

test("a strict read does not overtake a pending write whose region is silent", async () => {
  const { tiers, scene, client, done, answerOf } = await cutOffAfter(500);
  await done(client.set("/z/a", "new"));
  const read = () => answerOf(client.get("/z/a").then(({ text }) => text));
  scene.link(["app"], tiers.within("us-east"), { cut: false });
  await scene.run(10_000);
  expect(await read()).toBe("GLOBAL_UNAVAILABLE");
  scene.isolate(...tiers.groups.get(region)!.names);
  await scene.run(10_000);
  expectKnownIssue("A call overtakes the pending writes of a silent region", await read(), {
    right: "GLOBAL_UNAVAILABLE",
    wrong: "old",
  });
});
