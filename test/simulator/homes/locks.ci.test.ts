import { expect, test } from "vitest";
import { Stage, writerRegions } from "../writers/stage.ts";

const lockPath = "/carts/lock";

async function stageWith(seed: number): Promise<Stage> {
  const stage = new Stage(seed, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([{ prefix: "/carts", consistency: "regional", home: "us-west" }]);
  return stage;
}

test("a lock and its queue move with their zone, as often as it moves", async () => {
  const stage = await stageWith(1);
  const [holder, waiter] = [stage.client("us-west").client, stage.client("apac").client];
  const ended: string[] = [];
  for (const client of [holder, waiter]) {
    client.onSession(({ cluster, state }) => state === "expired" && ended.push(cluster));
  }
  const first = await stage.done(holder.lock(lockPath).acquire());
  const waiting = waiter.lock(lockPath).acquire();
  await stage.scene.run(3_000);
  let token = first.fencingToken;
  for (const to of ["eu-west", "apac", "us-west"]) {
    const { ephemerals } = await stage.done(holder.zones.move("/carts", to));
    // Wait longer than the sessions can survive without a heartbeat.
    await stage.scene.run(8_000);
    expect([to, ephemerals, first.isHeld, first.lost.aborted]).toEqual([to, 2, true, false]);
    const [seen] = await stage.done(waiter.lock(lockPath).holders());
    expect(seen?.fencingToken).toBe(first.fencingToken);
  }
  await stage.done(first.release());
  const second = await stage.done(waiting);
  expect(second.fencingToken).toBeGreaterThan(token);
  token = second.fencingToken;
  await stage.done(second.release());
  const third = await stage.done(holder.lock(lockPath).acquire());
  expect(third.fencingToken).toBeGreaterThan(token);
  expect(ended).toEqual([]);
});

test("the lock of a client that dies during the move becomes free", async () => {
  const stage = await stageWith(2);
  const { client: operator } = stage.client("apac");
  const dying = await stage.connect("us-west", "dying");
  const first = await stage.done(dying.client.lock(lockPath).acquire());
  const onStep = (step: string): void => {
    if (step === "drained") stage.scene.isolate(dying.name);
  };
  await stage.done(operator.zones.move("/carts", "eu-west", { onStep }));
  const next = operator.lock(lockPath).acquire({ deadlineMs: 30_000 });
  const second = await stage.done(next.then((held) => ({ held, wasHeld: first.isHeld })));
  expect(second.wasHeld).toBe(false);
  expect(second.held.fencingToken).toBeGreaterThan(first.fencingToken);
  expect(first.lost.aborted).toBe(true);
});

test("a client that is cut off with the old home loses the lock before others get it", async () => {
  const stage = await stageWith(3);
  const { client: operator } = stage.client("apac");
  const { client } = stage.client("us-west");
  const first = await stage.done(client.lock(lockPath).acquire());
  const onStep = (step: string): void => {
    if (step === "drained") stage.cut("us-west", true);
  };
  await stage.done(operator.zones.move("/carts", "eu-west", { onStep }));
  expect(first.isHeld).toBe(true);
  const next = operator.lock(lockPath).acquire({ deadlineMs: 30_000 });
  expect(await stage.done(next.then(() => first.isHeld))).toBe(false);
});

test("a move that fails, or is taken back, leaves locks as they are", async () => {
  const stage = await stageWith(4);
  const { client } = stage.client("us-west");
  const first = await stage.done(client.lock(lockPath).acquire());
  stage.cut("eu-west", true);
  const failing = stage.client("apac").client.zones.move("/carts", "eu-west");
  expect(await stage.done(failing.then(String, String))).toMatch(/REGION_UNAVAILABLE/);
  await stage.scene.run(10_000);
  expect([first.isHeld, first.lost.aborted]).toEqual([true, false]);
  stage.cut("eu-west", false);
  await stage.done(first.release());
});

test("fencing tokens grow when a zone that had moved ends, or gets one inside", async () => {
  const stage = await stageWith(5);
  const { client } = stage.client("us-west");
  const { zones } = client;
  // Make the first home's log longer than the second's.
  const writes = Array.from({ length: 500 }, (_, place) => client.create(`/carts/${place}`));
  await stage.done(Promise.all(writes));
  await stage.done(zones.put("/shop", { consistency: "regional", home: "eu-west" }));
  await stage.done(zones.put("/shop/in", { consistency: "regional", home: "us-west" }));
  const tokens: number[] = [];
  const take = async (): Promise<void> => {
    const held = await stage.done(client.lock("/shop/in/deep/lock").acquire());
    tokens.push(held.fencingToken);
    await stage.done(held.release());
  };
  await take();
  await stage.done(zones.move("/shop/in", "eu-west"));
  expect((await stage.done(zones.show("/shop/in")))?.moved?.fence).toBeGreaterThan(100);
  await take();
  const kept = await stage.done(client.lock("/shop/in/kept").acquire());
  await stage.done(zones.remove("/shop/in"));
  await take();
  const [seen] = await stage.done(client.lock("/shop/in/kept").holders());
  expect(seen?.fencingToken).toBe(kept.fencingToken);
  await stage.done(zones.put("/shop/in/deep", { consistency: "regional", home: "eu-west" }));
  await take();
  expect(tokens).toEqual([...new Set(tokens)].toSorted((a, b) => a - b));
});

test("mirrors have the tokens of locks after a move out of a template and back", async () => {
  const stage = await stageWith(8);
  const { client } = stage.client("us-west");
  const zone = "/regions/us-west";
  for (const [at, to] of ["eu-west", "us-west", "apac"].entries()) {
    await stage.done(client.lock(`${zone}/lock${at}`).acquire());
    await stage.done(stage.client("apac").client.lock(`/regions/apac/lock${at}`).acquire());
    await stage.done(client.zones.move(zone, to));
    await stage.scene.run(2_000);
    for (const path of [zone, "/regions/apac"]) {
      const digests = writerRegions.map(
        (it) => stage.group(it).leader?.tree.zoneDigest(path).digest,
      );
      expect([to, path, new Set(digests).size]).toEqual([to, path, 1]);
    }
  }
});

test("idle holders keep their locks, whenever they took them", async () => {
  const stage = await stageWith(6);
  const held = [];
  for (let at = 0; at < 30; at += 1) {
    const { client, name } = await stage.connect(writerRegions[at % 3] ?? "", `holder${at}`);
    stage.scene.link([name], stage.group("eu-west").names, { delayMs: 100 });
    held.push(await stage.done(client.lock(`${lockPath}${at}`).acquire()));
    await stage.scene.run(200);
  }
  const { zones } = stage.client("apac").client;
  // The session's copy at an earlier home may be new, about to expire, or gone.
  for (let move = 0; move < 16; move += 1) {
    await stage.done(zones.move("/carts", move % 2 === 0 ? "eu-west" : "us-west"));
    await stage.scene.run(move * 600);
    expect([move, held.filter(({ lost }) => lost.aborted).length]).toEqual([move, 0]);
  }
  expect(held.every(({ isHeld }) => isHeld)).toBe(true);
});

test("a holder that hears of a move and cannot learn the new home gives up in time", async () => {
  const stage = await stageWith(7);
  const { client: operator } = stage.client("apac");
  const holder = await stage.connect("us-west", "holder");
  const first = await stage.done(holder.client.lock(lockPath).acquire());
  holder.withholdsTopology = true;
  await stage.done(operator.zones.move("/carts", "eu-west"));
  const { leader } = stage.group("eu-west");
  await stage.scene.until("the lock is free", () => leader?.tree.countBelow(lockPath) !== 1);
  expect(first.isHeld).toBe(false);
});

test("a reader waits for a plain lock, and for a leader that has changed its data", async () => {
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1 });
  await stage.start();
  const { client } = stage.client("apac");
  const shared = stage.client("eu-west").client.readWriteLock("/global/l");
  for (const take of [
    () => client.lock(shared.path).acquire(),
    () => client.election(shared.path).elect(),
  ]) {
    const held = await stage.done<{ path: string }>(take());
    await stage.done(client.set(held.path, "changed"));
    expect(await stage.done(shared.tryRead())).toBeUndefined();
    const reading = shared.read();
    await stage.scene.run(500);
    expect(await stage.done(shared.holders())).toMatchObject([{ path: held.path }]);
    await stage.done(client.delete(held.path));
    await stage.done((await stage.done(reading)).release());
  }
});
