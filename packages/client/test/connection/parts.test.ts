import { Directory } from "@meridian/routing";
import { Tier } from "@meridian/wire";
import { expect, test } from "vitest";
import { CircuitBreaker } from "../../src/connection/circuit-breaker.ts";
import { createBody, dataBytes, multiBody } from "../../src/operations/draft.ts";
import { EventQueue } from "../../src/watch/event-queue.ts";

test("a breaker opens when nothing has worked for long, and closes with a leader", () => {
  let isLed = false;
  const breaker = new CircuitBreaker(5_000, () => isLed);
  breaker.failed(0);
  breaker.failed(100);
  expect(breaker.isOpen(60_000)).toBe(false); // Too few failures.
  breaker.failed(200);
  expect(breaker.isOpen(4_900)).toBe(false); // Too soon after the first failure.
  breaker.failed(5_000);
  expect(breaker.isOpen(5_001)).toBe(true);
  isLed = true;
  expect(breaker.isOpen(5_001)).toBe(false);
  isLed = false;
  expect(breaker.isOpen(15_001)).toBe(false); // There has been no call for a long time.
  breaker.succeeded();
  expect(breaker.isOpen(5_001)).toBe(false);
});

test("a new failure does not revive those that a breaker has forgotten", () => {
  const breaker = new CircuitBreaker(5_000, () => false);
  for (const atMs of [0, 100, 5_000, 15_000]) breaker.failed(atMs);
  expect(breaker.isOpen(15_001)).toBe(false);
  for (const atMs of [15_100, 15_200]) breaker.failed(atMs);
  expect([breaker.isOpen(19_999), breaker.isOpen(20_000)]).toEqual([false, true]);
});

const topology = {
  regions: ["west", "east"],
  nodes: [
    { node: "g1", region: "east", tier: Tier.GLOBAL, role: "global-voter", cluster: "global" },
    { node: "x1", region: "west", tier: Tier.GLOBAL, role: "witness", cluster: "global" },
    { node: "w1", region: "west", tier: Tier.REGIONAL, role: "regional-voter", cluster: "west" },
    { node: "w2", region: "west", tier: Tier.REGIONAL, role: "regional-observer", cluster: "west" },
    { node: "e1", region: "east", tier: Tier.REGIONAL, role: "regional-voter", cluster: "east" },
    { node: "p1", region: "east", tier: Tier.EDGE, role: "edge", cluster: "east" },
    { node: "p2", region: "west", tier: Tier.EDGE, role: "edge", cluster: "west" },
  ].map((node) => ({
    ...node,
    address: `${node.node}:1`,
    addressFrom: { west: `${node.node}:2` },
  })),
};

test("nodes are listed nearest first, at the address that is meant for the caller", () => {
  const directory = new Directory(topology, "west", () => 0.5);
  const names = (list: readonly { node: string }[]): string[] => list.map(({ node }) => node);
  const west = { kind: "cluster", cluster: "west" } as const;
  expect(names(directory.candidates(west))).toEqual(["w2", "w1"]);
  expect(names(directory.candidates(west, "write"))).toEqual(["w1", "w2"]);
  expect(names(directory.candidates({ kind: "edges" }))).toEqual(["p2", "p1"]);
  expect(names(directory.candidates({ kind: "elsewhere" }))).toEqual(["e1"]);
  const [global] = directory.candidates({ kind: "cluster", cluster: "global" });
  expect(global).toMatchObject({ node: "g1", address: "g1:2" }); // Never the witness.
  expect([directory.has("global"), directory.has("west"), directory.has("__proto__")]).toEqual([
    true,
    true,
    false,
  ]);
});

test("a region whose nodes are listed is known, also by a member that has just begun", () => {
  const directory = new Directory({ ...topology, regions: [] }, "west", () => 0.5);
  expect(directory.regions.toSorted()).toEqual(["east", "west"]);
  expect(directory.has("west")).toBe(true);
});

test("a caller in a region without a cluster of its own gets one that has", () => {
  const directory = new Directory(topology, "moon", () => 0.5);
  expect(directory.region).toBe("west");
  expect(directory.candidates({ kind: "edges" })[0]).toMatchObject({ address: "p2:1" });
});

test("traits make up a mode, and those that exclude each other are refused", () => {
  const mode = (traits: Parameters<typeof createBody>[2]): number =>
    createBody("/a", "x", traits).mode;
  expect([
    mode({}),
    mode({ ephemeral: true }),
    mode({ sequential: true }),
    mode({ ephemeral: true, sequential: true }),
    mode({ mode: "container" }),
    mode({ ttlMs: 5 }),
    mode({ ttlMs: 5, sequential: true }),
  ]).toEqual([1, 2, 3, 4, 5, 6, 7]);
  const refused = expect.objectContaining({ code: "BAD_ARGUMENTS" });
  expect(() => mode({ ephemeral: true, ttlMs: 5 })).toThrowError(refused);
  expect(() => mode({ mode: "ttl" })).toThrowError(refused);
  expect(() => mode({ mode: "persistent", sequential: true })).toThrowError(refused);
  expect(() => mode({ mode: "persistent", ttlMs: 5 })).toThrowError(refused);
});

test("data that is neither text nor bytes is refused, as nothing of it would be kept", () => {
  expect(dataBytes("é")).toEqual(Buffer.from([0xc3, 0xa9]));
  expect(dataBytes(Buffer.of(1, 2))).toEqual(Buffer.of(1, 2));
  const others = [5, {}, [1], null, undefined, new ArrayBuffer(2), Uint16Array.of(257), new Date()];
  for (const data of others) {
    const refused = { code: "BAD_ARGUMENTS", message: expect.stringMatching(/Uint8Array; found/) };
    expect(() => dataBytes(data as string)).toThrowError(expect.objectContaining(refused));
  }
});

test("a mode or an operation that does not exist is refused with those there are", () => {
  const wrong = [
    () => createBody("/a", "", { mode: "EPHEMERAL" as "ephemeral" }),
    () => createBody("/a", "", { mode: "constructor" as "ephemeral" }),
    () => multiBody({ kind: "put" as "set", path: "/a", data: "" }),
  ];
  for (const make of wrong) {
    const refused = { code: "BAD_ARGUMENTS", message: expect.stringMatching(/, .*; found "/) };
    expect(make).toThrowError(expect.objectContaining(refused));
  }
});

test("versions are any unless given", () => {
  expect(multiBody({ kind: "set", path: "/a", data: "x" }).set?.version).toBe(-1);
  expect(multiBody({ kind: "delete", path: "/a", version: 0 }).delete?.version).toBe(0);
  expect(multiBody({ kind: "check", path: "/a" }).check?.version).toBe(-1);
  expect(multiBody({ kind: "create", path: "/a" }).create?.mode).toBe(1);
});

test("a queue gives everything in order, then its end once", async () => {
  const queue = new EventQueue<number>(3_000);
  const early = queue.take();
  for (let n = 0; n < 2_500; n += 1) queue.put(n);
  expect(await early).toBe(0);
  const taken: (number | undefined)[] = [];
  for (let n = 1; n < 2_500; n += 1) taken.push(await queue.take());
  expect(taken.at(-1)).toBe(2_499);
  queue.put(1);
  queue.end(new Error("over"));
  queue.put(2);
  expect(await queue.take()).toBe(1);
  await expect(queue.take()).rejects.toThrow("over");
  expect(await queue.take()).toBeUndefined();
});
