import type { Place } from "@meridian/routing";
import type { Suspensions } from "@meridian/transport";
import type { PositionMap } from "../causality/position.ts";
import type { Runtime } from "../runtime.ts";
import type { ClusterSession } from "../sessions/session.ts";
import type { ChannelPool } from "./channel.ts";

/** The states of a session. See `SessionEvent`. */
export type SessionState = "opened" | "attached" | "detached" | "expired" | "renewed" | "closed";

/** Limits and timeouts for a client's pipelines. */
export interface ConnectionLimits {
  /** Maximum number of open requests in a pipeline. */
  readonly outstandingMax: number;
  /** Maximum size of the open requests, in bytes. */
  readonly outstandingBytesMax: number;
  /** Timeout for a node to accept a stream. */
  readonly attachTimeoutMs: number;
  /** Session timeout to request. */
  readonly sessionTimeoutMs: number;
  /** Time without a success after which the circuit breaker opens and operations fail fast. */
  readonly breakerOpenMs: number;
}

/** Options for a pipeline. */
export interface PipelineOptions {
  /** Name used in errors and events: the cluster name, or the type of the target nodes. */
  readonly name: string;
  readonly hasSession: boolean;
  /**
   * A session from another cluster that continues at this one because its ephemeral nodes have
   * moved.
   */
  readonly moved?: ClusterSession;
  /** Whether to reconnect to the leader once it is known. */
  readonly followsLeader: boolean;
  /** Whether to reconnect even without a session, a watch or a request. */
  readonly isKept?: boolean;
  /** Error code to report when no node is reachable. */
  readonly unavailable: "GLOBAL_UNAVAILABLE" | "REGION_UNAVAILABLE";
  /** Returns the currently known nodes to connect to, in order of preference. */
  candidates(): readonly Place[];
  /** Whether the client has a watch on any pipeline, as it does for each of its locks. */
  isWatching(): boolean;
  /** See `Pipelines.whyPaused`. */
  readonly whyPaused: (path: string) => string | undefined;
  /** Whether any zone has local strict reads. */
  readonly hasLocalReads?: () => boolean;
  /**
   * Whether zone moves have left a session with nothing to lose at this cluster. For `isStranger`,
   * see `SessionKeeper`.
   */
  readonly isVacated?: (session: ClusterSession, isStranger: boolean) => boolean;
  /** Called with each path that the pipeline has deleted. */
  readonly onDeleted?: (path: string) => void;
  /** Called with the directories in which the session has created ephemeral nodes. */
  readonly onEphemerals?: (directories: readonly string[]) => void;
}

/** The parts of the client that a pipeline depends on. */
export interface PipelineContext {
  readonly runtime: Runtime;
  readonly suspensions: Suspensions;
  readonly pool: ChannelPool;
  readonly limits: ConnectionLimits;
  /** The caller's region. */
  readonly region: string;
  /** Positions that the client has seen. Responses advance them. */
  readonly token: PositionMap;
  /** Refreshes the topology when known nodes do not respond or have changed. */
  refreshTopology(): Promise<void>;
  /** Called when the node at `address` announces a zone table version. */
  onZones(version: number, address: string): void;
  /** The client's current zone table version. */
  zonesVersion(): number;
  /** Whether the caller's region is known to be cut off from the global tier. */
  isCutOff(): boolean;
  onSession(cluster: string, state: SessionState, session: number): void;
}
