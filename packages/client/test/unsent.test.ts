import { expect, test } from "vitest";
import type { Meridian } from "../src/client.ts";
import type { OperationOptions } from "../src/index.ts";
import { everyCall } from "./fakes/every-call.ts";
import { FakeFleet } from "./fakes/fake-fleet.ts";
import { below, clientOf, recipeScene } from "./fakes/recipe-scene.ts";
import { codeOf, isGlobal } from "./fakes/scene.ts";

test.each(["deadline", "signal"])(
  "no call that could reach no node ends as UNKNOWN by its %s",
  async (limit) => {
    const fleet = new FakeFleet();
    const { runtime } = fleet;
    const calls = await everyCall(fleet, await fleet.client());
    for (const server of fleet.select(isGlobal)) server.kill();
    await runtime.run(100);
    const stop = new AbortController();
    runtime.after(3_000, () => stop.abort(new Error("enough")));
    const options = limit === "signal" ? { signal: stop.signal } : { deadlineMs: 3_000 };
    const unknown: string[] = [];
    for (const [name, call] of Object.entries(calls)) {
      const calling = async (): Promise<unknown> => await call(options);
      void codeOf(calling()).then((code) => code === "UNKNOWN" && unknown.push(name));
    }
    await runtime.run(40_000);
    expect(unknown).toEqual([]);
  },
);

test("an offer that is withdrawn from a batch is never added, and the others are", async () => {
  const scene = await recipeScene(1);
  const { fleet, path } = scene;
  const { runtime } = fleet;
  const queue = clientOf(scene, 0).queue(path);
  for (const server of fleet.select(isGlobal)) server.kill();
  const offers = [100, 2_000, 60_000, 1_000, 60_000].map((deadlineMs, at) => {
    return queue.offer(`${at}`, { deadlineMs }).then(() => "added", String);
  });
  await runtime.run(3_000);
  for (const server of fleet.select(isGlobal)) server.isDown = false;
  const late = expect.stringMatching(/\[DEADLINE\].*timed out after/) as string;
  expect(await runtime.until(Promise.all(offers))).toEqual([late, late, "added", late, "added"]);
  const { nodes } = fleet.cluster("global");
  const texts = below(scene, `${path}/items`).map((it) =>
    Buffer.from(nodes.get(it)?.data ?? "").toString(),
  );
  expect(texts).toEqual(["2", "4"]);
});

test("an offer that leaves a sent batch is UNKNOWN at once, and the others succeed", async () => {
  const scene = await recipeScene(1);
  const { fleet, path } = scene;
  const { runtime } = fleet;
  const queue = clientOf(scene, 0).queue(path);
  await runtime.until(queue.offer("warm"));
  fleet.latencyMs = 100;
  const offers = [1_000, 250, 1_000].map((deadlineMs) => codeOf(queue.offer("", { deadlineMs })));
  expect(await runtime.until(offers[1] ?? Promise.resolve(""), 250)).toBe("UNKNOWN");
  expect(await runtime.until(Promise.all(offers))).toEqual(["none", "UNKNOWN", "none"]);
  expect(below(scene, `${path}/items`)).toHaveLength(4);
});

test.each<[string, (client: Meridian, options: OperationOptions) => Promise<unknown>]>([
  ["a delayed offer", (client, options) => client.delayQueue("/locks/q").offer("", options)],
  ["a new entity", (client, options) => client.homes("/locks/h").create("a", options)],
  [
    "a large deletion",
    (client, options) => client.delete("/locks", { ...options, recursive: true }),
  ],
])("%s is not UNKNOWN if only a preparing write was sent", async (_, call) => {
  const scene = await recipeScene(1);
  const { fleet } = scene;
  for (let n = 0; n < 200; n += 1) fleet.cluster("global").seed(`/locks/${n}`);
  for (const server of fleet.servers.values()) {
    server.script = ({ sequence }) => (sequence > 0 ? "drop" : undefined);
  }
  const calling = call(clientOf(scene, 0), { deadlineMs: 3_000 });
  expect(await fleet.runtime.until(codeOf(calling))).toBe("DEADLINE");
});
