/** A ZooKeeper call to a zone whose home is electing a leader, and is not the session's home. */
import { forwardedAccess } from "@meridian/calls";
import { bodyOf, creation } from "@meridian/doors/simulation";
import { errorCode, opcode, pathWatch, setDataRequest } from "@meridian/doors/zookeeper-protocol";
import { every, silentLog } from "@meridian/serving";
import { Zones } from "@meridian/zoning";
import { expect, test } from "vitest";
import { farSite } from "./far-site.ts";
import { ZookeeperClient } from "./zookeeper-client.ts";

const timeoutMs = 6_000;
const root = "/regions/europe";
const path = "/far/a";
const timedOut = `ZooKeeper error ${errorCode.operationTimeout}`;
const calls = {
  write: [opcode.setData, bodyOf(setDataRequest, { path, data: Buffer.from("x"), version: -1 })],
  read: [opcode.getData, bodyOf(pathWatch, { path, watch: false })],
} as const;

/** A session in europe that has used a zone of the global tier, and has no ephemeral znode. */
async function visiting() {
  const { scene, tier, leader, door } = await farSite(1);
  const done = <T>(work: Promise<T>): Promise<T> => scene.clock.settled(work);
  const { signal } = new AbortController();
  const caller = { address: "client:1", signal, deadlineMs: undefined };
  const zones = new Zones(await done(forwardedAccess(door.member.sessions, door.links)(caller)));
  await done(zones.put(`${root}/far`, { consistency: "strict", replicate: "none", home: "" }));
  const client = new ZookeeperClient(door.openZookeeper(silentLog, root));
  await done(client.open(timeoutMs));
  every(door.member.clock, timeoutMs / 3, () => client.isOpen && client.ping());
  await done(client.call(opcode.create, creation(path, 0)));
  await scene.run(1_000);
  return {
    scene,
    client,
    call: (kind: keyof typeof calls) => done(client.call(calls[kind][0], calls[kind][1])),
    cutOff: () => scene.link([door.member.place.node], tier.names, { cut: true }),
    /** The leader is lost, and the other voters cannot reach each other for a while. */
    elect: (forMs: number): void => {
      const old = leader.member.place.node;
      const [one = "", other = ""] = tier.names.filter((it) => it !== old);
      scene.isolate(old);
      scene.link([one], [other], { cut: true });
      door.member.clock.after(forMs, () => scene.link([one], [other], { cut: false }));
    },
  };
}

test.each(["write", "read"] as const)(
  "a %s outlasts an election of two thirds of the timeout",
  async (kind) => {
    const { client, call, elect } = await visiting();
    elect(4_000);
    await call(kind);
    expect(client.isOpen).toBe(true);
  },
);

test("a new call is refused once the home has had no leader for 3 s", async () => {
  const { scene, client, call, elect } = await visiting();
  elect(5_000);
  await scene.run(3_500);
  await expect(call("write")).rejects.toThrow(timedOut);
  await scene.run(3_000);
  await call("write");
  expect(client.isOpen).toBe(true);
});

test("a read does not wait that long for a home that is unreachable", async () => {
  const { scene, client, call, cutOff } = await visiting();
  const sinceMs = scene.clock.nowMs();
  cutOff();
  await expect(call("read")).rejects.toThrow(timedOut);
  expect(scene.clock.nowMs() - sinceMs).toBeLessThanOrEqual(3_000);
  expect(client.isOpen).toBe(true);
});
