import { MeridianError } from "@meridian/wire";
import type { Settle } from "../connection/pending-request.ts";
import { invalidArgument } from "../invalid-argument.ts";
import { consistencyNumber, stalenessBound } from "../operations/receipt.ts";
import type { DraftRequest } from "../operations/request.ts";
import type { Answer } from "../operations/result.ts";
import type { Sites } from "../zones/zone-residency.ts";
import { Failover } from "./failover.ts";
import { type Attempt, Hedging } from "./hedging.ts";
import { readQuorum } from "./quorum-query.ts";
import type { Outcome } from "./quorum-read.ts";
import { checkCaller } from "./residency.ts";
import {
  defaultConsistency,
  originsOf,
  ownerOf,
  quorumOf,
  type ReadConsistency,
  readSteps,
  type Step,
} from "./route.ts";
import {
  errorAt,
  isUnavailable,
  passedOn,
  reasonOf,
  unanswered,
  unheld,
  unowned,
  worse,
} from "./route-errors.ts";
import type { OperationOptions, Pinned, RouterContext } from "./router-context.ts";
import { pause, submitUntil } from "./submission.ts";
import { redirectsMax, WriteRouter } from "./write-router.ts";
import type { ZonePolicy } from "./zone-table.ts";

export type { OperationOptions, Pinned } from "./router-context.ts";

/** A read request and its freshness requirements. */
export interface Reading extends OperationOptions, Pinned {
  readonly path: string;
  readonly consistency: ReadConsistency | undefined;
  readonly maxStalenessMs: number | undefined;
  /** Time after which an eventual read is also sent to the next destination. */
  readonly hedgeMs?: number | "auto" | undefined;
  /** Clusters whose history matters to the result. Defaults to those of the path's zone. */
  readonly origins?: readonly string[] | undefined;
  /** Whether only the cluster that takes the path's writes may respond. */
  readonly isOfOwner?: boolean;
  /** Creates a fresh request, because each step sends its own. */
  draft(): DraftRequest;
}

/**
 * Backoff while clusters disagree about the owner of a path, because a zone change takes time to
 * propagate.
 */
const disagreementMinMs = 50;
const disagreementMaxMs = 1_000;
/**
 * Maximum wait for any routing step but the last. A new mirror may take a long time to reach the
 * caller's position, and the next step's destination is fresher.
 */
const stepMsMax = 2_000;

/**
 * Sends each write to the cluster that owns its path, and each read to successive destinations
 * until one responds.
 */
export class Router {
  readonly #context: RouterContext;
  readonly #hedging: Hedging;
  readonly #failover: Failover;
  readonly #writes: WriteRouter;

  constructor(context: RouterContext) {
    this.#context = context;
    this.#hedging = new Hedging(context.runtime);
    this.#failover = new Failover(context);
    this.#writes = new WriteRouter(context, this, this.#failover);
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

  /** The policy of the zone that contains a path. */
  policyOf(path: string): ZonePolicy {
    if (typeof path !== "string")
      throw invalidArgument("a path must be a string", path, "BAD_PATH");
    if (!path.startsWith("/")) throw new MeridianError("BAD_PATH", `"${path}" is not absolute`);
    // An unpaired surrogate would turn into a different path when encoded as UTF-8.
    if (/\p{Surrogate}/u.test(path))
      throw new MeridianError("BAD_PATH", "the path contains an unpaired surrogate");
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
    void this.#context.refreshTopology();
    throw new MeridianError(
      "REGION_UNAVAILABLE",
      `${path} belongs to ${owner}, which is not a known region`,
    );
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
    return new Promise((resolve, reject) => {
      options.signal?.throwIfAborted();
      const policy = this.policyOf(path);
      if (!isRefreshed && this.#isUnknown(policy)) {
        return resolve(
          this.#context.refreshTopology().then(() => this.write(path, request, options, true)),
        );
      }
      const owner = this.#ownerUnder(policy, path);
      const deadlineAtMs = this.deadlineAtMs(policy, options);
      this.#writes.send(policy, owner, { path, request, options, deadlineAtMs, resolve, reject });
    });
  }

  /**
   * Retries the writes that are waiting for an owner, because a server has announced a new zone
   * table.
   */
  retryHeld(): void {
    this.#writes.retry();
  }

  /** Stops the router's timers. */
  close(): void {
    this.#failover.close();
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
      const { consistency } = reading;
      const deadlineAtMs = this.deadlineAtMs(policy, reading);
      if (consistency === "quorum") {
        resolve(this.#readQuorum(policy, reading, deadlineAtMs));
        return;
      }
      const isBounded = stalenessBound(reading.maxStalenessMs) > 0;
      const plan = (now: ZonePolicy): readonly Step[] => {
        this.#ownerUnder(now, reading.path);
        const asked = consistency ?? defaultConsistency(now);
        const directory = this.#context.directory();
        const usual = readSteps(now, asked, directory, isBounded);
        if (now.consistency !== "eventual") return usual;
        const cluster = this.#failover.clusterOf(now);
        if (cluster === ownerOf(now, directory)) return usual;
        return [{ destination: { kind: "cluster", cluster }, consistency: asked }, ...usual];
      };
      const steps = plan(policy);
      const [first] = steps;
      if (first === undefined || this.#isHedged(steps, policy, reading)) {
        resolve(this.#readUntil(plan, reading, deadlineAtMs));
        return;
      }
      // Almost all reads finish at the first step. This path needs one promise instead of six.
      const limits = this.#limitsOf(steps.length, deadlineAtMs);
      const settle: Settle = (error, response, stream) => {
        if (error === undefined && response !== undefined && stream !== undefined) {
          resolve({ response, stream, owner: this.#failover.clusterOf(policy) });
        } else {
          const begun = { steps, outcome: { error, response, stream } };
          resolve(this.#readUntil(plan, reading, deadlineAtMs, begun));
        }
      };
      this.#submit(first, policy, reading, limits, settle);
    });
  }

  /**
   * Sends a read to a specific cluster, regardless of the path's zone. `reading.path` only has to
   * be valid.
   * @throws {MeridianError} REGION_UNAVAILABLE when the cluster is not known or does not respond.
   */
  async askCluster(cluster: string, reading: Reading): Promise<Answer> {
    reading.signal?.throwIfAborted();
    if (!this.#context.directory().has(cluster)) {
      throw new MeridianError("REGION_UNAVAILABLE", `there is no cluster ${cluster}`);
    }
    const policy = this.policyOf(reading.path);
    const steps: readonly Step[] = [
      { destination: { kind: "cluster", cluster }, consistency: "regional" },
    ];
    const deadlineAtMs = this.deadlineAtMs(policy, reading);
    const outcome = await this.#readAlong(steps, policy, reading, deadlineAtMs);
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
    const origins = pinned === undefined ? reading.origins : this.#failover.liveOrigins(policy);
    const own = { ...reading, origins, isOfOwner: true };
    try {
      return await this.#readUntil(plan, own, this.deadlineAtMs(policy, reading));
    } catch (error) {
      // An open circuit breaker fails a read before it has waited long enough to raise a doubt.
      if (isUnavailable(error)) this.#failover.doubt(policy, this.#failover.clusterOf(policy));
      throw error;
    }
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

  /** Gives the clusters time to agree on an owner. Returns false when the deadline has passed. */
  async #disagree(
    pauseMs: number,
    deadlineAtMs: number,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    const { runtime } = this.#context;
    void this.#context.refreshTopology();
    const waitMs = Math.min(pauseMs * (0.5 + runtime.random() / 2), deadlineAtMs - runtime.nowMs());
    if (waitMs > 0 && signal?.aborted !== true) await pause(runtime, waitMs, signal);
    return runtime.nowMs() < deadlineAtMs && signal?.aborted !== true;
  }

  /**
   * Executes a read plan, and replans whenever clusters disagree about the owner. `begun` holds the
   * outcome of a first step that has already run.
   */
  async #readUntil(
    plan: (policy: ZonePolicy) => readonly Step[],
    reading: Reading,
    deadlineAtMs: number,
    begun?: Begun,
  ): Promise<Answer> {
    let first = begun;
    for (let pauseMs = disagreementMinMs; ; pauseMs = longer(pauseMs)) {
      const policy = this.policyOf(reading.path);
      const outcome =
        first === undefined
          ? await this.#readHedged(plan(policy), policy, reading, deadlineAtMs)
          : await this.#readAlong(first.steps, policy, reading, deadlineAtMs, 0, first.outcome);
      first = undefined;
      if (!(outcome instanceof MeridianError)) return outcome;
      // The default consistency is rejected only if the path now belongs to a different zone.
      const isOther = outcome.code === "UNSUPPORTED" && reading.consistency === undefined;
      if (outcome.code !== "MOVED" && !isOther) throw reasonOf(outcome, reading.signal);
      if (!(await this.#disagree(pauseMs, deadlineAtMs, reading.signal))) {
        throw reasonOf(unowned(this.#context.directory(), reading.path, outcome), reading.signal);
      }
    }
  }

  /** Runs the steps of a plan. If the first step is slow, the others start in parallel with it. */
  async #readHedged(
    steps: readonly Step[],
    policy: ZonePolicy,
    reading: Reading,
    deadlineAtMs: number,
  ): Promise<Answer | MeridianError> {
    const { hedgeMs = this.#context.hedgeMs, signal } = reading;
    const [first, ...others] = steps;
    const isHedged = this.#isHedged(steps, policy, reading);
    if (!isHedged || hedgeMs === undefined || first === undefined) {
      return await this.#readAlong(steps, policy, reading, deadlineAtMs);
    }
    if (hedgeMs !== "auto" && !(hedgeMs >= 0)) {
      throw invalidArgument('hedgeMs must be a non-negative number or "auto"', hedgeMs);
    }
    const along = (some: readonly Step[], behind: number): Attempt<Answer> => {
      return (end) => {
        const both = signal === undefined ? end : AbortSignal.any([signal, end]);
        const own = { ...reading, signal: both };
        return this.#readAlong(some, policy, own, deadlineAtMs, behind);
      };
    };
    const delayMs = this.#hedging.delayMs(hedgeMs);
    const attempts = [along([first], others.length), along(others, 0)] as const;
    const isFinal = ({ code }: MeridianError): boolean => {
      const isOver = signal?.aborted === true || this.#context.runtime.nowMs() >= deadlineAtMs;
      return isOver || !passedOn.has(code);
    };
    return await this.#hedging.run(delayMs, attempts, { isFinal, worse });
  }

  #isHedged(steps: readonly Step[], policy: ZonePolicy, reading: Reading): boolean {
    if ((reading.hedgeMs ?? this.#context.hedgeMs) === undefined || steps.length < 2) return false;
    return (reading.consistency ?? defaultConsistency(policy)) === "eventual";
  }

  /** Limits for the first step of a plan with `steps` steps. */
  #limitsOf(steps: number, deadlineAtMs: number): StepLimits {
    if (steps === 1) return { deadlineAtMs, isFinal: true };
    const nowMs = this.#context.runtime.nowMs();
    const share = Math.min(stepMsMax, (deadlineAtMs - nowMs) / steps);
    return { deadlineAtMs: nowMs + share, isFinal: false };
  }

  /**
   * Runs the steps of a read plan. `behind` is the number of further steps that a parallel attempt
   * runs. `begun` may hold the outcome of the first step. If no step succeeds, resolves with the
   * failure to report.
   */
  async #readAlong(
    steps: readonly Step[],
    policy: ZonePolicy,
    reading: Reading,
    deadlineAtMs: number,
    behind: number = 0,
    begun?: Outcome,
  ): Promise<Answer | MeridianError> {
    const { runtime } = this.#context;
    let first = begun;
    const owner = this.#failover.clusterOf(policy);
    let open = steps;
    let failure: MeridianError | undefined;
    let redirects = redirectsMax;
    for (let step = open[0]; step !== undefined; step = open[0]) {
      open = open.slice(1);
      const limits = this.#limitsOf(1 + open.length + behind, deadlineAtMs);
      const outcome = first ?? (await this.#ask(step, policy, reading, limits));
      first = undefined;
      const { response, stream } = outcome;
      if (outcome.error === undefined && response !== undefined && stream !== undefined) {
        return { response, stream, owner };
      }
      const error = errorAt(step, outcome.error ?? unanswered());
      failure = worse(failure, error);
      if (!passedOn.has(error.code) || reading.signal?.aborted === true) break;
      if (runtime.nowMs() >= deadlineAtMs) break;
      const again = redirects > 0 ? this.#redirected(error, step) : undefined;
      if (again === undefined) continue;
      redirects -= 1;
      open = [again, ...open];
    }
    return failure ?? unheld(reading.path);
  }

  /** The step to try after a step was sent to the wrong cluster. */
  #redirected(error: MeridianError, step: Step): Step | undefined {
    if (error.code === "SESSION_EXPIRED") return step;
    if (error.code !== "MOVED") return undefined;
    void this.#context.refreshTopology();
    const cluster = error.hint;
    if (!this.#context.directory().has(cluster)) return undefined;
    return { destination: { kind: "cluster", cluster }, consistency: step.consistency };
  }

  /** Sends a request to one destination. Never rejects. */
  #ask(step: Step, policy: ZonePolicy, reading: Reading, limits: StepLimits): Promise<Outcome> {
    return new Promise((resolve) => {
      const settle: Settle = (error, response, stream) => resolve({ error, response, stream });
      this.#submit(step, policy, reading, limits, settle);
    });
  }

  #submit(
    step: Step,
    policy: ZonePolicy,
    reading: Reading,
    limits: StepLimits,
    settle: Settle,
  ): void {
    const pipeline = this.#context.pipelines.reader(step.destination);
    const request = reading.draft();
    request.consistency = consistencyNumber(step.consistency);
    request.maxStalenessMs = stalenessBound(reading.maxStalenessMs);
    const owners = reading.origins ?? originsOf(policy, this.#context.directory());
    // The read must also include what the client wrote at the previous home.
    const { movedFrom } = policy;
    const origins = movedFrom === undefined ? owners : [...owners, movedFrom];
    const isOfOwner = step.consistency === "strict" || reading.isOfOwner === true;
    const ownedPath = isOfOwner ? reading.path : undefined;
    const submission = { request, isWrite: false, ...limits, origins, ownedPath, settle };
    submitUntil(reading.signal, pipeline, submission);
  }

  async #readQuorum(policy: ZonePolicy, reading: Reading, deadlineAtMs: number): Promise<Answer> {
    const { regions, majority } = quorumOf(policy, this.#context.directory());
    const limits = { deadlineAtMs, isFinal: true };
    const isShared = policy.consistency === "eventual";
    const ask = (draft: () => DraftRequest): readonly Promise<Outcome>[] => {
      return regions.map((cluster) => {
        const step: Step = { destination: { kind: "cluster", cluster }, consistency: "regional" };
        // During a partition, the regions may cover the client's token only collectively.
        const origins = isShared ? [cluster] : undefined;
        return this.#ask(step, policy, { ...reading, draft, origins }, limits);
      });
    };
    const seen = isShared ? this.#context.token.of(regions) : [];
    try {
      return await readQuorum(() => reading.draft(), { policy, majority, seen, ask });
    } catch (error) {
      throw error instanceof MeridianError ? reasonOf(error, reading.signal) : error;
    }
  }
}

/** How long a step may take, and whether it is the last. */
interface StepLimits {
  readonly deadlineAtMs: number;
  readonly isFinal: boolean;
}

/** The steps of a plan, and the outcome of the first. */
interface Begun {
  readonly steps: readonly Step[];
  readonly outcome: Outcome;
}

function longer(pauseMs: number): number {
  return Math.min(2 * pauseMs, disagreementMaxMs);
}
