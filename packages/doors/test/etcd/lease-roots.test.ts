import { Scene } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import { servicesAt } from "./support/services.ts";

const plan = { cluster: "us-west", voters: 3 };
const notFound = "requested lease not found";
const ID = 7;
const put = { key: Buffer.from("/k"), value: Buffer.from("v"), lease: ID };

/** Two stores in one cluster. An unbound lease has a key in `a`, and `b` lags behind. */
async function stores() {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const a = servicesAt(group, await group.led(), "/regions/us-west/a");
  const b = servicesAt(group, group.followers[0]!, "/regions/us-west/b");
  const done = <T>(work: Promise<T>) => scene.clock.settled(work);
  await done(a.grantUnbound(ID, 20));
  await scene.run(500);
  scene.link([a.store.node.place.node], [b.store.node.place.node], { delayMs: 50 });
  await done(a.kv.put(put, a.call));
  return { scene, a, b, done };
}

function renew({ leases, call }: ReturnType<typeof servicesAt>) {
  return new Promise((send, end) => {
    const listen = (listener: { onMessage(message: object): void }) => listener.onMessage({ ID });
    leases.keepAlive({ caller: call.caller, send, end, listen } as never);
  });
}

test("a lease with keys of another root is not found", async () => {
  const { a, b, done } = await stores();
  await expect(done(b.leases.revoke({ ID }, b.call))).rejects.toThrow(notFound);
  await expect(done(b.kv.put(put, b.call))).rejects.toThrow(notFound);
  const txn = { compare: [], success: [{ request_put: put }], failure: [] };
  await expect(done(b.kv.txn(txn, b.call))).rejects.toThrow(notFound);
  expect(await done(b.leases.timeToLive({ ID, keys: true }, b.call))).toMatchObject({ TTL: -1 });
  expect(await done(b.leases.leases({}, b.call))).toMatchObject({ leases: [] });
  expect(await done(renew(b))).toMatchObject({ TTL: 0 });

  expect(await done(renew(a))).toMatchObject({ TTL: 20 });
  expect(a.store.tree.values.get(a.store.pathOf("/k"))).toBeDefined();
  await done(a.leases.revoke({ ID }, a.call));
  expect(a.store.tree.values.get(a.store.pathOf("/k"))).toBeUndefined();
});

test("a lease with keys of two roots lives on, and neither store reaches the other's", async () => {
  const { scene, a, b, done } = await stores();
  const path = b.store.pathOf("/other");
  await done(b.store.write([{ kind: "put", path, data: put.value, owner: ID }]));
  await scene.run(500);
  for (const [store, key] of [
    [a, "/k"],
    [b, "/other"],
  ] as const) {
    const { leases, call } = store;
    expect(await done(renew(store))).toMatchObject({ TTL: 20 });
    const keys = [Buffer.from(key)];
    expect(await done(leases.timeToLive({ ID, keys: true }, call))).toMatchObject({ keys });
    await expect(done(leases.revoke({ ID }, call))).rejects.toThrow("keys of another store");
  }
});

test("a new lease belongs to its store from the grant on", async () => {
  const { a, b, done } = await stores();
  await done(a.leases.revoke({ ID }, a.call));
  await done(a.leases.grant({ ID, TTL: 20 }, a.call));
  await expect(done(b.leases.revoke({ ID }, b.call))).rejects.toThrow(notFound);
  await expect(done(b.kv.put(put, b.call))).rejects.toThrow(notFound);
  expect(await done(a.leases.timeToLive({ ID, keys: true }, a.call))).toMatchObject({ keys: [] });
  await done(a.leases.revoke({ ID }, a.call));
});
