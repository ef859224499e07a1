/** What ZooKeeper 3.9 does, where earlier versions or the plain tree do something else. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { errorCode } from "../../src/zookeeper/protocol/error-code.ts";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import * as records from "../../src/zookeeper/protocol/record.ts";
import { type LiveDoors, openZookeeperDoors } from "../support/live-zookeeper.ts";
import { bodyOf, creation, RawClient } from "../support/raw-zookeeper.ts";

let live: LiveDoors;
let client: RawClient;

beforeAll(async () => {
  live = await openZookeeperDoors();
  client = new RawClient(live.addresses);
  client.timeoutMs = 120_000;
  await client.greet();
});
afterAll(() => {
  client.close();
  return live.close();
});

async function call(type: number, body: Buffer) {
  const reply = await client.call(type, body);
  if (reply === undefined) throw new Error("the door closed the connection");
  return reply;
}

const read = (type: number, path: string, watch = false) =>
  call(type, bodyOf(records.pathWatch, { path, watch }));
const setting = (path: string) =>
  bodyOf(records.setDataRequest, { path, data: undefined, version: -1 });

test.each([
  [1, [2, 4, 5]],
  [2, [1, 4, 5]],
  [3, []],
  [4, [1, 2, 5]],
  [5, [1, 2, 4]],
])("removing the watches of type %i leaves the types %j", async (type, left) => {
  const path = `/type-${type}`;
  await call(opcode.create, creation(path));
  for (const kind of [opcode.getData, opcode.getChildren]) await read(kind, path, true);
  for (const mode of [0, 1]) {
    await call(opcode.addWatch, bodyOf(records.addWatchRequest, { path, mode }));
  }
  const removal = await call(opcode.removeWatches, bodyOf(records.watchesRequest, { path, type }));
  const found: number[] = [];
  for (const other of [1, 2, 4, 5]) {
    const check = bodyOf(records.watchesRequest, { path, type: other });
    if ((await call(opcode.checkWatches, check)).error === 0) found.push(other);
  }
  expect([removal.error, found]).toEqual([0, left]);
});

test("an event carries the zxid of its change", async () => {
  await call(opcode.create, creation("/told"));
  await read(opcode.getData, "/told", true);
  const event = await call(opcode.setData, setting("/told"));
  const reply = await client.reply();
  const zxid = reply && records.statOnly.read(reply.body).stat.mzxid;
  expect(event).toMatchObject({ xid: -1, zxid });
});

test("/zookeeper is listed and counted, and the tree does not store it", async () => {
  const { body } = await read(opcode.getChildren2, "/");
  const [{ names }, { stat }] = [records.names.read(body), records.statOnly.read(body)];
  expect(names).toContain("zookeeper");
  expect(stat.numChildren).toBe(names.length);
  const all = await call(opcode.getAllChildrenNumber, bodyOf(records.pathOnly, { path: "/" }));
  expect(records.count.read(all.body).count).toBe(names.length + 2);
  const below = await read(opcode.getChildren, "/zookeeper");
  expect(records.names.read(below.body).names).toEqual(["config", "quota"]);
  expect(await read(opcode.getData, "/zookeeper/config")).toMatchObject({ error: 0 });
  expect(await read(opcode.exists, "/zookeeper/quota")).toMatchObject({ error: 0 });
  expect(await read(opcode.exists, "/zookeeper/other")).toMatchObject({ error: errorCode.noNode });
  expect(live.tree.stat("/regions/us-west/zookeeper")).toBeUndefined();
});

test.each([
  [opcode.create, creation("/zookeeper"), errorCode.nodeExists],
  [opcode.create, creation("/zookeeper/quota/app"), errorCode.noAuth],
  [opcode.create, creation("/zookeepers"), 0],
  [opcode.setData, setting("/zookeeper/config"), errorCode.noAuth],
  [
    opcode.delete,
    bodyOf(records.pathVersion, { path: "/zookeeper", version: -1 }),
    errorCode.badArguments,
  ],
])("/zookeeper takes no write, so no quota is set in vain (%#)", async (type, body, error) => {
  expect(await call(type, body)).toMatchObject({ error });
});

/** Runs a multi, and returns the error code of each of its checks and deletions. */
async function multi(
  ...parts: readonly (readonly [type: number, path: string, version: number])[]
) {
  const header = (type: number) =>
    bodyOf(records.partHeader, { type, isLast: type === opcode.error, error: -1 });
  const bodies = parts.flatMap(([type, path, version]) => {
    return [header(type), bodyOf(records.pathVersion, { path, version })];
  });
  const { body } = await call(opcode.multi, Buffer.concat([...bodies, header(opcode.error)]));
  return parts.map(() => {
    const { type } = records.partHeader.read(body);
    return type === opcode.error ? records.errorOnly.read(body).error : "done";
  });
}

test.each(["/zookeeper", "/zookeeper/config", "/zookeeper/quota"])(
  "a multi checks %s like any node of version 0",
  async (path) => {
    const { check, delete: remove } = opcode;
    const { noNode, badVersion, runtimeInconsistency: skipped } = errorCode;
    await call(opcode.create, creation("/checked"));
    expect(await multi([check, path, -1])).toEqual(["done"]);
    expect(await multi([check, path, 1], [remove, "/checked", 0])).toEqual([badVersion, skipped]);
    expect(await multi([check, path, 0], [remove, "/checked", 0])).toEqual(["done", "done"]);
    expect(await multi([check, path, 0], [remove, "/checked", 0])).toEqual([0, noNode]);
    expect(await multi([check, `${path}/other`, -1])).toEqual([noNode]);
  },
);

test("the answer to a close carries the zxid of the close", async () => {
  const owner = new RawClient(live.addresses);
  await owner.greet();
  await owner.call(opcode.create, creation("/owned", 1));
  await read(opcode.exists, "/owned", true);
  const closed = await owner.call(opcode.closeSession);
  owner.close();
  expect(await client.reply()).toMatchObject({ xid: -1, zxid: closed?.zxid });
});

test("the opcode, not the flags, makes a container", async () => {
  await call(opcode.createContainer, creation("/container", 0));
  await call(opcode.create, creation("/plain", 4));
  for (const parent of ["/plain", "/container"]) {
    const path = `${parent}/child`;
    await call(opcode.create, creation(path));
    await call(opcode.delete, bodyOf(records.pathVersion, { path, version: -1 }));
  }
  const container = () => live.tree.stat("/regions/us-west/container");
  await expect.poll(container, { timeout: 100_000 }).toBeUndefined();
  expect(live.tree.stat("/regions/us-west/plain")).toBeDefined();
});
