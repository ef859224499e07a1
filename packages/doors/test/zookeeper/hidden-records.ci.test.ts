/** What ZooKeeper's clients see of the records below a migration's target. */
import { expect, onTestFinished, test } from "vitest";
import { errorCode } from "../../src/zookeeper/protocol/error-code.ts";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import * as records from "../../src/zookeeper/protocol/record.ts";
import { type LivePlatform, livePlatform } from "../support/live-platform.ts";
import { bodyOf, creation, RawClient } from "../support/raw-zookeeper.ts";

let platform: LivePlatform;
let client: RawClient;

async function start(doorAt = "us"): Promise<void> {
  platform = await livePlatform();
  await platform.setZones();
  client = new RawClient(await platform.door(doorAt, "/regions/us"));
  onTestFinished(() => client.close());
  client.timeoutMs = 120_000;
  await client.greet();
}

async function call(type: number, body: Buffer) {
  const reply = await client.call(type, body);
  if (reply === undefined) throw new Error("the door closed the connection");
  return reply;
}

/** Starts a door, and creates a queue with one job and both records. */
async function migrate(path: string, text = '{"format":1,"source":"zookeeper://old/jobs"}') {
  await start();
  for (const name of ["", "/one", "/%migration", "/%!backends"])
    await call(opcode.create, creation(path + name));
  const set = { path: `${path}/%migration`, data: Buffer.from(text), version: -1 };
  await call(opcode.setData, bodyOf(records.setDataRequest, set));
}

/** The names of the children, and their number by three calls. */
async function seen(path: string) {
  const read = (type: number) => call(type, bodyOf(records.pathWatch, { path, watch: false }));
  const { body } = await read(opcode.getChildren2);
  const { names } = records.names.read(body);
  const all = await call(opcode.getAllChildrenNumber, bodyOf(records.pathOnly, { path }));
  const stats = [body, (await read(opcode.exists)).body].map((it) => records.statOnly.read(it));
  return [names, ...stats.map(({ stat }) => stat.numChildren), records.count.read(all.body).count];
}

const removal = (path: string) => bodyOf(records.pathVersion, { path, version: -1 });

/** Deletes paths in a multi, and returns the outcome of each. */
async function deleteAll(...paths: readonly string[]) {
  const header = (type: number) =>
    bodyOf(records.partHeader, { type, isLast: type === opcode.error, error: -1 });
  const bodies = paths.flatMap((path) => [header(opcode.delete), removal(path)]);
  const { body } = await call(opcode.multi, Buffer.concat([...bodies, header(opcode.error)]));
  return paths.map(() => {
    const { type } = records.partHeader.read(body);
    return type === opcode.error ? records.errorOnly.read(body).error : "done";
  });
}

test("the records are neither listed nor counted, and go only with their parent", async () => {
  await migrate("/jobs");
  expect(await seen("/jobs")).toEqual([["one"], 1, 1, 1]);
  expect((await call(opcode.delete, removal("/jobs"))).error).toBe(errorCode.notEmpty);
  expect(platform.tree("us").stat("/regions/us/jobs")?.numChildren).toBe(3);
  for (const path of ["/jobs/one", "/jobs"])
    expect((await call(opcode.delete, removal(path))).error).toBe(0);
  expect(platform.tree("us").stat("/regions/us/jobs")).toBeUndefined();
});

test("a multi deletes the records with their parent, and answers for its own parts", async () => {
  await migrate("/batch");
  const { notEmpty, noNode, runtimeInconsistency: skipped } = errorCode;
  expect(await deleteAll("/batch", "/batch/one")).toEqual([notEmpty, skipped]);
  expect(await deleteAll("/batch/one", "/batch", "/batch")).toEqual([0, 0, noNode]);
  const paths = ["/batch/one", "/batch/%migration", "/batch"];
  expect(await deleteAll(...paths)).toEqual(["done", "done", "done"]);
});

test("an application's znode with the record's name is a child like any other", async () => {
  await migrate("/app", "mine");
  expect(await seen("/app")).toEqual([["%migration", "one"], 2, 2, 2]);
  expect(await deleteAll("/app/one", "/app")).toEqual([0, errorCode.notEmpty]);
});

test("the Stat of a multi's setData does not count the records", async () => {
  await migrate("/jobs");
  const header = (type: number) =>
    bodyOf(records.partHeader, { type, isLast: type === opcode.error, error: -1 });
  const set = bodyOf(records.setDataRequest, { path: "/jobs", data: Buffer.of(), version: -1 });
  const parts = Buffer.concat([header(opcode.setData), set, header(opcode.error)]);
  const { body } = await call(opcode.multi, parts);
  records.partHeader.read(body);
  expect(records.statOnly.read(body).stat.numChildren).toBe(1);
});

const aclOf = (permissions: number) => [{ permissions, scheme: "world", id: "anyone" }];
const record = Buffer.from('{"format":1,"source":"zookeeper://old/jobs"}');

function create(path: string, data: Buffer, flags: number) {
  return call(opcode.create, bodyOf(records.createRequest, { path, data, acl: aclOf(31), flags }));
}

// The global tier holds no replica of a region.
test.for(["us", "global"])(
  "at a door in %s, a migrated znode is like any other",
  async (doorAt) => {
    await start(doorAt);
    const use = async (parent: string) => {
      const path = `${parent}/jobs`;
      const { body } = await create(`${path}/job-`, Buffer.of(), 2);
      const child = records.pathOnly.read(body).path;
      const counts = [await seen(path), (await seen(parent)).at(-1)];
      await call(opcode.delete, removal(child));
      await call(
        opcode.setAcl,
        bodyOf(records.setAclRequest, { path, acl: aclOf(1), version: -1 }),
      );
      const deletions = [`${path}/%migration`, path].map((it) => call(opcode.delete, removal(it)));
      return [counts, (await Promise.all(deletions)).map(({ error }) => error === 0)];
    };
    for (const path of ["/plain", "/plain/jobs", "/migrated", "/migrated/jobs"])
      await call(opcode.create, creation(path));
    await create("/migrated/jobs/%migration", record, 0);
    const right = [
      [[["job-0000000000"], 1, 1, 1], 2],
      [false, true],
    ];
    expect([await use("/plain"), await use("/migrated")]).toEqual([right, right]);
  },
);

test("a recursive watch does not report the record", async () => {
  await start();
  await call(opcode.create, creation("/jobs"));
  await call(opcode.addWatch, bodyOf(records.addWatchRequest, { path: "/jobs", mode: 1 }));
  expect((await create("/jobs/%migration", record, 0)).xid).toBe(1);
  const first = await create("/jobs/one", Buffer.of(), 0);
  expect([first.xid, records.watchEvent.read(first.body).path]).toEqual([-1, "/jobs/one"]);
});
