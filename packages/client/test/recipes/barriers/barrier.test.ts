import { expect, test } from "vitest";
import { closed } from "../../../src/connection/request-error.ts";
import type { Visit } from "../../../src/recipes/barriers/double-barrier.ts";
import {
  below,
  breakStreams,
  clientOf,
  expireOwner,
  recipeScene,
} from "../../fakes/recipe-scene.ts";
import { codeOf, isGlobal } from "../../fakes/scene.ts";

test("a barrier makes clients wait until it is lifted", async () => {
  const scene = await recipeScene(5);
  const { fleet, clients, path } = scene;
  const barrier = clientOf(scene, 0).barrier(path);
  await fleet.runtime.until(barrier.wait()); // The barrier was never raised.
  await fleet.runtime.until(barrier.raise());
  await fleet.runtime.until(clientOf(scene, 1).barrier(path).raise());
  expect(await fleet.runtime.until(barrier.isRaised())).toBe(true);
  let through = 0;
  const waiting = clients.map(async (client) => {
    await client.barrier(path).wait();
    through += 1;
  });
  await fleet.runtime.run(30_000);
  expect(through).toBe(0);
  await fleet.runtime.until(clientOf(scene, 1).barrier(path).lift());
  await fleet.runtime.until(Promise.all(waiting));
  await fleet.runtime.until(barrier.lift());
  expect(await fleet.runtime.until(barrier.isRaised())).toBe(false);
});

test("a barrier that is lifted and raised at once lets its waiters through", async () => {
  const scene = await recipeScene(2);
  const { fleet, path } = scene;
  const [raiser, barrier] = [clientOf(scene, 0), clientOf(scene, 1).barrier(path)];
  await fleet.runtime.until(raiser.barrier(path).raise());
  await fleet.runtime.until(barrier.isRaised());
  // The first round falls between the waiter's read and its watch.
  for (const delayMs of [1, 1_000]) {
    const waiting = barrier.wait({ deadlineMs: 5_000 });
    await fleet.runtime.run(delayMs);
    await fleet.runtime.until(Promise.all([raiser.delete(path), raiser.create(path)]));
    await fleet.runtime.until(waiting);
  }
  const later = codeOf(barrier.wait({ deadlineMs: 5_000 }));
  await fleet.runtime.run(1_000);
  await fleet.runtime.until(raiser.set(path, "still up"));
  expect(await fleet.runtime.until(later)).toBe("DEADLINE");
});

test("waiting at a barrier survives lost connections and changes of leader", async () => {
  const scene = await recipeScene(2);
  const { fleet, path } = scene;
  await fleet.runtime.until(clientOf(scene, 0).barrier(path).raise());
  const waiting = clientOf(scene, 1).barrier(path).wait();
  await fleet.runtime.run(300);
  breakStreams(scene);
  await fleet.runtime.run(1_000);
  fleet.cluster("global").leader = "global-eu-central-1";
  fleet.server("global-us-east-1").kill();
  await fleet.runtime.run(3_000);
  await fleet.runtime.until(clientOf(scene, 0).barrier(path).lift());
  await expect(fleet.runtime.until(waiting)).resolves.toBeUndefined();
});

test("a barrier whose answer was lost is up all the same, and comes down", async () => {
  const scene = await recipeScene(1);
  const { fleet, path } = scene;
  const barrier = clientOf(scene, 0).barrier(path);
  await fleet.runtime.until(barrier.lift());
  const raising = barrier.raise();
  await fleet.runtime.run(2);
  breakStreams(scene);
  await fleet.runtime.until(raising);
  expect(await fleet.runtime.until(barrier.isRaised())).toBe(true);
  const lifting = barrier.lift();
  await fleet.runtime.run(2);
  breakStreams(scene);
  await fleet.runtime.until(lifting);
  expect(await fleet.runtime.until(barrier.isRaised())).toBe(false);
});

test("a wait at a barrier is over after its time, or with its signal", async () => {
  const scene = await recipeScene(1);
  const { fleet, path } = scene;
  const barrier = clientOf(scene, 0).barrier(path);
  await fleet.runtime.until(barrier.raise());
  expect(await fleet.runtime.until(codeOf(barrier.wait({ deadlineMs: 500 })))).toBe("DEADLINE");
  const given = new AbortController();
  const waiting = barrier.wait({ signal: given.signal });
  await fleet.runtime.run(100);
  given.abort(new Error("canceled"));
  await expect(fleet.runtime.until(waiting)).rejects.toThrow("canceled");
});

test.each(["/locks", "/regions/us-west"] as const)(
  "below %s a double barrier opens when all have come, and closes when all have left",
  async (prefix) => {
    const scene = await recipeScene(4, prefix);
    const { fleet, clients, path } = scene;
    for (let round = 0; round < 3; round += 1) {
      const visits: Visit[] = [];
      const entering = clients.map(async (client, n) => {
        await fleet.runtime.pause(n * 200);
        visits.push(await client.doubleBarrier(path, 4).enter());
      });
      await fleet.runtime.run(590); // Three clients have arrived, but not the fourth.
      expect(visits).toEqual([]);
      await fleet.runtime.until(Promise.all(entering));
      let left = 0;
      const leaving = visits.map(async (visit, n) => {
        await fleet.runtime.pause(n * 200);
        await visit.leave();
        left += 1;
      });
      await fleet.runtime.run(590);
      expect(left).toBe(0);
      await fleet.runtime.until(Promise.all(leaving));
      expect(below(scene, path)).toEqual([`${path}/open`]);
    }
  },
);

test("the opening of one round lets no single client of the next round in", async () => {
  const scene = await recipeScene(3);
  const { fleet, path } = scene;
  const barriers = scene.clients.map((client) => client.doubleBarrier(path, 2));
  const enter = (n: number): Promise<Visit> => barriers[n]?.enter() ?? Promise.reject(new Error());
  const round = await fleet.runtime.until(Promise.all([enter(0), enter(1)]));
  let isIn = false;
  const alone = enter(2).then((visit) => {
    isIn = true;
    return visit;
  });
  await fleet.runtime.run(1_000);
  expect(isIn).toBe(false);
  await fleet.runtime.until(Promise.all(round.map((visit) => visit.leave())));
  await fleet.runtime.run(1_000);
  expect(isIn).toBe(false);
  const visits = await fleet.runtime.until(Promise.all([alone, enter(0)]));
  await fleet.runtime.until(Promise.all(visits.map((visit) => visit.leave())));
});

test("an arrival wakes no client, and the opening wakes each once", async () => {
  const scene = await recipeScene(8);
  const { fleet, clients, path, wakeups } = scene;
  const visits: Promise<Visit>[] = [];
  for (const client of clients.slice(0, 7)) {
    visits.push(client.doubleBarrier(path, 8).enter());
    await fleet.runtime.run(100);
  }
  expect(wakeups.map(({ count }) => count)).toEqual(Array(8).fill(0));
  visits.push(clientOf(scene, 7).doubleBarrier(path, 8).enter());
  const inside = await fleet.runtime.until(Promise.all(visits));
  await fleet.runtime.run(100);
  for (const { count } of wakeups) expect(count).toBeLessThanOrEqual(1);
  for (const woken of wakeups) woken.count = 0;
  await fleet.runtime.until(Promise.all(inside.map((visit) => visit.leave())));
  const total = wakeups.reduce((sum, { count }) => sum + count, 0);
  // The first arrival waits for the others one by one, and they wait for the first.
  expect(total).toBeLessThanOrEqual(2 * 8);
});

test("a client that loses its session has left, and a waiter arrives again", async () => {
  const scene = await recipeScene(3);
  const { fleet, path } = scene;
  const enter = (n: number): Promise<Visit> => clientOf(scene, n).doubleBarrier(path, 2).enter();
  const first = enter(0);
  await fleet.runtime.run(200);
  expireOwner(scene, below(scene, path)[0] ?? "");
  let isIn = false;
  const second = enter(1).then((visit) => {
    isIn = true;
    return visit;
  });
  await fleet.runtime.run(1_000);
  expect(isIn).toBe(false);
  const [visit, other] = await fleet.runtime.until(Promise.all([second, first]));
  const leaving = visit.leave();
  await fleet.runtime.run(300);
  expireOwner(scene, other.path);
  await fleet.runtime.until(leaving);
});

test("a client that gives up entering has not arrived, even during the create", async () => {
  const scene = await recipeScene(2);
  const { fleet, path } = scene;
  await fleet.runtime.until(clientOf(scene, 0).create("/locks/warm", ""));
  for (const server of fleet.select(isGlobal)) {
    server.script = (request) => {
      if (request.create === undefined) return undefined;
      const outcome = fleet.cluster("global").apply(server.lastSession, request.sequence, request);
      return outcome.error === undefined ? "drop" : outcome;
    };
  }
  const entering = clientOf(scene, 0).doubleBarrier(path, 2).enter({ deadlineMs: 400 });
  expect(await fleet.runtime.until(codeOf(entering))).toBe("DEADLINE");
  for (const server of fleet.select(isGlobal)) server.script = undefined;
  breakStreams(scene);
  await fleet.runtime.run(1_000);
  expect(below(scene, path)).toEqual([]);
});

test("there are no barriers in eventual zones, nor for numbers without sense", async () => {
  const scene = await recipeScene(1);
  const client = clientOf(scene, 0);
  const { runtime } = scene.fleet;
  expect(await runtime.until(codeOf(client.barrier("/shared/gate").raise()))).toBe("UNSUPPORTED");
  expect(await runtime.until(codeOf(client.barrier("/shared/gate").wait()))).toBe("UNSUPPORTED");
  const double = client.doubleBarrier("/shared/gate", 2);
  expect(await runtime.until(codeOf(double.enter()))).toBe("UNSUPPORTED");
  for (const count of [0, -1, 1.5, 1_001, Number.NaN]) {
    expect(() => client.doubleBarrier(scene.path, count)).toThrow("have 1 to 1000");
  }
});

test("closing the client ends its wait at a double barrier", async () => {
  const scene = await recipeScene(1);
  const { runtime } = scene.fleet;
  const client = clientOf(scene, 0);
  const entering = codeOf(client.doubleBarrier(scene.path, 2).enter());
  await runtime.run(1_000);
  // The session outlasts the client's watches by a round trip.
  scene.fleet.latencyMs = 50;
  await runtime.until(client.close());
  expect(await runtime.until(entering)).toBe(closed().code);
});

test.each(["delete", "children"] as const)("leaving ends on time if %s hangs", async (first) => {
  const scene = await recipeScene(1);
  const { fleet, path } = scene;
  const visit = await fleet.runtime.until(clientOf(scene, 0).doubleBarrier(path, 1).enter());
  for (const server of fleet.select(isGlobal)) {
    server.script = (request) => ((request[first] ?? request.delete) ? "drop" : undefined);
  }
  const startMs = fleet.runtime.nowMs();
  expect(await fleet.runtime.until(codeOf(visit.leave({ deadlineMs: 400 })))).toBe("DEADLINE");
  expect(fleet.runtime.nowMs() - startMs).toBe(400);
  for (const server of fleet.select(isGlobal)) server.script = undefined;
  breakStreams(scene);
  await fleet.runtime.run(1_000);
  expect(below(scene, path)).not.toContain(visit.path.slice(path.length + 1));
});
