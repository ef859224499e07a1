/** The same few operations through the SDK, plain gRPC and both doors. */
import { setTimeout as sleep } from "node:timers/promises";

import { MeridianError, type MeridianErrorCode } from "@meridian/client";

import { Driver } from "../../robustness/clients/driver.ts";
import { EtcdClient } from "../../robustness/clients/etcd-client.ts";
import { buildPrograms, type Programs } from "../../robustness/clients/programs.ts";
import { ZooKeeperClient } from "../../robustness/clients/zookeeper-client.ts";
import { ofKeys, ofNodes, type Store } from "../../robustness/workloads/registers.ts";
import { codeOf, GenericClient } from "../regions/generic-client.ts";
import { RecipeClient } from "../regions/recipe-client.ts";
import { until } from "../support/condition.ts";
import { deadlineMs, type GroupedPlatform, sessionTimeoutMs } from "./grouped-platform.ts";

/** A client of one zone. Paths are relative to the zone. Only UNKNOWN leaves an outcome open. */
export interface Caller extends Store {
  create(path: string): Promise<unknown>;
  /** Takes a lock, and returns the function that releases it. */
  lock(path: string): Promise<() => Promise<unknown>>;
  /** Watches a node, and returns the function that lists the values and errors heard so far. */
  watch(path: string): Promise<() => readonly string[]>;
  close?(): void;
}

/** What callers need of a platform. */
export type Entrances = Pick<GroupedPlatform, "address" | "client" | "scratch"> & {
  readonly sessionTimeoutMs?: number;
};

/** Connects a caller at a node. A door's root must be the zone. */
export type Protocol = (platform: Entrances, node: string, zone: string) => Promise<Caller>;

let programs: Promise<Programs> | undefined;
const pauseMs = 200;

/** Meridian's own client. */
export const sdk: Protocol = async (platform, node, zone) => {
  const client = await platform.client(node);
  return {
    name: "sdk",
    async get(path) {
      const { text, stat } = await client.get(zone + path, { consistency: "strict" });
      return { data: text, version: stat.version };
    },
    set: async (path, data, version) =>
      (await client.set(zone + path, data, { version })).stat.version,
    create: (path) => client.create(zone + path),
    async lock(path) {
      const held = await client.lock(zone + path).acquire();
      return () => {
        held.lost.throwIfAborted();
        return held.release();
      };
    },
    async watch(path) {
      const watch = client.watch(zone + path);
      const heard: string[] = [];
      const listen = async (): Promise<void> => {
        for await (const { kind, text } of watch) heard.push(text ?? kind);
      };
      listen().catch((error: unknown) => heard.push(String(error)));
      await watch.ready;
      return () => heard;
    },
  };
};

/** A client made of the `.proto` files. */
export const plain: Protocol = (platform, node, zone) => {
  const client = new GenericClient(platform.address(node));
  const recipes = new RecipeClient(platform.address(node));
  const call = (method: string, request: object) => {
    return client.call(method, request, deadlineMs).catch((error: unknown) => {
      const code = codeOf(error).replace(/^gRPC.*/, "UNKNOWN") as MeridianErrorCode;
      throw new MeridianError(code, String(error));
    });
  };
  const timers: NodeJS.Timeout[] = [];
  return Promise.resolve({
    name: "plain",
    async get(path) {
      const options = { consistency: "CONSISTENCY_STRICT" };
      const { response } = await call("Get", { get: { path: zone + path }, options });
      return { data: String(response.node?.data), version: response.node?.stat.version ?? 0 };
    },
    async set(path, data, version) {
      const set = { path: zone + path, data: Buffer.from(data), version };
      return (await call("Set", { set })).response.node?.stat.version ?? 0;
    },
    create: (path) => call("Create", { create: { path: zone + path } }),
    async lock(path) {
      const opening = { path: zone, timeoutMs: platform.sessionTimeoutMs ?? sessionTimeoutMs };
      const { session } = await recipes.call("OpenSession", opening);
      const renew = () => void recipes.once("KeepAlive", { session }).catch(() => {});
      timers.push(setInterval(renew, opening.timeoutMs / 10));
      const { fencingToken } = await recipes.call("Lock", { path: zone + path, session });
      return () => recipes.call("Unlock", { path: zone + path, session, fencingToken });
    },
    async watch(path) {
      let watch = client.watch(zone + path);
      let token = "";
      const earlier: string[] = [];
      // A plain watch ends with the member that serves it, and its caller resumes it.
      const resume = (): void => {
        if (!/UNAVAILABLE|NOT_LEADER/.test(watch.code ?? "")) return;
        earlier.push(...watch.values);
        token = watch.token || token;
        watch = client.watch(zone + path, { token });
      };
      timers.push(setInterval(resume, pauseMs));
      await until("the watch has begun", 30_000, () => watch.token || undefined);
      return () => earlier.concat(watch.values, watch.code ?? []);
    },
    close() {
      for (const timer of timers) clearInterval(timer);
      for (const each of [client, recipes]) each[Symbol.dispose]();
    },
  });
};

/** kazoo at the ZooKeeper door. Its one-time watches may skip values. */
export const zookeeper: Protocol = async (platform, node) => {
  const driver = await driverOf(platform, "kazoo", platform.address(node, "zookeeper"));
  const client = new ZooKeeperClient(driver);
  let isOpen = true;
  return {
    ...ofNodes(client),
    create: (path) => client.create(path, ""),
    lock: (path) => lockOf(driver, path),
    watch(path) {
      const heard: string[] = [];
      const hear = async (): Promise<void> => {
        const { fired } = await client.watch("data", path);
        heard.push((await client.get(path)).data ?? "");
        await fired;
      };
      const listen = (): void => {
        if (isOpen) void Promise.allSettled([hear(), sleep(pauseMs)]).then(listen);
      };
      listen();
      return Promise.resolve(() => heard);
    },
    close() {
      isOpen = false;
      driver[Symbol.dispose]();
    },
  };
};

/** Go's clientv3 at the etcd door. */
export const etcd: Protocol = async (platform, node) => {
  const driver = await driverOf(platform, "clientv3", platform.address(node, "etcd"));
  const client = new EtcdClient(driver);
  return {
    ...ofKeys(client),
    create: (path) => client.do({ kind: "put", path, data: "1" }),
    lock: (path) => lockOf(driver, path),
    async watch(path) {
      const heard: string[] = [];
      const { revision } = await until("a read", 30_000, () => client.do({ kind: "get", path }));
      await client.watch(path, revision + 1, ({ events, end = [] }) => {
        heard.push(...events.map(({ pair }) => pair.data).concat(end));
      });
      return () => heard;
    },
    close: () => driver[Symbol.dispose](),
  };
};

async function driverOf(
  platform: Entrances,
  library: keyof Programs,
  door: string,
): Promise<Driver> {
  programs ??= buildPrograms();
  const timeoutMs = platform.sessionTimeoutMs ?? sessionTimeoutMs;
  return new Driver(library, (await programs)[library], door, timeoutMs);
}

async function lockOf(driver: Driver, path: string): ReturnType<Caller["lock"]> {
  const held = await until(`the lock ${path}`, 30_000, () => driver.lock(path).acquire());
  return () => held.release();
}
