import type { Directory, ReadConsistency } from "@meridian/routing";
import type { OperationOptions } from "@meridian/wire";
import type { Layout } from "@meridian/zones";
import type { Marks } from "../causality/marks.ts";
import type { PositionMap } from "../causality/position.ts";
import type { ConnectionLimits } from "../connection/pipeline-context.ts";
import type { Pipelines } from "../connection/pipelines.ts";
import type { LostRegions } from "../connection/lost-regions.ts";
import type { DraftRequest } from "../operations/request.ts";
import type { Runtime } from "../runtime.ts";

export type { OperationOptions };

/** Options by which a recipe decides where its step is carried out. */
export interface Pinned {
  /**
   * In an eventual zone, the cluster that takes the path's writes; see `Router.pinOf`. Once another
   * one does, a read fails with REGION_UNAVAILABLE and a write with BAD_VERSION. A read does not
   * wait for what only lost regions have.
   */
  readonly pinned?: string | undefined;
  /** Clusters whose history matters to a read or a refusal. Defaults to those of the zone. */
  readonly origins?: readonly string[] | undefined;
  /** Whether a write must not be provisional; see `writingAtHome`. */
  readonly atHomeOnly?: boolean | undefined;
  /** Whether a write acquires or releases something. A lost hold does not stop it; see `Holds`. */
  readonly isForHold?: boolean | undefined;
  /** For a write to a counter, a set or a map: it fails with STALE in a zone of another layout. */
  readonly layout?: Layout | undefined;
  /** For a get or a set of a set or a map: the one member that it is about; see `Part`. */
  readonly part?: string | undefined;
}

/** A read request and its freshness requirements. */
export interface Reading extends OperationOptions, Pinned {
  readonly path: string;
  readonly consistency: ReadConsistency | undefined;
  readonly maxStalenessMs: number | undefined;
  /** Time after which an eventual read is also sent to the next destination. */
  readonly hedgeMs?: number | "auto" | undefined;
  /** Whether only the cluster that takes the path's writes may respond. */
  readonly isOfOwner?: boolean;
  /** Creates a fresh request, because each step sends its own. */
  draft(): DraftRequest;
}

/** The parts of the client that the router depends on. */
export interface RouterContext {
  readonly runtime: Runtime;
  readonly pipelines: Pipelines;
  readonly health: LostRegions;
  /** Positions that the client has seen. */
  readonly token: PositionMap;
  /** The marks of the causal tokens that the client has been given. */
  readonly marks: Marks;
  readonly limits: ConnectionLimits;
  readonly deadlineMs: number;
  readonly strictDeadlineMs: number;
  /** Whether the caller set the default deadlines, in which case they are never extended. */
  readonly isDeadlineChosen: boolean;
  /** Default hedging delay for eventual reads. */
  readonly hedgeMs: number | "auto" | undefined;
  directory(): Directory;
  refreshTopology(): Promise<void>;
  /** Fetches a version of the zone table from the node at `address`, which has it. */
  reachZones(version: number, address: string): void;
  /** Calls `listener` after each refresh, until the returned function is called. */
  listen(listener: () => void): () => void;
}
