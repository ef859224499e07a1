/** Callers at a door write through their site's voter, which does not lead, while that is lost. */
import { sleep } from "@meridian/serving";
import { CreateMode } from "@meridian/wire";
import { expect, test } from "vitest";
import { EtcdClient } from "./etcd-client.ts";
import { type FarSite, farSite } from "./far-site.ts";
import { execute, znode } from "./znode-work.ts";

const allKeys = { key: Buffer.from([0]), range_end: Buffer.from([0]) };

/** Writes through the etcd door and the router around a fault. Each write leaves its own trace. */
async function writeAround(site: FarSite, fault: () => Promise<unknown>) {
  const { scene, leader, door } = site;
  const etcd = new EtcdClient(door.openEtcd(), false);
  const ways = [
    (id: string) => etcd.call("KV/Put", { key: Buffer.from(id) }),
    (id: string) =>
      execute(door, {
        create: { path: `${znode}/${id}-`, mode: CreateMode.PERSISTENT_SEQUENTIAL },
      }),
  ];
  const failures = new Set<string>();
  let count = 0;
  let slowestMs = 0;
  let isOver = false;
  const loop = async (write: (id: string) => Promise<unknown>, pauseMs: number): Promise<void> => {
    for (; !isOver; await sleep(door.member.clock, pauseMs)) {
      const sinceMs = scene.clock.nowMs();
      await write(`${(count += 1)}`).catch((error: Error) => failures.add(error.message));
      slowestMs = Math.max(slowestMs, scene.clock.nowMs() - sinceMs);
    }
  };
  const loops = ways.flatMap((write) => [1, 70, 190, 330].map((pauseMs) => loop(write, pauseMs)));
  await scene.run(1_000);
  await fault();
  await scene.run(1_000);
  isOver = true;
  await scene.clock.settled(Promise.all(loops));
  const { kvs } = await scene.clock.settled(
    new EtcdClient(leader.openEtcd(), false).call("KV/Range", allKeys),
  );
  const puts = kvs.reduce((sum, { version }) => sum + Number(version), 0);
  const surplus = puts + leader.member.tree.children(znode)!.names.length - count;
  return { failures: [...failures], surplus, slowestMs };
}

async function hangFor({ scene, hang }: FarSite, forMs: number): Promise<void> {
  const wake = hang();
  await scene.run(forMs);
  wake();
}

const faults: Record<string, (site: FarSite) => Promise<unknown>> = {
  "is killed": async ({ tier, voter }) => tier.crash(voter),
  stops: ({ tier, voter }) => tier.stop(voter),
  "hangs for 2 s": (site) => hangFor(site, 2_000),
  "hangs for 4 s": (site) => hangFor(site, 4_000),
  "loses its leader": async ({ scene, tier, voter }) => {
    const others = tier.names.filter((name) => name !== voter);
    scene.link([voter], others, { cut: true });
    await scene.run(6_000);
    scene.heal();
  },
};

test.for(Object.entries(faults))("no write fails or repeats if the voter %s", async ([, fault]) => {
  const site = await farSite(1);
  const { failures, surplus, slowestMs } = await writeAround(site, () => fault(site));
  expect({ failures, surplus }).toEqual({ failures: [], surplus: 0 });
  expect(slowestMs).toBeLessThan(3_000);
});

test("a leader that voids no ticket leaves the outcome open, and no write repeats", async () => {
  const site = await farSite(1);
  Object.assign(site.leader.member.tickets, { fateOf: () => Promise.resolve("unknown") });
  const { failures, surplus } = await writeAround(site, () => hangFor(site, 8_000));
  expect(failures.filter((it) => !/UNKNOWN|leader failure/.test(it))).toEqual([]);
  expect(failures).not.toEqual([]);
  expect(surplus).toBeLessThanOrEqual(0);
});

test.for([50, 700])("a put that is cancelled after %i ms does not come back", async (afterMs) => {
  const { scene, tier, door, voter, hang } = await farSite(1);
  const handlers = door.openEtcd();
  const [first, second] = [new EtcdClient(handlers, false), new EtcdClient(handlers, false)];
  const key = Buffer.from("key");
  const put = (client: EtcdClient, value: string) =>
    client.call("KV/Put", { key, value: Buffer.from(value) });
  await scene.clock.settled(put(first, "first"));
  // The voter has taken the put, and its forward waits for the link.
  const others = tier.names.filter((name) => name !== voter);
  scene.link([voter], others, { cut: true });
  const cancelled = put(first, "cancelled").catch(() => undefined);
  await scene.run(20);
  const wake = hang();
  await scene.run(afterMs);
  first.close();
  await scene.clock.settled(Promise.all([cancelled, put(second, "last")]));
  wake();
  await scene.run(2_000);
  const { kvs } = await scene.clock.settled(second.call("KV/Range", { key }));
  expect(kvs.map(({ value }) => value.toString())).toEqual(["last"]);
});
