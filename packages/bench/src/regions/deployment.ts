import type { Protocol, Target } from "./caller.ts";
import { farRoundTripMs, type Site, worldVoters } from "./geography.ts";

/** The systems of the table, in its order. */
export const columns = [
  "zookeeper-door",
  "zookeeper",
  "etcd-door",
  "etcd",
  "sdk",
  "plain",
] as const;

/** A system of the table: a server, and the protocol in which it is called. */
export type Column = (typeof columns)[number] | "etcd-short";

/** What a deployment needs to know of its surroundings. */
export interface Ground {
  /** An empty directory for configuration and data. */
  readonly directory: string;
  /** Path of the `meridian` command. */
  readonly program: string;
  /** Returns a site's IP address. */
  readonly hostOf: (site: Site) => string;
}

/** A server process in a site. */
interface Server {
  readonly name: string;
  readonly site: Site;
  readonly command: readonly string[];
  /** Whether it starts only once the leader is elected. */
  readonly isLate?: boolean;
}

/** The servers of one system across the sites. Its configuration files are written. */
export interface Deployment {
  readonly servers: readonly Server[];
  /** The protocol and addresses of the voters. The first, or one on its host, is meant to lead. */
  readonly protocol: Protocol;
  readonly voters: readonly string[];
  /** Replaces the round trips between the sites. */
  readonly roundTripMs?: (from: Site, to: Site) => number;
  /** Returns where the clients of a column connect from a site. */
  targetOf(column: Column, site: Site): Target;
}

/** Puts the voters side by side, with no other server. Clients in asia call the distant leader. */
export function calledFromAfar(deployment: Deployment): Deployment {
  return {
    ...deployment,
    servers: deployment.servers.filter(({ site }) => worldVoters.includes(site)),
    roundTripMs: (...ends) => (ends.includes("asia") ? farRoundTripMs : 0),
    targetOf: (column) => deployment.targetOf(column, worldVoters[0]),
  };
}
