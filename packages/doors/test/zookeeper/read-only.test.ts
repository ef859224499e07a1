import { expect, test } from "vitest";
import { JuteWriter } from "../../src/zookeeper/jute/writer.ts";
import { errorCode } from "../../src/zookeeper/protocol/error-code.ts";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import { pathWatch, replyHeader, setWatchesRequest } from "../../src/zookeeper/protocol/record.ts";
import { openZookeeperDoors } from "../support/live-zookeeper.ts";
import { bodyOf, creation, RawClient, request } from "../support/raw-zookeeper.ts";

test("a client that allows it reads at a node without a quorum, and does not write", async () => {
  const live = await openZookeeperDoors(3);
  const [address = ""] = live.addresses.split(",");
  live.crash(1);
  live.crash(2);
  await expect.poll(() => live.tree.appliedIndex).toBeGreaterThan(0);
  const isReadOnly = async (): Promise<boolean | undefined> => {
    const client = new RawClient(address);
    const answer = await client.greet(0, Buffer.alloc(16), true);
    client.close();
    return answer?.isReadOnly;
  };
  await expect.poll(isReadOnly, { timeout: 60_000 }).toBe(true);
  const client = new RawClient(address);
  expect(await client.greet(0, Buffer.alloc(16), true)).toMatchObject({ timeoutMs: 20_000 });
  const root = new JuteWriter();
  pathWatch.write(root, { path: "/", watch: false });
  client.send(request(1, opcode.getData, root.packet().subarray(4)));
  client.send(request(2, opcode.create));
  for (const error of [0, errorCode.notReadOnly]) {
    const answer = await client.packet();
    expect(answer && replyHeader.read(answer).error).toBe(error);
  }
  client.close();
  await live.close();
});

test("clients from before an outage read during it, and are released after it", async () => {
  const live = await openZookeeperDoors(3);
  const [address = ""] = live.addresses.split(",");
  const before = await Promise.all(
    ["/idle", "/busy", "/closing"].map(async (path) => {
      const client = new RawClient(address);
      client.timeoutMs = 120_000;
      const { sessionId = 0, password } = (await client.greet(0, Buffer.alloc(16), true)) ?? {};
      const { zxid = 0 } = (await client.call(opcode.create, creation(path, 1))) ?? {};
      return { client, sessionId, password, zxid };
    }),
  );
  const resume = async ({ sessionId, password, zxid }: (typeof before)[number], mode: boolean) => {
    let client = new RawClient(address);
    const greet = async () => {
      client.close();
      client = new RawClient(address);
      client.lastZxidSeen = zxid;
      return await client.greet(sessionId, password, true);
    };
    await expect.poll(greet, { timeout: 60_000 }).toMatchObject({ sessionId, isReadOnly: mode });
    return client;
  };
  live.crash(1);
  live.crash(2);
  for (const { client } of before) expect(await client.packet()).toBeUndefined();
  const [idle, busy, closing] = await Promise.all(before.map((session) => resume(session, true)));
  const watches = { relativeZxid: Math.max(...before.map(({ zxid }) => zxid)), data: ["/idle"] };
  const restoring = bodyOf(setWatchesRequest, { ...watches, exist: [], child: [] });
  expect(await idle?.call(opcode.setWatches, restoring)).toMatchObject({ xid: 1, error: 0 });
  const refusal = { error: errorCode.notReadOnly };
  expect(await closing?.call(opcode.closeSession)).toMatchObject(refusal);
  const read = () => busy?.call(opcode.getData, bodyOf(pathWatch, { path: "/busy", watch: false }));
  expect(await read()).toMatchObject({ error: 0 });

  await live.boot(1);
  await expect.poll(read, { timeout: 60_000 }).toBeUndefined();
  expect(await idle?.packet()).toBeUndefined();
  for (const session of before) {
    const client = await resume(session, false);
    const made = await client.call(opcode.create, creation(`/after-${session.sessionId}`));
    expect(made).toMatchObject({ error: 0 });
    client.close();
  }
  await live.close();
});
