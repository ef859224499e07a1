import { MeridianError } from "@meridian/wire";
import type { PositionMap } from "../causality/position.ts";
import type { Settle } from "../connection/pending-request.ts";
import type { ConnectionLimits } from "../connection/pipeline-context.ts";
import type { Pipelines } from "../connection/pipelines.ts";
import { invalidArgument } from "../invalid-argument.ts";
import { consistencyNumber, stalenessBound } from "../operations/receipt.ts";
import { type DraftRequest, requestBytes } from "../operations/request.ts";
import { type Answer, multiError } from "../operations/result.ts";
import type { Runtime } from "../runtime.ts";
import type { Sites } from "../zones/zone-residency.ts";
import type { Directory } from "./directory.ts";
import { type Attempt, Hedging } from "./hedging.ts";
import type { Attempted } from "./held-writes.ts";
import { readQuorum } from "./quorum-query.ts";
import type { Outcome } from "./quorum-read.ts";
import { checkCaller, mayBeIn } from "./residency.ts";
import {
  defaultConsistency,
  GLOBAL,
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
  worse,
} from "./route-errors.ts";
import { pause, submitUntil } from "./submission.ts";
import { type ZonedWrite, ZoneLines } from "./zone-lines.ts";
import type { ZonePolicy } from "./zone-table.ts";

/** Options common to all operations. */
export interface OperationOptions {
  /**
   * Deadline for the operation. The default is 10 s per request, or 15 s in strict zones, extended
   * by up to a minute for writes while large writes are being transferred over a slow link. Zone
   * changes, moves and fenced nodes apply an explicit deadline per request as well.
   */
  readonly deadlineMs?: number | undefined;
  /** Cancels the operation when aborted. A write that was already sent then fails with UNKNOWN. */
  readonly signal?: AbortSignal | undefined;
}

/** A read request and its freshness requirements. */
export interface Reading extends OperationOptions {
  readonly path: string;
  readonly consistency: ReadConsistency | undefined;
  readonly maxStalenessMs: number | undefined;
  /** Time after which an eventual read is also sent to the next destination. */
  readonly hedgeMs?: number | "auto" | undefined;
  /** Clusters whose history matters to the result. Defaults to those of the path's zone. */
  readonly origins?: readonly string[] | undefined;
  /** Creates a fresh request, because each step sends its own. */
  draft(): DraftRequest;
}

/** The parts of the client that the router depends on. */
export interface RouterContext {
  readonly runtime: Runtime;
  readonly pipelines: Pipelines;
  /** Positions that the client has seen. */
  readonly token: PositionMap;
  readonly limits: ConnectionLimits;
  readonly deadlineMs: number;
  readonly strictDeadlineMs: number;
  /** Whether the caller set the default deadlines, in which case they are never extended. */
  readonly isDeadlineChosen: boolean;
  /** Default hedging delay for eventual reads. */
  readonly hedgeMs: number | "auto" | undefined;
  directory(): Directory;
  refreshTopology(): Promise<void>;
}

/** Maximum extension of a write's default deadline while large requests are being transferred. */
const extensionMsMax = 60_000;
/** Maximum number of redirects to another owner that a write follows. */
const redirectsMax = 3;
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

/** How often the caller's region is asked whether it is cut off from the owner of a path. */
const cutOffPollMs = 1_000;
/**
 * Deadline for querying the caller's region. It can be short, because that region is nearby and
 * responds quickly unless it is down too.
 */
const provisionalMsMax = 2_000;

/**
 * Sends each write to the cluster that owns its path, and each read to successive destinations
 * until one responds.
 */
export class Router {
  readonly #context: RouterContext;
  readonly #hedging: Hedging;
  readonly #lines: ZoneLines<Write>;
  /** Number of writes so far. */
  #writes = 0;

  constructor(context: RouterContext) {
    this.#context = context;
    this.#hedging = new Hedging(context.runtime);
    const { runtime, limits } = context;
    this.#lines = new ZoneLines<Write>({
      runtime,
      limits,
      // Avoid `this.policyOf`, which throws if the zone was closed to this caller after the write.
      prefixOf: (path) => context.directory().zones.policyOf(path).prefix,
      refreshTopology: () => void context.refreshTopology(),
      attempt: (write, owner, isAlone, settle) => {
        this.#attempt(write, owner, isAlone ? redirectsMax : 0, settle);
      },
    });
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
   * The cluster that accepts the writes of a path.
   * @throws {MeridianError} REGION_UNAVAILABLE for an unknown region, because a path can name any
   * region.
   */
  ownerOf(path: string): string {
    return this.#ownerUnder(this.policyOf(path), path);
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
   * accepts the write while it is cut off from the owner.
   */
  write(
    path: string,
    request: DraftRequest,
    options: OperationOptions,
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
      const isTakenHere = policy.isProvisional && mayBeIn(policy, this.region);
      if (isTakenHere && owner === GLOBAL) {
        resolve(this.#writeEither(path, request, options));
        return;
      }
      const deadlineAtMs = this.deadlineAtMs(policy, options);
      const write = this.#newWrite({ path, request, options, deadlineAtMs, resolve, reject });
      if (!this.#lines.take(write, policy.prefix, owner)) {
        this.#writeAt(owner, write, redirectsMax);
      }
    });
  }

  /**
   * Retries the writes that are waiting for an owner, because a server has announced a new zone
   * table.
   */
  retryHeld(): void {
    this.#lines.retry();
  }

  #newWrite(asked: Omit<Write, "order" | "bytes" | "signal" | "giveUp" | "onUnowned">): Write {
    const { path, options, reject } = asked;
    const bytes = requestBytes(asked.request);
    const { signal } = options;
    this.#writes += 1;
    const giveUp = (cause: MeridianError): void => {
      const error = cause.code === "OVERLOADED" ? cause : this.#unowned(path, cause);
      reject(reasonOf(error, signal));
    };
    return { ...asked, order: this.#writes, bytes, signal, giveUp, onUnowned: undefined };
  }

  /**
   * Writes at the owner, or provisionally in the caller's region if that region is cut off from the
   * owner.
   */
  async #writeEither(
    path: string,
    request: DraftRequest,
    options: OperationOptions,
  ): Promise<Answer> {
    const { runtime } = this.#context;
    const policy = this.policyOf(path);
    const deadlineAtMs = this.deadlineAtMs(policy, options);
    const taken = await this.#writeProvisionally(request, options, deadlineAtMs);
    if (taken !== undefined) return taken;
    const stop = new AbortController();
    const { signal = stop.signal } = options;
    const ending = { ...options, signal: AbortSignal.any([signal, stop.signal]) };
    let failure: unknown;
    let isOpen = true;
    const owned = new Promise<Answer>((resolve, reject) => {
      const own = { path, request: { ...request }, options: ending, deadlineAtMs };
      this.#writeAt(GLOBAL, this.#newWrite({ ...own, resolve, reject }), redirectsMax);
    });
    const ended = owned.catch((error: unknown) => {
      failure = error;
      return undefined;
    });
    void ended.finally(() => (isOpen = false));
    while (runtime.nowMs() < deadlineAtMs && !signal.aborted) {
      const answer = await Promise.race([ended, pause(runtime, cutOffPollMs, ending.signal)]);
      if (answer !== undefined) return answer;
      if (!isOpen && !isUnavailable(failure)) throw failure;
      // A counter update that was sent may have been applied, and must not be applied twice.
      if (isOpen && policy.conflict === "counter") continue;
      const late = await this.#writeProvisionally(request, options, deadlineAtMs);
      if (late === undefined) continue;
      stop.abort(new MeridianError("UNKNOWN", "the caller's region accepted the write"));
      return late;
    }
    return await owned;
  }

  /**
   * Writes provisionally in the caller's region. Returns undefined if the region is not cut off
   * from the owner, or is unreachable too.
   */
  #writeProvisionally(
    request: DraftRequest,
    options: OperationOptions,
    deadlineAtMs: number,
  ): Promise<Answer | undefined> {
    const { runtime, pipelines } = this.#context;
    const { region } = this.#context.directory();
    const untilMs = Math.min(deadlineAtMs, runtime.nowMs() + provisionalMsMax);
    return new Promise((resolve, reject) => {
      const settle: Settle = (error, response, stream) => {
        if (error === undefined && response !== undefined && stream !== undefined) {
          resolve({ response, stream, owner: region });
        } else if (error === undefined || error.code === "MOVED" || isUnavailable(error)) {
          resolve(undefined);
        } else reject(reasonOf(multiError(error, response), options.signal));
      };
      submitUntil(options.signal, pipelines.session(region), {
        request: { ...request, provisional: true },
        isWrite: true,
        deadlineAtMs: untilMs,
        isFinal: true,
        origins: [],
        settle,
      });
    });
  }

  /** Reads from the first destination that can serve the read. */
  read(reading: Reading, isRefreshed: boolean = false): Promise<Answer> {
    return new Promise((resolve) => {
      reading.signal?.throwIfAborted();
      const policy = this.policyOf(reading.path);
      if (!isRefreshed && this.#isUnknown(policy)) {
        return resolve(this.#context.refreshTopology().then(() => this.read(reading, true)));
      }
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
        return readSteps(now, asked, this.#context.directory(), isBounded);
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
          resolve({ response, stream, owner: ownerOf(policy, this.#context.directory()) });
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
    const plan = (now: ZonePolicy): readonly Step[] => {
      const cluster = this.ownerOf(reading.path);
      const consistency = now.consistency === "eventual" ? "regional" : "strict";
      return [{ destination: { kind: "cluster", cluster }, consistency }];
    };
    const deadlineAtMs = this.deadlineAtMs(this.policyOf(reading.path), reading);
    return await this.#readUntil(plan, reading, deadlineAtMs);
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

  #writeAt(owner: string, write: Write, redirects: number): void {
    const { options, deadlineAtMs, resolve, reject } = write;
    const settle: Settle = (error, response, stream) => {
      this.#lines.answered(write);
      if (error === undefined && response !== undefined && stream !== undefined) {
        resolve({ response, stream, owner });
        return;
      }
      if (error?.code === "MOVED") {
        const hinted = this.#nextOwner(error);
        const next = hinted === owner ? undefined : hinted;
        if (write.onUnowned === undefined) this.#lines.hold(write, error, next);
        else if (next === undefined || redirects === 0) write.onUnowned(error);
        // Copy the request, because the original is owned by the stream that it was sent on.
        else this.#writeAt(next, { ...write, request: { ...write.request } }, redirects - 1);
      } else if (error?.code === "OVERLOADED" && this.#lines.canWait(write)) {
        if (write.onUnowned === undefined) this.#lines.hold(write, error, undefined);
        else write.onUnowned(error);
      } else {
        reject(reasonOf(multiError(error ?? unanswered(), response), options.signal));
      }
    };
    const { request } = write;
    this.#lines.sent(write);
    const isExact = options.deadlineMs !== undefined || this.#context.isDeadlineChosen;
    submitUntil(options.signal, this.#context.pipelines.session(owner), {
      request,
      isWrite: true,
      deadlineAtMs,
      extensionMs: isExact ? 0 : extensionMsMax,
      isFinal: true,
      origins: [],
      settle,
    });
  }

  /** Sends a held write, and reports whether it must be held again. */
  #attempt(
    write: Write,
    known: string | undefined,
    redirects: number,
    settle: (outcome: Attempted) => void,
  ): void {
    const end = (owner?: string): void => settle({ kind: "sent", owner });
    const attempted: Write = {
      ...write,
      resolve: (answer) => {
        write.resolve(answer);
        end(answer.owner);
      },
      reject: (error) => {
        write.reject(error);
        end();
      },
      onUnowned: (cause) => settle({ kind: "held", cause }),
    };
    try {
      const owner = known ?? this.ownerOf(write.path);
      this.#writeAt(owner, { ...attempted, request: { ...write.request } }, redirects);
    } catch (error) {
      attempted.reject(error as Error);
    }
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

  /** The error that the caller receives instead of MOVED. */
  #unowned(path: string, cause: MeridianError): MeridianError {
    const directory = this.#context.directory();
    const owner = ownerOf(directory.zones.policyOf(path), directory);
    const code = owner === GLOBAL ? "GLOBAL_UNAVAILABLE" : "REGION_UNAVAILABLE";
    const isMoving = cause.retryAfterMs > 0;
    const disagreed = `timed out waiting for the clusters to agree on the owner of ${path}`;
    const message = isMoving
      ? `${cause.description}; the write timed out waiting for the move to finish`
      : disagreed;
    return new MeridianError(code, message, { cause });
  }

  #nextOwner(error: MeridianError): string | undefined {
    void this.#context.refreshTopology();
    return this.#context.directory().has(error.hint) ? error.hint : undefined;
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
        throw reasonOf(this.#unowned(reading.path, outcome), reading.signal);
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
    const owner = ownerOf(policy, this.#context.directory());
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
    const cluster = this.#nextOwner(error);
    if (cluster === undefined) return undefined;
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
    submitUntil(reading.signal, pipeline, { request, isWrite: false, ...limits, origins, settle });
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

interface Write extends ZonedWrite {
  readonly request: DraftRequest;
  readonly options: OperationOptions;
  readonly resolve: (answer: Answer) => void;
  /** Called instead of queuing the write when no cluster accepts writes for the path. */
  readonly onUnowned: ((cause: MeridianError) => void) | undefined;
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
