import {
  checkCaller,
  defaultConsistency,
  localSteps,
  ownerOf,
  readSteps,
  type Sites,
  type Step,
} from "@meridian/routing";
import { invalidArgument, MeridianError } from "@meridian/wire";
import type { ZonePolicy } from "@meridian/zones";
import { stalenessBound } from "../operations/receipt.ts";
import type { DraftRequest } from "../operations/request.ts";
import type { Answer } from "../operations/result.ts";
import { Failover } from "./failover.ts";
import { MarkedReads } from "./marked-reads.ts";
import { ReadRunner } from "./read-runner.ts";
import { isUnavailable, reasonOf } from "./route-errors.ts";
import type { OperationOptions, Pinned, Reading, RouterContext } from "./router-context.ts";
import { TableCheck } from "./table-check.ts";
import { UncoveredWrites } from "./unsettled-writes.ts";
import { WriteRouter } from "./write-router.ts";
import { OpenWrites } from "./open-writes.ts";

export type { OperationOptions, Pinned, Reading } from "./router-context.ts";

/**
 * Sends each write to the cluster that owns its path, and each read to successive destinations
 * until one responds.
 */
export class Router {
  readonly unsettled: UncoveredWrites = new UncoveredWrites();
  readonly marked: MarkedReads;
  readonly #context: RouterContext;
  readonly #failover: Failover;
  readonly #reads: ReadRunner;
  readonly #writes: WriteRouter;
  readonly #open: OpenWrites;
  readonly #check: TableCheck;

  constructor(context: RouterContext) {
    this.#context = context;
    this.#failover = new Failover(context);
    this.#reads = new ReadRunner(context, this, this.#failover);
    this.#open = new OpenWrites(context);
    this.#check = new TableCheck(context);
    this.marked = new MarkedReads(context, this.#reads);
    this.#writes = new WriteRouter(context, this, this.#failover, this);
  }

  /** Whether this client avoids a lost region. */
  get hasLostRegion(): boolean {
    return this.#context.health.hasLost;
  }

  /** Region of the nearest cluster: the caller's own, if it has one. */
  get region(): string {
    return this.#context.directory().region;
  }

  /** All regions that have a cluster. */
  get regions(): readonly string[] {
    return this.#context.directory().regions;
  }

  /** The regions, grouped by the roles of their nodes. */
  get sites(): Sites {
    return this.#context.directory().sites;
  }

  /** The zones that begin below a path. */
  zonesBelow(path: string): readonly ZonePolicy[] {
    const { zones, regions } = this.#context.directory();
    return zones.zonesBelow(path, regions);
  }

  /** The policy of the zone that contains a path. */
  policyOf(path: string): ZonePolicy {
    if (typeof path !== "string")
      throw invalidArgument("a path must be a string", path, "BAD_PATH");
    if (!path.startsWith("/")) throw new MeridianError("BAD_PATH", `"${path}" is not absolute`);
    // An unpaired surrogate would turn into a different path when encoded as UTF-8.
    if (/\p{Surrogate}/u.test(path))
      throw new MeridianError("BAD_PATH", "the path contains an unpaired surrogate");
    if (!this.#check.isCovered) this.#check.schedule();
    const { zones, callerRegion } = this.#context.directory();
    const policy = zones.policyOf(path);
    if (policy.isClosed === true) checkCaller(policy, callerRegion);
    return policy;
  }

  /**
   * The cluster that accepts the writes of a path, unless it is lost.
   * @throws {MeridianError} REGION_UNAVAILABLE for an unknown region, because a path can name any
   * region.
   */
  ownerOf(path: string): string {
    return this.#ownerUnder(this.policyOf(path), path);
  }

  /** Whether the caller's region stood in for a path's home at this client's last write there. */
  isStandingIn(path: string): boolean {
    return this.#writes.isStandingIn(this.ownerOf(path));
  }

  /** The region that now takes the writes of an eventual path. Undefined in other zones. */
  pinOf(path: string): string | undefined {
    const policy = this.policyOf(path);
    return policy.consistency === "eventual" ? this.#failover.clusterOf(policy) : undefined;
  }

  /**
   * Whether a zone's owner is not a known region. The region may have been added since the last
   * refresh.
   */
  #isUnknown(policy: ZonePolicy): boolean {
    const directory = this.#context.directory();
    return !directory.has(ownerOf(policy, directory));
  }

  #ownerUnder(policy: ZonePolicy, path: string): string {
    const directory = this.#context.directory();
    const owner = ownerOf(policy, directory);
    if (directory.has(owner)) return owner;
    throw this.#unknownCluster(`${path} belongs to ${owner}, which is not a known region`);
  }

  /**
   * Checks that the client knows a cluster.
   * @throws {MeridianError} REGION_UNAVAILABLE if it does not.
   */
  requireCluster(cluster: string): void {
    if (this.#context.directory().has(cluster)) return;
    throw this.#unknownCluster(`${cluster} is not a known cluster`);
  }

  /** The cluster may be new, so this also fetches the topology for the caller's next attempt. */
  #unknownCluster(message: string): MeridianError {
    void this.#context.refreshTopology();
    return new MeridianError("REGION_UNAVAILABLE", message);
  }

  /**
   * Sends a write to the cluster that owns the path. If the zone allows it, the caller's region
   * accepts the write while it is cut off from the owner. In an eventual zone, the next region
   * takes the write while the owner is lost.
   */
  write(
    path: string,
    request: DraftRequest,
    options: OperationOptions & Pinned,
    isRefreshed: boolean = false,
  ): Promise<Answer> {
    let mayBeLocal = false;
    const outcome = new Promise<Answer>((resolve, reject) => {
      options.signal?.throwIfAborted();
      const policy = this.policyOf(path);
      if (!isRefreshed && this.#isUnknown(policy)) {
        return resolve(
          this.#context.refreshTopology().then(() => this.write(path, request, options, true)),
        );
      }
      const owner = this.#ownerUnder(policy, path);
      const deadlineAtMs = this.deadlineAtMs(policy, options);
      mayBeLocal = policy.isReadLocally ?? request.multi !== undefined;
      this.#writes.send(policy, owner, { path, request, options, deadlineAtMs, resolve, reject });
    });
    if (mayBeLocal) this.#open.add(path, request, outcome);
    return outcome;
  }

  /**
   * Retries the writes that are waiting for an owner, because a server has announced a new zone
   * table.
   */
  retryHeld(): void {
    this.#writes.retry();
  }

  /** Stops the router's timers. The pipelines must be closed, so that held writes fail. */
  close(): void {
    this.#check.close();
    this.#failover.close();
    this.#writes.close();
  }

  /** Reads from the first destination that can serve the read. */
  read(reading: Reading, isRefreshed: boolean = false): Promise<Answer> {
    return new Promise((resolve) => {
      reading.signal?.throwIfAborted();
      const policy = this.policyOf(reading.path);
      if (!isRefreshed && this.#isUnknown(policy)) {
        return resolve(this.#context.refreshTopology().then(() => this.read(reading, true)));
      }
      if (reading.pinned !== undefined) return resolve(this.readOwner(reading));
      const deadlineAtMs = this.deadlineAtMs(policy, reading);
      if (!this.marked.concerns(policy, reading.consistency))
        return this.#read(policy, reading, deadlineAtMs, resolve);
      const usual = () =>
        new Promise<Answer>((it) => this.#read(policy, reading, deadlineAtMs, it));
      resolve(this.marked.read(policy, reading, deadlineAtMs, usual));
    });
  }

  #read(
    policy: ZonePolicy,
    reading: Reading,
    deadlineAtMs: number,
    resolve: (answer: Answer | Promise<Answer>) => void,
  ): void {
    const { consistency } = reading;
    if (consistency === "quorum") {
      resolve(this.#reads.readQuorum(policy, reading, deadlineAtMs));
      return;
    }
    const isBounded = stalenessBound(reading.maxStalenessMs) > 0;
    const plan = (now: ZonePolicy): readonly Step[] => {
      this.#ownerUnder(now, reading.path);
      const asked = consistency ?? defaultConsistency(now);
      const directory = this.#context.directory();
      const usual = readSteps(now, asked, directory, isBounded);
      if (now.isReadLocally === true && asked === "strict" && !this.#open.has(now))
        return [...localSteps(now, directory), ...usual];
      if (now.isProvisional && asked !== "strict") return this.#withOwnWrites(usual, reading);
      if (now.consistency !== "eventual") return usual;
      const cluster = this.#failover.clusterOf(now);
      if (cluster === ownerOf(now, directory)) return usual;
      return [{ destination: { kind: "cluster", cluster }, consistency: asked }, ...usual];
    };
    const turn = this.#turnOf(policy, reading, deadlineAtMs);
    if (turn === undefined) this.#reads.start(plan, policy, reading, deadlineAtMs, resolve);
    else resolve(turn.then(() => this.#reads.readUntil(plan, reading, deadlineAtMs)));
  }

  /**
   * Sends a read to a specific cluster, regardless of the path's zone. `reading.path` only has to
   * be valid.
   * @throws {MeridianError} REGION_UNAVAILABLE when the cluster is not known or does not respond.
   */
  async askCluster(cluster: string, reading: Reading): Promise<Answer> {
    reading.signal?.throwIfAborted();
    this.requireCluster(cluster);
    const policy = this.policyOf(reading.path);
    const steps: readonly Step[] = [
      { destination: { kind: "cluster", cluster }, consistency: "regional" },
    ];
    const deadlineAtMs = this.deadlineAtMs(policy, reading);
    const outcome = await this.#reads.readAlong(steps, policy, reading, deadlineAtMs);
    if (outcome instanceof MeridianError) throw reasonOf(outcome, reading.signal);
    return outcome;
  }

  /**
   * Reads from the owner of a path. If the client has a session with the owner, the read is ordered
   * with that session's writes.
   */
  async readOwner(reading: Reading): Promise<Answer> {
    reading.signal?.throwIfAborted();
    const { path, pinned } = reading;
    const plan = (now: ZonePolicy): readonly Step[] => {
      this.#ownerUnder(now, path);
      const cluster = this.#failover.clusterOf(now);
      if (pinned !== undefined && pinned !== cluster) {
        throw new MeridianError("REGION_UNAVAILABLE", `${pinned} no longer writes ${path}`);
      }
      const isEventual = now.consistency === "eventual";
      if (isEventual) this.#failover.watch(now, cluster);
      const consistency = isEventual ? "regional" : "strict";
      return [{ destination: { kind: "cluster", cluster }, consistency }];
    };
    const policy = this.policyOf(path);
    const live = pinned === undefined ? undefined : this.#failover.liveOrigins(policy);
    const origins = reading.origins ?? live;
    const own = { ...reading, origins, isOfOwner: true };
    const deadlineAtMs = this.deadlineAtMs(policy, reading);
    const turn = this.#turnOf(policy, own, deadlineAtMs);
    if (turn !== undefined) await turn;
    try {
      return await this.#reads.readUntil(plan, own, deadlineAtMs);
    } catch (error) {
      // An open circuit breaker fails a read before it has waited long enough to raise a doubt.
      if (isUnavailable(error)) this.#failover.doubt(policy, this.#failover.clusterOf(policy));
      throw error;
    }
  }

  /**
   * The steps that show this client's provisional writes. Only its region has them while they are
   * pending. Then their home has them too, but no position tells a mirror to wait for them.
   */
  #withOwnWrites(steps: readonly Step[], { path }: Reading): readonly Step[] {
    if (this.unsettled.find(path) === undefined) return steps;
    const owner = this.ownerOf(path);
    const holders = this.#writes.isBusy(owner) ? [this.region] : [this.region, owner];
    return steps.filter(({ destination }) => {
      return destination.kind === "cluster" && holders.includes(destination.cluster);
    });
  }

  /** What a strict read must wait for, if it would miss a provisional write of this client. */
  #turnOf(
    policy: ZonePolicy,
    { path, consistency, isOfOwner, signal }: Reading,
    deadlineAtMs: number,
  ): Promise<void> | undefined {
    if (!policy.isProvisional) return;
    if (isOfOwner !== true && (consistency ?? defaultConsistency(policy)) !== "strict") return;
    const owner = this.#ownerUnder(policy, path);
    if (!this.#writes.isBusy(owner)) return;
    return new Promise((send, reject) => {
      this.#writes.follow(owner, { deadlineAtMs, signal, send, reject });
    });
  }

  /** Computes an operation's deadline on the runtime clock, counting from now or from `sinceMs`. */
  deadlineAtMs(
    policy: ZonePolicy,
    options: OperationOptions,
    sinceMs: number = this.#context.runtime.nowMs(),
  ): number {
    const { deadlineMs, strictDeadlineMs } = this.#context;
    const ownMs = policy.consistency === "strict" ? strictDeadlineMs : deadlineMs;
    const allowedMs = options.deadlineMs ?? ownMs;
    if (!(allowedMs > 0)) throw invalidArgument("deadlineMs must be positive", allowedMs);
    return sinceMs + allowedMs;
  }
}
