import { type IRequest, MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import { type ZonedWrite, ZoneQueues } from "../../src/routing/zone-queues.ts";
import { refused } from "../fakes/fake-cluster.ts";
import { FakeFleet } from "../fakes/fake-fleet.ts";
import { codeOf } from "../fakes/scene.ts";

const directory = "/regions/us-west/n";

/** Makes the zone's home reject writes for `forMs`, then accept only `perSecond` each second. */
function sealed(fleet: FakeFleet, forMs: number, perSecond: number): void {
  const { runtime } = fleet;
  const untilMs = runtime.nowMs() + forMs;
  let [waiting, sinceMs] = [0, untilMs];
  fleet.server("us-west-1").script = (request: IRequest) => {
    if (request.sequence === 0) return undefined;
    const nowMs = runtime.nowMs();
    if (nowMs < untilMs) return refused("MOVED", { retryAfterMs: 50 });
    waiting = Math.max(0, waiting - ((nowMs - sinceMs) * perSecond) / 1_000);
    sinceMs = nowMs;
    if (waiting >= 50) return refused("OVERLOADED", { retryAfterMs: 100 });
    waiting += 1;
    return undefined;
  };
}

test("writes to a zone that moves wait until its home has caught up, in their order", async () => {
  const fleet = new FakeFleet();
  fleet.cluster("us-west").seed(directory);
  const client = await fleet.client();
  await fleet.runtime.until(client.create(`${directory}/first`));
  sealed(fleet, 3_000, 700);
  const done: number[] = [];
  const writes: Promise<unknown>[] = [];
  for (let number = 0; number < 4_000; number += 1) {
    writes.push(client.create(`${directory}/${number}`).then(() => done.push(number)));
    await fleet.runtime.run(2);
  }
  await fleet.runtime.until(Promise.all(writes));
  expect(done).toEqual(writes.map((_, number) => number));
  expect(fleet.cluster("us-west").overtaken).toBe(0);
});

test("no more writes wait for a zone that moves than a client may have open", async () => {
  const fleet = new FakeFleet();
  fleet.cluster("us-west").seed(directory);
  const client = await fleet.client({ limits: { outstandingMax: 100 } });
  await fleet.runtime.until(client.create(`${directory}/first`));
  sealed(fleet, 3_000, 10_000);
  const waiting = [codeOf(client.create(`${directory}/second`))];
  await fleet.runtime.run(20);
  for (let number = 0; number < 150; number += 1) {
    waiting.push(codeOf(client.create(`${directory}/${number}`)));
  }
  const codes = await fleet.runtime.until(Promise.all(waiting));
  expect(codes.filter((code) => code === "none")).toHaveLength(100);
  expect(codes.filter((code) => code === "OVERLOADED")).toHaveLength(51);
});

test("a waiting write is refused when its zone closes to the client's region", async () => {
  const fleet = new FakeFleet();
  fleet.cluster("us-west").seed(directory);
  const client = await fleet.client();
  await fleet.runtime.until(client.create(`${directory}/first`));
  sealed(fleet, 60_000, 1);
  const closed = { home: "apac", residency: ["apac"], outside: "refused" };
  fleet.addedZones.push({ prefix: directory, consistency: "regional", ...closed });
  const held = codeOf(client.create(`${directory}/held`));
  // Writes to other zones check this zone's queue, even after the client learns of the change.
  const others: Promise<string>[] = [];
  for (let turn = 0; turn < 1_500; turn += 1) {
    others.push(codeOf(client.set("/global", "")));
    await fleet.runtime.run(1);
  }
  expect(await fleet.runtime.until(held)).toBe("RESIDENCY_DENIED");
  expect(await fleet.runtime.until(Promise.all(others))).not.toContain("RESIDENCY_DENIED");
});

/** Lines of the zone `/z`, whose attempts are recorded and stay unanswered. */
function recordingLines() {
  const { runtime } = new FakeFleet();
  const attempted: number[] = [];
  const queues = new ZoneQueues<ZonedWrite>({
    runtime,
    limits: { outstandingMax: 100, outstandingBytesMax: 100 },
    prefixOf: () => "/z",
    refreshTopology: () => {},
    attempt: ({ order }) => void attempted.push(order),
  });
  const ends = {
    deadlineAtMs: runtime.nowMs() + 60_000,
    signal: undefined,
    giveUp() {},
    reject() {},
  };
  const write = (order: number): ZonedWrite => ({ order, path: "/z/a", bytes: 1, ...ends });
  return { runtime, attempted, queues, write };
}

test("a write waits for earlier ones, however late the old home answers", async () => {
  const { runtime, attempted, queues, write } = recordingLines();
  expect(queues.take(write(1), "/z", "a")).toBe(false);
  queues.sent(write(1));
  expect(queues.take(write(2), "/z", "b")).toBe(true);
  await runtime.run(5_000);
  queues.answered(write(1));
  queues.hold(write(1), new MeridianError("MOVED", "moved"), "b");
  await runtime.run(100);
  expect(attempted).toEqual([1]);
});

test("the first write to a new home goes alone, since that home may yet refuse it", async () => {
  const { runtime, attempted, queues, write } = recordingLines();
  expect(queues.take(write(1), "/z", "a")).toBe(false);
  expect([2, 3].map((order) => queues.take(write(order), "/z", "b"))).toEqual([true, true]);
  await runtime.run(100);
  expect(attempted).toEqual([2]);
});

test("a write that is refused after its deadline does not go to the new home", async () => {
  const { runtime, attempted, queues, write } = recordingLines();
  const cause = new MeridianError("MOVED", "moved");
  const causes: MeridianError[] = [];
  const giveUp = (error: MeridianError): void => void causes.push(error);
  queues.hold({ ...write(1), deadlineAtMs: runtime.nowMs(), giveUp }, cause, "b");
  queues.hold(write(2), cause, "b");
  await runtime.run(100);
  expect(attempted).toEqual([2]);
  expect(causes).toEqual([cause]);
});
