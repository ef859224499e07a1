import { invalidArgument, type IResponse, MeridianError } from "@meridian/wire";
import { globalCluster } from "@meridian/zones";
import type { NearCache, NearCacheOptions } from "./cache/near-cache.ts";
import { NearCaches } from "./cache/near-caches.ts";
import { Marks } from "./causality/marks.ts";
import { decodeToken } from "./causality/token.ts";
import type { Changes, ChangesOptions } from "./changes/changes.ts";
import type { ClientContext } from "./client-context.ts";
import { closed } from "./connection/request-error.ts";
import { type InQueue, joinPages } from "./operations/child-list.ts";
import {
  childrenDraft,
  conditionBody,
  createBody,
  existsDraft,
  getDraft,
  multiBody,
  partDraft,
  setBody,
  syncDraft,
} from "./operations/draft.ts";
import { RawReader } from "./operations/raw-reader.ts";
import { RawSession } from "./operations/raw-session.ts";
import { deleteSubtree } from "./operations/recursive-delete.ts";
import { createRequest, deleteRequest, multiRequest, setRequest } from "./operations/request.ts";
import {
  type Answer,
  type ChildList,
  childPage,
  type Done,
  existence,
  type Existence,
  FinishedMulti,
  FinishedWrite,
  type MultiDone,
  nodeValue,
  type NodeValue,
  written,
  type Written,
} from "./operations/result.ts";
import type { SettledState } from "./operations/receipt.ts";
import {
  listReceipts,
  type ReceiptsOptions,
  settledState,
  type WriteReceipt,
} from "./operations/write-receipts.ts";
import { isPlaceholder, rootDeadlineMs, withZoneRoots } from "./operations/zone-roots.ts";
import { checkOptions, noOptions } from "./option-check.ts";
import { optionNames } from "./option-names.ts";
import type {
  ChildrenOptions,
  CreateOptions,
  DeleteOptions,
  MultiOperation,
  ReadOptions,
  SessionEvent,
  VersionOptions,
} from "./options.ts";
import type { RecipeClient } from "./recipes/recipe-context.ts";
import type { CachedSubtree } from "./recipes/subtree/cached-subtree.ts";
import type { Gathered } from "./routing/ask-regions.ts";
import type { OperationOptions, Pinned } from "./routing/router.ts";
import { sharedDeadline } from "./routing/shared-deadline.ts";
import type { Runtime } from "./runtime.ts";
import type { CloseReport } from "./scope.ts";
import type { UnreleasedSession } from "./sessions/session.ts";
import { Streams } from "./watch/open-streams.ts";
import { traced } from "./tracing.ts";
import type { Watch, WatchOptions } from "./watch/watch.ts";

/**
 * The basic read, write and watch operations of a client, without the recipes. Each operation is
 * routed to the cluster that its path and consistency level require. The client keeps one session
 * for each cluster that it writes to.
 */
export class ClientOperations implements RecipeClient, AsyncDisposable {
  readonly #context: ClientContext;
  readonly #streams: Streams;
  readonly #caches: NearCaches;
  readonly #settling = (id: string): Promise<SettledState> => settledState(this.#context, id);

  /** Use `connect` instead of calling this constructor. */
  constructor(context: ClientContext) {
    this.#context = context;
    this.#streams = new Streams(context);
    this.#caches = new NearCaches(context);
  }

  /** The caller's region. */
  get region(): string {
    return this.#context.topology.region;
  }

  /** The client's source of time, scheduling and randomness. See `ConnectOptions.runtime`. */
  get runtime(): Runtime {
    return this.#context.runtime;
  }

  /**
   * A causal token that covers everything this client has seen. Another client or process that uses
   * the token reads state that is at least as recent. The token is "" before the first response.
   */
  get token(): string {
    const { token, marks: given, router, topology } = this.#context;
    const marks = new Marks();
    marks.addAll(given);
    marks.addAll(router.marked.own);
    marks.noteZones(topology.newestZonesVersion);
    return marks.encodeWith(token.list());
  }

  /** Ensures that this client's reads reflect at least the state that the causal token covers. */
  observe(token: string): void {
    this.#context.token.addAll(decodeToken(token));
    this.#context.marks.observe(token);
  }

  /**
   * Discards the client's causal position in one cluster, or in all clusters. After CAUSALITY_LOST,
   * this lets reads continue with the remaining data.
   */
  forget(cluster?: string): void {
    const { token, marks, router } = this.#context;
    for (const seen of [token, marks, router.marked.own]) seen.clear(cluster);
  }

  /** Creates a znode. */
  async create(
    path: string,
    data?: string | Uint8Array,
    options: CreateOptions = noOptions,
  ): Promise<Written> {
    if (options !== noOptions) checkOptions(options, optionNames.create);
    const request = createRequest(createBody(path, data, options));
    return written(await this.#write(path, request, options), this.#settling);
  }

  /** Replaces the data of a znode. */
  async set(
    path: string,
    data: string | Uint8Array,
    options: VersionOptions = noOptions,
  ): Promise<Written> {
    if (options !== noOptions) checkOptions(options, optionNames.version);
    const body = setBody(path, data, options);
    const { part } = options as Pinned;
    const request = part === undefined ? setRequest(body) : partDraft(body, part);
    return written(await this.#write(path, request, options), this.#settling);
  }

  /** Deletes a childless znode or, with `recursive`, a znode and everything below it. */
  async delete(path: string, options: DeleteOptions = noOptions): Promise<Done> {
    if (options !== noOptions) checkOptions(options, optionNames.delete);
    const { recursive = false, ...how } = options;
    if (recursive) return await this.#deleteSubtree(path, how);
    const request = deleteRequest(conditionBody(path, options));
    return new FinishedWrite(await this.#write(path, request, options), this.#settling);
  }

  /**
   * Executes several writes atomically within one cluster.
   * @throws {MultiError} with the code of the part that failed; BAD_ARGUMENTS when the paths belong
   * to several clusters.
   */
  async multi(
    operations: readonly MultiOperation[],
    options: OperationOptions = noOptions,
  ): Promise<MultiDone> {
    if (options !== noOptions) checkOptions(options, optionNames.operation);
    const [first] = operations;
    if (first === undefined)
      throw new MeridianError("BAD_ARGUMENTS", "a multi requires at least one operation");
    const { router } = this.#context;
    const owner = router.ownerOf(first.path);
    const foreign = operations.find(({ path }) => router.ownerOf(path) !== owner);
    if (foreign !== undefined) {
      throw new MeridianError(
        "BAD_ARGUMENTS",
        `all paths of a multi must belong to one cluster, but ${first.path} belongs ` +
          `to ${owner} and ${foreign.path} to ${router.ownerOf(foreign.path)}`,
      );
    }
    const request = multiRequest({ operations: operations.map(multiBody) });
    const answer = await this.#write(first.path, request, options);
    const paths = operations.map(({ path }) => path);
    return new FinishedMulti(answer, this.#settling, paths);
  }

  /** Reads a znode. */
  async get(path: string, options: ReadOptions = noOptions): Promise<NodeValue> {
    if (options !== noOptions) checkOptions(options, optionNames.read);
    const cache = this.#near(path, options);
    if (cache !== undefined) return cache.read(path);
    const { part } = options as Pinned;
    return nodeValue(await this.#read(path, options, () => getDraft(path, part)));
  }

  /** Checks whether a znode exists. */
  async exists(path: string, options: ReadOptions = noOptions): Promise<Existence> {
    if (options !== noOptions) checkOptions(options, optionNames.read);
    const cache = this.#near(path, options);
    if (cache !== undefined) return cache.existence(path);
    return existence(await this.#read(path, options, () => existsDraft(path)));
  }

  /**
   * Lists the children of a znode, as they were at one moment unless the result `isMixed`. The data
   * and Stat of a child that begins another zone are read from that zone.
   */
  async children(path: string, options: ChildrenOptions = noOptions): Promise<ChildList> {
    if (options !== noOptions) checkOptions(options, optionNames.children);
    const { withStats = false, withData = false, limit = Infinity } = options;
    if (!(limit >= 1)) throw invalidArgument("limit must be a positive integer", limit);
    const cache = this.#near(path, options);
    if (cache !== undefined) return cache.childList(path, options);
    const next = sharedDeadline(this.#context.runtime, options);
    const how = options as InQueue;
    return await joinPages(options.startAfter ?? "", Math.ceil(limit), async (after, count) => {
      const page = { withStats, withData, limit: count, after };
      const answer = await this.#read(path, next(), () => childrenDraft(path, page, how));
      const { response } = answer;
      if (!response.children?.children.some(isPlaceholder)) return childPage(answer, withData);
      const children = await withZoneRoots({ path, withData }, response.children, (root, draft) => {
        return this.#readRoot(root, next(), draft);
      });
      options.signal?.throwIfAborted();
      return childPage({ ...answer, response: { ...response, children } }, withData);
    });
  }

  /**
   * Advances the client's causal token to the latest state committed by the path's owner. Later
   * reads reflect at least that state, wherever they are served.
   */
  async sync(path: string, options: OperationOptions = noOptions): Promise<Done> {
    if (options !== noOptions) checkOptions(options, optionNames.operation);
    this.assertOpen();
    const reading = { ...options, path, consistency: undefined, maxStalenessMs: undefined };
    const answer = await this.#context.router.readOwner({
      ...reading,
      draft: () => syncDraft(path),
    });
    return new FinishedWrite(answer, this.#settling);
  }

  /**
   * Lists the writes that regions accepted while they were cut off from their owner, newest first,
   * with their outcomes.
   */
  async receipts(options: ReceiptsOptions = {}): Promise<Gathered<WriteReceipt>> {
    checkOptions(options, optionNames.receipts);
    this.assertOpen();
    return await listReceipts(this.#context, options);
  }

  /** Watches a znode, or with `recursive` the znode and everything below it. */
  watch(path: string, options: WatchOptions = {}): Watch {
    checkOptions(options, optionNames.watch);
    this.assertOpen();
    return this.#streams.watch(path, options);
  }

  /**
   * Streams committed changes, transaction by transaction, starting from a resume token, a snapshot
   * or the current position. Use it to keep a copy of the data elsewhere.
   * @throws {MeridianError} BAD_ARGUMENTS when no single cluster holds all prefixes, or `from` is
   * not a token of the followed cluster; REGION_UNAVAILABLE when that cluster is not known.
   */
  changes(options: ChangesOptions = {}): Changes {
    checkOptions(options, optionNames.changes);
    this.assertOpen();
    return this.#streams.changes(options);
  }

  /**
   * Opens the session with a cluster (a group or a region) through a callback API instead of
   * promises. It is intended for load generators and other latency-critical code.
   */
  session(cluster: string = globalCluster): RawSession {
    this.assertOpen();
    return new RawSession(this.#context.pipelines.session(cluster), this.#context);
  }

  /**
   * Reads from a nearby replica of a cluster (a group or a region), with callbacks instead of
   * promises. These reads are not ordered with respect to writes made through `session`.
   */
  reader(cluster: string = globalCluster): RawReader {
    this.assertOpen();
    const pipeline = this.#context.pipelines.sessionless({ kind: "cluster", cluster });
    return new RawReader(pipeline, cluster, this.#context);
  }

  /**
   * Lets writes go on after SESSION_EXPIRED, by releasing all that the expired sessions held. Their
   * ephemeral znodes are gone.
   */
  renew(): void {
    for (const pipeline of this.#context.pipelines.sessions()) pipeline.renew();
  }

  /** Calls `listener` on every session change, until the returned function is called. */
  onSession(listener: (event: SessionEvent) => void): () => void {
    this.#context.listeners.add(listener);
    return () => this.#context.listeners.delete(listener);
  }

  /**
   * Ends all sessions, watches and recipes, which releases the client's ephemeral znodes and locks.
   * The connections are also closed unless a sibling still uses them. Every call waits for the same
   * end, and none rejects: `closed` tells what could not be released.
   */
  async close(): Promise<void> {
    await this.#context.scope.close(() => this.release());
  }

  /** Resolves when the client has been closed, with the sessions that it could not end. */
  get closed(): Promise<CloseReport> {
    return this.#context.scope.closed;
  }

  /** Closes the client at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #write(
    path: string,
    request: ReturnType<typeof setRequest>,
    options: OperationOptions,
  ): Promise<Answer> {
    const { router, tracer, scope } = this.#context;
    if (scope.isClosed) return Promise.reject(closed());
    if (tracer === undefined) return router.write(path, request, options);
    return traced(tracer, request, (traceparent) => {
      return router.write(path, { ...request, traceparent }, options);
    });
  }

  async #deleteSubtree(path: string, options: VersionOptions): Promise<Done> {
    const { router, topology } = this.#context;
    const { consistency } = router.policyOf(path);
    if (path === "/") throw new MeridianError("BAD_PATH", "the root cannot be deleted");
    if (topology.directory.zones.hasZonesBelow(path)) {
      const message =
        `${path} contains other zones: delete the znodes of each zone separately, ` +
        "and a store with `meridian store rm NAME --delete-data`";
      throw new MeridianError("UNSUPPORTED", message);
    }
    const newest = consistency === "eventual" ? "regional" : "strict";
    const last = await deleteSubtree(this, path, options, newest);
    return { receipt: last, settled: Promise.resolve("COMMITTED") };
  }

  #near(path: string, options: ReadOptions): NearCache | undefined {
    if (this.#caches.size === 0) return undefined;
    this.assertOpen();
    options.signal?.throwIfAborted();
    if (options.after !== undefined) this.observe(options.after);
    const cache = this.#caches.find(path, options);
    const { router } = this.#context;
    return cache && router.marked.concerns(router.policyOf(path)) ? undefined : cache;
  }

  /** Reads the root of a zone for a list. An eventual zone has no strict reads. */
  async #readRoot(
    path: string,
    options: ReadOptions,
    draft: () => ReturnType<typeof setRequest>,
  ): Promise<IResponse> {
    const asked = options.consistency ?? this.#context.consistency;
    const isEventual = this.#context.router.policyOf(path).consistency === "eventual";
    const consistency = isEventual && asked === "strict" ? "regional" : asked;
    const deadlineMs = rootDeadlineMs(options.deadlineMs);
    const how = { ...options, consistency, deadlineMs, pinned: undefined };
    return (await this.#read(path, how, draft)).response;
  }

  async #read(
    path: string,
    options: ReadOptions & Pinned,
    draft: () => ReturnType<typeof setRequest>,
  ): Promise<Answer> {
    this.assertOpen();
    const { maxStalenessMs, hedgeMs, deadlineMs, signal, after, pinned, origins } = options;
    const consistency = options.consistency ?? this.#context.consistency;
    if (after !== undefined) this.observe(after);
    const reading = {
      path,
      consistency,
      maxStalenessMs,
      hedgeMs,
      deadlineMs,
      signal,
      pinned,
      origins,
      draft,
    };
    const { router, runtime, tracer } = this.#context;
    const beganMs = runtime.nowMs();
    try {
      if (tracer === undefined) {
        return await this.#streams.inOrder(reading, await router.read(reading), beganMs);
      }
      return await traced(tracer, draft(), async (traceparent) => {
        const marked = { ...reading, draft: () => ({ ...draft(), traceparent }) };
        return await this.#streams.inOrder(marked, await router.read(marked), beganMs);
      });
    } catch (error) {
      // This refusal may show a deletion.
      const isAbsent = error instanceof MeridianError && error.code === "NO_NODE";
      if (isAbsent) await this.#streams.catchUp(reading, beganMs);
      throw error;
    }
  }

  /** Stops all that the client has started. Runs once. */
  protected async release(): Promise<readonly UnreleasedSession[]> {
    this.#caches.close();
    this.#streams.close();
    const unreleased = await this.#context.pipelines.close();
    this.#context.router.close();
    return unreleased;
  }

  /**
   * Checks that the client is open.
   * @throws {MeridianError} SESSION_EXPIRED when the client has been closed.
   */
  protected assertOpen(): void {
    if (this.#context.scope.isClosed) throw closed();
  }

  /** Serves this client's reads from a copy of a subtree, once the copy is complete. */
  protected openNearCache(subtree: CachedSubtree, options: NearCacheOptions): Promise<NearCache> {
    return this.#caches.over(subtree, options);
  }
}
