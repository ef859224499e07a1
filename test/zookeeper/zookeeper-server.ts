import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import {
  askZookeeper,
  configText,
  java,
  missingOfZookeeper,
  PeerServer,
  zookeeperClassPath,
  zookeeperStateOf,
} from "@meridian/bench";

import { until } from "../system/support/condition.ts";
import { claimPorts, type Scratch } from "../system/support/scratch.ts";

const javaOptions = [
  "-cp",
  zookeeperClassPath,
  // Both programs run for only seconds, so less JIT compilation is faster overall.
  "-XX:TieredStopAtLevel=1",
  "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
  // Requests over one mebibyte must get a response instead of a closed connection.
  "-Djute.maxbuffer=8388608",
];

/** Whether ZooKeeper, its client and a Java compiler are installed. */
export const hasZookeeper: boolean = missingOfZookeeper().length === 0;

/** Options for a server. */
export interface ZookeeperOptions {
  /** The tick time. The minimum session timeout is two ticks. Default: 200 ms. */
  readonly tickMs?: number;
  /** Interval between checks for expired container and TTL nodes. Default: one hour. */
  readonly reapPeriodMs?: number;
  /** Whether the server syncs to disk before it responds, as in production. Default: true. */
  readonly isDurable?: boolean;
  /** Extra Java system properties. */
  readonly properties?: Readonly<Record<string, string>>;
}

/**
 * A dedicated ZooKeeper server: one process, with its data and log in a scratch directory. The
 * directory is on its command line, so `Scratch` always kills it.
 */
export class ZookeeperServer implements AsyncDisposable {
  /** The host:port for clients. */
  readonly address: string;
  readonly #server: PeerServer;
  #scripts = 0;

  private constructor(server: PeerServer) {
    this.address = server.address;
    this.#server = server;
  }

  /** Starts a server, and resolves when it is serving. */
  static async start(scratch: Scratch, options: ZookeeperOptions = {}): Promise<ZookeeperServer> {
    const port = await claimPorts("servers");
    const name = `zookeeper-${port}`;
    const data = join(scratch.path, name);
    mkdirSync(data);
    const config = join(data, "zoo.cfg");
    writeFileSync(config, configOf(port, data, options));
    const server = new PeerServer({
      name,
      address: `127.0.0.1:${port}`,
      data,
      log: join(scratch.path, `${name}.log`),
      command: java,
      args: argumentsOf(config, options),
    });
    server.start();
    try {
      await until("ZooKeeper serves", 30_000, async () =>
        zookeeperStateOf(await askZookeeper(server.address, "srvr")),
      );
      return new ZookeeperServer(server);
    } catch (error) {
      await server.kill();
      throw new Error(`ZooKeeper does not start:\n${server.lastWords}`, { cause: error });
    }
  }

  /** Returns a script name that has not been used on this server. */
  nextScript(): string {
    this.#scripts += 1;
    return `script-${this.#scripts}`;
  }

  /** Stops the process. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.kill();
  }
}

/** Starts the bridge program, which performs operations with ZooKeeper's own client. */
export function spawnBridge(address: string, scratch: Scratch): ChildProcess {
  const source = fileURLToPath(new URL("zookeeper-bridge.java", import.meta.url));
  // The scratch path on the command line lets `Scratch` kill the process.
  const temporary = `-Djava.io.tmpdir=${scratch.path}`;
  const stdio = ["pipe", "pipe", "pipe"] as const;
  return spawn(java, [...javaOptions, temporary, source, address], { stdio: [...stdio] });
}

function argumentsOf(
  config: string,
  { reapPeriodMs = 3_600_000, isDurable = true, properties = {} }: ZookeeperOptions,
): readonly string[] {
  return [
    ...javaOptions,
    "-Dzookeeper.extendedTypesEnabled=true",
    `-Dznode.container.checkIntervalMs=${reapPeriodMs}`,
    `-Dzookeeper.forceSync=${isDurable ? "yes" : "no"}`,
    ...Object.entries(properties).map(([name, value]) => `-D${name}=${value}`),
    "org.apache.zookeeper.server.ZooKeeperServerMain",
    config,
  ];
}

function configOf(port: number, data: string, { tickMs = 200 }: ZookeeperOptions): string {
  return configText({
    tickTime: tickMs,
    maxSessionTimeout: 600_000,
    dataDir: data,
    clientPort: port,
    clientPortAddress: "127.0.0.1",
    maxClientCnxns: 0,
    "admin.enableServer": false,
  });
}
