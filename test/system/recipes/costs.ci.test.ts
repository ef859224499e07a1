/** What a recipe's call moves between client and node does not grow with the recipe. */
import { connect, type Meridian } from "@meridian/client";
import { afterAll, beforeAll, expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { Proxies } from "../support/proxy.ts";
import { Scratch } from "../support/scratch.ts";

let scratch: Scratch;
let cluster: Cluster;
let line: Proxies;
let other: Meridian;
let counted: Meridian;
let bytes = 0;

beforeAll(async () => {
  scratch = new Scratch("recipe-costs");
  cluster = await Cluster.start(scratch, 1);
  const endpoints = cluster.nodes.map(({ address }) => address);
  line = await Proxies.before(endpoints, () => ({
    fromClient: (chunk) => void (bytes += chunk.length),
    fromServer: (chunk, pass) => ((bytes += chunk.length), pass(chunk), true),
  }));
  other = await cluster.client();
  counted = await connect({ endpoints, region: "local", openChannel: line.openChannel });
});

afterAll(async () => {
  for (const part of [counted, line, cluster, scratch]) await part[Symbol.asyncDispose]();
});

/** The least of several calls, which leaves out heartbeats and the opening of sessions. */
async function bytesOf(call: (round: number) => Promise<unknown>): Promise<number> {
  let least = Infinity;
  for (let round = 0; round < 5; round += 1) {
    const before = bytes;
    await call(round);
    least = Math.min(least, bytes - before);
  }
  return least;
}

test("a take with 5,000 items in work costs what one with 500 does", async () => {
  const costs: number[] = [];
  for (const count of [500, 5_000]) {
    await using worker = other.sibling();
    const queue = worker.queue(`/regions/local/jobs-${count}`);
    await Promise.all(Array.from({ length: count + 50 }, (_, at) => queue.offer(`${at}`)));
    const [first] = await queue.takeMany(500);
    for (let taken = 500; taken < count; taken += 500) await queue.takeMany(500);
    const taking = counted.queue(queue.path);
    costs.push(await bytesOf(async () => await (await taking.take()).ack()));
    // An item that returns is first in line, behind however many in work.
    await first?.release();
    expect((await taking.take()).text).toBe("0");
  }
  expect(costs[1]).toBeLessThan(1.2 * costs[0]!);
});

test.for(["/regions/local", "/global", "/shared"])(
  "one field of 10,000 costs what one of 1,000 does, in %s",
  async (zone) => {
    const costs: number[][] = [];
    for (const count of [1_000, 10_000]) {
      const map = counted.replicatedMap(`${zone}/map-${count}`);
      const fields = Array.from({ length: count }, (_, at) => [`field-${at}`, at] as const);
      await fill(map.path, fields);
      costs.push([
        await bytesOf(async () => expect(await map.get("field-7")).toBe(7)),
        await bytesOf((round) => map.set("field-8", round)),
        await bytesOf((round) => map.set(`new-${round}`, round)),
        await bytesOf((round) => map.delete(`new-${round}`)),
      ]);
      expect(await map.entries()).toEqual(new Map([...fields, ["field-8", 4]]));
    }
    const [few = [], many = []] = costs;
    expect(Math.max(...many.map((cost, at) => cost / few[at]!))).toBeLessThan(1.2);
  },
);

/** Stores a map as the last release did. In `/shared`, each field has a znode. */
async function fill(path: string, fields: readonly (readonly [string, number])[]): Promise<void> {
  const isSpread = path.startsWith("/shared");
  await counted.create(path, isSpread ? "" : JSON.stringify(Object.fromEntries(fields)));
  if (isSpread)
    await Promise.all(fields.map(([name, at]) => counted.create(`${path}/${name}`, `${at}`)));
}
