import { join } from "node:path";

import { zookeeperClassPath } from "./zookeeper-programs.ts";

/** Heap size of each server. ZooKeeper's documentation advises a heap that avoids swapping. */
const heap = "2g";

/** Ports of one server. */
export interface ZookeeperPorts {
  readonly client: number;
  /** Port on which followers connect to the leader. */
  readonly quorum: number;
  readonly election: number;
}

/** Returns the ports of the server at index `place`, counted from a base port. */
export function portsOf(basePort: number, place: number): ZookeeperPorts {
  const client = basePort + place * 3;
  return { client, quorum: client + 1, election: client + 2 };
}

/**
 * Returns the configuration file of one of `servers` voters on loopback. Settings that
 * `overrides` does not name keep their defaults.
 */
export function zookeeperConfig(
  options: { readonly basePort: number; readonly place: number; readonly servers: number },
  data: string,
  overrides: Readonly<Record<string, string | number>> = {},
): string {
  const { basePort, place, servers } = options;
  const members = Array.from({ length: servers }, (_, index) => {
    const { quorum, election } = portsOf(basePort, index);
    return [`server.${index + 1}`, `127.0.0.1:${quorum}:${election}`] as const;
  });
  const settings = {
    // These three settings have no defaults. The values are from ZooKeeper's sample configuration.
    tickTime: 2_000,
    initLimit: 10,
    syncLimit: 5,
    dataDir: data,
    clientPort: portsOf(basePort, place).client,
    clientPortAddress: "127.0.0.1",
    // The default of 60 connections per address is too low when all clients share one machine.
    maxClientCnxns: 0,
    // The admin server would need a port of its own.
    "admin.enableServer": false,
    ...Object.fromEntries(members),
    ...overrides,
  };
  return configText(settings);
}

/** Formats settings as the lines of a configuration file. */
export function configText(settings: Readonly<Record<string, string | number | boolean>>): string {
  return Object.entries(settings)
    .map(([name, value]) => `${name}=${value}\n`)
    .join("");
}

/** Returns the JVM arguments of a server. */
export function serverArguments(data: string): readonly string[] {
  return [
    "-cp",
    zookeeperClassPath,
    `-Xms${heap}`,
    `-Xmx${heap}`,
    "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
    "org.apache.zookeeper.server.quorum.QuorumPeerMain",
    join(data, "zoo.cfg"),
  ];
}
