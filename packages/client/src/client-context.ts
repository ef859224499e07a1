import type { ReadConsistency } from "@meridian/routing";
import type { Suspensions } from "@meridian/transport";
import type { Marks } from "./causality/marks.ts";
import type { PositionMap } from "./causality/position.ts";
import type { ChannelPool } from "./connection/channel.ts";
import type { Pipelines } from "./connection/pipelines.ts";
import type { SessionEvent } from "./options.ts";
import type { Router } from "./routing/router.ts";
import type { TopologySource } from "./routing/topology-source.ts";
import type { Runtime } from "./runtime.ts";
import type { Scope } from "./scope.ts";
import type { Tracer } from "./tracing.ts";

/** The internal components of a client. */
export interface ClientContext {
  readonly scope: Scope;
  /** The runtime of `scope`. */
  readonly runtime: Runtime;
  readonly suspensions: Suspensions;
  readonly pool: ChannelPool;
  readonly topology: TopologySource;
  readonly pipelines: Pipelines;
  readonly router: Router;
  /** The latest position that the client has seen in each cluster. */
  readonly token: PositionMap;
  /** The marks of the causal tokens that the client has been given. */
  readonly marks: Marks;
  readonly listeners: Set<(event: SessionEvent) => void>;
  /** Traces operations. Undefined if tracing is disabled. */
  readonly tracer: Tracer | undefined;
  /** Default operation deadline, in milliseconds. */
  readonly deadlineMs: number;
  /** Level of the reads that name none. Undefined if it depends on the zone. */
  readonly consistency: ReadConsistency | undefined;
}
