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
  ReadOptions,
  SessionEvent,
  VersionOptions,
} from "../options.ts";
import type { OperationOptions, Router } from "../routing/router.ts";
import type { TopologySource } from "../routing/topology-source.ts";
import type { Runtime } from "../runtime.ts";
import type { Suspensions } from "../suspensions.ts";
import type { Watch, WatchOptions } from "../watch/watch.ts";

/** The operations of a client that recipes are built from. `Meridian` has all of them. */
export interface RecipeClient {
  /** The caller's region. */
  readonly region: string;
  create(path: string, data?: string | Uint8Array, options?: CreateOptions): Promise<Written>;
  set(path: string, data: string | Uint8Array, options?: VersionOptions): Promise<Written>;
  delete(path: string, options?: VersionOptions): Promise<Done>;
  multi(operations: readonly MultiOperation[], options?: OperationOptions): Promise<MultiDone>;
  get(path: string, options?: ReadOptions): Promise<NodeValue>;
  exists(path: string, options?: ReadOptions): Promise<Existence>;
  children(path: string, options?: ChildrenOptions): Promise<ChildList>;
  watch(path: string, options?: WatchOptions): Watch;
  /** Makes reads show at least what the token has seen. */
  observe(token: string): void;
  /** Reports every change of a session until the returned function is called. */
  onSession(listener: (event: SessionEvent) => void): () => void;
}

/** What a recipe is given: the client, and the parts of it that recipes use. */
export interface RecipeContext {
  readonly client: RecipeClient;
  readonly runtime: Runtime;
  readonly suspensions: Suspensions;
  /** Knows the zone and the owner of a path. */
  readonly router: Router;
  /** Where the zones are learned from. */
  readonly topology: Pick<TopologySource, "refresh" | "reach">;
  /** Knows the session of a cluster. */
  readonly pipelines: Pipelines;
  /** Default deadline of operations, milliseconds. */
  readonly deadlineMs: number;
  /** @throws {MeridianError} SESSION_EXPIRED when the client has been closed. */
  assertOpen(): void;
}

/** What a recipe is given if its nodes come back after the end of a session. */
export interface RenewingContext extends RecipeContext {
  readonly renewing: RenewingSessions;
}

/** A second client, made when first needed, whose sessions are renewed by themselves. */
export interface RenewingSessions {
  /**
   * The context of the second client.
   * @throws {MeridianError} SESSION_EXPIRED when the first client has been closed.
   */
  readonly context: RecipeContext;
  /** Whether the same step may soon succeed, possibly in the next session. */
  isPassing(error: unknown): boolean;
}
