import type { ZoneChange } from "@meridian/client";
import { randomOf } from "@meridian/replica/harness";
import { expect, test, vi } from "vitest";
import { EventTrace } from "../trace.ts";
import { knownAfterMs } from "./faults.ts";
import { World, worldRegions } from "./world.ts";

vi.setConfig({ testTimeout: 120_000 });

const region = "eu-central";
const provisional = { consistency: "strict", degraded: "provisional" } as const;

/** A platform with the zone /z, and a client in a region that can be cut off. */
async function worldWith(zone: ZoneChange, hasEdges: boolean = false) {
  const world = new World(1, randomOf(1), hasEdges, new EventTrace());
  const { tiers } = world;
  const { scene } = tiers;
  const done = <T>(work: Promise<T>): Promise<T> => scene.clock.settled(work);
  await tiers.start();
  const { client } = await done(world.connect("app", region, 3_000));
  await done(client.zones.put("/z", zone));
  await scene.run(500);
  const cutOff = async (): Promise<void> => {
    const others = worldRegions.filter((it) => it !== region).flatMap((it) => tiers.within(it));
    scene.link(tiers.within(region), others, { cut: true });
    await scene.run(knownAfterMs + 3_000);
  };
  return { world, tiers, scene, client, done, cutOff };
}

test("a member of a provisional zone returns after a partition", async () => {
  const { scene, client, done, cutOff } = await worldWith(provisional);
  const group = client.membership("/z/group");
  const own = await done(group.join({ name: "ada" }));
  await cutOff();
  await scene.run(20_000);
  scene.heal();
  await scene.run(10_000);
  expect(own.isPresent).toBe(true);
  expect(await done(group.members())).toMatchObject([{ name: "ada" }]);
});

test("in a provisional zone, an offer waits for the home, and a lock is refused", async () => {
  const { scene, client, done, cutOff } = await worldWith(provisional);
  await cutOff();
  await expect(done(client.lock("/z/lock").acquire())).rejects.toThrow("UNSUPPORTED");
  const offering = client.queue("/z/queue").offer("a");
  offering.catch(() => undefined); // The error is thrown below.
  await scene.run(2_000);
  scene.heal();
  await done(offering);
  expect((await done(client.queue("/z/queue").take())).text).toBe("a");
});

test("recipes whose records a policy would refuse name the remedy", async () => {
  const { client, done } = await worldWith({ ...provisional, conflict: "set" });
  const calls = [
    async () => await client.queue("/z/a").offer("[]"),
    () => client.doubleBarrier("/z/b", 1).enter(),
    () => client.discovery("/z/c").register({ service: "web", address: "host", port: 80 }),
  ];
  for (const call of calls) {
    await expect(done<unknown>(call())).rejects.toThrow("use a zone with the policy lww");
  }
});

test("only the first watch waits for an edge that lacks its client's writes", async () => {
  const { world, tiers, scene, client, done } = await worldWith({ consistency: "eventual" }, true);
  const edges = tiers.edgeNames.filter((edge) => tiers.regionOf(edge) === region);
  const members = [...tiers.groups.values()].flatMap(({ names }) => names);
  scene.link(edges, members, { cut: true });
  const waitsMs: number[] = [];
  for (const path of ["/z/a", "/z/b"]) {
    await done(client.create(path, "", { parents: true }));
    const fromMs = world.nowMs;
    const watch = client.watch(path, { consistency: "eventual" });
    await done(watch.ready);
    waitsMs.push(world.nowMs - fromMs);
    await done(client.set(path, "news"));
    expect((await done(watch.next())).value?.text).toBe("news");
  }
  expect(waitsMs[0]).toBeLessThan(2_500);
  expect(waitsMs[1]).toBeLessThan(100);
});

test("a member that leaves while its zone moves is gone", async () => {
  const { world, scene, client, done } = await worldWith({
    consistency: "regional",
    home: "us-east",
  });
  const operator = await done(world.connect("operator", "us-east", 60_000));
  const group = client.membership("/z/group");
  const members = await done(Promise.all(Array.from({ length: 40 }, () => group.join())));
  const moving = operator.client.zones.move("/z", region);
  const leaving: Promise<void>[] = [];
  for (const member of members) {
    leaving.push(member.leave());
    await scene.run(15);
  }
  await done(Promise.all([moving, ...leaving]));
  expect(await done(group.members({ consistency: "strict" }))).toEqual([]);
});

test("a lock is released at a new home that its client knows only from a redirect", async () => {
  const { world, scene, done } = await worldWith({ consistency: "regional", home: "us-east" });
  const operator = await done(world.connect("operator", "us-east", 60_000));
  const late = await done(world.connect("late", "us-east", 3_000));
  late.withholdsTopology = true;
  await done(operator.client.zones.move("/z", region));
  const held = await done(late.client.lock("/z/lock").acquire());
  await scene.run(200);
  await done(held.release());
  late.withholdsTopology = false;
  const next = await done(operator.client.lock("/z/lock").tryAcquire({ deadlineMs: 20_000 }));
  expect(next?.isHeld).toBe(true);
});

test("a read finds an entity that moves after each of its lookups", async () => {
  const { world, client, done } = await worldWith({ consistency: "strict" });
  const mover = (await done(world.connect("mover", "us-east", 60_000))).client.homes("/z/users");
  await done(mover.create("ada", { home: "us-central" }));
  await done(mover.at("ada").set("", "profile"));
  const homes = client.homes("/z/users");
  const lookUp = homes.entryOf.bind(homes);
  const nextHomes = ["us-east", "us-central", "us-east"];
  vi.spyOn(homes, "entryOf").mockImplementation(async (...given) => {
    const [entry, home] = [await lookUp(...given), nextHomes.shift()];
    if (home !== undefined) await mover.move("ada", home);
    return entry;
  });
  const entity = homes.at("ada");
  expect((await done(entity.get("", { consistency: "strict" }))).text).toBe("profile");
  await expect(done(entity.get("absent"))).rejects.toThrow("NO_NODE");
});

/** A client that has seen a write of us-east, which its cut-off region has not mirrored. */
async function aheadOfItsRegion(zone: ZoneChange) {
  const staged = await worldWith(zone);
  const { world, scene, client, done, cutOff } = staged;
  const { client: other } = await done(world.connect("other", "us-east", 60_000));
  await done(client.replicatedSet("/z/set").add("known"));
  await scene.run(1_000);
  await cutOff();
  await done(other.replicatedSet("/z/set").delete("known"));
  client.observe(other.token);
  return staged;
}

test.each([{ consistency: "eventual" }, provisional] as const)(
  "an update that depends on writes which its region lacks is STALE: %j",
  async (zone) => {
    const { scene, client, done } = await aheadOfItsRegion({ ...zone, conflict: "set" });
    const set = client.replicatedSet("/z/set");
    for (const deadlineMs of [3_000, 10_020, undefined]) {
      await expect(done(set.add("known", { deadlineMs }))).rejects.toThrow(/STALE.*not changed/);
    }
    await done(set.add("new"));
    scene.heal();
    await scene.run(10_000);
    await done(set.add("known"));
    expect(new Set(await done(set.values()))).toEqual(new Set(["known", "new"]));
  },
);

test("a cache starts once its region has what its client has seen", async () => {
  const zone = { consistency: "regional", home: "us-east" } as const;
  const { scene, client, done } = await aheadOfItsRegion(zone);
  const cache = client.cachedSubtree("/z");
  await scene.run(15_000);
  expect(() => cache.get("/z/set")).toThrow("STALE");
  scene.heal();
  await done(cache.ready);
  expect(cache.get("/z/set")?.text).toBe("[]");
});

test("a watch does not start at an edge that has missed its zone's move", async () => {
  const zone = { consistency: "regional", home: "us-east" } as const;
  const { tiers, scene, client, done } = await worldWith(zone, true);
  await done(client.create("/z/a", "0", { parents: true }));
  await done(client.watch("/z/other", { consistency: "eventual" }).ready);
  const edges = tiers.edgeNames.filter((edge) => tiers.regionOf(edge) === region);
  const members = [...tiers.groups.values()].flatMap(({ names }) => names);
  scene.link(edges, members, { cut: true });
  await done(client.set("/z/a", "1"));
  await done(client.zones.move("/z", region));
  for (const text of ["2", "3"]) await done(client.set("/z/a", text));
  const watch = client.watch("/z/a", { consistency: "eventual" });
  await done(watch.ready);
  scene.heal();
  await scene.run(10_000);
  await done(client.set("/z/a", "4"));
  expect((await done(watch.next())).value?.text).toBe("4");
});

test("a cut-off region sees the parents and children of its pending writes", async () => {
  const { scene, client, done, cutOff } = await worldWith(provisional);
  await done(client.create("/z/old/child", "", { parents: true }));
  await scene.run(500);
  await cutOff();
  const writes = [
    await done(client.create("/z/a/b/c/one", "1", { parents: true })),
    await done(client.create("/z/a/b/c/two")),
    await done(client.create("/z/a/three")),
    await done(client.set("/z/a/b", "b")),
    await done(client.delete("/z/old/child")),
    await done(client.delete("/z/old")),
  ];
  expect((await done(client.get("/z/a", { consistency: "regional" }))).text).toBe("");
  const listed = await done(client.children("/z/a", { consistency: "regional" }));
  expect(listed.receipt.provisional).toBe(true);
  await expect(done(client.create("/z/a"))).rejects.toThrow("NODE_EXISTS");
  await expect(done(client.delete("/z/a"))).rejects.toThrow("NOT_EMPTY");
  scene.heal();
  const fates = await done(Promise.all(writes.map(({ settled }) => settled)));
  expect(new Set(fates)).toEqual(new Set(["COMMITTED"]));
  await scene.run(10_000);
  expect((await done(client.children("/z/a"))).names).toEqual(["b", "three"]);
  expect((await done(client.get("/z/a/b"))).text).toBe("b");
});

test("an addition that would take a counter out of its range is rejected", async () => {
  const { world, scene, client, done, cutOff } = await worldWith({
    ...provisional,
    conflict: "counter",
  });
  const { client: other } = await done(world.connect("other", "us-east", 60_000));
  await done(client.counter("/z/n").add(Number.MAX_SAFE_INTEGER - 100));
  await cutOff();
  await done(other.counter("/z/n").add(90));
  const up = await done(client.counter("/z/n").add(90, { withReceipt: true }));
  const down = await done(client.counter("/z/n").add(-5, { withReceipt: true }));
  scene.heal();
  expect(await done(Promise.all([up.settled, down.settled]))).toEqual(["REJECTED", "MERGED"]);
  expect(await done(other.counter("/z/n").get())).toBe(Number.MAX_SAFE_INTEGER - 15);
});

test("an update of a map whose only field loses is superseded", async () => {
  const { world, scene, client, done, cutOff } = await worldWith({
    ...provisional,
    conflict: "map",
  });
  const { client: other } = await done(world.connect("other", "us-east", 60_000));
  await done(client.replicatedMap("/z/m").set("k", "first"));
  await cutOff();
  const lost = await done(client.replicatedMap("/z/m").set("k", "own", { withReceipt: true }));
  const kept = await done(client.replicatedMap("/z/m").set("j", "own", { withReceipt: true }));
  await scene.run(5_000);
  await done(other.replicatedMap("/z/m").set("k", "other"));
  scene.heal();
  expect(await done(Promise.all([lost.settled, kept.settled]))).toEqual(["SUPERSEDED", "MERGED"]);
  const entries = Object.fromEntries(await done(other.replicatedMap("/z/m").entries()));
  expect(entries).toEqual({ k: "other", j: "own" });
});

test("neither a release nor a strict read overtakes the client's provisional write", async () => {
  const { world, tiers, scene, done, cutOff } = await worldWith(provisional);
  const limits = { deadlineMs: 60_000 };
  const { client } = await done(world.connect("holder", region, 120_000));
  const { client: other } = await done(world.connect("other", "us-east", 120_000));
  await done(client.create("/z/balance", "0"));
  const held = await done(client.lock("/global/lock").acquire());
  const next = other
    .lock("/global/lock")
    .acquire(limits)
    .then(() => other.get("/z/balance"));
  await scene.run(500);
  await cutOff();
  expect((await done(client.set("/z/balance", "1"))).receipt.provisional).toBe(true);
  // The client reaches the home before its region does.
  scene.link(["holder"], tiers.within("us-east"), { cut: false });
  await scene.run(10_000);
  await expect(done(client.get("/z/balance"))).rejects.toThrow("GLOBAL_UNAVAILABLE");
  const released = held.release();
  await scene.run(3_000);
  scene.heal();
  expect((await done(next)).text).toBe("1");
  await done(released);
  expect((await done(client.get("/z/balance"))).text).toBe("1");
});

test("on a healthy day, calls keep their place behind a write that is being offered", async () => {
  const { client, done } = await worldWith(provisional);
  await done(client.create("/z/a", "old"));
  const [, read] = await done(Promise.all([client.set("/z/a", "new"), client.get("/z/a")]));
  expect(read.text).toBe("new");
});

test.for(["raise", "lift"] as const)("an unanswered %s of a barrier is UNKNOWN", async (call) => {
  const { tiers, scene, client, done } = await worldWith({ consistency: "strict" });
  await done(client.barrier(call === "lift" ? "/z/gate" : "/z/other").raise());
  const result = client.barrier("/z/gate")[call]({ deadlineMs: 1_000 }).catch(String);
  await scene.run(2);
  scene.link(tiers.within(region), tiers.within("us-east"), { cut: true });
  expect(await done(result)).toContain("UNKNOWN");
});

test("a consumer that resumes gets no item whose claim has expired meanwhile", async () => {
  const { world, scene, client, done } = await worldWith({ consistency: "strict" });
  const consumer = await done(world.connect("consumer", region, 3_000));
  for (let stopsAfterMs = 0; stopsAfterMs < 300; stopsAfterMs += 20) {
    await done(client.queue("/z/queue").offer("job"));
    const taking = consumer.client.queue("/z/queue").take();
    const isHeld = taking.then((item) => item.isHeld);
    await scene.run(stopsAfterMs);
    consumer.runtime.stop(6_000);
    expect(await done(isHeld)).toBe(true);
    await scene.run(7_000);
    await done((await taking).release());
  }
});

test("the question about one receipt visits no other write", async () => {
  const { tiers, scene, client, done, cutOff } = await worldWith(provisional);
  await cutOff();
  const writes = await done(Promise.all(["/z/a", "/z/b"].map((path) => client.create(path))));
  const listing = vi.spyOn(tiers.groups.get(region)!.leader!.tree.provisional, "entries");
  scene.heal();
  const fates = await done(Promise.all(writes.map(({ settled }) => settled)));
  expect([fates, listing.mock.calls.length]).toEqual([["COMMITTED", "COMMITTED"], 0]);
});

test("tryAcquire does not wait for the end of a partition", async () => {
  const { client, done, cutOff } = await worldWith({ consistency: "strict" });
  await cutOff();
  for (const recipe of [client.lock("/z/lock"), client.semaphore("/z/permits", 2)])
    await expect(done<unknown>(recipe.tryAcquire())).rejects.toThrow("GLOBAL_UNAVAILABLE");
});
