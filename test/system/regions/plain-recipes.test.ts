/** Sessions, locks, elections, counters and request ids over plain gRPC, beside the SDK. */
import { setTimeout as sleep } from "node:timers/promises";

import type { Meridian } from "@meridian/client";
import { openChannel } from "@meridian/transport";
import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { Scratch } from "../support/scratch.ts";
import { codeOf, GenericClient } from "./generic-client.ts";
import { RecipeClient } from "./recipe-client.ts";
import { SmallRegions } from "./small-regions.ts";

const failure = (call: Promise<unknown>): Promise<string> => call.then(() => "", codeOf);

let scratch: Scratch;
let platform: SmallRegions;
let a: RecipeClient;
let b: RecipeClient;
let nodes: GenericClient;
let sdk: Meridian;

beforeAll(async () => {
  scratch = new Scratch("plain-regions");
  platform = await SmallRegions.start(scratch, ["a", "b"]);
  [a, b] = [new RecipeClient(platform.address("a")), new RecipeClient(platform.address("b"))];
  nodes = new GenericClient(platform.address("b"));
  sdk = await platform.client("a");
});

afterAll(async () => {
  for (const client of [a, b, nodes]) client[Symbol.dispose]();
  for (const part of [platform, scratch]) await part[Symbol.asyncDispose]();
});

const untilQueued = (path: string, count: number) =>
  until(`${count} contenders queue`, 30_000, async () => {
    const { names } = await sdk.children(path, { consistency: "strict" });
    return names.length === count || undefined;
  });
const putZone = async (prefix: string, settings: object): Promise<void> => {
  await sdk.zones.put(prefix, settings);
  for (const region of ["a", "b"]) {
    using client = new GenericClient(platform.address(region));
    const options = { consistency: "CONSISTENCY_REGIONAL" };
    await until(`${region} knows ${prefix}`, 30_000, async () => {
      const { response } = await client.get("/meridian/zones", options);
      return response.node?.data.includes(`"${prefix}"`) === true || undefined;
    });
  }
};

test("a call at a frozen node does not take a lock that its retry has released", async () => {
  const path = "/regions/a/retried";
  const holder = await sdk.lock(path).acquire();
  const request = { path, session: await a.open(path) };
  const watches = async () => (await platform.server("a").status()).watches;
  const before = await watches();
  const overtaken = failure(b.once("Lock", request, 120_000));
  await untilQueued(path, 2);
  // A call that has not yet heard of its place has nothing to recognize.
  await until("the call waits", 30_000, async () => (await watches()) >= before + 2 || undefined);
  platform.server("b").signal("SIGSTOP");
  try {
    await holder.release();
    const { fencingToken } = await a.call("Lock", request);
    await a.call("Unlock", { ...request, fencingToken });
  } finally {
    platform.server("b").signal("SIGCONT");
  }
  expect(await overtaken).toBe("NO_NODE");
  await untilQueued(path, 0);
});

test.each(["/global/lock", "/regions/a/lock"])("%s has one place a session", async (path) => {
  const [one, two] = [await a.open(path), await b.open(path)];
  const held = await b.call("Lock", { path, session: one });
  const { fencingToken } = held;
  expect(await a.call("Lock", { path, session: one })).toMatchObject({ fencingToken });
  expect(await sdk.lock(path).holders()).toMatchObject([{ path: held.node, fencingToken }]);
  expect((await b.call("Lock", { path, session: two, tryOnly: true })).held).toBe(false);

  await expect(b.once("Lock", { path, session: two }, 1_000)).rejects.toThrow("DEADLINE");
  await untilQueued(path, 1);
  const waiting = [a, b].map((client) => client.call("Lock", { path, session: two }));
  await untilQueued(path, 2);
  await a.call("Unlock", { path, session: one, fencingToken });
  const [first, second] = await Promise.all(waiting);
  expect(first?.fencingToken).toBeGreaterThan(fencingToken);
  expect(second?.fencingToken).toBe(first?.fencingToken);

  await b.call("Unlock", { path, session: two, fencingToken });
  expect(await sdk.lock(path).tryAcquire()).toBeUndefined();
  await a.call("CloseSession", { session: two });
  expect(await sdk.lock(path).holders()).toEqual([]);
});

test("Unlock ends the session's waiting calls, and a call that gives up does not", async () => {
  const path = "/regions/a/withdrawn";
  const holder = await sdk.lock(path).acquire();
  const request = { path, session: await a.open(path) };
  const untilShown = (text: string) =>
    until(`the place shows ${text}`, 30_000, async () => {
      const { children } = await sdk.children(path, { consistency: "strict", withData: true });
      return children.find(({ data }) => Buffer.from(data ?? []).toString() === text)?.name;
    });
  const wait = (client: RecipeClient, text: string) =>
    failure(client.once("Lock", { ...request, data: Buffer.from(text) }, 120_000));
  const first = wait(a, "first");
  const place = await untilShown("first");
  expect((await b.call("Lock", { ...request, tryOnly: true })).held).toBe(false);
  expect(await untilShown("first")).not.toBe(place);
  const second = wait(b, "second");
  await untilShown("second");
  await b.call("Unlock", request);
  await holder.release();
  expect(await Promise.all([first, second])).toEqual(["NO_NODE", "NO_NODE"]);
  await untilQueued(path, 0);
  expect((await a.call("Lock", request)).held).toBe(true);
});

test("a release wakes one waiter", async () => {
  const [path, count] = ["/regions/a/herd", 30];
  const first = await sdk.lock(path).acquire();
  const turns = Array.from({ length: count }, async () => {
    const request = { path, session: await a.open(path) };
    await a.call("Lock", request, 120_000);
    await a.call("CloseSession", request);
  });
  await untilQueued(path, count + 1);
  const channel = openChannel(platform.address("a"));
  const listings = async (): Promise<number> => {
    const { operations } = await channel.usage();
    return operations.find(({ operation }) => operation === "children")?.count ?? 0;
  };
  const [before, sinceMs] = [await listings(), performance.now()];
  await first.release();
  await Promise.all(turns);
  const each = ((await listings()) - before) / count;
  channel.close();
  // A waiter reads the queue once it has joined, when it is woken, and every ten seconds.
  expect(each).toBeGreaterThanOrEqual(1);
  expect(each).toBeLessThanOrEqual(2 + Math.ceil((performance.now() - sinceMs) / 10_000));
});

test("a lock waits for the contenders of kazoo and etcd, under a name they know", async () => {
  const path = "/regions/a/mixed";
  const options = { ephemeral: true, parents: true };
  const etcd = await sdk.create(`${path}/694d7a`, "", options);
  const kazoo = await sdk.create(`${path}/abc__lock__`, "", { ...options, sequential: true });
  const request = { path, session: await b.open(path) };
  const waiting = b.call("Lock", request);
  await untilQueued(path, 3);
  await sdk.delete(kazoo.path);
  expect(await Promise.race([waiting, sleep(500, "waits")])).toBe("waits");
  await sdk.delete(etcd.path);
  expect((await waiting).node).toMatch(/__lock__\d{10}$/);
});

test.each([1, 20])("%i znodes without an owner do not contend", async (count) => {
  const path = `/regions/a/outer-${count}`;
  await (await sdk.lock(`${path}/run-1700000000`).acquire()).release();
  for (let n = 0; n < count; n += 1) await sdk.create(`${path}/bill-`, "", { sequential: true });
  expect(await b.call("Leader", { path })).toMatchObject({ node: "" });
  expect(await sdk.election(path).leader()).toBeUndefined();
  expect(await sdk.lock(path).holders()).toEqual([]);
  const request = { path, session: await b.open(path), tryOnly: true };
  expect(await b.call("Lock", request)).toMatchObject({ held: true });
  expect(await sdk.readWriteLock(path).tryRead()).toBeUndefined();
  await b.call("Unlock", request);
  await using reading = await sdk.readWriteLock(path).tryRead();
  expect(reading?.isHeld).toBe(true);
  expect(await b.call("Lock", request)).toMatchObject({ held: false });
});

test("a session lasts while it is renewed, and then ends with all it owns", async () => {
  const path = "/global/lease";
  const { session, timeoutMs } = await b.call("OpenSession", { path, timeoutMs: 8_000 });
  const create = { path: `${path}/node`, mode: "CREATE_MODE_EPHEMERAL", parents: true };
  await nodes.call("Create", { create, options: { session } });
  for (const untilMs = performance.now() + 1.5 * timeoutMs; performance.now() < untilMs;) {
    expect(await a.call("KeepAlive", { session })).toMatchObject({ timeoutMs });
    await sleep(500);
  }
  await untilQueued(path, 1);
  await using _ = await sdk.lock("/global/taken").acquire();
  expect(await b.refusal("Lock", { path: "/global/taken", session })).toBe("SESSION_EXPIRED");
  await untilQueued(path, 0);
  expect(await a.refusal("KeepAlive", { session })).toBe("SESSION_EXPIRED");
  expect(await failure(nodes.set(path, "", { session }))).toBe("SESSION_EXPIRED");
  expect(await a.refusal("CloseSession", { session })).toBe("");
});

test("a session serves its own zone alone", async () => {
  const session = await a.open("/regions/a");
  expect(await a.refusal("Lock", { path: "/doors/lock", session })).toBe("BAD_ARGUMENTS");
  expect(await a.refusal("Lock", { path: "/global/other", session })).toBe("BAD_ARGUMENTS");
  expect(await a.refusal("OpenSession", { path: "/shared/lock" })).toBe("UNSUPPORTED");
  await expect(a.call("Lock", { path: "/regions/b/lock", session })).rejects.toThrow(
    "the session is for zone /regions/a,",
  );
  for (const method of ["Lock", "Unlock", "Leader"]) {
    await expect(a.call(method, { path: "/shared/lock", session })).rejects.toThrow(
      "has no sessions, locks or elections",
    );
  }
  expect(await a.refusal("OpenSession", { path: "lock" })).toBe("BAD_PATH");
  expect(await a.refusal("KeepAlive", { session: "mine" })).toBe("BAD_ARGUMENTS");
});

test("an election reports each new leader, plain or the SDK's", async () => {
  const path = "/regions/a/election";
  expect(await b.call("Leader", { path })).toMatchObject({ node: "", fencingToken: 0 });
  const first = b.call("Leader", { path, wait: true });
  const request = { path, session: await b.open(path), data: Buffer.from("plain") };
  const { fencingToken } = await b.call("Campaign", request);
  expect(await first).toMatchObject({ data: request.data, fencingToken });
  expect(await sdk.election(path).leader()).toMatchObject({ text: "plain", fencingToken });
  const second = b.call("Leader", { path, wait: true, knownFencingToken: fencingToken });
  const elected = sdk.election(path).elect({ data: "sdk" });
  await untilQueued(path, 2);
  await a.call("Resign", { ...request, fencingToken });
  await using leadership = await elected;
  expect((await second).fencingToken).toBe(leadership.fencingToken);
});

test("contenders named as etcd's are reported in their turn", async () => {
  const path = "/regions/a/beside-etcd";
  const [election, lock] = [sdk.election(path), sdk.lock(path)];
  const enter = (name: string) =>
    sdk.create(`${path}/${name}`, name, { mode: "ephemeral", parents: true });
  await enter("f1");
  const elected = election.elect({ data: "sdk" });
  await untilQueued(path, 2);
  await enter("a2");
  await sdk.create(`${path}/b3`, "no contender");
  expect(await election.leader()).toMatchObject({ text: "f1" });
  expect(await b.call("Leader", { path })).toMatchObject({ node: `${path}/f1` });
  expect(await lock.holders()).toMatchObject([{ text: "f1" }]);
  expect(await lock.waiters()).toMatchObject([{ text: "sdk" }, { text: "a2" }]);
  await sdk.delete(`${path}/f1`);
  await using leadership = await elected;
  expect(await election.leader()).toMatchObject({ path: leadership.path });
});

test.each(["/global", "/regions/a", "/shared", "/counted"])("%s counts", async (zone) => {
  if (zone === "/counted") await putZone(zone, { consistency: "eventual", conflict: "counter" });
  const path = `${zone}/visits/today`;
  expect((await b.call("GetCounter", { path })).value).toBe(0);
  const request = { path, amount: -7, options: { requestId: zone } };
  expect((await b.call("Add", request)).value).toBe(-7);
  expect((await a.call("Add", request)).value).toBe(-7);
  expect(await a.refusal("Add", { ...request, amount: 1 })).toBe("BAD_ARGUMENTS");
  await Promise.all([sdk.counter(path).add(100), b.call("Add", { path, amount: 10 })]);
  await until("all agree on the sum", 30_000, async () => {
    const plain = [a, b].map(async (it) => (await it.call("GetCounter", { path })).value);
    const values = await Promise.all([...plain, sdk.counter(path).get()]);
    return values.every((value) => value === 103) || undefined;
  });
});

test("an addition counts and is answered, or is refused and does not count", async () => {
  const path = "/shared/spoiled";
  const add = (requestId: string) => ({ path, amount: 1, options: { requestId, consistency: 1 } });
  expect((await a.once("Add", add("first"))).value).toBe(1);
  await sdk.create(`${path}/note`, "no number");
  expect((await b.call("Add", add("first"))).value).toBe(1);
  expect(await failure(a.once("Add", add("second")))).toBe("BAD_ARGUMENTS");
  expect((await sdk.get(`${path}/a`, { consistency: "regional" })).text).toBe("1");
});

test("clusters do not share request ids", async () => {
  const add = (path: string) => ({ path, amount: 1, options: { requestId: "shared" } });
  expect(await b.refusal("Add", add("/regions/a/ids"))).toBe("");
  expect(await b.refusal("Add", add("/regions/a/other"))).toBe("BAD_ARGUMENTS");
  expect(await b.refusal("Add", add("/regions/b/ids"))).toBe("");
});

test("a lock and the request ids of a zone outlive its move", async () => {
  await putZone("/moving", { home: "a" });
  const lock = { path: "/moving/lock", session: await b.open("/moving") };
  const next = { ...lock, session: await b.open("/moving") };
  const { fencingToken } = await b.call("Lock", lock);
  const waiting = a.call("Lock", next, 120_000);
  await untilQueued(lock.path, 2);
  const add = { path: "/moving/counter", amount: 1, options: { requestId: "before" } };
  await b.call("Add", add);

  await sdk.zones.move("/moving", "b");
  for (const client of [a, b]) expect((await client.call("Add", add)).value).toBe(1);
  expect((await a.call("Add", { ...add, options: { requestId: "after" } })).value).toBe(2);
  await a.call("KeepAlive", lock);
  expect(await a.call("Lock", lock)).toMatchObject({ fencingToken });
  await a.call("Unlock", { ...lock, fencingToken });
  expect((await waiting).fencingToken).toBeGreaterThan(fencingToken);
});

test("a session ends if its lock moves away from the zone that it was opened for", async () => {
  await putZone("/whole", { home: "b" });
  const lock = { path: "/whole/part/lock", session: await a.open("/whole") };
  await a.call("Lock", lock);
  await putZone("/whole/part", { home: "b" });
  await a.call("KeepAlive", lock);
  await sdk.zones.move("/whole/part", "a");
  expect(await b.refusal("KeepAlive", lock)).toBe("SESSION_EXPIRED");
});

test("a takeover ends the sessions, and never applies a request again", async () => {
  await putZone("/lost", { home: "b" });
  const lock = { path: "/lost/lock", session: await a.open("/lost") };
  const { fencingToken } = await a.call("Lock", lock);
  const add = { path: "/lost/counter", amount: 1, options: { requestId: "lost" } };
  const options = { token: (await a.call("Add", add)).token, consistency: 2 };
  await until("a has the addition", 30_000, async () => {
    const { text, receipt } = await sdk.get(add.path, { consistency: "regional" });
    return (text === "1" && receipt.servedBy.region === "a") || undefined;
  });

  await platform.server("b").stop("SIGKILL");
  await sdk.zones.moveLost("/lost", "a");
  expect(await a.refusal("KeepAlive", lock)).toBe("SESSION_EXPIRED");
  expect(await failure(a.once("Add", add))).toBe("UNKNOWN");
  expect((await a.call("GetCounter", { path: add.path, options })).value).toBe(1);
  const next = await a.call("Lock", { ...lock, session: await a.open("/lost") });
  expect(next.fencingToken).toBeGreaterThan(fencingToken);
});
