import { setImmediate as turn } from "node:timers/promises";
import type { GroupMember } from "@meridian/replica";
import { EtcdDoor, type EtcdDoorOptions } from "../../src/etcd/door.ts";
import { OwnNode } from "../../src/node/own-node.ts";
import { ZookeeperDoor } from "../../src/zookeeper/door.ts";
import type { Shape } from "../../src/zookeeper/jute/shape.ts";
import { JuteWriter } from "../../src/zookeeper/jute/writer.ts";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import * as record from "../../src/zookeeper/protocol/record.ts";
import { RawClient as EtcdClient } from "../etcd/support/client.ts";
import { nodeOf } from "../etcd/support/door-node.ts";
import { RawClient as ZookeeperClient, request } from "./raw-zookeeper.ts";

/** Both doors of a member, with the same root. */
export interface Doors {
  readonly etcd: EtcdDoor;
  readonly zookeeper: ZookeeperDoor;
}

/** Makes `count` clients queue at the lock `/lock`, and resolves once all have asked to wait. */
type Queue = (doors: Doors, count: number) => Promise<void>;

/** Opens both doors at a member. The caller runs the member's clock. */
export async function openBothDoors(
  member: GroupMember,
  root: string,
  clock: EtcdDoorOptions["clock"],
): Promise<Doors> {
  const place = { host: "127.0.0.1", port: 0, root };
  const counts = { uptimeMs: 0, followers: [], store: undefined };
  return {
    etcd: await EtcdDoor.open({ ...nodeOf(member), ...place, random: Math.random, clock }),
    zookeeper: await ZookeeperDoor.open({
      ...place,
      node: new OwnNode(member.sessions.handlers()),
      admission: member.sessions.pipeline.admission,
      status: () => Promise.resolve({ version: "0", state: "leader", ...counts }),
      log: { info: () => {}, error: (fields) => console.error(fields) },
    }),
  };
}

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const name = base64("/lock");

/** The ways in which clients of the doors wait for a lock or an election. */
export const doorQueues: Readonly<Record<string, Queue>> = {
  "etcd's Lock service": (doors, count) =>
    eachWithLease(doors, count, async (client, lease) => {
      void client.call("v3lockpb.Lock/Lock", { name, lease });
    }),

  "etcd's Election service, with observers": (doors, count) =>
    eachWithLease(doors, count, async (client, lease) => {
      void client.call("v3electionpb.Election/Campaign", { name, lease });
      client.exchange("v3electionpb.Election/Observe").send({ name });
    }),

  // The mutex and the election of etcd's Go client each watch the key before their own.
  "etcd's concurrency package": (doors, count) =>
    eachWithLease(doors, count, async (client, lease) => {
      await client.call("KV/Put", { key: base64(`/lock/${lease}`), lease });
      const stream = client.exchange("Watch/Watch");
      stream.send({ create_request: { key: base64(`/lock/${lease - 1}`) } });
      while (stream.messages.length === 0) await turn();
    }),

  "ZooKeeper's lock recipe": async ({ zookeeper }, count) => {
    const acl = [{ permissions: 31, scheme: "world", id: "anyone" }];
    const wait = async (place: number): Promise<void> => {
      const client = new ZookeeperClient(zookeeper.address);
      client.timeoutMs = 3_600_000;
      await client.greet();
      const own = { path: `/lock/${place}`, data: undefined, acl, flags: 1 };
      await ask(client, opcode.create, record.createRequest, own);
      const ahead = { path: `/lock/${place - 1}`, watch: true };
      await ask(client, opcode.exists, record.pathWatch, ahead);
    };
    await inBatches(count, wait);
  },
};

async function eachWithLease(
  { etcd }: Doors,
  count: number,
  wait: (client: EtcdClient, lease: number) => Promise<void>,
): Promise<void> {
  await inBatches(count, async (lease) => {
    const client = new EtcdClient(etcd.address);
    await client.call("Lease/LeaseGrant", { ID: lease, TTL: 3_600 });
    await wait(client, lease);
  });
}

/** Runs `work` for the numbers from 1, few enough at a time for a listener's backlog. */
async function inBatches(count: number, work: (place: number) => Promise<void>): Promise<void> {
  for (let done = 0; done < count; done += 100) {
    const length = Math.min(100, count - done);
    await Promise.all(Array.from({ length }, (_, at) => work(done + at + 1)));
  }
}

async function ask<T>(client: ZookeeperClient, type: number, shape: Shape<T>, value: T) {
  const to = new JuteWriter();
  shape.write(to, value);
  client.send(request(1, type, to.packet().subarray(4)));
  await client.packet();
}
