import { expect, onTestFinished, test } from "vitest";
import { ClientIdentities } from "../../src/zookeeper/client-identities.ts";
import { errorCode } from "../../src/zookeeper/protocol/error-code.ts";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import * as record from "../../src/zookeeper/protocol/record.ts";
import { openZookeeperDoors } from "../support/live-zookeeper.ts";
import { bodyOf, RawClient, request } from "../support/raw-zookeeper.ts";

const paths = Array.from({ length: 200 }, (_, at) => `/${at}${"x".repeat(1_000)}`);

/** Connects a client to a door whose node has memory for about 50 watches on `paths`. */
async function connected(bufferBytes?: number) {
  const limits = { admission: { heldBytes: 300_000, bufferBytes } };
  const live = await openZookeeperDoors(1, undefined, { limits });
  const client = new RawClient(live.addresses);
  onTestFinished(() => (client.close(), live.close()));
  await client.greet();
  return { live, client };
}

test("a watch beyond the store's share is refused until another is removed", async () => {
  const { client } = await connected();
  const add = (path = "") =>
    client.call(opcode.addWatch, bodyOf(record.addWatchRequest, { path, mode: 0 }));
  const errors = new Set<number | undefined>();
  for (const path of paths) errors.add((await add(path))?.error);
  expect([...errors]).toEqual([0, errorCode.systemError]);
  for (const path of paths.slice(0, 2))
    await client.call(opcode.removeWatches, bodyOf(record.watchesRequest, { path, type: 3 }));
  expect((await add(paths.at(-1)))?.error).toBe(0);
});

test.each(["persistent", "exist"])("a refused %s watch ends a reconnection", async (kind) => {
  const { live, client } = await connected();
  const once = bodyOf(record.setWatchesRequest, {
    relativeZxid: 0,
    data: [],
    exist: kind === "exist" ? paths : [],
    child: [],
  });
  const lasting = bodyOf(record.lastingWatches, {
    persistent: kind === "persistent" ? paths : [],
    recursive: [],
  });
  expect(await client.call(opcode.setWatches2, Buffer.concat([once, lasting]))).toBeUndefined();
  expect([...live.tree.sessions()]).toHaveLength(1);
  await expect.poll(() => live.watches()).toBe(0);
});

test("requests beyond the store's share wait in order, and no client is cut", async () => {
  const { live, client } = await connected(3_000_000);
  const clients = [client, ...paths.slice(0, 7).map(() => new RawClient(live.addresses))];
  onTestFinished(() => clients.forEach((it) => it.close()));
  await Promise.all(clients.slice(1).map((it) => it.greet()));
  const ids = Array.from({ length: 400 }, (_, at) => at + 1);
  const body = bodyOf(record.pathWatch, { path: paths[0] ?? "", watch: false });
  for (const it of clients)
    it.send(Buffer.concat(ids.map((id) => request(id, opcode.exists, body))));
  for (const it of clients) for (const id of ids) expect((await it.reply())?.xid).toBe(id);
});

test("a client's identities are bounded, and so is what `auth` expands to", () => {
  const identities = new ClientIdentities("10.0.0.1");
  let count = 0;
  while (count < 10_000 && identities.add("digest", Buffer.from(`user-${count}:secret`)))
    count += 1;
  expect(count).toBeGreaterThan(1_500);
  expect(count).toBeLessThan(2_000);
  const acl = paths.map((_, permissions) => ({ permissions, scheme: "auth", id: "" }));
  expect(identities.listOf(acl)).toBeUndefined();
});
