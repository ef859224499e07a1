/** What was held is lost, and says so. Whatever is asked afterwards works. */
import { expect, test } from "vitest";
import type { Meridian } from "../../src/client.ts";
import type { Held } from "../../src/recipes/locks/held.ts";
import { below, clientOf, recipeScene, type RecipeScene } from "../fakes/recipe-scene.ts";
import { codeOf, isGlobal } from "../fakes/scene.ts";

const holds: Readonly<Record<string, (client: Meridian, path: string) => Promise<Held>>> = {
  lock: (client, path) => client.lock(path).acquire(),
  "write lock": (client, path) => client.readWriteLock(path).write(),
  permit: (client, path) => client.semaphore(path, 1).acquire(),
  leadership: (client, path) => client.election(path).elect(),
};

/** Silences the cluster for longer than a session lasts. */
async function outage({ fleet }: RecipeScene): Promise<void> {
  for (const server of fleet.select(isGlobal)) server.isSilent = true;
  await fleet.runtime.run(60_000);
  const cluster = fleet.cluster("global");
  for (const session of cluster.sessions.keys().toArray()) cluster.expire(session);
  for (const server of fleet.select(isGlobal)) server.isSilent = false;
  await fleet.runtime.run(10_000);
}

function writeOf(scene: RecipeScene): Promise<string | undefined> {
  const write = clientOf(scene, 0).set("/locks", "");
  return scene.fleet.runtime.until(codeOf(write));
}

test.for(Object.entries(holds))("a released %s blocks no later write", async ([, hold]) => {
  const scene = await recipeScene(1);
  const { runtime } = scene.fleet;
  const worked = await writeOf(scene);
  await runtime.until((await runtime.until(hold(clientOf(scene, 0), scene.path))).release());
  await outage(scene);
  expect(await writeOf(scene)).toBe(worked);
});

test.for(Object.entries(holds))(
  "a lost %s blocks plain writes until it is released, but no new one",
  async ([, hold]) => {
    const scene = await recipeScene(1);
    const { runtime } = scene.fleet;
    const worked = await writeOf(scene);
    const former = await runtime.until(hold(clientOf(scene, 0), scene.path));
    await outage(scene);
    expect([former.lost.aborted, await writeOf(scene)]).toEqual([true, "SESSION_EXPIRED"]);
    const present = await runtime.until(hold(clientOf(scene, 0), scene.path));
    await runtime.until(present.release());
    expect(await writeOf(scene)).toBe("SESSION_EXPIRED");
    await runtime.until(former.release());
    expect(await writeOf(scene)).toBe(worked);
  },
);

test.for(Object.entries(holds))(
  "a waiter for a %s waits on through an outage",
  async ([, hold]) => {
    const scene = await recipeScene(2);
    const { runtime } = scene.fleet;
    const worked = await writeOf(scene);
    await runtime.until(hold(clientOf(scene, 1), scene.path));
    const waiting = hold(clientOf(scene, 0), scene.path);
    await runtime.run(1_000);
    await outage(scene);
    expect((await runtime.until(waiting)).isHeld).toBe(true);
    expect(await writeOf(scene)).toBe(worked);
  },
);

test.for(Object.entries(holds))("a waiter for a %s outlives a deleted path", async ([, hold]) => {
  const scene = await recipeScene(3);
  const { runtime } = scene.fleet;
  const former = await runtime.until(hold(clientOf(scene, 1), scene.path));
  const waiting = hold(clientOf(scene, 0), scene.path);
  await runtime.run(2_000);
  const paths = [...below(scene, scene.path).toSorted().toReversed(), scene.path];
  await runtime.until(clientOf(scene, 2).multi(paths.map((path) => ({ kind: "delete", path }))));
  expect([(await runtime.until(waiting)).isHeld, former.lost.aborted]).toEqual([true, true]);
});

test("an unsent write that came before a release is not made after the lock is lost", async () => {
  const scene = await recipeScene(1);
  const { fleet, path } = scene;
  const client = clientOf(scene, 0);
  const held = await fleet.runtime.until(client.lock(path).acquire());
  for (const server of fleet.select(isGlobal)) server.kill();
  await fleet.runtime.run(1_000);
  const write = codeOf(client.create("/locks/late", "", { deadlineMs: 600_000 }));
  void held.release();
  expect(await fleet.runtime.until(write)).toBe("SESSION_EXPIRED");
});

test("a producer that is closed without a session leaves no record", async () => {
  const scene = await recipeScene(2);
  const { fleet, path } = scene;
  const [producer, other] = [clientOf(scene, 0), clientOf(scene, 1)];
  await fleet.runtime.until(producer.queue(path).offer("job"));
  for (const server of fleet.select(isGlobal)) server.isSilent = true;
  await fleet.runtime.run(60_000);
  for (const server of fleet.select(isGlobal)) server.isSilent = false;
  await fleet.runtime.run(30_000);
  await fleet.runtime.until(producer.close());
  const records = other.children(`${path}/writers`, { consistency: "strict" });
  expect((await fleet.runtime.until(records)).names).toEqual([]);
});
