import {
  defaultConsistency,
  mayResend,
  originsOf,
  quorumOf,
  settlingMsMax,
  type Step,
  type Trail,
  withChildOrigins,
} from "@meridian/routing";
import { Delays } from "@meridian/transport";
import { invalidArgument, MeridianError } from "@meridian/wire";
import type { ZonePolicy } from "@meridian/zones";
import { stepMsMax } from "../connection/lag.ts";
import type { NodeStream } from "../connection/node-stream.ts";
import type { Settle } from "../connection/pending-request.ts";
import { consistencyNumber, stalenessBound } from "../operations/receipt.ts";
import type { DraftRequest } from "../operations/request.ts";
import type { Answer } from "../operations/result.ts";
import { pause } from "../runtime.ts";
import type { Failover } from "./failover.ts";
import { type Attempt, Hedging } from "./hedging.ts";
import { refuseMissedMove } from "./missed-move.ts";
import { allowanceOf, stepAfterMove } from "./moves.ts";
import { withTableOf } from "./newer-table.ts";
import { readQuorum } from "./quorum-query.ts";
import type { Outcome } from "./quorum-read.ts";
import { errorAt, passedOn, reasonOf, unanswered, unheld, unowned, worse } from "./route-errors.ts";
import type { Reading, RouterContext } from "./router-context.ts";
import { submitUntil } from "./submission.ts";
import type { Owners } from "./write-router.ts";

/** Maximum number of steps that a read repeats, because their session has expired. */
const repeatsMax = 3;
/**
 * Backoff while clusters disagree about the owner of a path, because a zone change takes time to
 * propagate.
 */
const disagreements = { minMs: 50, maxMs: 1_000, growth: 2 };

/** Lists the destinations of a read under the current policy of its path. */
type ReadPlan = (policy: ZonePolicy) => readonly Step[];

/** Runs the read plans of a `Router`: tries their steps, hedges, and follows redirects. */
export class ReadRunner {
  readonly #context: RouterContext;
  readonly #router: Owners;
  readonly #failover: Failover;
  readonly #hedging: Hedging;

  constructor(context: RouterContext, router: Owners, failover: Failover) {
    this.#context = context;
    this.#router = router;
    this.#failover = failover;
    this.#hedging = new Hedging(context.runtime);
  }

  /** Like `readUntil`, but resolves the caller's own promise. */
  start(
    plan: ReadPlan,
    policy: ZonePolicy,
    reading: Reading,
    deadlineAtMs: number,
    resolve: (answer: Answer | Promise<Answer>) => void,
  ): void {
    const steps = plan(policy);
    const [first] = steps;
    if (first === undefined || this.#isHedged(steps, policy, reading)) {
      resolve(this.readUntil(plan, reading, deadlineAtMs));
      return;
    }
    // Almost all reads finish at the first step. This path needs one promise instead of six.
    const limits = this.#limitsOf(steps.length, deadlineAtMs, policy);
    const { zonesVersion = 0 } = this.#context.directory();
    const settle: Settle = (error, response, stream) => {
      const got = { error, response, stream };
      const isCurrent =
        first.consistency === "strict" || (stream?.zonesVersion ?? 0) <= zonesVersion;
      if (isCurrent && isAnswer(got)) {
        const owner = this.#failover.clusterOf(policy);
        resolve({ response: got.response, stream: got.stream, owner });
      } else {
        const outcome = this.#outcomeOf(first, reading, limits, got);
        resolve(this.readUntil(plan, reading, deadlineAtMs, { policy, steps, outcome }));
      }
    };
    this.#submit(first, policy, reading, limits, settle);
  }

  /** Gives the clusters time to agree on an owner. Returns whether the read may go on. */
  async #disagree(
    pauseMs: number,
    deadlineAtMs: number,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    const { runtime } = this.#context;
    void this.#context.refreshTopology();
    const waitMs = Math.min(pauseMs, deadlineAtMs - runtime.nowMs());
    if (waitMs > 0) await pause(runtime, waitMs, signal).catch(() => undefined);
    return mayResend(allowanceOf({ deadlineAtMs, signal }, runtime));
  }

  /**
   * Executes a read plan, and replans whenever clusters disagree about the owner. `begun` holds the
   * outcome of a first step that has already run.
   */
  async readUntil(
    plan: ReadPlan,
    reading: Reading,
    deadlineAtMs: number,
    begun?: Begun,
  ): Promise<Answer> {
    let first = begun;
    let delays: Delays | undefined;
    for (;;) {
      const policy = first?.policy ?? this.#router.policyOf(reading.path);
      const outcome =
        first === undefined
          ? await this.#readHedged(plan(policy), policy, reading, deadlineAtMs)
          : await this.readAlong(first.steps, policy, reading, deadlineAtMs, 0, first.outcome);
      first = undefined;
      if (!(outcome instanceof MeridianError)) return outcome;
      // The default consistency is rejected only if the path now belongs to a different zone.
      const isOther = outcome.code === "UNSUPPORTED" && reading.consistency === undefined;
      if (outcome.code !== "MOVED" && !isOther) throw reasonOf(outcome, reading.signal);
      delays ??= new Delays(disagreements, this.#context.runtime);
      if (!(await this.#disagree(delays.nextMs(), deadlineAtMs, reading.signal))) {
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
      return await this.readAlong(steps, policy, reading, deadlineAtMs);
    }
    if (hedgeMs !== "auto" && !(hedgeMs >= 0)) {
      throw invalidArgument('hedgeMs must be a non-negative number or "auto"', hedgeMs);
    }
    const along = (some: readonly Step[], behind: number): Attempt<Answer> => {
      return (end) => {
        const both = signal === undefined ? end : AbortSignal.any([signal, end]);
        const own = { ...reading, signal: both };
        return this.readAlong(some, policy, own, deadlineAtMs, behind);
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
    if (policy.isProvisional) return false;
    return (reading.consistency ?? defaultConsistency(policy)) === "eventual";
  }

  /** Limits for the first step of a plan with `steps` steps. */
  #limitsOf(steps: number, deadlineAtMs: number, policy: ZonePolicy): StepLimits {
    if (steps === 1) return { deadlineAtMs, isFinal: true };
    const nowMs = this.#context.runtime.nowMs();
    const msMax = policy.isReadLocally === true ? settlingMsMax : stepMsMax;
    const share = Math.min(msMax, (deadlineAtMs - nowMs) / steps);
    return { deadlineAtMs: nowMs + share, isFinal: false };
  }

  /**
   * Runs the steps of a read plan. `behind` is the number of further steps that a parallel attempt
   * runs. `begun` may hold the outcome of the first step. If no step succeeds, resolves with the
   * failure to report.
   */
  async readAlong(
    steps: readonly Step[],
    policy: ZonePolicy,
    reading: Reading,
    deadlineAtMs: number,
    behind: number = 0,
    begun?: Begun["outcome"],
  ): Promise<Answer | MeridianError> {
    const { runtime } = this.#context;
    let first = begun;
    const owner = this.#failover.clusterOf(policy);
    let open = steps;
    let failure: MeridianError | undefined;
    let trail: Trail | undefined;
    let repeats = 0;
    const call = { deadlineAtMs, signal: reading.signal };
    for (let step = open[0]; step !== undefined; step = open[0]) {
      open = open.slice(1);
      const limits = this.#limitsOf(1 + open.length + behind, deadlineAtMs, policy);
      const outcome = await (first ?? this.#ask(step, policy, reading, limits));
      first = undefined;
      if (this.#isTooWeak(step, policy, reading, outcome))
        return new MeridianError("MOVED", `the zone of ${reading.path} has changed`);
      if (isAnswer(outcome)) return { response: outcome.response, stream: outcome.stream, owner };
      const error = errorAt(step, outcome.error ?? unanswered());
      failure = worse(failure, error);
      if (!passedOn.has(error.code) || !mayResend(allowanceOf(call, runtime))) break;
      if (error.code === "SESSION_EXPIRED" && repeats < repeatsMax) {
        repeats += 1;
        open = [step, ...open];
      }
      if (!isMove(error, step)) continue;
      const next = stepAfterMove(error, { cluster: clusterOf(step), trail }, call, this.#context);
      // The other steps may serve the read. `readUntil` waits only after the last.
      if (next.kind !== "go") continue;
      trail = next.trail;
      open = [{ ...step, destination: { kind: "cluster", cluster: next.cluster } }, ...open];
    }
    return failure ?? unheld(reading.path);
  }

  /** Whether a read has got its level from a zone table that has since been replaced. */
  #isTooWeak(step: Step, policy: ZonePolicy, reading: Reading, { error }: Outcome): boolean {
    const { path, consistency, isOfOwner } = reading;
    if (step.consistency === "strict" || consistency !== undefined || isOfOwner === true)
      return false;
    const now = this.#context.directory().zones.policyOf(path);
    return showsData(error) && defaultConsistency(now) !== defaultConsistency(policy);
  }

  /** A step's outcome, once the client has the node's zone table. An owner needs no such check. */
  #outcomeOf(
    step: Step,
    { signal }: Reading,
    { deadlineAtMs }: StepLimits,
    outcome: Outcome & { readonly stream: NodeStream | undefined },
  ): Begun["outcome"] {
    const { stream, error } = outcome;
    if (stream === undefined || step.consistency === "strict" || !showsData(error)) return outcome;
    if (stream.zonesVersion <= (this.#context.directory().zonesVersion ?? 0)) return outcome;
    return withTableOf(stream, outcome, { deadlineAtMs, signal }, this.#context);
  }

  /** Sends a request to one destination. Never rejects. */
  #ask(step: Step, policy: ZonePolicy, reading: Reading, limits: StepLimits): Promise<Outcome> {
    return new Promise((resolve) => {
      const settle: Settle = (error, response, stream) => {
        resolve(this.#outcomeOf(step, reading, limits, { error, response, stream }));
      };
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
    if (step.acceptsMirror === true) request.acceptsMirror = true;
    const owners = reading.origins ?? originsOf(policy, this.#context.directory());
    // The read must also include what the client wrote at the previous home.
    const { movedFrom } = policy;
    const origins = movedFrom === undefined ? owners : [...owners, movedFrom];
    const isOfOwner = step.consistency === "strict" || reading.isOfOwner === true;
    const ownedPath = isOfOwner ? reading.path : undefined;
    const submission = { request, isWrite: false, ...limits, origins, ownedPath, settle };
    if (policy.isProvisional) submission.origins = [...origins, this.#context.directory().region];
    if (request.children !== undefined && reading.origins === undefined) {
      const directory = this.#context.directory();
      submission.origins = withChildOrigins(submission.origins, reading.path, directory);
    }
    if (movedFrom !== undefined && !isOfOwner) {
      submission.settle = this.#unlessOutdated(policy, origins, settle);
    }
    const here = clusterOf(step);
    if (!isOfOwner && reading.origins === undefined && this.#context.token.hasOther(here)) {
      const homes = submission.origins.filter((it) => it !== movedFrom);
      submission.settle = this.#unlessRezoned(homes, submission.settle, (all) => {
        this.#submit(step, policy, { ...reading, origins: all }, limits, settle);
      });
    }
    submitUntil(reading.signal, pipeline, submission);
  }

  /**
   * Checks the answer of a node with another zone table, which may give the path other `homes`. A
   * node with a newer table is asked again with the whole token. One with an older table must have
   * answered from its mirror of each home that the client has seen.
   */
  #unlessRezoned(
    homes: readonly string[],
    settle: Settle,
    repeat: (origins: readonly string[]) => void,
  ): Settle {
    const { token } = this.#context;
    const { zonesVersion = 0 } = this.#context.directory();
    return (error, response, stream) => {
      if (stream === undefined || stream.zonesVersion === zonesVersion || !showsData(error))
        return settle(error, response, stream);
      if (stream.zonesVersion > zonesVersion) {
        const all = token.list().map(({ cluster }) => cluster);
        const isCovered = token.missing(all, stream.shown).length === 0;
        return isCovered ? settle(error, response, stream) : repeat(all);
      }
      const sources = [stream.welcome, ...(response?.positions ?? [])].map((it) => it?.cluster);
      const ignored = token.of(homes).find(({ cluster }) => !sources.includes(cluster));
      if (ignored === undefined) return settle(error, response, stream);
      const message = `the mirror of ${ignored.cluster} has an outdated zone table`;
      settle(new MeridianError("STALE", message, { hint: ignored.cluster }), undefined, undefined);
    };
  }

  /** Discards the answer of a mirror that may have missed the move of a zone. */
  #unlessOutdated(policy: ZonePolicy, origins: readonly string[], settle: Settle): Settle {
    const { zonesVersion = 0 } = this.#context.directory();
    const known = { policy, zonesVersion, seen: this.#context.token.of(origins) };
    return (error, response, stream) => {
      const refusal = stream && showsData(error) ? refuseMissedMove(stream, known) : undefined;
      if (refusal === undefined) settle(error, response, stream);
      else settle(refusal, undefined, undefined);
    };
  }

  /** Reads from a majority of the regions that hold the path. */
  async readQuorum(policy: ZonePolicy, reading: Reading, deadlineAtMs: number): Promise<Answer> {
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
  /** The policy from which the steps were made. The client may have a newer one by now. */
  readonly policy: ZonePolicy;
  readonly steps: readonly Step[];
  readonly outcome: Outcome | Promise<Outcome>;
}

/** The cluster that a step asks, or "" for the edges or any other region. */
function clusterOf({ destination }: Step): string {
  return destination.kind === "cluster" ? destination.cluster : "";
}

/** Whether a refusal reports a move. A region also says MOVED to leave a read to the owner. */
function isMove({ code }: MeridianError, { acceptsMirror }: Step): boolean {
  return code === "MOVED" && acceptsMirror !== true;
}

function isAnswer(outcome: Outcome): outcome is Outcome & Omit<Answer, "owner"> {
  const { error, response, stream } = outcome;
  return error === undefined && response !== undefined && stream !== undefined;
}

function showsData(error: MeridianError | undefined): boolean {
  return error === undefined || error.code === "NO_NODE";
}
