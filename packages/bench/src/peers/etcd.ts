import { mkdirSync } from "node:fs";
import { join } from "node:path";

import { NodeLoader } from "../node-loader.ts";
import { programPath } from "../programs.ts";
import { type Place, type ServerProcess, type Starter, type System, votersAt } from "../system.ts";
import type { LoadEvents, LoadResult, Workload } from "../workload.ts";
import { methods, putRequest, statusOf, type EtcdStatus } from "./etcd-messages.ts";
import type { EtcdPlan } from "./etcd-plan.ts";
import { etcdProgram, findEtcd } from "./etcd-program.ts";
import { etcdArguments, etcdPorts } from "./etcd-settings.ts";
import { GrpcConnection } from "./grpc-connection.ts";
import { leaderFirst } from "./leader-first.ts";
import { until } from "../waiting.ts";
import { PeerServer, started } from "./peer-server.ts";

const readyMs = 30_000;
const answerMs = 2_000;
const prefix = "/bench";
/** Commits needed to reset etcd's read buffer: the first empties it, and the second releases it. */
const commitsToForget = 2;
const nothing = Buffer.alloc(0);

/** Finds etcd, and starts its clusters. */
export const etcdStarter: Starter = {
  name: "etcd",
  find: () => Promise.resolve(findEtcd(etcdProgram())),
  start: (place) => startEtcd(place),
};

/** Starts a cluster and waits until it accepts writes. Cleans up on failure. */
export async function startEtcd(place: Place): Promise<System> {
  const system = new EtcdSystem(place);
  return await started("etcd", system, () => {
    for (const server of system.servers) server.start();
    return system.untilWritable(place.signal);
  });
}

class EtcdSystem implements System {
  readonly name = "etcd";
  readonly servers: readonly PeerServer[];
  readonly #loader: NodeLoader;
  /** Whether the read buffers have been reset since the last write workload. */
  #isSettled = false;

  constructor(place: Place) {
    const { directory, basePort, solo } = place;
    const voters = votersAt(place);
    this.#loader = new NodeLoader(programPath("etcdLoader"), solo?.loaderCores);
    this.servers = Array.from({ length: voters }, (_, index) => {
      const name = `etcd-${index + 1}`;
      const data = join(directory, name);
      // etcd requires a data directory that no other user can read.
      mkdirSync(data, { recursive: true, mode: 0o700 });
      return new PeerServer({
        name,
        address: `127.0.0.1:${etcdPorts(basePort, index).client}`,
        data,
        log: join(directory, `${name}.log`),
        command: etcdProgram(),
        args: etcdArguments({ basePort, place: index, servers: voters }, data),
        cores: solo?.serverCores,
      });
    });
  }

  async leader(): Promise<ServerProcess | undefined> {
    const states = await Promise.all(this.servers.map(({ address }) => statusAt(address)));
    return this.servers.find((_, index) => states[index]?.leads === true);
  }

  async untilWritable(signal: AbortSignal): Promise<void> {
    const running = this.servers.filter(({ pid }) => pid !== undefined);
    await until(
      { what: "all etcd servers have a leader", deadlineMs: readyMs, signal },
      async () => {
        const states = await Promise.all(running.map(({ address }) => statusAt(address)));
        return states.every((state) => state?.isLed === true) ? true : undefined;
      },
    );
    const request = putRequest("/writable", Buffer.alloc(1));
    await until({ what: "etcd accepts a write", deadlineMs: readyMs, signal }, async () => {
      for (const { address } of running) {
        if ((await askEtcd(address, methods.put, request)) !== undefined) return true;
      }
      return undefined;
    });
  }

  async run(workload: Workload, events: LoadEvents): Promise<LoadResult> {
    const isRead = workload.kind === "read" || workload.kind === "strict-read";
    if (isRead && !this.#isSettled) await this.#settle();
    this.#isSettled = isRead;
    const plan: EtcdPlan = { addresses: await leaderFirst(this), prefix, workload };
    return await this.#loader.run(plan, events);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loader[Symbol.asyncDispose]();
    await Promise.all(this.servers.map((server) => server.kill()));
  }

  /**
   * Resets the servers' read buffers after a write load. Until an empty commit occurs, each read
   * copies a buffer the size of the largest batch ever committed, which makes reads five times
   * slower. A `Hash` request forces a commit.
   */
  async #settle(): Promise<void> {
    for (const { address } of this.servers) {
      for (let commit = 0; commit < commitsToForget; commit += 1) {
        await askEtcd(address, methods.hash, nothing);
      }
    }
  }
}

async function statusAt(address: string): Promise<EtcdStatus | undefined> {
  const answer = await askEtcd(address, methods.status, nothing);
  return answer === undefined ? undefined : statusOf(answer);
}

/** Calls a method on a new connection. Returns undefined if it is refused, lost or times out. */
export async function askEtcd(
  address: string,
  method: string,
  message: Buffer,
): Promise<Buffer | undefined> {
  try {
    const connection = await GrpcConnection.connect(address);
    // Closing the connection fails the pending call.
    const timer = setTimeout(() => connection.close(), answerMs);
    try {
      return await new Promise((resolve) => connection.call(method, message, resolve));
    } finally {
      clearTimeout(timer);
      connection.close();
    }
  } catch {
    return undefined;
  }
}
