import type { ReadConsistency } from "@meridian/routing";
import type { Suspensions } from "@meridian/transport";
import type { Pipelines } from "../connection/pipelines.ts";
import type {
  ChildList,
  Done,
  Existence,
  MultiDone,
  NodeValue,
  Written,
} from "../operations/result.ts";
import type {
  ChildrenOptions,
  CreateOptions,
  MultiOperation,
  NodeCondition,
  ReadOptions,
  SessionEvent,
  VersionOptions,
} from "../options.ts";
import type { OperationOptions, Pinned, Router } from "../routing/router.ts";
import type { TopologySource } from "../routing/topology-source.ts";
import type { Runtime } from "../runtime.ts";
import type { Scope } from "../scope.ts";
import type { Watch, WatchOptions } from "../watch/watch.ts";
import type { PathTurns } from "./waiting/path-turns.ts";

/** The operations of a client that recipes are built from. `Meridian` implements this interface. */
export interface RecipeClient {
  /** The caller's region. */
  readonly region: string;
  /** Covers all that the client has seen. */
  readonly token: string;
  /** The client's source of time. Without it, recipes use `systemRuntime`. */
  readonly runtime?: Runtime;
  create(
    path: string,
    data?: string | Uint8Array,
    options?: CreateOptions & Pinned,
  ): Promise<Written>;
  set(
    path: string,
    data: string | Uint8Array,
    options?: VersionOptions & NodeCondition & Pinned,
  ): Promise<Written>;
  delete(path: string, options?: VersionOptions & NodeCondition & Pinned): Promise<Done>;
  multi(
    operations: readonly MultiOperation[],
    options?: OperationOptions & Pinned,
  ): Promise<MultiDone>;
  get(path: string, options?: ReadOptions & Pinned): Promise<NodeValue>;
  exists(path: string, options?: ReadOptions): Promise<Existence>;
  children(path: string, options?: ChildrenOptions & Pinned): Promise<ChildList>;
  watch(path: string, options?: WatchOptions): Watch;
  /** Ensures that reads reflect at least the state that the causal token covers. */
  observe(token: string): void;
  /** Calls `listener` on every session change, until the returned function is called. */
  onSession(listener: (event: SessionEvent) => void): () => void;
}

/** The context of a recipe: the client, and the client internals that recipes use. */
export interface RecipeContext {
  readonly client: RecipeClient;
  readonly runtime: Runtime;
  readonly scope: Pick<Scope, "isClosed" | "closed">;
  readonly suspensions: Suspensions;
  /** Resolves the zone and the owner of a path. */
  readonly router: Router;
  /** The source of the zone table. */
  readonly topology: Pick<TopologySource, "refresh" | "reach" | "listen">;
  /** Provides the session with a cluster. */
  readonly pipelines: Pipelines;
  /** Default operation deadline, in milliseconds. */
  readonly deadlineMs: number;
  /**
   * Level of the reads that name none. It may be weak, so a read that a recipe decides by must name
   * its own level.
   */
  readonly consistency: ReadConsistency | undefined;
  /**
   * Checks that the client is open.
   * @throws {MeridianError} SESSION_EXPIRED when the client has been closed.
   */
  assertOpen(): void;
}

/** The context of a recipe whose nodes are recreated after a session ends. */
export interface RenewingContext extends RecipeContext {
  readonly renewing: RenewingSessions;
}

/** A second client, created on first use, whose sessions are renewed automatically. */
export interface RenewingSessions {
  /**
   * The context of the second client.
   * @throws {MeridianError} SESSION_EXPIRED when the first client has been closed.
   */
  readonly context: RecipeContext;
  /** For the ephemeral znodes that its recipes maintain. Their owner is the same session. */
  readonly turns: PathTurns;
  /** Whether a retry of the step may succeed, possibly in the next session. */
  isPassing(error: unknown): boolean;
  /** A client like this one, whose sessions time out after at most about `timeoutMs`. */
  expiringWithin(timeoutMs: number): RenewingSessions;
}
