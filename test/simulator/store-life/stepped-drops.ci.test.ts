import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
import { a, b, c } from "../zones/staged.ts";
import { storeStage, withDoors } from "./store-stage.ts";

const root = "/stores/s";
/** With the store's own record, these are 3,000 znodes. */
const keys = 2_999;
const data = Buffer.from("x");
const stat = { czxid: 5, mzxid: 5, pzxid: 5 };

test.each([
  ["a group", "red", a],
  ["a region", c, "red"],
])("%s, which pulls the zone table, drops a moved store in steps", async (_, from, to) => {
  const made = await storeStage(withDoors, [groupIn("red", [b])]);
  const { stage, client, done, run, etcd, treeOf } = made;
  await done(client.zones.put("/grouped", { consistency: "strict", home: "red" }));
  await made.create("s", { home: from });
  const nodes = Array.from({ length: keys }, (__, at) => ({ path: `/k${at}`, data, stat }));
  const content = { revision: 9, nodes: [{ path: "/", stat: {} }, ...nodes], leases: [] };
  await done(made.restore("s", { protocol: "etcd", ...content }));
  await done(client.zones.put(root, { replicate: [] }));

  const counts = [treeOf(from).countBelow(root) ?? 0];
  stage.group(from).leader!.replica.listen({
    onApplied: () => void counts.push(treeOf(from).countBelow(root) ?? 0),
  });
  await done(client.zones.move(root, to));
  await run(60_000);
  const steps = counts.slice(1).map((count, at) => counts[at]! - count);
  expect(steps.filter(Boolean)).toEqual([1_000, 1_000, 1_000]);
  const { kv, call } = etcd("s", to);
  const all = { key: Buffer.of(0), range_end: Buffer.of(0), count_only: true };
  expect(await done((async () => await kv.range(all, call))())).toMatchObject({ count: keys });
});
