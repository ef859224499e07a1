import { randomInt } from "node:crypto";

import { connect } from "@meridian/client";
import { unlessExists } from "@meridian/wire";

import { EtcdClient } from "../peers/etcd-client.ts";
import { watch } from "../peers/etcd-fan-out.ts";
import * as etcd from "../peers/etcd-messages.ts";
import { RawZookeeperSession } from "../peers/zookeeper-session.ts";
import type { Caller, Target } from "./caller.ts";
import { openJson } from "./json-caller.ts";
import { openPlain } from "./plain-caller.ts";

/** Opens a connection in each protocol. It lasts as long as the process. */
export const openers: Readonly<Record<Target["protocol"], (target: Target) => Promise<Caller>>> = {
  zookeeper: openZookeeper,
  etcd: openEtcd,
  meridian: openMeridian,
  plain: openPlain,
  json: openJson,
};

/** The lease outlasts the row of locks, so it needs no keep-alives. */
const leaseSeconds = 1_000_000;

async function openZookeeper({ address }: Target): Promise<Caller> {
  let onEvent = (): void => {};
  let opening: Promise<RawZookeeperSession> | undefined;
  // A server that loses its leader drops its clients. The next request opens a new session.
  const session = async (): Promise<RawZookeeperSession> => {
    const forget = (): void => {
      if (opening === own) opening = undefined;
    };
    const own = (opening ??= RawZookeeperSession.open(address, () => onEvent(), forget));
    own.catch(forget);
    return await own;
  };
  await session();
  return {
    create: async (path, value) => await (await session()).create(path, value, "persistent"),
    write: async (path, value) => await (await session()).setData(path, value),
    read: async (path) => await (await session()).getData(path),
    async lock(path) {
      const open = await session();
      const own = await open.create(`${path}/n-`, Buffer.alloc(0), "ephemeral-sequential");
      const contenders = await open.countChildren(path);
      if (contenders !== 1) throw new Error(`a free lock has ${contenders} contenders`);
      await open.delete(own);
    },
    async watch(path, listener, needsValue) {
      const open = await session();
      // ZooKeeper's events carry no data.
      onEvent = () => (needsValue ? void open.getData(path).then(listener) : listener(0));
      await open.watch(path);
    },
  };
}

async function openEtcd({ address }: Target): Promise<Caller> {
  const { methods } = etcd;
  const client = await EtcdClient.connect([address], 0);
  const lease = randomInt(1, 2 ** 47);
  await client.ask(methods.grant, etcd.grantRequest(lease, leaseSeconds));
  const write: Caller["write"] = (path, value) =>
    client.ask(methods.put, etcd.putRequest(path, value));
  return {
    create: write,
    write,
    async read(path, mayBeStale) {
      const answer = await client.ask(methods.range, etcd.rangeRequest(path, mayBeStale));
      if (!etcd.hasFound(answer)) throw new Error(`a read did not find ${path}`);
      return etcd.valueBytesOf(answer);
    },
    async lock(path) {
      const key = etcd.lockedKeyOf(await client.ask(methods.lock, etcd.lockRequest(path, lease)));
      await client.ask(methods.unlock, etcd.unlockRequest(key));
    },
    watch: (path, onEvent) => watch(client, etcd.watchRequest(path), onEvent),
  };
}

async function openMeridian({ address, site }: Target): Promise<Caller> {
  const client = await connect({ endpoints: address, region: site });
  return {
    create: (path, value) => client.create(path, value).catch(unlessExists),
    write: (path, value) => client.set(path, value),
    read: async (path, mayBeStale) =>
      (await client.get(path, mayBeStale ? { consistency: "regional" } : {})).data.byteLength,
    lock: async (path) => await (await client.lock(path).acquire()).release(),
    async watch(path, onEvent) {
      const events = client.watch(path);
      await events.ready;
      // A watch that fails ends the loader, as an unhandled rejection.
      void (async () => {
        for await (const event of events)
          onEvent("data" in event ? (event.data?.byteLength ?? 0) : 0);
      })();
    },
  };
}
