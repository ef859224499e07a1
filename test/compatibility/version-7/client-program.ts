/**
 * A program written against the SDK of 0.6.0. Do not adapt it to later SDKs: its result
 * is recorded in the fixture and must not change.
 */
import type * as client from "@meridian/client";
import type { Meridian, MeridianError, Receipt } from "@meridian/client";

/** The package exports that the program uses, other than clients. */
export type Package = Pick<
  typeof client,
  "FencingGuard" | "FencedNode" | "MeridianError" | "MultiError" | "StaleTokenError"
>;

/** Runs under `root`, which must not exist yet, and returns what it observed at each step. */
export async function clientProgram(
  meridian: Meridian,
  other: Meridian,
  sdk: Package,
  root: string,
): Promise<Record<string, unknown>> {
  return {
    ...(await writesAndReads(meridian, root)),
    ...(await refusals(meridian, sdk, root)),
    ...(await streams(meridian, other, root)),
    ...(await locks(meridian, other, sdk, root)),
    ...(await collections(meridian, other, root)),
  };
}

async function writesAndReads(meridian: Meridian, root: string): Promise<Record<string, unknown>> {
  const made = await meridian.create(`${root}/a/b`, "one", { parents: true, deadlineMs: 30_000 });
  const set = await meridian.set(made.path, Uint8Array.of(116, 119, 111), { version: 0 });
  const read = await meridian.get(made.path, { consistency: "strict" });
  const cheap = await meridian.get(made.path, { after: meridian.token, maxStalenessMs: 60_000 });
  const job = await meridian.create(`${root}/job-`, "", { mode: "persistent-sequential" });
  const ttl = await meridian.create(`${root}/ttl`, "", { ttlMs: 3_600_000, sequential: true });
  const container = await meridian.create(`${root}/container`, "", { mode: "container" });
  const own = await meridian.create(`${root}/own`, "", { ephemeral: true });
  const exists = await meridian.exists(`${root}/own`);
  const children = await meridian.children(root, { withStats: true, withData: true, limit: 2 });
  const next = await meridian.children(root, { startAfter: children.names.at(-1) });
  const multi = await meridian.multi([
    { kind: "check", path: made.path, version: 1 },
    { kind: "create", path: `${root}/multi`, data: "x" },
    { kind: "set", path: made.path, data: "three", version: 1 },
    { kind: "delete", path: `${root}/multi` },
  ]);
  await meridian.delete(own.path, { version: 0 });
  await meridian.sync(root);
  return {
    region: meridian.region,
    created: [made.path, made.stat.version, typeof made.stat.czxid, typeof made.stat.mtimeMs],
    set: [set.stat.version, set.stat.dataLength, receiptForm(set.receipt)],
    get: [read.text, [...read.data], read.receipt.consistency, cheap.text],
    modes: [job.path, ttl.path, container.path, own.stat.ephemeralOwner > 0, exists.exists],
    children: children.children.map(({ name, stat, data }) => [name, stat?.version, data?.length]),
    pages: [children.more, next.names, next.stat.numChildren],
    multi: multi.parts.map(({ path, stat }) => [path, stat?.version]),
  };
}

async function refusals(
  meridian: Meridian,
  sdk: Package,
  root: string,
): Promise<Record<string, unknown>> {
  const refusal = async (promise: Promise<unknown>): Promise<unknown> => {
    const error = await promise.then(
      () => undefined,
      (reason: unknown) => reason,
    );
    if (error instanceof sdk.MultiError) return [error.code, error.parts, error.outcomes];
    if (error instanceof sdk.MeridianError) return describe(error);
    throw new Error("it was not refused as it should be", { cause: error });
  };
  const describe = (error: MeridianError): unknown => [error.code, error.name, error.retryable];
  return {
    noNode: await refusal(meridian.get(`${root}/none`)),
    exists: await refusal(meridian.create(`${root}/a`)),
    badVersion: await refusal(meridian.set(`${root}/a`, "", { version: 7 })),
    notEmpty: await refusal(meridian.delete(`${root}/a`)),
    badPath: await refusal(meridian.get("no-slash")),
    strictInShared: await refusal(meridian.get("/shared/colour", { consistency: "strict" })),
    refusedMulti: await refusal(
      meridian.multi([
        { kind: "create", path: `${root}/never` },
        { kind: "delete", path: `${root}/none` },
        { kind: "check", path: root },
      ]),
    ),
  };
}

async function streams(
  meridian: Meridian,
  other: Meridian,
  root: string,
): Promise<Record<string, unknown>> {
  const watch = meridian.watch(`${root}/watched`, { recursive: true, withData: true });
  await watch.ready;
  const changes = meridian.changes({ prefix: `${root}/watched` });
  await changes.ready;
  await other.create(`${root}/watched`, "1");
  await other.set(`${root}/watched`, "2");
  await other.delete(`${root}/watched`);
  const events: unknown[] = [];
  let resume = "";
  for await (const event of watch) {
    events.push([event.kind, event.path, event.text]);
    if (event.kind === "created") resume = event.token;
    if (event.kind === "deleted") break;
  }
  const again: unknown[] = [];
  for await (const event of meridian.watch(`${root}/watched`, { recursive: true, from: resume })) {
    again.push(event.kind);
    if (event.kind === "deleted") break;
  }
  const transactions: unknown[] = [];
  for await (const event of changes) {
    if (event.kind !== "transaction") continue;
    transactions.push(...event.changes.map(({ kind, path }) => [kind, path]));
    if (event.changes.some(({ kind }) => kind === "deleted")) break;
  }
  return { events, again, transactions };
}

async function locks(
  meridian: Meridian,
  other: Meridian,
  sdk: Package,
  root: string,
): Promise<Record<string, unknown>> {
  const lock = await meridian.lock(`${root}/lock`).acquire({ deadlineMs: 30_000, data: "me" });
  const refused = await other.lock(`${root}/lock`).tryAcquire();
  const holders = await other.lock(`${root}/lock`).holders();
  const guard = new sdk.FencingGuard();
  await guard.run("disk", lock.fencingToken, () => "written");
  const stale = await guard
    .run("disk", lock.fencingToken - 1, () => "written")
    .catch((error: unknown) => error instanceof sdk.StaleTokenError);
  const account = new sdk.FencedNode(meridian, `${root}/account`);
  await meridian.create(account.path, "0");
  await account.write(lock.fencingToken, "17");
  const balance = (await account.read(lock.fencingToken)).text;
  await lock.release();

  const readers = meridian.readWriteLock(`${root}/readers`);
  const shared = [await readers.read(), await other.readWriteLock(`${root}/readers`).read()];
  const writer = await readers.tryWrite();
  await Promise.all(shared.map((held) => held.release()));
  const permit = await meridian.semaphore(`${root}/seats`, 2).acquire();
  const { slot, isHeld } = permit;
  await permit.release();
  const leadership = await meridian.election(`${root}/leader`).elect({ data: "first" });
  const leader = await other.election(`${root}/leader`).leader();
  await leadership.resign();
  const barrier = meridian.barrier(`${root}/barrier`);
  await barrier.raise();
  const raised = await barrier.isRaised();
  const waiting = other.barrier(`${root}/barrier`).wait();
  await barrier.lift();
  await waiting;
  return {
    lock: [refused, holders.map(({ text }) => text), lock.isHeld, lock.lost.aborted],
    fencing: [stale, balance],
    shared: [shared.length, writer, slot, isHeld],
    election: [leader?.text, raised],
  };
}

async function collections(
  meridian: Meridian,
  other: Meridian,
  root: string,
): Promise<Record<string, unknown>> {
  const counter = meridian.counter(`${root}/count`);
  const counted = [await counter.increment(), await other.counter(counter.path).add(4)];
  counted.push(await counter.set(10), await counter.get({ consistency: "strict" }));
  const swapped = await counter.compareAndSet(10, 11);
  const queue = meridian.queue(`${root}/queue`, { max: 10 });
  await queue.offer("first");
  await meridian.priorityQueue(`${root}/urgent`).offer("b", { priority: 5 });
  await meridian.priorityQueue(`${root}/urgent`).offer("a", { priority: 1 });
  await meridian.delayQueue(`${root}/later`).offer("now", { delayMs: 0 });
  const item = await other.queue(queue.path).take({ deadlineMs: 30_000 });
  await item.ack();
  const urgent = await other.priorityQueue(`${root}/urgent`).takeMany(2);
  const due = await other.delayQueue(`${root}/later`).take();
  const group = meridian.membership(`${root}/group`);
  const member = await group.join({ name: "w1", data: "here" });
  const members = await group.members({ consistency: "strict" });
  await member.leave();
  const discovery = meridian.discovery(`${root}/services`);
  const service = { service: "web", id: "web-1", address: "10.0.0.7", port: 80 };
  const registration = await discovery.register(service);
  const [found] = await discovery.find("web", { consistency: "strict" });
  await registration.deregister();
  await using copy = meridian.cachedSubtree(`${root}/a`);
  await copy.ready;
  await using near = await meridian.nearCache(`${root}/a`);
  return {
    counter: [...counted, swapped],
    queues: [item.text, urgent.map(({ text }) => text), due.text, await queue.size()],
    members: members.map(({ name, text }) => [name, text]),
    service: [found?.id, found?.address, found?.port, found?.region, found?.health],
    copies: [copy.size, near.get(`${root}/a/b`)?.text],
  };
}

/** Returns the field names and types of a receipt. The values differ from run to run. */
function receiptForm({ consistency, servedBy, position, ...rest }: Receipt): unknown {
  return [consistency, servedBy.tier, typeof position.index, typeof rest.stalenessMs];
}
