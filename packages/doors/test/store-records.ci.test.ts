/** Doors whose nodes lag behind the record of their store. */
import { type Operation, storesPath } from "@meridian/tree";
import { expect, onTestFinished, test } from "vitest";
import { RawClient } from "./etcd/support/client.ts";
import { openFarDoor } from "./etcd/support/far-door.ts";
import { eventually, livePlatform } from "./support/live-platform.ts";

const root = "/global/s";
const key = btoa("/k");

async function started() {
  const platform = await livePlatform();
  const home = platform.group("global").members[0]!;
  const propose = (operation: Operation) =>
    new Promise<string>((done) => {
      const write = { operation, identities: ["super:node"], region: "" };
      home.sessions.pipeline.writes.propose(write, Infinity, (it) => {
        done(JSON.stringify(it.kind === "applied" ? it.applied.result : it));
      });
    });
  const record = async (fields: object): Promise<void> => {
    const store = { name: "s", protocol: "etcd", root, port: 1, state: "serving", ...fields };
    const table = { path: storesPath, data: Buffer.from(JSON.stringify([store])) };
    const kind = home.tree.stat(storesPath) ? "set" : "create";
    const operation = { kind, ...table, version: -1, mode: "persistent", ttlMs: 0, parents: true };
    expect(await propose(operation as Operation)).not.toMatch(/failed|refused/);
  };
  await record({ id: "first" });
  const door = await openFarDoor([home], { root, storeId: "first" });
  const client = new RawClient(door.address, { hasleader: "true" });
  onTestFinished(() => (client.close(), door.close()));
  const watch = client.exchange("Watch/Watch");
  watch.send({ create_request: { key, progress_notify: true } });
  await eventually(() => watch.messages.length > 0);
  return { platform, home, propose, record, door, client, watch };
}

test("a forwarded watch follows a new interval, and the member list a new port", async () => {
  const { home, record, door, watch } = await started();
  await record({ id: "first", progressMs: 100 });
  await eventually(() => watch.messages.length > 3);
  door.way.advertise("http://eu-1:2");
  const listed = () => Buffer.from(home.tree.get(`${root}/%!members/eu-1`)?.data ?? []).toString();
  await eventually(() => listed() === "http://eu-1:2");
  expect(watch.ending).toBeUndefined();
});

test("no call, event, session or entry of a store's door reaches the next store", async () => {
  const { platform, home, propose, record, client, watch } = await started();
  platform.scene.join("door");
  const channel = platform.scene.network.openChannel("door", home.place.node);
  const secret = Buffer.alloc(16);
  const open = (sessionId: number): (() => string) => {
    let said = "";
    const hello = {
      knowsGroups: true,
      sessionId,
      secret,
      create: true,
      timeoutMs: 60_000,
      storeId: "first",
    };
    const onFrame = (frame: object): void => void (said += JSON.stringify(frame));
    channel.session({ onFrame, onClose: () => {} }).send({ hello: { ...hello, store: root } });
    return () => said;
  };
  const early = open(7);
  await eventually(() => early().includes("welcome"));
  await record({ id: "second" });
  const operations = [{ kind: "put", path: `${root}/k`, data: secret, owner: 0 }] as const;
  const lease = { kind: "open-session", session: 9, secret, timeoutMs: 1, store: root } as const;
  expect(await propose({ kind: "values", operations, storeId: "first" })).toContain("removed");
  expect(await propose({ ...lease, storeId: "first" })).toContain("removed");
  expect(await propose({ kind: "values", operations, storeId: "second" })).toContain("done");
  const calls = [
    client.call("KV/Range", { key, serializable: true }),
    client.call("KV/Put", { key }),
  ];
  expect(await Promise.all(calls)).toMatchObject([{ ok: false }, { ok: false }]);
  for (const said of [early, open(0), open(8)]) await eventually(() => said().includes("removed"));
  expect(watch.messages).toHaveLength(1);
});

test("a sealed store with local reads tells its watches the revision of the seal", async () => {
  const { platform, home, client, watch } = await started();
  const zone = { prefix: root, consistency: "strict", strictReads: "local" };
  await platform.setZones(zone);
  await client.call("KV/Put", { key: btoa("/other") });
  const neighbour = new RawClient(await platform.etcdDoor("global", "/global/neighbour"));
  await neighbour.call("KV/Put", { key }).finally(() => neighbour.close());
  const sealedAt = home.tree.appliedIndex;
  home.tree.stores.passageOf = (at) => (at === root ? "leaving" : "settled");
  await eventually(() => watch.messages.length > 1);
  const { revision } = watch.messages[1]!["header"] as { revision: string };
  expect(Number(revision)).toBeGreaterThanOrEqual(sealedAt);
});
