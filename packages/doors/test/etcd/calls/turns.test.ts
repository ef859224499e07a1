import { expect, test, vi } from "vitest";
import { methodPathOf } from "../../../src/etcd/protocol/rules.ts";
import { EtcdError, refusal } from "../../../src/etcd/protocol/status.ts";
import { type TurnHandlers, withTurns } from "../../../src/etcd/recipes/turns.ts";
import type { UnaryHandler } from "../../../src/etcd/server/call.ts";
import { callerAt } from "../support/door-node.ts";
import { HandlerClient, threeSites } from "../support/sites.ts";

const name = Buffer.from("/busy");
const keyOf = (lease: number): Buffer => Buffer.from(`/busy/${lease.toString(16)}`);
const dismiss = ({ handlers }: HandlerClient) => (handlers as TurnHandlers).dismissWaiters();
type Step = "Enqueue" | "Await" | "Withdraw";

/** Starts a cluster at whose leader `count` leases, numbered from 1, ask for one lock. */
async function queued(count: number) {
  const sites = await threeSites(1);
  const { scene, leader, settled } = sites;
  const heard: string[] = [];
  const lock = async (lease: number, door = leader): Promise<AbortController> => {
    const caller = callerAt("10.0.0.1:1");
    void door.call("v3lockpb.Lock/Lock", { name, lease }, caller).then(
      () => heard.push(`${lease} holds`),
      (error: Error) => heard.push(`${lease}: ${error.message}`),
    );
    await scene.run(50);
    return caller.gone;
  };
  const grant = (ID: number) => settled(leader.call("Lease/LeaseGrant", { ID, TTL: 600 }));
  const calls: AbortController[] = [];
  for (let ID = 1; ID <= count; ID += 1) calls.push(await grant(ID).then(() => lock(ID)));
  const unlock = async (lease: number): Promise<void> => {
    await settled(leader.call("v3lockpb.Lock/Unlock", { key: keyOf(lease) }));
    await scene.run(100);
  };
  /** The leases that have a key in the queue. */
  const keys = async (): Promise<number[]> => {
    await scene.run(500);
    const range = { key: Buffer.from("/busy/"), range_end: Buffer.from("/busy0") };
    const { kvs = [] } = await settled(leader.call("KV/Range", range));
    return kvs.map(({ lease }) => lease);
  };
  /** A door whose way to the follower passes one kind of step through `wrap`. */
  const doorWith = (step: Step, wrap: (handler: UnaryHandler) => UnaryHandler) => {
    const path = methodPathOf(`meridian.door.Turns/${step}`);
    const { unary, streams } = sites.follower.handlers;
    const changed = new Map([...unary, [path, wrap(unary.get(path)!)]]);
    const { signal } = new AbortController();
    return new HandlerClient(withTurns({ unary: changed, streams }, scene.clock, signal));
  };
  /** Like `doorWith`, but the step is under way, whatever its caller does, until `arrive`. */
  const delaying = (step: Step) => {
    let arrive!: () => void;
    const arrival = new Promise<void>((resolve) => (arrive = resolve));
    const door = doorWith(step, (handler) => async (request) => {
      return await arrival.then(() => handler(request, callerAt("10.0.0.1:1")));
    });
    return { door, arrive };
  };
  const holders = () => heard.filter((it) => it.endsWith("holds"));
  return { ...sites, heard, holders, calls, grant, lock, unlock, keys, doorWith, delaying };
}

test("a release makes only the next waiter read the queue", async () => {
  const { tier, heard, unlock } = await queued(50);
  using reads = vi.spyOn(Object.getPrototypeOf(tier.leader!.tree.values), "visitKeys");
  await unlock(1);
  expect(heard).toEqual(["1 holds", "2 holds"]);
  expect(reads).toHaveBeenCalledTimes(1);
});

test("a waiter whose key has gone gets an error, and the next one keeps waiting", async () => {
  const { heard, lock, unlock } = await queued(3);
  await unlock(2);
  await lock(2);
  expect(heard).toEqual(["1 holds", "2: etcdserver: requested lease not found"]);
  await unlock(1);
  expect(heard.slice(2)).toEqual(["3 holds"]);
});

test("a lost call withdraws its key, unless the client has asked another door", async () => {
  const { follower, holders, calls, lock, unlock, keys } = await queued(4);
  await lock(3, follower);
  calls[1]?.abort();
  calls[2]?.abort();
  expect(await keys()).toEqual([1, 3, 4]);
  await unlock(1);
  expect(holders()).toEqual(["1 holds", "3 holds"]);
});

test("the late write of an abandoned call never withdraws the key of a holder", async () => {
  const { holders, grant, lock, keys, delaying } = await queued(0);
  const { door, arrive } = delaying("Enqueue");
  for (const lease of [1, 2]) await grant(lease);
  (await lock(1, door)).abort();
  await lock(1);
  await lock(2);
  arrive();
  expect(await keys()).toEqual([1, 2]);
  expect(holders()).toEqual(["1 holds"]);
});

test("the late write of an abandoned call leaves the key of its repetition alone", async () => {
  const { heard, grant, lock, unlock, keys, delaying } = await queued(1);
  const { door, arrive } = delaying("Enqueue");
  for (const lease of [2, 3]) await grant(lease);
  (await lock(2, door)).abort();
  await lock(2);
  await lock(3);
  arrive();
  expect(await keys()).toEqual([1, 2, 3]);
  await unlock(1);
  expect(heard).toEqual(["1 holds", "2: etcdserver: request timed out", "2 holds"]);
});

test("many calls with one lease all get its lock", async () => {
  const { scene, leader, grant } = await queued(0);
  await grant(1);
  const all = Array.from({ length: 20 }, () =>
    leader.call("v3lockpb.Lock/Lock", { name, lease: 1 }),
  );
  expect(await scene.clock.settled(Promise.all(all))).toMatchObject(
    all.map(() => ({ key: keyOf(1) })),
  );
});

test("a withdrawal that is under way cannot delete a key that has won meanwhile", async () => {
  const { holders, lock, unlock, keys, delaying } = await queued(3);
  const { door, arrive } = delaying("Withdraw");
  // The second call of lease 2 writes the key last, and gives up. The first one still waits.
  (await lock(2, door)).abort();
  await unlock(1);
  arrive();
  expect(await keys()).toEqual([2, 3]);
  expect(holders()).toEqual(["1 holds", "2 holds"]);
});

test("an overtaken call does not take the lock again after its release", async () => {
  const { heard, grant, lock, unlock, keys, doorWith, scene } = await queued(1);
  let writes = 0;
  const door = doorWith("Enqueue", (handler) => async (request, caller) => {
    if ((writes += 1) > 1) await new Promise<void>((resolve) => scene.clock.after(300, resolve));
    return await handler(request, caller);
  });
  await grant(2);
  await lock(2, door);
  await lock(2);
  await unlock(1);
  await unlock(2);
  expect(await keys()).toEqual([]);
  expect(heard).toEqual(["1 holds", "2 holds", "2: etcdserver: requested lease not found"]);
});

test("a caller that leaves while its key is being written holds no lock", async () => {
  const { grant, lock, keys, delaying } = await queued(0);
  const { door, arrive } = delaying("Enqueue");
  await grant(1);
  (await lock(1, door)).abort();
  arrive();
  expect(await keys()).toEqual([]);
});

// An error that a member has sent has only its code and its text.
test.for(["noLeader", "tooManyRequests"] as const)("a withdrawal outlasts %s", async (reason) => {
  const { code, message } = refusal(reason);
  const { grant, lock, keys, doorWith } = await queued(1);
  const outage = { isOver: false };
  const door = doorWith("Withdraw", (handler) => (request, caller) => {
    return outage.isOver ? handler(request, caller) : Promise.reject(new EtcdError(code, message));
  });
  await grant(2);
  (await lock(2, door)).abort();
  expect(await keys()).toEqual([1, 2]);
  outage.isOver = true;
  expect(await keys()).toEqual([1]);
});

test("a door that stops withdraws its waiters, and keeps its holder's key", async () => {
  const { leader, follower, settled, heard, grant, lock, unlock, keys } = await queued(2);
  for (const lease of [3, 4]) await grant(lease);
  await lock(0);
  await lock(3, follower);
  await settled(dismiss(leader));
  await lock(4);
  expect(heard.slice(1).toSorted()).toEqual(
    [0, 2, 4].map((lease) => `${lease}: etcdserver: server stopped`),
  );
  expect(await keys()).toEqual([1, 3]);
  await unlock(1);
  expect(heard.at(-1)).toBe("3 holds");
});

test.for([
  [0, "9 holds", [9]],
  [1, "9: etcdserver: server stopped", [1]],
] as const)("a door that stops awaits a write behind %i keys", async ([ahead, answer, left]) => {
  const { settled, heard, grant, lock, keys, delaying } = await queued(ahead);
  const { door, arrive } = delaying("Enqueue");
  await grant(9);
  await lock(9, door);
  const dismissed = dismiss(door);
  arrive();
  await settled(dismissed);
  expect([await keys(), heard.at(-1)]).toEqual([left, answer]);
});

test("a door that stops leaves the key of a call that was repeated elsewhere", async () => {
  const { leader, follower, settled, holders, lock, unlock, keys } = await queued(3);
  await lock(2, follower);
  await settled(dismiss(leader));
  expect(await keys()).toEqual([1, 2]);
  await unlock(1);
  expect(holders()).toEqual(["1 holds", "2 holds"]);
});

test.for([
  [0, 20],
  [2, 40],
] as const)("after %i new leaders, a dead holder has blocked for %i s", async ([changes, due]) => {
  const { scene, tier, leader, third, settled, holders, grant, lock } = await queued(0);
  await settled(leader.call("Lease/LeaseGrant", { ID: 1, TTL: 20 }));
  const sinceMs = scene.clock.nowMs();
  await lock(1);
  await grant(2).then(() => lock(2, third));
  for (let change = 0; change < changes; change += 1) {
    await scene.run(10_000);
    await settled(tier.leader!.handOver());
  }
  while (holders().length < 2 && scene.clock.nowMs() - sinceMs < 60_000) await scene.run(500);
  const lateMs = scene.clock.nowMs() - sinceMs - due * 1_000;
  expect(lateMs).toBeGreaterThan(0);
  expect(lateMs).toBeLessThan(5_000);
});
