/** What a change of zones must keep of an etcd store. Its clients may choose the ids of leases. */
import { servicesAt } from "@meridian/doors/harness";
import { expect, test } from "vitest";
import { a, b, c, staged } from "./staged.ts";

const ID = 7;
const put = { key: Buffer.from("/k"), value: Buffer.from("v"), lease: ID };

/** Two stores with the same unbound lease: one at /z in `a`, where it has a key, and one in `b`. */
async function stores() {
  const made = await staged();
  const { stage, done, run } = made;
  const storeAt = (region: string, root: string) =>
    servicesAt(stage.group(region), stage.group(region).leader!, root);
  const [first, second] = [storeAt(a, "/z"), storeAt(b, `/regions/${b}/etcd`)];
  for (const store of [first, second]) await done(store.grantUnbound(ID, 300));
  await done(first.kv.put(put, first.call));
  await run(1_000);
  return { ...made, second };
}

test("the mirror of another region's key hides no lease", async () => {
  const { second, done } = await stores();
  await done(second.kv.put(put, second.call));
  await done(second.leases.revoke({ ID }, second.call));
  expect(second.store.tree.values.get(second.store.pathOf("/k"))).toBeUndefined();
});

test("a zone does not move to a cluster that uses the id of one of its leases", async () => {
  const { client, done } = await stores();
  await expect(done(client.zones.move("/z", b))).rejects.toThrow(/ids are in use in eu-west/);
  await done(client.zones.move("/z", c));
  await done(client.zones.move("/z", a));
});

test("an empty key at the root of a zone outlasts other changes, and moves with it", async () => {
  const { stage, client, done, run } = await staged();
  const { kv, call } = servicesAt(stage.group(a), stage.group(a).leader!, "/z");
  await done(client.zones.put("/z/app", {}));
  await run(1_000);
  await done(kv.put({ key: Buffer.from("/app"), value: Buffer.alloc(0) }, call));
  await done(client.zones.put("/global/other", {}));
  await expect(done(client.zones.put("/z/app", { home: b }))).rejects.toThrow(/would not move/);
  await done(client.zones.move("/z/app", b));
  expect(stage.group(b).leader?.tree.values.get("/z/app")).toBeDefined();
});

test("a key at the root of a zone ends with its lease, also after other changes", async () => {
  const { stage, client, done, run } = await staged();
  const { kv, leases, call } = servicesAt(stage.group(a), stage.group(a).leader!, "/z");
  await done(client.zones.put("/z/k", {}));
  await run(1_000);
  await done(leases.grant({ ID, TTL: 300 }, call));
  await done(kv.put(put, call));
  await done(client.zones.put("/global/other", {}));
  await done(client.zones.move("/z/k", b));
  await run(1_000);
  await done(leases.revoke({ ID }, call));
  await run(3_000);
  const values = [a, b, c].map((it) => stage.group(it).leader?.tree.values.get("/z/k"));
  expect(values).toEqual([undefined, undefined, undefined]);
});
