/** The requests that an SDK of 0.5.0 sends for a write whose answer a partition swallows. */
import { randomOf } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import { knownAfterMs } from "../simulator/degraded/faults.ts";
import { World, worldRegions } from "../simulator/degraded/world.ts";
import { EventTrace } from "../simulator/trace.ts";
import { expectKnownIssue } from "./known-issue.ts";

const region = "eu-central";

test("the copy of a write that its home has applied does not undo a later one", async () => {
  const world = new World(1, randomOf(1), false, new EventTrace());
  const { tiers } = world;
  const { scene } = tiers;
  const done = <T>(work: Promise<T>): Promise<T> => scene.clock.settled(work);
  await tiers.start();
  const { client: other } = await done(world.connect("other", "us-east", 120_000));
  await done(other.zones.put("/z", { consistency: "strict", degraded: "provisional" }));
  await scene.run(500);
  await done(other.create("/z/a", "old"));
  await scene.run(500);
  tiers.join("app", region);
  const send = async (cluster: string, provisional: boolean): Promise<void> => {
    const channel = scene.network.openChannel("app", tiers.group(cluster).names[0]!);
    const set = { path: "/z/a", data: Buffer.from("first"), version: -1 };
    const { response } = await done(channel.execute({ set, provisional }, { deadlineMs: 5_000 }));
    expect(response?.error).toBeUndefined();
    channel.close();
  };
  const others = worldRegions.filter((it) => it !== region).flatMap((it) => tiers.within(it));

  await send("global", false);
  scene.link(tiers.within(region), others, { cut: true });
  await done(other.set("/z/a", "later"));
  await scene.run(knownAfterMs + 3_000);
  // Nothing in this request tells it from a new write.
  await send(region, true);
  scene.link(tiers.within(region), others, { cut: false });
  await scene.run(15_000);

  const { text } = await done(other.get("/z/a"));
  const journal = await done(other.journal.list());
  expect([text, ...journal.map(({ data }) => Buffer.from(data).toString())]).toContain("later");
  expectKnownIssue("An SDK of 0.5.0 or earlier can apply a write twice", text, {
    right: "later",
    wrong: "first",
  });
});
