import { MeridianError } from "@meridian/client";
import { codeOf, SessionClient } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";

const [home, next, third] = ["us-west", "eu-west", "apac"];
const patient = { deadlineMs: 40_000 };

async function stageWith(seed: number, rules: object = { acks: 1 }): Promise<Stage> {
  const stage = new Stage(seed, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([{ prefix: "/carts", consistency: "regional", home, ...rules }]);
  await stage.done(stage.client(home).client.create("/carts/control"));
  await stage.scene.run(1_000);
  return stage;
}

/** Cuts or mends the links between one cluster and some others. Clients keep their links. */
function cut(stage: Stage, one: string, others: readonly string[], isCut = true): void {
  const names = others.flatMap((other) => stage.group(other).names);
  stage.scene.link(stage.group(one).names, names, { cut: isCut });
}

/** Resolves to "done", or to the error's message. */
function fateOf(work: Promise<unknown>): Promise<string> {
  return work.then(
    () => "done",
    (error: unknown) => (error instanceof MeridianError ? error.message : String(error)),
  );
}

function has(stage: Stage, region: string, path: string): boolean {
  return stage.group(region).leader?.tree.stat(path) !== undefined;
}

test.each([
  ["everything", ["global", next, third]],
  ["the new home only", [next]],
])("a write that waits at a lost home fails when its link to %s returns", async (_, mended) => {
  const stage = await stageWith(1);
  stage.cut(home, true);
  await stage.done(stage.client(next).client.zones.moveLost("/carts", next));
  const write = fateOf(stage.client(home).client.create("/carts/a", "", { deadlineMs: 10_000 }));
  await stage.scene.run(1_000);
  cut(stage, home, mended, false);
  expect(await stage.done(write)).toMatch(/UNKNOWN/);
  expect(has(stage, next, "/carts/a")).toBe(false);
});

test("a third region that has not heard of the switch acknowledges nothing", async () => {
  const stage = await stageWith(2);
  stage.cut(home, true);
  const table = stage.group("global").leader?.tree;
  const taking = stage.client(next).client.zones.moveLost("/carts", next);
  stage.scene.link(stage.group(third).names, stage.group("global").names, { delayMs: 100 });
  await stage.scene.until("it switches", () => table?.ownership("/carts").cluster === next, 30_000);
  cut(stage, third, ["global"]);
  cut(stage, third, [home], false);
  await stage.done(taking);
  const write = stage.client(home).client.create("/carts/a", "", { deadlineMs: 10_000 });
  expect(await stage.done(fateOf(write))).toMatch(/UNKNOWN/);
  expect([has(stage, third, "/carts/a"), has(stage, next, "/carts/a")]).toEqual([true, false]);
});

test("a takeover keeps what the home gets acknowledged while the copies are compared", async () => {
  const stage = await stageWith(3);
  const { client } = stage.client(home);
  // Only the third region hears the home. The table reaches it faster than the home's writes end.
  cut(stage, home, ["global", next]);
  stage.scene.link(stage.group(third).names, stage.group("global").names, { delayMs: 200 });
  const acknowledged: string[] = [];
  const taking = stage.client(next).client.zones.moveLost("/carts");
  for (let number = 0; number < 100; number += 1) {
    const path = `/carts/${number}`;
    void fateOf(client.create(path, "", { deadlineMs: 2_000 })).then((fate) => {
      if (fate === "done") acknowledged.push(path);
    });
    await stage.scene.run(60);
  }
  const { to } = await stage.done(taking);
  await stage.mend();
  await stage.scene.run(5_000);
  expect(to).toBe(third);
  expect(acknowledged.length).toBeGreaterThan(10);
  expect(acknowledged.length).toBeLessThan(100);
  expect(acknowledged.filter((path) => !has(stage, third, path))).toEqual([]);
});

test("a takeover is refused while silent regions alone may have acknowledged writes", async () => {
  const stage = await stageWith(4);
  const { zones } = stage.client(next).client;
  for (const region of [home, third]) cut(stage, region, ["global", next]);
  await stage.done(stage.client(home).client.create("/carts/a"));
  const refusal = await stage.done(fateOf(zones.moveLost("/carts", next, patient)));
  expect(refusal).toMatch(/REGION_UNAVAILABLE.*only in apac.*--acks async/);
  expect(await stage.done(zones.show("/carts"))).not.toHaveProperty("moving");
  await stage.done(zones.put("/carts", { acks: "async" }));
  expect(await stage.done(zones.moveLost("/carts", next, patient))).toMatchObject({ to: next });
});

test("raising acks does not let a takeover pass by the one region that has a write", async () => {
  const stage = await stageWith(5);
  const { zones } = stage.client(next).client;
  cut(stage, home, [next]);
  await stage.done(stage.client(home).client.create("/carts/a"));
  for (const region of [home, third]) cut(stage, region, ["global", next]);
  await stage.done(zones.put("/carts", { acks: 2 }));
  const refusal = await stage.done(fateOf(zones.moveLost("/carts", next, patient)));
  expect([refusal, has(stage, next, "/carts/a")]).toEqual([
    expect.stringMatching(/REGION_UNAVAILABLE.*only in apac/),
    false,
  ]);
});

test("a retry of a lost write is not answered as a success from the cache", async () => {
  const stage = await stageWith(6);
  const writer = await stage.connect(home, "writer");
  await stage.done(writer.client.set("/carts", ""));
  // The SDK gives up once it hears of the takeover. This client waits for the home's answer.
  const [bare, [node = ""]] = [
    new SessionClient(stage.scene, "bare", 77, 60_000),
    stage.group(home).names,
  ];
  await bare.open(node);
  cut(stage, home, ["global", next, third]);
  const write = fateOf(writer.client.create("/carts/a", "", patient));
  const retried = bare.create("/carts/b");
  await stage.done(stage.client(next).client.zones.moveLost("/carts", next));
  // The home restarts, and learns of the takeover before the client is back.
  stage.scene.link([writer.name], stage.group(home).names, { cut: true });
  bare.hangUp();
  await stage.toggle(home, 0);
  cut(stage, home, ["global"], false);
  await stage.toggle(home, 0);
  await stage.scene.until("the home knows", () => {
    return stage.group(home).leader?.tree.ownership("/carts").cluster === next;
  });
  stage.scene.heal();
  expect(await stage.done(write)).toMatch(/UNKNOWN.*eu-west has taken over/);
  await bare.open(node);
  await stage.scene.answered(retried);
  expect(codeOf(retried)).toBe("UNKNOWN");
  expect(retried.response?.error?.message).toMatch(/eu-west has taken over/);
  expect(has(stage, next, "/carts/a")).toBe(false);
});

test("a region that does not know a zone's home yet acknowledges nothing there", async () => {
  const stage = await stageWith(7);
  const { client } = stage.client(next);
  cut(stage, third, ["global"]);
  await stage.done(client.zones.move("/carts", next));
  cut(stage, next, [home]);
  const write = client.create("/carts/a", "", { deadlineMs: 8_000 });
  expect(await stage.done(fateOf(write))).toMatch(/UNKNOWN/);
  expect(has(stage, third, "/carts/a")).toBe(false);
});

test.each([1, 2])("with acks %d, writes succeed through a planned move", async (acks) => {
  const stage = await stageWith(8, { acks });
  const { client } = stage.client(home);
  for (const region of [next, third]) {
    stage.scene.link(stage.group(home).names, stage.group(region).names, { delayMs: 40 });
  }
  const moving = client.zones.move("/carts", next);
  const writes: Promise<string>[] = [];
  for (let number = 0; number < 50; number += 1) {
    writes.push(fateOf(client.create(`/carts/${number}`)));
    await stage.scene.run(10);
  }
  await stage.done(moving);
  expect(new Set(await stage.done(Promise.all(writes)))).toEqual(new Set(["done"]));
});

test("a holder that was cut off with its home loses its locks when the link returns", async () => {
  const stage = await stageWith(9, {});
  const { client } = stage.client(home);
  const expired: string[] = [];
  client.onSession(({ cluster, state }) => state === "expired" && expired.push(cluster));
  const bystander = (await stage.connect(home, "bystander")).client;
  const other = await stage.done(bystander.lock("/regions/us-west/lock").acquire());
  const mirrored = await stage.done(client.lock("/carts/lock").acquire());
  await stage.scene.run(1_000);
  stage.cut(home, true);
  const unheard = await stage.done(client.lock("/carts/late").acquire());
  const taker = stage.client(next).client;
  await stage.done(taker.zones.moveLost("/carts", next));
  const second = await stage.done(taker.lock("/carts/lock").acquire());
  expect(second.fencingToken).toBeGreaterThan(unheard.fencingToken);
  // The client hears of it from its home, and cannot reach the new one.
  cut(stage, home, ["global"], false);
  await stage.scene.until("the home knows", () => {
    return stage.group(home).leader?.tree.ownership("/carts").cluster === next;
  });
  await stage.scene.run(1_000);
  expect([mirrored, unheard].map(({ isHeld, lost }) => [isHeld, lost.aborted])).toEqual([
    [false, true],
    [false, true],
  ]);
  expect(expired).toContain(home);
  expect([second.isHeld, other.isHeld]).toEqual([true, true]);
});

test("a holder whose session is also known at the new home loses its lock", async () => {
  const stage = await stageWith(10, {});
  const { client } = stage.client(home);
  await stage.done(client.lock("/regions/us-west/lock").acquire());
  await stage.done(client.zones.move("/regions/us-west", next));
  cut(stage, home, ["global", next, third]);
  const unheard = await stage.done(client.lock("/carts/lock").acquire());
  await stage.done(stage.client(next).client.zones.moveLost("/carts", next));
  await stage.scene.until("the holder knows", () => unheard.lost.aborted, 3_000);
  expect(unheard.isHeld).toBe(false);
});

test("no recipe reports a change as done that no other region keeps", async () => {
  const stage = await stageWith(11, { acks: 1, acksShort: "fail" });
  const { client } = await stage.connect(home, "recipes");
  const options = { deadlineMs: 8_000 };
  await stage.done(client.queue("/carts/jobs").offer("job"));
  const item = await stage.done(client.queue("/carts/jobs").take());
  await stage.done(client.barrier("/carts/up").raise());
  const idempotent = {
    raise: () => client.barrier("/carts/down").raise(options),
    lift: () => client.barrier("/carts/up").lift(options),
    add: () => client.replicatedSet("/carts/set").add("a", options),
    put: () => client.replicatedMap("/carts/map").set("k", 1, options),
  };
  const changes = {
    ...idempotent,
    ack: () => item.ack(),
    offer: () => client.queue("/carts/queue").offer("a", options),
    count: () => client.counter("/carts/count").add(1, options),
  };
  const doneOf = async (all: Record<string, () => Promise<unknown>>) => {
    const fates = await stage.done(Promise.all(Object.values(all).map((run) => fateOf(run()))));
    return Object.keys(all).filter((_, at) => fates[at] === "done");
  };
  cut(stage, home, ["global", next, third]);
  await stage.scene.run(5_000);
  expect(await doneOf(changes)).toEqual([]);
  // The home has applied them, so that a second call finds nothing left to change.
  expect(await doneOf(idempotent)).toEqual([]);
  cut(stage, home, ["global", next, third], false);
  await stage.scene.run(5_000);
  expect(await doneOf(idempotent)).toEqual(Object.keys(idempotent));
});
