import type { Socket } from "node:net";
import { openFiles, openFilesMax, ownerOfSocket } from "@meridian/transport";
import type { IStoreFacts } from "@meridian/wire";
import { ClientIdentities } from "./client-identities.ts";
import type { ZookeeperConnection } from "./connection.ts";
import { Inspections, type Pace } from "./inspections.ts";
import { RootedPaths } from "./rooted-paths.ts";
import type { SystemNodes } from "./system-nodes.ts";
import type { Traffic } from "./traffic.ts";

/** What monitoring tools read about the door's node and its store. */
export interface NodeState {
  /** Meridian's version. */
  readonly version: string;
  /** Its role for the store: `leader`, `follower`, `learner`, `read-only` or `looking`. */
  readonly state: string;
  readonly uptimeMs: number;
  /** The members that this node hears; undefined if it is not the leader. */
  readonly followers: readonly Follower[] | undefined;
  /** Undefined if no member of the store's home responds. */
  readonly store: IStoreFacts | undefined;
}

/** A member as its leader sees it. */
interface Follower {
  readonly votes: boolean;
  /** Whether it is sent new entries as they are appended. */
  readonly isSynced: boolean;
}

/** The door's address. */
export interface DoorPlace {
  readonly host: string;
  readonly port: number;
  /** With `withPaths`, the state lists the ephemeral nodes. */
  readonly status: (withPaths?: boolean) => Promise<NodeState>;
  readonly root: string;
  /** Whether a caller may list clients and their paths. By default, all callers may. */
  readonly mayInspect?: ((identities: readonly string[]) => boolean) | undefined;
}

/** The ZooKeeper version that the door emulates, in the format that monitoring tools expect. */
const zookeeperVersion = "3.9.5";
/** Number of watches that a listing visits in one turn. */
const stepWatches = 5_000;

/** Provides the door's status to monitoring tools, independent of the protocol they use. */
export class DoorFacts {
  readonly connections: ReadonlySet<ZookeeperConnection>;
  readonly traffic: Traffic;
  readonly inspections: Inspections = new Inspections();
  place: DoorPlace;
  readonly #system: SystemNodes | undefined;

  constructor(
    connections: ReadonlySet<ZookeeperConnection>,
    traffic: Traffic,
    place: DoorPlace,
    system?: SystemNodes,
  ) {
    this.#system = system;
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
    const { followers, store } = status;
    const { open, watches, persistent } = this.totals();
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
      // ZooKeeper keeps a persistent watch twice: for the data and for the children.
      watch_count: watches + persistent,
      ...(store && {
        znode_count: this.znodesIn(store),
        ephemerals_count: store.ephemerals,
        approximate_data_size:
          store.bytes - store.nodes * this.place.root.replace(/^\/$/, "").length,
        global_sessions: store.sessions,
      }),
      uptime: status.uptimeMs,
      open_file_descriptor_count: openFiles() ?? 0,
      max_file_descriptor_count: openFilesMax(),
      ...(followers !== undefined && {
        // ZooKeeper renamed this figure in 3.6. Under both names it includes observers.
        followers: followers.length,
        learners: followers.length,
        synced_followers: followers.filter((it) => it.isSynced && it.votes).length,
        synced_observers: followers.filter((it) => it.isSynced && !it.votes).length,
        pending_syncs: 0,
      }),
    };
  }

  /** ZooKeeper's count of znodes. The root always exists, and counts twice: as "" and as "/". */
  znodesIn({ nodes }: IStoreFacts): number {
    return Math.max(nodes, 1) + 1 + (this.#system?.count ?? 0);
  }

  /** Ephemeral nodes that clients of the door can see, by session. */
  ephemerals({ store }: NodeState): ReadonlyMap<number, readonly string[]> {
    const rooted = new RootedPaths(this.place.root);
    return new Map(
      store?.owners.map(({ session, paths }) => [session, paths.map((it) => rooted.toClient(it))]),
    );
  }

  /** Watched paths, by session. */
  async watched(pace: Pace): Promise<ReadonlyMap<number, readonly string[]>> {
    const found = new Map<number, Set<string>>();
    await this.#eachWatch(pace, (id, path) => found.getOrInsert(id, new Set()).add(path));
    return new Map([...found].map(([id, paths]) => [id, [...paths]]));
  }

  /** Watching sessions, by path. */
  async watchers(pace: Pace): Promise<ReadonlyMap<string, readonly number[]>> {
    const found = new Map<string, number[]>();
    await this.#eachWatch(pace, (id, path) => {
      const ids = found.get(path);
      if (ids === undefined) found.set(path, [id]);
      else if (ids.at(-1) !== id) ids.push(id);
    });
    return found;
  }

  /** Counts of watching sessions, watched paths and watches. */
  async watchSummary(pace: Pace): Promise<Record<"sessions" | "paths" | "watches", number>> {
    const sessions = new Set<number>();
    const paths = new Set<string>();
    await this.#eachWatch(pace, (id, path) => sessions.add(id) && paths.add(path));
    return { sessions: sessions.size, paths: paths.size, watches: this.totals().watches };
  }

  async #eachWatch(pace: Pace, visit: (session: number, path: string) => unknown): Promise<void> {
    const rooted = new RootedPaths(this.place.root);
    let count = 0;
    for (const { session } of this.connections) {
      for (const { path } of session?.watches.entries() ?? []) {
        visit(session?.welcome?.sessionId ?? 0, rooted.toClient(path));
        count += 1;
        // oxlint-disable-next-line no-await-in-loop -- other clients get the time between steps
        if (count % stepWatches === 0) await pace();
      }
    }
  }

  /** Counts of outstanding requests and of watches, across all connections. */
  totals(): Readonly<Record<"open" | "watches" | "persistent", number>> {
    const totals = { open: 0, watches: 0, persistent: 0 };
    for (const { session } of this.connections) {
      totals.open += session?.openRequests ?? 0;
      totals.watches += session?.watches.size ?? 0;
      totals.persistent += session?.watches.countOf("persistent") ?? 0;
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
