import { expect, onTestFinished, test } from "vitest";
import { errorCode } from "../../src/zookeeper/protocol/error-code.ts";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import * as record from "../../src/zookeeper/protocol/record.ts";
import { eventually } from "../support/live-platform.ts";
import { openZookeeperDoors } from "../support/live-zookeeper.ts";
import { PlainClient } from "../support/plain-client.ts";

const root = "/regions/us-west";

/** Opens a door with a client, and creates /q/a plus `count` other children of /q. */
async function started(count = 0) {
  const live = await openZookeeperDoors();
  onTestFinished(() => live.close());
  const client = await PlainClient.at(live.addresses);
  await Promise.all([client.create("/q"), client.create("/q/a")]);
  const paths = Array.from({ length: count }, (_, at) => `/q/m${at}`);
  const multi = (operations: readonly object[]) => live.node.execute({ multi: { operations } });
  if (count > 0) await multi(paths.map((path) => ({ create: { path: root + path } })));
  /** Moves one child between the front and the back of the list until `work` is done. */
  const moving = async (work: () => Promise<void>): Promise<void> => {
    const state = { isDone: false };
    const move = async (): Promise<void> => {
      for (
        let [from, to] = [`${root}/q/a`, `${root}/q/z`];
        !state.isDone;
        [from, to] = [to, from]
      ) {
        await multi([{ delete: { path: from, version: -1 } }, { create: { path: to } }]);
      }
    };
    await Promise.all([move(), work().finally(() => (state.isDone = true))]);
  };
  return { live, client, paths, multi, moving };
}

function readAll(client: PlainClient, type: number, paths: readonly string[]) {
  return client.ask(opcode.multiRead, (to) => {
    for (const path of paths) {
      record.partHeader.write(to, { type, isLast: false, error: -1 });
      record.pathWatch.write(to, { path, watch: false });
    }
    record.partHeader.write(to, { type: -1, isLast: true, error: -1 });
  });
}

test("the event of a watch follows the answer that sets it, also for null data", async () => {
  const { client } = await started();
  for (let count = 0; count < 20; count += 1) {
    client.heard.length = 0;
    await Promise.all([client.create("/n"), client.get("/n", true), client.delete("/n")]);
    expect(client.heard.slice(0, 2)).toEqual(["answer", "answer"]);
    expect(client.events).toEqual(["2 /n"]);
  }
});

test("a long list of children is one that existed, and its watch fires after it", async () => {
  const { client, paths, moving } = await started(30_000);
  await moving(async () => {
    for (let count = 0; count < 10; count += 1) {
      client.heard.length = 0;
      const names = (await client.children("/q", true)) as readonly string[];
      expect(names.filter((name) => name === "a" || name === "z")).toHaveLength(1);
      expect(names).toHaveLength(paths.length + 1);
      await eventually(() => client.events.length > 0);
      expect(client.heard).toEqual(["answer", "4 /q"]);
    }
  });
});

test("all parts of a multi read show one state", async () => {
  const { client, paths, moving } = await started(5_000);
  await moving(async () => {
    for (let count = 0; count < 10; count += 1) {
      const { body } = await readAll(client, opcode.getData, ["/q/a", ...paths, "bad", "/q/z"]);
      let found = 0;
      const errors: number[] = [];
      for (let part = record.partHeader.read(body); !part.isLast;) {
        if (part.error === 0) found += Number(record.dataAndStat.read(body).stat.czxid > 0);
        else errors.push(record.errorOnly.read(body).error);
        part = record.partHeader.read(body);
      }
      expect([found, errors]).toEqual([paths.length + 1, [errorCode.noNode, errorCode.noNode]]);
    }
  });
});

test("a batch of Pulsar's, 1,000 reads with 10 MB of results, is answered in order", async () => {
  const { client, paths } = await started(1_000);
  await Promise.all(paths.map((path) => client.set(path, path.padEnd(10_000))));
  const { error, body } = await readAll(client, opcode.getData, paths);
  expect(error).toBe(0);
  const found: string[] = [];
  while (!record.partHeader.read(body).isLast) {
    found.push(
      Buffer.from(record.dataAndStat.read(body).data ?? [])
        .toString()
        .trimEnd(),
    );
  }
  expect(found).toEqual(paths);
});

test("a multi read with too large results is refused, and the connection goes on", async () => {
  const { client } = await started(5_000);
  await client.set("/q", "x".repeat(1_000_000));
  const many = Array.from({ length: 1_000 }, () => "/q");
  for (const type of [opcode.getData, opcode.getChildren]) {
    expect((await readAll(client, type, many)).error).toBe(errorCode.marshallingError);
    expect((await readAll(client, type, ["/q"])).error).toBe(0);
  }
});

test("25,000 watches are set, restored, fired by one transaction, and dropped", async () => {
  const { live, client, paths, multi } = await started(25_000);
  const watchAll = () => Promise.all(paths.map((path) => client.get(path, true)));
  expect(new Set(await watchAll())).toEqual(new Set([""]));
  expect(await client.connect(live.addresses)).toBe("open");
  expect(await client.setWatches({ data: paths })).toBe(0);
  expect(client.events).toEqual([]);
  await multi(paths.map((path) => ({ set: { path: root + path, version: -1 } })));
  await eventually(() => client.events.length >= paths.length || !client.isConnected);
  expect(client.events).toEqual(paths.map((path) => `3 ${path}`));
  await watchAll();
  client.hangUp();
  await eventually(() => live.watches() === 0);
});

test("restored watches tell what changed meanwhile, and persistent ones go on", async () => {
  const { live, client } = await started();
  const since = client.zxid;
  await Promise.all([client.set("/q/a", "new"), client.create("/q/b")]);
  await client.connect(live.addresses);
  const lists = { data: ["/q", "/q/a", "/gone"], exist: ["/q/b", "/q/c"], child: ["/q"] };
  await client.setWatches({ ...lists, recursive: ["/r"] }, since);
  await Promise.all([client.create("/q/c"), client.create("/r")]);
  expect(client.events).toEqual(["3 /q/a", "2 /gone", "1 /q/b", "4 /q", "1 /q/c", "1 /r"]);
});
