import { join } from "node:path";

import { NodeLoader } from "../node-loader.ts";
import type { EtcdPlan } from "../peers/etcd-plan.ts";
import { leaderFirst } from "../peers/leader-first.ts";
import { ZookeeperLoader } from "../peers/zookeeper-loader.ts";
import { findZookeeper } from "../peers/zookeeper-programs.ts";
import { programPath } from "../programs.ts";
import {
  type PeerName,
  type Place,
  type ServerProcess,
  type System,
  Unmeasured,
} from "../system.ts";
import type { LoadEvents, LoadResult, Workload } from "../workload.ts";
import { startMeridian } from "./meridian-system.ts";

/** Offset of the first door port from the cluster's base port. */
const firstDoor = 10;
const parent = "/bench";

/**
 * Starts a Meridian cluster that a peer's loader reaches through a front door.
 * @throws {Unmeasured} if that loader's client is not installed.
 */
export async function startDoors(program: string, door: PeerName, place: Place): Promise<System> {
  const client = door === "zookeeper" ? findZookeeper() : undefined;
  if (client?.installed === false) throw new Unmeasured(client.reason);
  const doorAt = (index: number): string => `127.0.0.1:${place.basePort + firstDoor + index}`;
  const doorsOf = (index: number): object => ({ [door]: { listen: doorAt(index) } });
  const inner = await startMeridian(program, place, { doorsOf });
  const loader =
    door === "etcd"
      ? new NodeLoader(programPath("etcdLoader"), place.solo?.loaderCores)
      : new ZookeeperLoader(join(place.directory, "loader"), place.solo?.loaderCores);
  return new DoorSystem(inner, doorAt, loader);
}

class DoorSystem implements System {
  readonly name = "meridian";
  readonly servers: readonly ServerProcess[];
  readonly #inner: System;
  readonly #doorAt: (index: number) => string;
  readonly #loader: NodeLoader | ZookeeperLoader;

  constructor(
    inner: System,
    doorAt: (index: number) => string,
    loader: NodeLoader | ZookeeperLoader,
  ) {
    this.servers = inner.servers;
    this.#inner = inner;
    this.#doorAt = doorAt;
    this.#loader = loader;
  }

  leader(): Promise<ServerProcess | undefined> {
    return this.#inner.leader();
  }

  untilWritable(signal: AbortSignal): Promise<void> {
    return this.#inner.untilWritable(signal);
  }

  async run(workload: Workload, events: LoadEvents): Promise<LoadResult> {
    const addresses = await this.#addresses();
    if (this.#loader instanceof ZookeeperLoader) {
      return await this.#loader.run(workload, { servers: addresses, parent }, events);
    }
    const plan: EtcdPlan = { addresses, prefix: parent, workload };
    return await this.#loader.run(plan, events);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loader[Symbol.asyncDispose]();
    await this.#inner[Symbol.asyncDispose]();
  }

  async #addresses(): Promise<readonly string[]> {
    const places = this.servers.map(({ address }) => address);
    return (await leaderFirst(this)).map((address) => this.#doorAt(places.indexOf(address)));
  }
}
