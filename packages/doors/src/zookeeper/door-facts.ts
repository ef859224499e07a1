import { readdirSync } from "node:fs";
import type { Socket } from "node:net";
import { openFilesMax, ownerOfSocket } from "@meridian/transport";
import { ClientIdentities } from "./client-identities.ts";
import type { ZookeeperConnection } from "./connection.ts";
import { RootedPaths } from "./rooted-paths.ts";
import type { Traffic } from "./traffic.ts";

/** The node status that monitoring tools read. */
export interface NodeState {
  /** Meridian's version. */
  readonly version: string;
  /** The node's role, such as `leader`, `follower` or `learner`. */
  readonly state: string;
  /** The applied index, as the door reports it to clients. */
  readonly zxid: number;
  readonly nodes: number;
  readonly sessions: number;
  readonly uptimeMs: number;
  /** Number of followers; undefined if this node is not the leader. */
  readonly followers: number | undefined;
}

/** The node's contents, for commands that report sizes and sessions. */
export interface NodeContents {
  readonly dataBytes: number;
  sessions(): Iterable<{ readonly id: number; readonly ephemerals: ReadonlySet<string> }>;
}

/** The door's address. */
export interface DoorPlace {
  readonly host: string;
  readonly port: number;
  readonly status: () => Promise<NodeState>;
  /** The node's contents below the root. Undefined if another cluster owns the root. */
  readonly contents?: NodeContents | undefined;
  readonly root: string;
  /** Whether a caller may list clients and their paths. By default, all callers may. */
  readonly mayInspect?: ((identities: readonly string[]) => boolean) | undefined;
}

/** The ZooKeeper version that the door emulates, in the format that monitoring tools expect. */
const zookeeperVersion = "3.9.5";

/** Provides the door's status to monitoring tools, independent of the protocol they use. */
export class DoorFacts {
  readonly connections: ReadonlySet<ZookeeperConnection>;
  readonly traffic: Traffic;
  readonly place: DoorPlace;

  constructor(connections: ReadonlySet<ZookeeperConnection>, traffic: Traffic, place: DoorPlace) {
    this.connections = connections;
    this.traffic = traffic;
    this.place = place;
  }

  /**
   * Whether a connection's caller may list clients and paths, based on its address and certificate.
   */
  showsClientsTo(socket: Socket): boolean {
    const { proved } = new ClientIdentities(socket.remoteAddress ?? "", ownerOfSocket(socket));
    return this.place.mayInspect?.(proved) !== false;
  }

  /** ZooKeeper's metrics by name, without the prefix that four-letter words add. */
  metrics(status: NodeState): Readonly<Record<string, string | number>> {
    const { received, sent, latency } = this.traffic;
    const [least = "0", average = "0", most = "0"] = latency.split("/");
    const { followers } = status;
    const { open, watches } = this.totals();
    return {
      version: versionOf(status),
      server_state: modeOf(status),
      avg_latency: Number(average),
      max_latency: Number(most),
      min_latency: Number(least),
      packets_received: received,
      packets_sent: sent,
      num_alive_connections: this.connections.size,
      outstanding_requests: open,
      znode_count: status.nodes,
      watch_count: watches,
      ephemerals_count: [...this.ephemerals().values()].flat().length,
      approximate_data_size: this.place.contents?.dataBytes ?? 0,
      global_sessions: status.sessions,
      uptime: status.uptimeMs,
      open_file_descriptor_count: openFiles(),
      max_file_descriptor_count: openFilesMax(),
      ...(followers !== undefined && {
        followers,
        synced_followers: followers,
        pending_syncs: 0,
      }),
    };
  }

  /** Ephemeral nodes that clients of the door can see, by session. */
  ephemerals(): ReadonlyMap<number, readonly string[]> {
    const { contents, root } = this.place;
    const paths = new RootedPaths(root);
    const below = root === "/" ? "/" : `${root}/`;
    const found = new Map<number, readonly string[]>();
    for (const { id, ephemerals } of contents?.sessions() ?? []) {
      const own = [...ephemerals].filter((path) => path.startsWith(below));
      if (own.length > 0) {
        found.set(
          id,
          own.map((path) => paths.toClient(path)),
        );
      }
    }
    return found;
  }

  /** Watched paths, by session. */
  watched(): ReadonlyMap<number, readonly string[]> {
    const found = new Map<number, readonly string[]>();
    for (const { session } of this.connections) {
      if (session === undefined || session.watches.size === 0) continue;
      found.set(session.welcome?.sessionId ?? 0, [...session.watchedPaths()]);
    }
    return found;
  }

  /** Watching sessions, by path. */
  watchers(): ReadonlyMap<string, readonly number[]> {
    const found = new Map<string, number[]>();
    for (const [id, paths] of this.watched()) {
      for (const path of paths) found.set(path, [...(found.get(path) ?? []), id]);
    }
    return found;
  }

  /** Counts of watching sessions, watched paths and watches. */
  watchSummary(): { readonly sessions: number; readonly paths: number; readonly watches: number } {
    const watched = this.watched();
    const paths = new Set([...watched.values()].flat());
    return { sessions: watched.size, paths: paths.size, watches: this.totals().watches };
  }

  /** Counts of outstanding requests and of watches, across all connections. */
  totals(): { readonly open: number; readonly watches: number } {
    const totals = { open: 0, watches: 0 };
    for (const { session } of this.connections) {
      totals.open += session?.openRequests ?? 0;
      totals.watches += session?.watches.size ?? 0;
    }
    return totals;
  }

  /** Resets the connection counters. */
  resetConnections(): void {
    for (const connection of this.connections) connection.resetCounts();
  }
}

/** A version string with both the ZooKeeper and the Meridian version. */
export function versionOf({ version }: NodeState): string {
  return `${zookeeperVersion}-meridian-${version}, built on a Meridian node`;
}

/** Whether the node accepts writes. */
export function isServing({ state }: NodeState): boolean {
  return state === "leader" || state === "follower" || state === "learner";
}

/** ZooKeeper's name for the node's role. */
export function modeOf({ state }: NodeState): string {
  return state === "learner" ? "observer" : state;
}

/** Number of files and sockets that this process has open; 0 if the OS does not report it. */
function openFiles(): number {
  try {
    return readdirSync("/proc/self/fd").length;
  } catch {
    return 0;
  }
}
