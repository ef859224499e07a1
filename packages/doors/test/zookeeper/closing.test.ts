import { afterAll, beforeAll, expect, test } from "vitest";
import { errorCode } from "../../src/zookeeper/protocol/error-code.ts";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import { pathOnly } from "../../src/zookeeper/protocol/record.ts";
import { type LiveDoors, openZookeeperDoors } from "../support/live-zookeeper.ts";
import { bodyOf, creation, RawClient, request } from "../support/raw-zookeeper.ts";

const root = "/regions/us-west";
const close = request(-100, opcode.closeSession);
const sync = request(-99, opcode.sync, bodyOf(pathOnly, { path: "/" }));
let live: LiveDoors;

beforeAll(async () => void (live = await openZookeeperDoors()));
afterAll(() => live.close());

/** Opens a session that holds an ephemeral node, and outlasts the test unless it is closed. */
async function holder(path: string): Promise<RawClient> {
  const client = new RawClient(live.addresses);
  client.timeoutMs = 120_000;
  await client.greet();
  expect(await client.call(opcode.create, creation(path, 1))).toMatchObject({ error: 0 });
  return client;
}

function creates(prefix: string, count: number): readonly Buffer[] {
  return Array.from({ length: count }, (_, at) => {
    return request(at + 1, opcode.create, creation(`${prefix}-${at + 1}`));
  });
}

async function repliesOf(client: RawClient): Promise<readonly (readonly number[])[]> {
  const replies: number[][] = [];
  for (let next = await client.reply(); next; next = await client.reply()) {
    replies.push([next.xid, next.error]);
  }
  return replies;
}

test("a close between writes is answered after the earlier one, and voids the later", async () => {
  const client = await holder("/between");
  client.send(Buffer.concat([...creates("/before", 1), close, ...creates("/after", 1)]));
  expect(await repliesOf(client)).toEqual([
    [1, 0],
    [-100, 0],
  ]);
  const found = ["/between", "/before-1", "/after-1"].map((path) => live.tree.stat(root + path));
  expect(found.map(Boolean)).toEqual([false, true, false]);
});

test.each([
  ["one write", [], 1],
  ["a sync", [sync], 1],
  ["more writes than may be open", [], 5_000],
])("a close behind %s is carried out although the client hangs up", async (name, first, count) => {
  const path = `/${name}`;
  const client = await holder(path);
  client.hangUp(Buffer.concat([...first, ...creates(path, count), close]));
  await expect.poll(() => live.tree.stat(root + path), { timeout: 100_000 }).toBeUndefined();
  expect(live.tree.stat(`${root}${path}-${count}`)).toBeDefined();
  await expect.poll(() => live.doors[0]?.clients(), { timeout: 60_000 }).toEqual([]);
});

test("a client that hangs up without a close keeps its session", async () => {
  const client = await holder("/kept");
  client.hangUp(Buffer.concat(creates("/kept", 1)));
  await expect.poll(() => live.doors[0]?.clients(), { timeout: 60_000 }).toEqual([]);
  expect(live.tree.stat(`${root}/kept`)).toBeDefined();
});

test("the refusal of a long request does not overtake a request that waits", async () => {
  const client = new RawClient(live.addresses);
  const greeted = client.greet();
  const long = request(2, opcode.setData, Buffer.alloc(2 * 1024 * 1024));
  client.send(Buffer.concat([sync, ...creates("/waiting", 1), long, close]));
  await greeted;
  expect(await repliesOf(client)).toEqual([
    [-99, 0],
    [1, 0],
    [2, errorCode.marshallingError],
    [-100, 0],
  ]);
});
