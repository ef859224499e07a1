/** The new home of a store cannot name the leases that a takeover has ended. */
import { EtcdService, nodeOf } from "@meridian/doors/simulation";
import { expect, test } from "vitest";
import { EtcdClient } from "../doors/etcd-client.ts";
import { a, b } from "../zones/staged.ts";
import { storeStage } from "./store-stage.ts";

const root = "/stores/s";
const [key, other] = [Buffer.from("/key"), Buffer.from("/other")];

test("just after a takeover, no call shows a key of an ended lease", async () => {
  const { stage, at, create, done, run, treeOf } = await storeStage();
  const { id: storeId } = await create("s");
  const clientAt = (cluster: string): EtcdClient => {
    const member = stage.group(cluster).leader!;
    const node = { ...nodeOf(member), clock: member.clock, random: stage.scene.random };
    const parts = { ...node, root, storeId, progressMs: 600_000 };
    return new EtcdClient(new EtcdService(parts, parts).handlers, false);
  };
  const old = clientAt(a);
  await done(old.call("Lease/LeaseGrant", { ID: 7, TTL: 600 }));
  for (const it of [key, other]) await done(old.call("KV/Put", { key: it, lease: 7 }));
  await run(2_000);
  stage.cut(a, true);
  await run(10_000);
  await done(at(b).zones.moveLost(root, b));
  expect(treeOf(b).stat(`${root}/key`)).toBeDefined();

  const client = clientAt(b);
  const events: unknown[] = [];
  const watch = client.stream(
    "Watch/Watch",
    (answer) => events.push(...answer.events),
    (error) => events.push(error),
  );
  watch({ create_request: { key, prev_kv: true } });
  const answers = Promise.all([
    client.call("KV/Range", { key, serializable: true }).catch(String),
    client.call("KV/Range", { key }),
    client.call("KV/Put", { key: other, prev_kv: true }),
  ]);
  expect(await done(answers)).toMatchObject([
    expect.stringContaining("retry later"),
    { kvs: [] },
    { prev_kv: null },
  ]);
  await run(1_000);
  expect(events).toEqual([]);
});
