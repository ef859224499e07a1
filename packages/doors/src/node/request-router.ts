import { type Attempt, nextStep, type Patience } from "@meridian/routing";
import { isWrite, type Retry } from "@meridian/transport";
import {
  Consistency,
  copiedHint,
  CreateMode,
  type Encodable,
  type IError,
  type IPosition,
  type IRequest,
  type IResponse,
} from "@meridian/wire";
import { retryOf, type Runtime } from "../runtime.ts";
import { nameOf, refusalOf, type Settle } from "./access.ts";
import type { Branches } from "./branches.ts";
import type { ClusterStream } from "./cluster-stream.ts";
import type { Clusters } from "./clusters.ts";

/** The streams and callbacks that a router uses. */
export interface RouterOptions extends Runtime {
  readonly clusters: Clusters;
  /** The session's home cluster, and the stream to that cluster. */
  readonly home: string;
  readonly stream: ClusterStream;
  readonly branches: Branches;
  /** Called before delayed requests are resent. */
  readonly retrying: () => void;
}

/** A request that is awaiting its response. */
interface OpenRequest {
  readonly request: Encodable<IRequest>;
  readonly settle: Settle;
  readonly order: number;
  readonly isWrite: boolean;
  /** The target cluster. If undefined, the zone table determines the target. */
  cluster: string | undefined;
  /** For a path without an owner: the regions to try if `cluster` is unreachable. */
  spare: readonly string[] | undefined;
  /** When the request was first redirected, and its way since; undefined if it never was. */
  moved: Pick<Attempt, "sinceMs" | "trail"> | undefined;
}

/** How long a request is retried while its zone is moving. */
const patience: Patience = { waitMs: 30_000 };
/**
 * How long the response to a write in another cluster waits for the home cluster's mirror to catch
 * up.
 */
const mirrorMaxMs = 1_000;

/**
 * Routes the requests of a session to the clusters that serve them, in the client's order.
 *
 * A write goes to the owner of its path. A read goes to the home cluster, which mirrors most other
 * zones, or to the owner if the home cluster rejects it. Only one lane has requests in flight at a
 * time. The home cluster has one lane; every other cluster has one for reads and one for writes.
 * The connection limits the number of waiting requests.
 */
export class RequestRouter {
  readonly #options: RouterOptions;
  #waiting: OpenRequest[] = [];
  /** Index of the first request in `#waiting` that is still queued. */
  #first = 0;
  readonly #sent = new Set<OpenRequest>();
  #lane = { cluster: "", isWrite: false };
  /** Requests to resend once the lane is empty. */
  #returned: OpenRequest[] = [];
  /** Submission order of the first write in `#returned`. */
  #returnedFrom = Infinity;
  /** The least pause before they are resent; undefined if they need none. */
  #pauseMs: number | undefined;
  readonly #retry: Retry;
  /** Other clusters in which watches have been set. */
  readonly #watched = new Set<string>();
  /** The region that has replaced an unreachable one. Going back could reorder the writes. */
  #substitute = "";
  /** The last write to a path without an owner in each region. */
  readonly #written = new Map<string, IPosition>();
  /** The substitute that is known to have those writes, and whether one is being asked. */
  #caughtUp = "";
  #isCatchingUp = false;
  #count = 0;
  #isOver = false;

  constructor(options: RouterOptions) {
    this.#options = options;
    this.#retry = retryOf(options);
  }

  /** Whether the client has set watches in a cluster other than its home. */
  hasWatchesIn(cluster: string): boolean {
    return this.#watched.has(cluster);
  }

  /** Whether a cluster owes a response. */
  awaits(cluster: string): boolean {
    return this.#lane.cluster === cluster && this.#sent.size > 0;
  }

  /** Queues a request; `flush` sends it. */
  submit(request: Encodable<IRequest>, settle: Settle): void {
    this.#waiting.push({
      request,
      settle,
      order: (this.#count += 1),
      isWrite: isWrite(request),
      cluster: undefined,
      spare: undefined,
      moved: undefined,
    });
  }

  /** Sends the requests that are ready. */
  flush(): void {
    const { stream, branches } = this.#options;
    if (this.#isOver) return;
    if (this.#sent.size === 0 && this.#returned.length > 0) this.#takeBack();
    while (this.#returned.length === 0 && !this.#retry.isPending && this.#sendNext()) {
      this.#first += 1;
    }
    if (this.#first > 0) this.#waiting = this.#waiting.slice(this.#first);
    this.#first = 0;
    stream.flush();
    for (const branch of branches.streams()) branch.flush();
  }

  /**
   * Fails the requests for an unreachable cluster, or passes them to the next region if any region
   * can serve them. Returns false if doing so would conceal a lost watch, or a write with an
   * unknown outcome, from the client.
   */
  giveUp(cluster: string): boolean {
    const sent = this.#lane.cluster === cluster ? [...this.#sent] : [];
    if (this.#watched.has(cluster) || sent.some((entry) => entry.isWrite)) return false;
    for (const entry of sent) this.#sent.delete(entry);
    for (const entry of [...this.#waiting, ...this.#returned]) {
      const [next, ...spare] = entry.cluster === cluster ? (entry.spare ?? []) : [];
      if (next !== undefined) {
        entry.cluster = next;
        entry.spare = spare;
        this.#substitute = next;
      }
    }
    const failed = new Set(this.#waiting.filter((entry) => this.#clusterOf(entry) === cluster));
    this.#waiting = this.#waiting.filter((entry) => !failed.has(entry));
    const refusal = unserved(`${cluster} is unreachable`);
    for (const { settle } of [...sent, ...failed]) settle(refusal);
    this.flush();
    return true;
  }

  /** Stops sending requests. */
  close(): void {
    this.#isOver = true;
    this.#retry.cancel();
  }

  #clusterOf({ cluster, request }: OpenRequest): string {
    if (cluster !== undefined) return cluster;
    const path = ownedPathOf(request);
    return (path && this.#options.clusters.ownerOf(path)) || this.#options.home;
  }

  #sendNext(): boolean {
    const entry = this.#waiting[this.#first];
    if (entry === undefined || this.#isCatchingUp) return false;
    const { home, branches } = this.#options;
    const cluster = this.#clusterOf(entry);
    // A read in another cluster waits for that cluster's quorum, so a write could overtake it.
    const isWriting = cluster !== home && entry.isWrite;
    if (cluster !== this.#lane.cluster || isWriting !== this.#lane.isWrite) {
      if (this.#sent.size > 0) return false;
      this.#lane = { cluster, isWrite: isWriting };
    }
    const { request } = entry;
    const stream = cluster === home ? this.#options.stream : branches.to(cluster, owns(request));
    if (stream === undefined) return false;
    this.#sent.add(entry);
    this.#send(entry, cluster, stream);
    return true;
  }

  #send(entry: OpenRequest, cluster: string, stream: ClusterStream): void {
    if (entry.isWrite && entry.spare !== undefined && cluster === this.#substitute) {
      if (this.#written.size === 0) this.#caughtUp = cluster;
      if (this.#caughtUp !== cluster) return this.#catchUp(entry, cluster, stream);
    }
    const sent = entry.isWrite ? entry.request : this.#readAt(cluster, entry);
    stream.submit(sent, (response) => this.#answer(entry, cluster, stream, response));
  }

  /**
   * Holds a write until a substitute has the client's earlier ones. Otherwise the client could
   * create a node in one region, and be told by the next that there is none to delete.
   */
  #catchUp(entry: OpenRequest, cluster: string, stream: ClusterStream): void {
    const exists = { path: ownedPathOf(entry.request) };
    const after = [...this.#written.values()];
    const wait = { exists, after, consistency: Consistency.EVENTUAL, deadlineMs: mirrorMaxMs };
    this.#isCatchingUp = true;
    stream.submit(wait, ({ error }) => {
      this.#isCatchingUp = false;
      if (error !== undefined) return this.#finish(entry, unserved(error.message));
      this.#caughtUp = cluster;
      this.#return(entry);
    });
  }

  /** Ensures that a read reflects all of the client's earlier writes. */
  #readAt(cluster: string, { request, spare }: OpenRequest): Encodable<IRequest> {
    const { home, branches } = this.#options;
    const { seen } = branches;
    // A region that stands in for a group, to watch a template's children, lists from its mirror.
    const consistency = spare && request.children && Consistency.EVENTUAL;
    const read = cluster === home ? request : { ...request, consistency };
    if (seen === undefined || (cluster !== home && spare === undefined)) return read;
    return { ...read, after: [...(request.after ?? []), ...seen] };
  }

  #answer(entry: OpenRequest, cluster: string, stream: ClusterStream, response: IResponse): void {
    const { request, order, settle } = entry;
    const { error, children } = response;
    const isPart = children?.more === true;
    const isHome = cluster === this.#options.home;
    const hasWatch = (request.thenWatch ?? request.watch) !== undefined && !error;
    if (!entry.isWrite && order > this.#returnedFrom) {
      // The read has overtaken a write.
      if (!isPart) this.#repeat(entry, hasWatch ? stream : undefined);
      return;
    }
    if (hasWatch && !isHome) this.#watched.add(cluster);
    if (isPart) return settle(isHome ? response : { ...response, index: 0, changedIndex: 0 });
    if (error !== undefined && pointsElsewhere(error, cluster))
      return this.#follow(entry, cluster, error);
    if (isHome) this.#finish(entry, response);
    else this.#comeHome(entry, cluster, response);
  }

  /**
   * Responds with an index from the home cluster, because other clusters' indexes are meaningless
   * to the client. A write waits for the home cluster's mirror, so that the client can read it
   * after reconnecting.
   */
  #comeHome(entry: OpenRequest, cluster: string, response: IResponse): void {
    const { stream, branches } = this.#options;
    const code = nameOf(response.error);
    if (!entry.isWrite && (code === "REGION_UNAVAILABLE" || code === "GLOBAL_UNAVAILABLE")) {
      return this.#finish(entry, unserved(`${cluster} has no quorum`));
    }
    const position = branches.see(cluster, response.index);
    const path = ownedPathOf(entry.request);
    if (code !== undefined || !entry.isWrite || path === undefined) {
      return this.#finish(entry, { ...response, index: 0, changedIndex: 0 });
    }
    if (entry.spare !== undefined) this.#written.set(cluster, position);
    const exists = { path: response.node?.path || path };
    const after = [position];
    const wait = { exists, after, consistency: Consistency.EVENTUAL, deadlineMs: mirrorMaxMs };
    stream.submit(wait, ({ index, changedIndex }) =>
      this.#finish(entry, { ...response, index, changedIndex }),
    );
    stream.flush();
  }

  /**
   * Resends a request to the cluster named in the error, or after a delay if the zone is moving.
   */
  #follow(entry: OpenRequest, cluster: string, { hint, retryAfterMs }: IError): void {
    const { clusters, clock } = this.#options;
    const owners = new Set(pathsOf(entry.request).map((path) => clusters.ownerOf(path)));
    // Another cluster may mirror all paths of a read.
    if (hint !== "" && owners.size > 1 && (entry.isWrite || entry.moved !== undefined)) {
      const message = "the paths of a transaction belong to several clusters";
      return this.#finish(entry, refusalOf("UNSUPPORTED", message));
    }
    const isOwned = entry.isWrite && !owners.has(undefined);
    const refusal = { hint: hint || (isOwned ? "" : this.#anyRegion(entry)), retryAfterMs };
    // ZooKeeper's requests have no deadline.
    const allowance = { nowMs: clock.nowMs(), deadlineAtMs: Infinity, hasLeft: this.#isOver };
    const { sinceMs = allowance.nowMs, trail } = entry.moved ?? {};
    const step = nextStep(refusal, { ...allowance, cluster, trail, sinceMs, patience }, clusters);
    if (step.kind === "fail") {
      return this.#finish(entry, unserved("the zone of the path is still moving"));
    }
    entry.cluster = step.cluster;
    entry.moved = { sinceMs, trail: step.trail };
    if (step.kind === "wait") this.#pauseMs = retryAfterMs;
    if (entry.isWrite) this.#returnedFrom = Math.min(this.#returnedFrom, entry.order);
    this.#return(entry);
  }

  /** Chooses the region for a path without an owner, and notes the others. */
  #anyRegion(entry: OpenRequest): string {
    const { clusters } = this.#options;
    const { get, exists, children, watch } = entry.request;
    const [path = clusters.root] = pathsOf(entry.request);
    const [first = clusters.own, ...spare] = clusters
      .regionsFor((get ?? exists ?? children ?? watch)?.path ?? path)
      .toSorted((a, b) => Number(b === this.#substitute) - Number(a === this.#substitute));
    entry.spare = spare;
    return first;
  }

  /** Discards the response to a read, and any watch that the read set on a stream. */
  #repeat(entry: OpenRequest, watching: ClusterStream | undefined): void {
    watching?.submit({ unwatch: { watch: entry.request.id ?? 0 } }, () => undefined);
    this.#return(entry);
  }

  #return(entry: OpenRequest): void {
    this.#sent.delete(entry);
    this.#returned.push(entry);
    if (this.#sent.size === 0) this.flush();
  }

  #takeBack(): void {
    this.#waiting = [...this.#returned.toSorted((a, b) => a.order - b.order), ...this.#waiting];
    this.#returned = [];
    this.#returnedFrom = Infinity;
    if (this.#pauseMs === undefined) return;
    // A server that names a delay knows better than a growing one.
    if (this.#pauseMs > 0) this.#retry.reset();
    this.#retry.later(() => {
      this.#options.retrying();
      this.flush();
    }, this.#pauseMs);
    this.#pauseMs = undefined;
  }

  #finish(entry: OpenRequest, response: IResponse): void {
    this.#sent.delete(entry);
    this.#retry.reset();
    entry.settle(response);
    if (this.#sent.size === 0 && this.#waiting.length + this.#returned.length > 0) this.flush();
  }
}

/**
 * Whether an error redirects a read. After a move, a mirror is stale until it has copied from the
 * new home, which can serve the read instead.
 */
function pointsElsewhere(error: IError, cluster: string): boolean {
  const code = nameOf(error);
  return code === "MOVED" || (code === "STALE" && !["", copiedHint, cluster].includes(error.hint));
}

/** The error response for a request that was not executed but may succeed later. */
function unserved(message: string): IResponse {
  return refusalOf("MOVED", message);
}

/** The path whose owner must serve a request; undefined if a mirror can serve it. */
function ownedPathOf(request: Encodable<IRequest>): string | undefined {
  const [part] = request.multi?.operations ?? [];
  return part === undefined ? pathOf(request) : (pathOf(part) ?? part.check?.path);
}

function pathOf(write: Pick<Encodable<IRequest>, PathKey>): string | undefined {
  return (write.set ?? write.create ?? write.delete ?? write.setAccess ?? write.sync)?.path;
}

type PathKey = "set" | "create" | "delete" | "setAccess" | "sync";

function pathsOf(request: Encodable<IRequest>): readonly string[] {
  const { multi, multiRead } = request;
  const parts = multi?.operations?.map((part) => pathOf(part) ?? part.check?.path);
  const paths = parts ?? multiRead?.parts?.map(({ path }) => path) ?? [pathOf(request)];
  return paths.filter((path) => path !== undefined);
}

/** Whether a request creates an ephemeral node. */
export function owns({ create, multi }: Encodable<IRequest>): boolean {
  return (multi?.operations ?? [{ create }]).some((part) => {
    const mode = part.create?.mode;
    return mode === CreateMode.EPHEMERAL || mode === CreateMode.EPHEMERAL_SEQUENTIAL;
  });
}
