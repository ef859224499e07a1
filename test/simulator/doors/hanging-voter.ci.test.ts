/** Short sessions and leases outlive the hanging of their site's voter, which does not lead. */
import { bodyOf, creation } from "@meridian/doors/simulation";
import { opcode, setDataRequest } from "@meridian/doors/zookeeper-protocol";
import { every, silentLog } from "@meridian/serving";
import { expect, test } from "vitest";
import { ClientProcess } from "../platform/client-process.ts";
import { EtcdClient } from "./etcd-client.ts";
import { type FarSite, farSite } from "./far-site.ts";
import { znode } from "./znode-work.ts";
import { ZookeeperClient } from "./zookeeper-client.ts";

/** Starts a client that holds something, and calls `lose` when it has to give that up. */
type Holder = (site: FarSite, timeoutMs: number, lose: (why: string) => void) => Promise<void>;

const sdk =
  (isWriting: boolean): Holder =>
  async ({ scene, door }, timeoutMs, lose) => {
    const own = new ClientProcess(scene, "client-europe", "europe", { ended: () => undefined });
    await own.connect([door.member.place.node], timeoutMs);
    const lock = await own.client.lock(`/global/lock-${scene.random()}`).acquire();
    const write = () => own.client.set(znode, "x").catch((error: Error) => lose(error.message));
    every(door.member.clock, 10, () => lock.isHeld || lose("the lock is not held"));
    if (isWriting) every(door.member.clock, 500, () => void write());
  };

const zookeeper =
  (isWriting: boolean): Holder =>
  async ({ scene, door }, timeoutMs, lose) => {
    const { clock } = door.member;
    const session = new ZookeeperClient(door.openZookeeper(silentLog));
    await session.open(timeoutMs);
    await session.call(opcode.create, creation(`/held-${scene.random()}`, 1));
    const set = bodyOf(setDataRequest, { path: "/znode", data: Buffer.from("x"), version: -1 });
    const write = () => session.call(opcode.setData, set).catch(() => lose("a write has failed"));
    every(clock, timeoutMs / 3, () => session.ping());
    if (isWriting) every(clock, 500, () => void write());
    let heard = { packets: 0, atMs: clock.nowMs() };
    every(clock, 10, () => {
      const { packets, isOpen } = session;
      if (packets > heard.packets) heard = { packets, atMs: clock.nowMs() };
      if (!isOpen) lose("the door has closed the connection");
      if (clock.nowMs() - heard.atMs > (2 * timeoutMs) / 3) lose("the client's read timeout");
    });
  };

/** As etcd's Go client does, it checks twice a second whether a third of the TTL has passed. */
const etcd: Holder = async ({ door }, timeoutMs, lose) => {
  const { clock } = door.member;
  const client = new EtcdClient(door.openEtcd(), true);
  const { ID } = await client.call("Lease/LeaseGrant", { TTL: timeoutMs / 1_000 });
  let answeredAtMs = clock.nowMs();
  const send = client.stream(
    "Lease/LeaseKeepAlive",
    ({ TTL }) => (TTL === "0" ? lose("the lease has ended") : (answeredAtMs = clock.nowMs())),
    () => lose("the stream has ended"),
  );
  every(clock, 500, () => clock.nowMs() - answeredAtMs >= timeoutMs / 3 && send({ ID }));
  every(clock, 10, () => clock.nowMs() - answeredAtMs < timeoutMs || lose("no answer for a TTL"));
};

const holders = {
  "a quiet SDK": sdk(false),
  "a writing SDK": sdk(true),
  "a quiet ZooKeeper client": zookeeper(false),
  "a writing ZooKeeper client": zookeeper(true),
  "an etcd client": etcd,
};

/** Starts every kind of holder with several timeouts, and returns what they lose. */
async function hold(site: FarSite): Promise<ReadonlySet<string>> {
  const losses = new Set<string>();
  const started = Object.entries(holders).flatMap(([name, holder]) =>
    [2_000, 3_000, 6_000].map((timeoutMs) =>
      holder(site, timeoutMs, (why) => losses.add(`${name}, ${timeoutMs} ms: ${why}`)),
    ),
  );
  await site.scene.clock.settled(Promise.all(started));
  return losses;
}

const cases = [0, 170, 340, 510, 680, 850].map((phaseMs, at) => {
  return { phaseMs, linkMs: [40, 5, 50][at % 3]!, voters: at === 5 ? 3 : 1 };
});

test.for(cases)("no session ends: %o", async ({ phaseMs, linkMs, voters }) => {
  const site = await farSite(1 + phaseMs, linkMs, voters);
  const { scene, leader, hang } = site;
  const losses = await hold(site);
  await scene.run(6_000 + phaseMs);
  expect([...losses]).toEqual([]);
  const { sessionCount } = leader.member.tree;
  const wake = hang();
  await scene.run(9_000);
  wake();
  await scene.run(2_000);
  expect([...losses]).toEqual([]);
  expect(leader.member.tree.sessionCount).toBe(sessionCount);
});

test.for([5, 40, 100])(
  "short sessions stay at a healthy voter (links of %i ms)",
  async (linkMs) => {
    const site = await farSite(1, linkMs);
    const { scene, leader } = site;
    const losses = await hold(site);
    await scene.run(6_000);
    const sent = () =>
      [...scene.network.traffic()].find(
        ({ from, to }) => from === "client-europe" && to === leader.member.place.node,
      )?.messages;
    const attachments = () => [...leader.member.tree.sessions()].map((it) => it.attachment);
    const before = [sent(), attachments()];
    await scene.run(10_000);
    expect([sent(), attachments()]).toEqual(before);
    expect([...losses]).toEqual([]);
  },
);
