import type { EdgeObserver } from "@meridian/edge";
import { RegionalMember } from "@meridian/region";
import type { GroupMemberOptions } from "@meridian/replica";
import { codeOf, type Part, Scene, SessionClient } from "@meridian/replica/harness";
import { partOf, Popularity } from "@meridian/serving";
import { VirtualClock } from "@meridian/serving/harness";
import { Consistency } from "@meridian/wire";
import { expect, test } from "vitest";

import { joinEdge } from "./support/edge.ts";

const plan = { cluster: "us-west", voters: 1 };
const home = "/regions/us-west";
const nodeBytes = 2_000;

/**
 * Starts a region with twenty parts of five nodes each, and edges that can hold only some parts.
 */
async function start(seed: number, mirrorBytesMax: number | undefined, totalBytes = Infinity) {
  const scene = new Scene(seed, [plan]);
  const make = (options: GroupMemberOptions): Part => {
    const region = new RegionalMember({ ...options, follow: scene.follow(options.place.node) });
    return { member: region.member, services: () => region.services(), stop: () => region.stop() };
  };
  const west = await scene.group(plan, { make });
  const client = new SessionClient(scene, "client", 1, 60_000);
  await client.open((await west.led()).place.node);
  for (let part = 0; part < 20; part += 1) {
    const paths = Array.from({ length: 5 }, (_, node) => `${home}/part${part}/${node}`);
    const data = Buffer.alloc(nodeBytes);
    const writes = paths.map((path) => client.write({ create: { path, data, parents: true } }));
    await scene.answered(...writes);
  }
  const startEdge = async (node: string): Promise<Reader> => {
    const edge = joinEdge(scene, node, {
      mirrorBytesMax,
      memoryBudget: { heapBytes: Infinity, totalBytes },
    });
    scene.network.serve(node, edge.services());
    await scene.until("the edge serves", () => edge.ready);
    const reader = new SessionClient(scene, `reader at ${node}`, 0);
    reader.connect(node);
    const read = async (part: number): Promise<string> => {
      // Reconnect if the edge has switched to a new copy.
      if (reader.over) reader.connect(node);
      const got = reader.get(`${home}/part${part}/1`, Consistency.EVENTUAL);
      await scene.answered(got);
      return codeOf(got);
    };
    return { edge, read };
  };
  return { scene, startEdge, client };
}

interface Reader {
  readonly edge: EdgeObserver;
  /** Reads from a part, and returns the error code, or "" if the edge has that part. */
  readonly read: (part: number) => Promise<string>;
}

test("an edge with little room copies what is read, and sends others on", async () => {
  const { scene, startEdge, client } = await start(1, 100_000);
  const { edge, read } = await startEdge("edge");
  expect(await read(3)).toBe("MOVED");
  for (let round = 0; round < 20; round += 1) for (const part of [3, 7]) await read(part);
  await scene.run(10_000);
  expect([await read(3), await read(7), await read(4)]).toEqual(["", "", "MOVED"]);
  await scene.answered(client.set(`${home}/part3/1`, "new"));
  await scene.run(1_000);
  expect(Buffer.from(edge.tree.get(`${home}/part3/1`)?.data ?? []).toString()).toBe("new");
  expect(edge.status().parts?.toSorted()).toEqual([`${home}/part3`, `${home}/part7`]);
});

test("it stays within its room, and follows what is read", async () => {
  const { scene, startEdge } = await start(2, 100_000);
  const { edge, read } = await startEdge("edge");
  for (let part = 0; part < 20; part += 1) {
    for (let times = 0; times < 20 - part; times += 1) await read(part);
  }
  await scene.run(120_000);
  expect(edge.tree.dataBytes).toBeGreaterThan(20_000);
  expect(edge.tree.dataBytes).toBeLessThan(45_000);
  expect([await read(0), await read(1), await read(19)]).toEqual(["", "", "MOVED"]);
  for (let times = 0; times < 200; times += 1) await read(19);
  await scene.run(120_000);
  expect([await read(19), await read(0)]).toEqual(["", ""]);
});

test("a hot key is copied although its part exceeds the room", async () => {
  const { scene, startEdge, client } = await start(4, 12_000);
  const { edge, read } = await startEdge("edge");
  for (let times = 0; times < 20; times += 1) await read(3);
  await scene.run(10_000);
  expect(await read(3)).toBe("");
  await scene.answered(client.set(`${home}/part3/1`, "new"));
  await scene.run(120_000);
  expect(Buffer.from(edge.tree.get(`${home}/part3/1`)?.data ?? []).toString()).toBe("new");
  expect(edge.status().parts).toEqual([`${home}/part3/1`]);
  // The edge has the parent but not its other children, so it must not serve them.
  expect([edge.reads(`${home}/part3`), edge.reads(`${home}/part3/2`)]).toEqual([false, false]);
});

test("a new edge begins with what is read at others", async () => {
  const { scene, startEdge } = await start(3, 100_000);
  const first = await startEdge("edge 1");
  for (let times = 0; times < 20; times += 1) await first.read(5);
  await scene.run(60_000);
  const second = await startEdge("edge 2");
  await scene.run(3_000);
  expect([await second.read(5), await second.read(6)]).toEqual(["", "MOVED"]);
});

test("parts lie two steps below the root, or three below /regions", () => {
  const paths = ["/", "/a", "/a/b", "/a/b/c", "/regions/eu", "/regions/eu/x", "/regions/eu/x/y"];
  expect(paths.map(partOf)).toEqual([
    undefined,
    undefined,
    "/a/b",
    "/a/b",
    undefined,
    "/regions/eu/x",
    "/regions/eu/x",
  ]);
});

test("reads of long ago count less", async () => {
  const clock = new VirtualClock();
  const popularity = new Popularity(clock);
  popularity.add("/a/old", 100);
  await clock.run(4 * 1_800_000);
  popularity.add("/a/new", 10);
  const [first, second] = popularity.top(2);
  expect([first?.path, second?.path]).toEqual(["/a/new", "/a/old"]);
  expect(second?.reads).toBeCloseTo(6.25);
  await clock.run(1_000 * 1_800_000);
  popularity.add("/a/last", 1);
  expect(popularity.top(1)).toEqual([{ path: "/a/last", reads: 1 }]);
});

test("an edge whose memory cannot hold a whole copy holds what is read", async () => {
  const { scene, startEdge } = await start(2, undefined, 100_000);
  const { edge, read } = await startEdge("edge");
  for (let round = 0; round < 20; round += 1) await read(3);
  await scene.run(10_000);
  expect([await read(3), await read(4)]).toEqual(["", "MOVED"]);
  expect(edge.tree.dataBytes).toBeLessThan(100_000);
});

test("an edge has a whole copy until that outgrows its memory", async () => {
  const { scene, startEdge, client } = await start(3, undefined, 400_000);
  const { edge, read } = await startEdge("edge");
  expect(await read(4)).toBe("");
  const data = Buffer.alloc(100_000);
  for (let at = 0; at < 20; at += 1)
    await scene.answered(client.write({ create: { path: `${home}/part0/large${at}`, data } }));
  await scene.run(10_000);
  expect(edge.tree.dataBytes).toBeLessThan(400_000);
  expect(await read(5)).toBe("MOVED");
});
