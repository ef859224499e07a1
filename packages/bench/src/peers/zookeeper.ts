import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { runLoader } from "../loader-process.ts";
import { programPath } from "../programs.ts";
import { type Place, type ServerProcess, type Starter, type System, votersAt } from "../system.ts";
import type { LoadEvents, LoadResult, Workload } from "../workload.ts";
import { askZookeeper, stateOf, type ZookeeperState } from "./four-letter-word.ts";
import { leaderFirst } from "./leader-first.ts";
import { until } from "../waiting.ts";
import { started } from "./peer-server.ts";
import { ZookeeperLoader } from "./zookeeper-loader.ts";
import { findZookeeper, java } from "./zookeeper-programs.ts";
import { ZookeeperServer } from "./zookeeper-server.ts";
import { portsOf, serverArguments, zookeeperConfig } from "./zookeeper-settings.ts";
import type { ZookeeperWatchersPlan } from "./zookeeper-watchers.ts";

const readyMs = 30_000;
const parent = "/bench";
const probeParent = "/writable";
/** A minimal workload that verifies that a cluster accepts writes. */
const firstWrite: Workload = {
  kind: "create",
  connections: 1,
  outstanding: 1,
  valueBytes: 1,
  keys: 1,
  warmUpSeconds: 0,
  seconds: 0,
};

/** Finds ZooKeeper, and starts its clusters. */
export const zookeeperStarter: Starter = {
  name: "zookeeper",
  find() {
    const found = findZookeeper();
    if (!found.installed) return Promise.resolve(found);
    const load = "load by its own Java client, asynchronous calls";
    const notes = [load, "heap 2 GiB, maxClientCnxns=0, admin server off", ...found.notes];
    return Promise.resolve({ ...found, notes });
  },
  start: (place) => startZookeeper(place),
};

/** Starts a cluster and waits until it accepts writes. Cleans up on failure. */
export async function startZookeeper(place: Place): Promise<System> {
  const system = new ZookeeperSystem(place);
  return await started("ZooKeeper", system, () => {
    for (const server of system.servers) server.start();
    return system.untilWritable(place.signal);
  });
}

class ZookeeperSystem implements System {
  readonly name = "zookeeper";
  readonly servers: readonly ZookeeperServer[];
  readonly #loader: ZookeeperLoader;

  constructor(place: Place) {
    const { directory, basePort, solo } = place;
    const voters = votersAt(place);
    this.#loader = new ZookeeperLoader(join(directory, "loader"), solo?.loaderCores);
    this.servers = Array.from({ length: voters }, (_, index) => {
      const name = `zookeeper-${index + 1}`;
      const data = join(directory, name);
      mkdirSync(data, { recursive: true });
      writeFileSync(join(data, "myid"), `${index + 1}\n`);
      const config = zookeeperConfig({ basePort, place: index, servers: voters }, data);
      writeFileSync(join(data, "zoo.cfg"), config);
      return new ZookeeperServer({
        name,
        address: `127.0.0.1:${portsOf(basePort, index).client}`,
        data,
        log: join(directory, `${name}.log`),
        command: java,
        args: serverArguments(data),
        cores: solo?.serverCores,
      });
    });
  }

  async leader(): Promise<ServerProcess | undefined> {
    const states = await Promise.all(this.servers.map(({ address }) => answerOf(address)));
    return this.servers.find((_, index) => leads(states[index]));
  }

  async untilWritable(signal: AbortSignal): Promise<void> {
    const running = this.servers.filter(({ pid }) => pid !== undefined);
    // A server reports its mode only once it has a quorum and has caught up with the leader.
    await until(
      { what: "all ZooKeeper servers are serving", deadlineMs: readyMs, signal },
      async () => {
        const states = await Promise.all(running.map(({ address }) => answerOf(address)));
        const isLed = states.some(leads);
        return isLed && !states.includes(undefined) ? true : undefined;
      },
    );
    await this.#run(firstWrite, { signal }, probeParent);
  }

  run(workload: Workload, events: LoadEvents): Promise<LoadResult> {
    if (workload.kind === "fan-out") return this.#fanOut(workload, events);
    return this.#run(workload, events);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loader[Symbol.asyncDispose]();
    await Promise.all(this.servers.map((server) => server.kill()));
  }

  async #fanOut(workload: Workload, events: LoadEvents): Promise<LoadResult> {
    const addresses = await leaderFirst(this);
    const plan: ZookeeperWatchersPlan = { addresses, path: `${parent}/k-0`, workload };
    return await runLoader(programPath("zookeeperWatchers"), plan, events);
  }

  async #run(workload: Workload, events: LoadEvents, below: string = parent): Promise<LoadResult> {
    const servers = await leaderFirst(this);
    return await this.#loader.run(workload, { servers, parent: below }, events);
  }
}

function leads(state: ZookeeperState | undefined): boolean {
  return state?.mode === "leader" || state?.mode === "standalone";
}

async function answerOf(address: string): Promise<ZookeeperState | undefined> {
  try {
    return stateOf(await askZookeeper(address, "srvr"));
  } catch {
    return undefined;
  }
}
