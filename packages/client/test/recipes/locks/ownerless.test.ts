/** The fake servers list all children, as those of earlier releases do. */
import { expect, test } from "vitest";
import { clientOf, recipeScene } from "../../fakes/recipe-scene.ts";
import { codeOf } from "../../fakes/scene.ts";

/** A client that has taken and released a lock below the scene's path. */
async function afterLock(inner: string) {
  const scene = await recipeScene(1);
  const [client, { path }, { runtime }] = [clientOf(scene, 0), scene, scene.fleet];
  const held = await runtime.until(client.lock(`${path}/${inner}`).acquire());
  await runtime.until(held.release());
  return { client, path, runtime };
}

test.each(["run-1700000000", "bill-0000000000"])(
  "a released lock %s is no holder",
  async (name) => {
    const { client, path, runtime } = await afterLock(name);
    expect(await runtime.until(client.election(path).leader())).toBeUndefined();
    expect(await runtime.until(client.lock(path).holders())).toEqual([]);
    const reading = await runtime.until(client.readWriteLock(path).read({ deadlineMs: 1_000 }));
    await runtime.until(reading.release());
    expect((await runtime.until(client.lock(path).tryAcquire()))?.isHeld).toBe(true);
  },
);

test("a released lock has not arrived at a double barrier, and need not leave it", async () => {
  const { client, path, runtime } = await afterLock("bill-0000000000");
  const enter = () => client.doubleBarrier(path, 2).enter({ deadlineMs: 1_000 });
  expect(await runtime.until(codeOf(enter()))).toBe("DEADLINE");
  const visits = await runtime.until(Promise.all([enter(), enter()]));
  await runtime.until(Promise.all(visits.map((visit) => visit.leave({ deadlineMs: 1_000 }))));
});

test.each(["queue/bill-0000000000", "slots/7"])(
  "a released lock %s has no permit",
  async (name) => {
    const { client, path, runtime } = await afterLock(name);
    const pool = client.semaphore(path, 1);
    expect(await runtime.until(Promise.all([pool.holders(), pool.waiters()]))).toEqual([[], []]);
    expect((await runtime.until(pool.tryAcquire()))?.slot).toBe(0);
  },
);
