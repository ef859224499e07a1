import type { LoadEvents, LoadResult, Workload } from "./workload.ts";

/** The systems that Meridian is compared with. Meridian has a front door for each. */
export type PeerName = "zookeeper" | "etcd";

/** All systems in a comparison. The floor is a bare Node program that only replicates writes. */
export type SystemName = "meridian" | PeerName | "floor";

/** The peers, in the order of the table. */
export const peerNames: readonly PeerName[] = ["zookeeper", "etcd"];

/** The systems that support every workload. */
export const serviceNames: readonly SystemName[] = ["meridian", ...peerNames];

/** All systems, in the order of the table. */
export const systemNames: readonly SystemName[] = [...serviceNames, "floor"];

/** The display names of the systems. */
export const systemTitles: Readonly<Record<SystemName, string>> = {
  meridian: "Meridian",
  zookeeper: "ZooKeeper",
  etcd: "etcd",
  floor: "floor",
};

/** One server of a cluster, in a process of its own. */
export interface ServerProcess {
  readonly name: string;
  /** host:port for clients. */
  readonly address: string;
  /** Process id, or undefined if the server is not running. */
  readonly pid: number | undefined;
  /** Data directory. */
  readonly data: string;
  /** Restarts the server on its existing data, without waiting for it to become ready. */
  start(): void;
  /** Kills the server with SIGKILL. Resolves when it has exited. */
  kill(): Promise<void>;
  /**
   * Returns the server's memory use, excluding garbage. A garbage-collected server grows to its
   * memory limit regardless of its data size. If this method is absent, resident memory is used.
   */
  liveBytes?(): Promise<number>;
}

/**
 * A cluster of one system on loopback, with default settings. Every write is on disk
 * before it is acknowledged. Disposal stops the processes; the owner must remove the directory.
 */
export interface System extends AsyncDisposable {
  readonly name: SystemName;
  readonly servers: readonly ServerProcess[];
  /** Returns the current leader, or undefined if no server reports that it leads. */
  leader(): Promise<ServerProcess | undefined>;
  /** The highest election term among the servers, if the system reports it. */
  term?(): Promise<number | undefined>;
  /**
   * Resolves once a write is acknowledged.
   * @throws {Error} if no write succeeds within 30 seconds.
   */
  untilWritable(signal: AbortSignal): Promise<void>;
  /**
   * Runs a workload in a loader process that uses the system's own client.
   * @throws {Unmeasured} if the system does not support the operation.
   */
  run(workload: Workload, events: LoadEvents): Promise<LoadResult>;
}

/** Thrown if a system does not support the operation that a row measures. */
export class Unmeasured extends Error {
  override readonly name = "Unmeasured";
}

/** The directory and ports of a cluster. */
export interface Place {
  /** An empty directory. */
  readonly directory: string;
  /** The first of `portsOfSystem` consecutive free ports. */
  readonly basePort: number;
  readonly signal: AbortSignal;
  /** If set, the cluster is one server that shares no core with its loader. */
  readonly solo?: Solo | undefined;
}

/** The cores of a single server and of its loader. */
export interface Solo {
  readonly serverCores: readonly number[];
  readonly loaderCores: readonly number[];
}

/** Returns the number of voters of the cluster at a place. */
export function votersAt({ solo }: Place): number {
  return solo === undefined ? 3 : 1;
}

/** Number of ports that a cluster may use, starting at its base port. */
export const portsOfSystem = 20;

/** Whether a system is installed on this machine, and its version if so. */
export type Installation =
  | {
      readonly installed: true;
      readonly version: string;
      /** Notes on the client that generates the load, and on non-default settings. */
      readonly notes: readonly string[];
    }
  | {
      readonly installed: false;
      /** Names the missing software, and the command that installs it. */
      readonly reason: string;
    };

/** Finds and starts the clusters of one system. */
export interface Starter {
  readonly name: SystemName;
  find(): Promise<Installation>;
  /**
   * Starts a cluster and resolves when it accepts writes. Cleans up on failure. With `door`,
   * Meridian opens that front door, and the load is sent through it.
   */
  start(place: Place, door?: PeerName): Promise<System>;
}
