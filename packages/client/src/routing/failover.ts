import { originsOf, ownerOf, type ReportedZones, writeClusters } from "@meridian/routing";
import { type IRequest, MeridianError } from "@meridian/wire";
import type { ZonePolicy } from "@meridian/zones";
import type { Position } from "../causality/position.ts";
import { syncDraft } from "../operations/draft.ts";
import { consistencyNumber } from "../operations/receipt.ts";
import { passedOn } from "./route-errors.ts";
import type { OperationOptions, Pinned, RouterContext } from "./router-context.ts";
import { submitUntil } from "./submission.ts";

/** A write to an eventual zone. */
export interface EventualWrite {
  readonly path: string;
  readonly request: IRequest;
  readonly options: OperationOptions & Pinned;
  readonly deadlineAtMs: number;
  /** For a conditional write, the positions that its versions may have been read at. */
  readonly basis: readonly Position[] | undefined;
}

/** Time without a success after which a region is asked whether it is lost. */
const doubtMs = 250;
/**
 * How long a region may take to receive what the client has seen in the others. A lost region is
 * found out sooner.
 */
const catchUpMs = 2_000;
/** How long writes pause for a region that has returned. */
const returnMs = 1_000;

/**
 * Chooses the region for a client's writes to eventual zones, and keeps the client's guarantees
 * when that region changes. It also recalls requests from a lost owner.
 *
 * A node's version counts the writes of all regions that have arrived. Suppose west and east each
 * write a node of version 4 and have not heard of each other: both call their value version 5. A
 * region that has reached the client's token has every write that the client counted, so there an
 * equal version means the same value. A conditional write therefore waits for that, or is refused.
 */
export class Failover {
  readonly #context: RouterContext;
  /** The cluster of the latest write to each eventual zone, by prefix. */
  readonly #latest = new Map<string, string>();
  /** Cancels the pending check of each cluster that has open requests. */
  readonly #watched = new Map<string, () => void>();
  /** The zones that have become eventual and are not written since, each with its last owner. */
  readonly #lastOwners = new Map<string, string>();
  #zones: ReportedZones;
  #isClosed = false;
  readonly #unlisten: readonly (() => void)[];

  constructor(context: RouterContext) {
    this.#context = context;
    const recall = (): void => this.#recall();
    const noteZones = (): void => this.#noteZones();
    this.#unlisten = [
      context.health.listen(recall),
      context.listen(recall),
      context.listen(noteZones),
    ];
    this.#zones = context.directory().zones;
  }

  /** The cluster that takes a write now: the first that may and is not lost, or else the owner. */
  clusterOf(policy: ZonePolicy, request?: IRequest): string {
    const { health } = this.#context;
    const owner = ownerOf(policy, this.#context.directory());
    if (!health.hasLost || policy.consistency !== "eventual") return owner;
    return this.#clustersOf(policy, request).find((each) => !health.isLost(each)) ?? owner;
  }

  /** The value of `EventualWrite.basis` for a new write. */
  basisOf(policy: ZonePolicy, request: IRequest): readonly Position[] | undefined {
    if (!isConditional(request)) return undefined;
    return this.#context.token.of(originsOf(policy, this.#context.directory()));
  }

  /** Whether a write can be sent at once. Otherwise it must go alone, after `prepare`. */
  isReady(policy: ZonePolicy, write: EventualWrite, cluster: string): boolean {
    if (this.#lastOwners.has(policy.prefix)) return false;
    const latest = this.#latest.get(policy.prefix);
    if (latest === undefined) this.#latest.set(policy.prefix, cluster);
    else if (latest !== cluster) return false;
    const { pinned = cluster } = write.options;
    if (pinned !== cluster || this.#isHearsay(policy, write, cluster)) return false;
    return !this.#lacksBasis(write, cluster);
  }

  /**
   * Prepares a cluster for a write, once all earlier writes to the zone are answered. Returns false
   * if the write must look for its cluster again.
   * @throws {MeridianError} BAD_VERSION or STALE if the write rests on what another region showed.
   */
  async prepare(policy: ZonePolicy, write: EventualWrite, cluster: string): Promise<boolean> {
    const { health } = this.#context;
    const { pinned = cluster, signal } = write.options;
    if (pinned !== cluster) {
      const message = `${write.path} was read in ${pinned}, and is now written in ${cluster}`;
      throw new MeridianError("BAD_VERSION", message);
    }
    if (this.#isHearsay(policy, write, cluster)) {
      const message = `${write.path} is now written in ${cluster}: read its version there`;
      throw new MeridianError("STALE", message);
    }
    if (this.#lastOwners.has(policy.prefix)) await this.#followLastOwner(policy, write, cluster);
    const latest = this.#latest.get(policy.prefix) ?? cluster;
    const canStay = this.#clustersOf(policy, write.request).includes(latest);
    // A region that returns must first have the client's writes, or it would merge the next ones
    // with them as if they were concurrent.
    if (latest !== cluster && canStay && !health.isLost(latest)) {
      const refusal = await this.#catchUp(write, cluster, [latest], returnMs);
      signal?.throwIfAborted();
      if (refusal !== undefined) health.lose(cluster);
    }
    const refusal = this.#lacksBasis(write, cluster)
      ? await this.#catchUp(write, cluster, originsOf(policy, this.#context.directory()))
      : undefined;
    signal?.throwIfAborted();
    if (this.clusterOf(policy, write.request) !== cluster) return false;
    if (refusal !== undefined) throw refusal;
    this.#latest.set(policy.prefix, cluster);
    return true;
  }

  /**
   * Returns the error to report for a write that a cluster has refused. A refusal that describes
   * the data is a read: NO_NODE would deny a node that the client created in a lost region.
   */
  async explain(
    policy: ZonePolicy,
    write: EventualWrite,
    cluster: string,
    error: MeridianError,
  ): Promise<MeridianError> {
    const { health, token } = this.#context;
    const isRead = ["NO_NODE", "NODE_EXISTS", "NOT_EMPTY"].includes(error.code);
    if (!isRead || write.options.pinned !== undefined) return error;
    const lost = this.#clustersOf(policy).filter((region) => health.isLost(region));
    if (!this.#lacks(cluster, token.of(lost))) return error;
    // The refusal is outdated even if the cluster catches up meanwhile.
    return (await this.#catchUp(write, cluster, lost)) ?? behind(write, cluster, error);
  }

  /** The regions of an eventual zone that are not lost. */
  liveOrigins(policy: ZonePolicy): readonly string[] {
    return this.#clustersOf(policy).filter((region) => !this.#context.health.isLost(region));
  }

  /** Asks whether a cluster is lost. Returns whether another one could take the write. */
  doubt(policy: ZonePolicy, cluster: string, request?: IRequest): boolean {
    const spares = this.#clustersOf(policy, request).filter((each) => each !== cluster);
    this.#context.health.doubt(cluster, spares);
    return spares.length > 0;
  }

  /** Doubts a cluster whenever its open requests make no progress. */
  watch(policy: ZonePolicy, cluster: string): void {
    if (this.#watched.has(cluster) || this.#isClosed) return;
    const { runtime, pipelines } = this.#context;
    const check = (): void => {
      this.#watched.delete(cluster);
      const waitedMs = Math.max(...pipelines.at(cluster).map((each) => each.waitedMs));
      if (waitedMs < 0) return;
      if (waitedMs >= doubtMs) this.doubt(policy, cluster);
      const delayMs = waitedMs < doubtMs ? doubtMs - waitedMs : doubtMs;
      this.#watched.set(cluster, runtime.after(delayMs, check));
    };
    this.#watched.set(cluster, runtime.after(doubtMs, check));
  }

  /** Stops watching. */
  close(): void {
    this.#isClosed = true;
    for (const stop of [...this.#unlisten, ...this.#watched.values()]) stop();
  }

  #noteZones(): void {
    const directory = this.#context.directory();
    const old = this.#zones;
    const { zones, regions } = directory;
    if (old === zones) return;
    this.#zones = zones;
    const eventual = zones.zonesBelow("/", regions).filter((it) => it.consistency === "eventual");
    const known = new Map(this.#lastOwners);
    this.#lastOwners.clear();
    for (const { prefix } of eventual) {
      const before = old.policyOf(prefix);
      const isNew = before.consistency !== "eventual";
      const owner = isNew ? ownerOf(before, directory) : known.get(prefix);
      if (owner !== undefined) this.#lastOwners.set(prefix, owner);
    }
  }

  /** Lets a region receive what the client wrote at a zone's last owner, unless that is lost. */
  async #followLastOwner(policy: ZonePolicy, write: EventualWrite, cluster: string): Promise<void> {
    const origins = [this.#lastOwners.get(policy.prefix) ?? cluster, ...this.liveOrigins(policy)];
    if (this.#lacks(cluster, this.#context.token.of(origins)))
      await this.#catchUp(write, cluster, origins, returnMs);
    this.#lastOwners.delete(policy.prefix);
  }

  /** The clusters that may take every part of a write. */
  #clustersOf(policy: ZonePolicy, request?: IRequest): readonly string[] {
    const directory = this.#context.directory();
    let clusters = writeClusters(policy, directory);
    for (const part of request?.multi?.operations ?? []) {
      const { path = "/" } = part.create ?? part.set ?? part.delete ?? part.check ?? {};
      const allowed = writeClusters(directory.zones.policyOf(path), directory);
      clusters = clusters.filter((cluster) => allowed.includes(cluster));
    }
    return clusters;
  }

  /** Whether a version, given to a client that has seen no region, may be of the lost owner. */
  #isHearsay(policy: ZonePolicy, { basis }: EventualWrite, cluster: string): boolean {
    return basis?.length === 0 && cluster !== ownerOf(policy, this.#context.directory());
  }

  #lacksBasis({ basis, options }: EventualWrite, cluster: string): boolean {
    return basis !== undefined && options.pinned === undefined && this.#lacks(cluster, basis);
  }

  /** Whether a cluster has yet to show that it has reached positions of other clusters. */
  #lacks(cluster: string, positions: readonly Position[]): boolean {
    const { shown } = this.#context.pipelines.session(cluster);
    return positions.some((each) => each.cluster !== cluster && shown?.covers(each) !== true);
  }

  /** Waits until a cluster has reached the token in `origins`. Returns why it has not. */
  #catchUp(
    write: EventualWrite,
    cluster: string,
    origins: readonly string[],
    withinMs: number = catchUpMs,
  ): Promise<MeridianError | undefined> {
    const { runtime, pipelines } = this.#context;
    const request = syncDraft(write.path);
    request.consistency = consistencyNumber("regional");
    const deadlineAtMs = Math.min(write.deadlineAtMs, runtime.nowMs() + withinMs);
    this.watch(this.#context.directory().zones.policyOf(write.path), cluster);
    return new Promise((resolve) => {
      const settle = (cause: MeridianError | undefined): void => {
        if (cause === undefined || !passedOn.has(cause.code) || cause.code === "SESSION_EXPIRED")
          return resolve(cause);
        resolve(behind(write, cluster, cause));
      };
      const reading = { request, isWrite: false, deadlineAtMs, isFinal: true, origins };
      const submission = { ...reading, ownedPath: write.path, settle };
      submitUntil(write.options.signal, pipelines.session(cluster), submission);
    });
  }

  /** Ends the requests that wait for a cluster that is gone, and whose paths have a new owner. */
  #recall(): void {
    const { health, pipelines } = this.#context;
    const { zones } = this.#context.directory();
    for (const pipeline of pipelines.all()) {
      const { name, isUnreachable } = pipeline;
      const hasRecalled = pipeline.recall(({ ownedPath, request }) => {
        if (ownedPath === undefined) return undefined;
        const policy = zones.policyOf(ownedPath);
        const isTakenOver = policy.lostBelow !== undefined && policy.movedFrom === name;
        const isGone =
          policy.consistency === "eventual" ? health.isLost(name) : isTakenOver || isUnreachable;
        if (!isGone || this.clusterOf(policy, request) === name) return undefined;
        return isTakenOver ? `${policy.home} has taken over the zone` : `${name} is out of reach`;
      });
      // A frozen node that wakes up must not go on with the stream's unread writes.
      if (hasRecalled && health.isLost(name)) pipeline.reconnect();
    }
  }
}

function behind({ path }: EventualWrite, cluster: string, cause: MeridianError): MeridianError {
  const message =
    `${path} was not written: ${cluster} has not received ` +
    "all that this client has seen in other regions";
  return new MeridianError("STALE", message, { cause });
}

function isConditional({ set, delete: deletion, multi }: IRequest): boolean {
  if (multi === undefined) return ((set ?? deletion)?.version ?? -1) !== -1;
  return multi.operations.some((part) => {
    return ((part.set ?? part.delete ?? part.check)?.version ?? -1) >= 0;
  });
}
