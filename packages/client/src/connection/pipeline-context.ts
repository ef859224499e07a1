import type { PositionMap } from "../causality/position.ts";
import type { Runtime } from "../runtime.ts";
import type { Suspensions } from "../suspensions.ts";
import type { ChannelPool } from "./channel.ts";

/** States of a session, as `SessionEvent` describes them. */
export type SessionState = "opened" | "attached" | "detached" | "expired" | "renewed" | "closed";

/** Limits and timeouts of a client's pipelines. */
export interface ConnectionLimits {
  /** Maximum number of open requests in a pipeline. */
  readonly outstandingMax: number;
  /** Maximum size of the open requests, in bytes. */
  readonly outstandingBytesMax: number;
  /** Time for a node to accept a stream. */
  readonly attachTimeoutMs: number;
  /** Session timeout to request. */
  readonly sessionTimeoutMs: number;
  /** After this time without a success, operations fail at once. */
  readonly breakerOpenMs: number;
}

/** What a pipeline needs from its client. */
export interface PipelineContext {
  readonly runtime: Runtime;
  readonly suspensions: Suspensions;
  readonly pool: ChannelPool;
  readonly limits: ConnectionLimits;
  /** The caller's region. */
  readonly region: string;
  /** Positions that the client has seen. Answers move them forward. */
  readonly token: PositionMap;
  /** Refreshes the topology, because known nodes do not answer or have changed. */
  refreshTopology(): Promise<void>;
  /** The node at an address has announced a version of the zones. */
  onZones(version: number, address: string): void;
  /** The version of the zones that the client has. */
  zonesVersion(): number;
  /** Whether the caller's region is known to be cut off from the global tier. */
  isCutOff(): Promise<boolean>;
  onSession(cluster: string, state: SessionState, session: number): void;
}
