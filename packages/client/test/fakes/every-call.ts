import type { Meridian } from "../../src/client.ts";
import { FencedNode } from "../../src/recipes/fencing/fenced-node.ts";
import type { FakeFleet } from "./fake-fleet.ts";

/** Calls by name. One that declares a parameter passes it on as options, which have `signal`. */
export type Calls = Readonly<Record<string, (options: object) => unknown>>;

/** Returns a call of each method of a client and its recipes that needs the servers. */
export async function everyCall(fleet: FakeFleet, client: Meridian): Promise<Calls> {
  fleet.cluster("global").seed("/locks");
  return {
    ...operations(client),
    ...administration(client),
    ...coordination(client),
    ...sharedValues(client),
    ...(await fleet.runtime.until(ofHeldThings(client))),
  };
}

const path = "/locks/a";

function operations(client: Meridian): Calls {
  return {
    create: (options) => client.create(path, "", options),
    set: (options) => client.set(path, "", options),
    delete: (options) => client.delete(path, options),
    "recursive delete": (options) => client.delete(path, { ...options, recursive: true }),
    multi: (options) => client.multi([{ kind: "check", path }], options),
    get: (options) => client.get(path, options),
    exists: (options) => client.exists(path, options),
    children: (options) => client.children(path, options),
    sync: (options) => client.sync(path, options),
    receipts: (options) => client.receipts(options),
    watch: (options) => client.watch(path, options),
    changes: (options) => client.changes(options),
    cachedSubtree: (options) => client.cachedSubtree(path, options),
    nearCache: (options) => client.nearCache(path, options),
    persistentNode: (options) => client.persistentNode(path, "", options),
    onConflict: (options) => client.onConflict("/shared", () => "", options),
    session: () => client.session(),
    reader: () => client.reader(),
    sibling: () => client.sibling(),
  };
}

function administration({ zones, regions, groups, journal }: Meridian): Calls {
  const member = { node: "mars-1", address: "mars-1:1", region: "mars", group: "primary" };
  return {
    "zones.list": (options) => zones.list(options),
    "zones.show": (options) => zones.show(path, options),
    "zones.plan": (options) => zones.plan(path, {}, options),
    "zones.put": (options) => zones.put(path, {}, options),
    "zones.remove": (options) => zones.remove(path, options),
    "zones.planMove": (options) => zones.planMove(path, "apac", options),
    "zones.move": (options) => zones.move(path, "apac", options),
    "zones.planLost": (options) => zones.planLost(path, "apac", options),
    "zones.moveLost": (options) => zones.moveLost(path, "apac", options),
    "regions.add": (options) => regions.add("mars", [member], options),
    "regions.remove": (options) => regions.remove("apac", options),
    "regions.remove, dry": (options) => regions.remove("apac", { ...options, dryRun: true }),
    "groups.add": (options) => groups.add("mars", [member], options),
    "groups.remove": (options) => groups.remove("mars", options),
    "journal.list": (options) => journal.list(options),
    "journal.get": (options) => journal.get("1", options),
    "journal.restore": (options) => journal.restore("1", options),
  };
}

function coordination(client: Meridian): Calls {
  return {
    "lock.acquire": (options) => client.lock(path).acquire(options),
    "lock.tryAcquire": (options) => client.lock(path).tryAcquire(options),
    "lock.holders": (options) => client.lock(path).holders(options),
    "lock.waiters": (options) => client.lock(path).waiters(options),
    "readWriteLock.read": (options) => client.readWriteLock(path).read(options),
    "readWriteLock.tryRead": (options) => client.readWriteLock(path).tryRead(options),
    "readWriteLock.write": (options) => client.readWriteLock(path).write(options),
    "readWriteLock.tryWrite": (options) => client.readWriteLock(path).tryWrite(options),
    "readWriteLock.holders": (options) => client.readWriteLock(path).holders(options),
    "semaphore.acquire": (options) => client.semaphore(path, 1).acquire(options),
    "semaphore.tryAcquire": (options) => client.semaphore(path, 1).tryAcquire(options),
    "semaphore.holders": (options) => client.semaphore(path, 1).holders(options),
    "semaphore.waiters": (options) => client.semaphore(path, 1).waiters(options),
    "election.elect": (options) => client.election(path).elect(options),
    "election.leader": (options) => client.election(path).leader(options),
    "election.candidates": (options) => client.election(path).candidates(options),
    "election.observe": (options) => client.election(path).observe(options).next(),
    "barrier.raise": (options) => client.barrier(path).raise(options),
    "barrier.lift": (options) => client.barrier(path).lift(options),
    "barrier.isRaised": (options) => client.barrier(path).isRaised(options),
    "barrier.wait": (options) => client.barrier(path).wait(options),
    "doubleBarrier.enter": (options) => client.doubleBarrier(path, 2).enter(options),
    "queue.offer": (options) => client.queue(path).offer("", options),
    "queue.size": (options) => client.queue(path).size(options),
    "queue.take": (options) => client.queue(path).take(options),
    "queue.tryTake": (options) => client.queue(path).tryTake(options),
    "queue.consume": (options) => client.queue(path).consume(options).next(),
    "priorityQueue.offer": (options) => client.priorityQueue(path).offer("", options),
    "delayQueue.offer": (options) => client.delayQueue(path).offer("", options),
    "membership.join": (options) => client.membership(path).join(options),
    "membership.members": (options) => client.membership(path).members(options),
    "membership.changes": (options) => client.membership(path).changes(options).next(),
    "discovery.register": (options) => client.discovery(path).register({ ...web, ...options }),
    "discovery.services": (options) => client.discovery(path).services(options),
    "discovery.find": (options) => client.discovery(path).find("web", options),
    "discovery.view": (options) => client.discovery(path).view("web", options),
    "fencedNode.read": (options) => new FencedNode(client, path).read(1, options),
    "fencedNode.write": (options) => new FencedNode(client, path).write(1, "", options),
  };
}

function sharedValues(client: Meridian): Calls {
  const homes = client.homes(path);
  return {
    "counter.get": (options) => client.counter(path).get(options),
    "counter.increment": (options) => client.counter(path).increment(options),
    "counter.set": (options) => client.counter(path).set(1, options),
    "counter.compareAndSet": (options) => client.counter(path).compareAndSet(0, 1, options),
    "counter.watch": (options) => client.counter(path).watch(options).next(),
    "set.values": (options) => client.replicatedSet(path).values(options),
    "set.add": (options) => client.replicatedSet(path).add(1, options),
    "set.delete": (options) => client.replicatedSet(path).delete(1, options),
    "map.get": (options) => client.replicatedMap(path).get("a", options),
    "map.set": (options) => client.replicatedMap(path).set("a", 1, options),
    "map.delete": (options) => client.replicatedMap(path).delete("a", options),
    "siblings.get": (options) => client.siblings(path).get(options),
    "siblings.resolve": (options) => client.siblings(path).resolve("", options),
    "homes.create": (options) => homes.create("a", options),
    "homes.find": (options) => homes.find("a", options),
    "homes.list": (options) => homes.list(options),
    "homes.show": (options) => homes.show("a", options),
    "homes.move": (options) => homes.move("a", "apac", options),
    "entity.get": (options) => homes.at("a").get("", options),
    "entity.children": (options) => homes.at("a").children("", options),
    "entity.create": (options) => homes.at("a").create("b", "", options),
    "entity.set": (options) => homes.at("a").set("b", "", options),
    "entity.delete": (options) => homes.at("a").delete("b", options),
  };
}

const web = { service: "web", address: "10.0.0.1", port: 80 };

async function ofHeldThings(client: Meridian): Promise<Calls> {
  const member = await client.membership("/locks/members").join();
  const instance = await client
    .discovery("/locks/services")
    .register({ ...web, healthTtlMs: 15e3 });
  const visit = await client.doubleBarrier("/locks/round", 1).enter();
  const leadership = await client.election("/locks/election").elect();
  const writing = await client.readWriteLock("/locks/prices").write();
  await client.queue("/locks/jobs").offer("");
  const item = await client.queue("/locks/jobs").take();
  return {
    "member.setData": (options) => member.setData("", options),
    "instance.report": (options) => instance.report("up", options),
    "instance.update": (options) => instance.update({ metadata: {} }, options),
    "visit.leave": (options) => visit.leave(options),
    "leadership.announce": () => leadership.announce(""),
    "writing.downgrade": () => writing.downgrade(),
    "item.ack": () => item.ack(),
  };
}
