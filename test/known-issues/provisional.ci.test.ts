/** A provisional write that the receiver of its causal token misses. */
import { randomOf } from "@meridian/replica/harness";
import { test } from "vitest";
import { knownAfterMs } from "../simulator/degraded/faults.ts";
import { World, worldRegions } from "../simulator/degraded/world.ts";
import { EventTrace } from "../simulator/trace.ts";
import { expectKnownIssue } from "./known-issue.ts";

const region = "eu-central";

/** A client creates /z/a in a provisional zone. Then its region is cut off. */
async function cutOff() {
  const world = new World(1, randomOf(1), false, new EventTrace());
  const { tiers } = world;
  const { scene } = tiers;
  const done = <T>(work: Promise<T>): Promise<T> => scene.clock.settled(work);
  await tiers.start();
  const { client } = await done(world.connect("app", region, 120_000));
  await done(client.zones.put("/z", { consistency: "strict", degraded: "provisional" }));
  await scene.run(500);
  await done(client.create("/z/a", "old"));
  await scene.run(500);
  const others = worldRegions.filter((it) => it !== region).flatMap((it) => tiers.within(it));
  scene.link(tiers.within(region), others, { cut: true });
  await scene.run(knownAfterMs + 3_000);
  const answerOf = (call: Promise<string>) =>
    done(call.catch(({ code }: { code: string }) => code));
  return { world, client, done, answerOf };
}

test("a read with the causal token of a pending write shows it, or is refused", async () => {
  const { world, client, done, answerOf } = await cutOff();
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
