import { MeridianError } from "@meridian/wire";
import type { Runtime } from "../runtime.ts";
import type { CircuitBreaker } from "./circuit-breaker.ts";
import type { Connector } from "./connector.ts";
import { DeadlineTimer } from "./deadline-timer.ts";
import type { Outbox } from "./outbox.ts";
import type { PendingRequest, Submission } from "./pending-request.ts";
import { overloaded } from "./request-error.ts";
import { heldMaxMs, type Throttle } from "./throttle.ts";

/**
 * How long a default deadline is extended after large requests last made progress. Nodes must still
 * forward those requests, possibly over other slow links.
 */
const movedMs = 15_000;

/** The parts of a pipeline that `Deadlines` depends on. */
interface DeadlineOptions {
  readonly name: string;
  readonly runtime: Runtime;
  readonly outbox: Outbox;
  readonly connector: Connector;
  readonly breaker: CircuitBreaker;
  readonly throttle: Throttle;
  /** Builds the error for a cluster that takes no requests. */
  readonly unavailable: (why: string, cause?: MeridianError) => MeridianError;
  readonly whyPaused: (path: string) => string | undefined;
  readonly giveUp: (pending: PendingRequest, error: MeridianError) => void;
  /** When a request last succeeded. */
  readonly workedAtMs: () => number;
  readonly submit: (submission: Submission) => void;
  /** Called when a read that has another destination has waited in vain for the token. */
  readonly onBehind: (read: PendingRequest, error: MeridianError) => void;
  /** Sends what has waited behind the overdue requests. */
  readonly pump: () => void;
}

/** Ends the overdue requests of a pipeline, each with an error that names the likely cause. */
export class Deadlines {
  /** The pipeline sets this timer for each new request. */
  readonly timer: DeadlineTimer;
  readonly #options: DeadlineOptions;
  #inquiredAtMs = -Infinity;

  constructor(options: DeadlineOptions) {
    this.#options = options;
    this.timer = new DeadlineTimer(options.runtime, () => this.#onDeadline());
  }

  #onDeadline(): void {
    const { runtime, outbox, giveUp, onBehind, pump } = this.#options;
    const nowMs = runtime.nowMs();
    const waiting: PendingRequest[] = [];
    let nextMs = Infinity;
    for (const pending of outbox.all()) {
      if (pending.isSettled) continue;
      if (pending.deadlineAtMs > nowMs || this.#extend(pending)) {
        nextMs = Math.min(nextMs, pending.deadlineAtMs);
        if (pending.awaited !== undefined) waiting.push(pending);
        continue;
      }
      const behind = this.#behind(pending);
      if (behind !== undefined && !pending.isFinal) onBehind(pending, behind);
      giveUp(pending, behind ?? this.#deadlineError(pending, nowMs));
    }
    nextMs = Math.min(nextMs, this.#inquire(waiting, nowMs));
    outbox.compact();
    if (nextMs !== Infinity) this.timer.setNoLaterThan(nextMs);
    pump();
  }

  /** Extends an elapsed default deadline while large requests are still making progress. */
  #extend(pending: PendingRequest): boolean {
    const { runtime, outbox, connector } = this.#options;
    const { extensionMs = 0 } = pending;
    const { stream } = connector;
    // The node reports progress while parts of a request arrive.
    const heardAtMs = stream?.isSending === true ? stream.heardAtMs : -Infinity;
    const endsAtMs = Math.max(heardAtMs, outbox.movedAtMs) + movedMs;
    const addedMs = Math.min(endsAtMs - pending.deadlineAtMs, extensionMs);
    if (addedMs <= 0) return false;
    pending.deadlineAtMs += addedMs;
    pending.extensionMs = extensionMs - addedMs;
    return pending.deadlineAtMs > runtime.nowMs();
  }

  /**
   * Finds out why reads wait, if they need the token and the node has served nothing for half their
   * time. A node that answers such a read without the token is behind, rather than slow or down.
   * Returns when the next read reaches half its time.
   */
  #inquire(reads: readonly PendingRequest[], nowMs: number): number {
    const knownAtMs = Math.max(this.#options.workedAtMs(), this.#inquiredAtMs);
    const open = reads.filter(({ sentAtMs }) => sentAtMs >= knownAtMs);
    const due = open.find((read) => halfwayMs(read) <= nowMs);
    if (due === undefined)
      return open.reduce((ms, read) => Math.min(ms, halfwayMs(read)), Infinity);
    this.#inquiredAtMs = nowMs;
    const request = { ...due.request, after: [], maxStalenessMs: 0 };
    const limits = { deadlineAtMs: due.deadlineAtMs, isFinal: false };
    // The outcome shows in `workedAtMs`.
    this.#options.submit({
      request,
      isWrite: false,
      ...limits,
      origins: [],
      settle: () => undefined,
    });
    return Infinity;
  }

  /**
   * The error for an overdue read whose node serves other reads, but has not reached the token. The
   * node says the same at the same deadline, so its answer comes too late.
   */
  #behind({ awaited, sentAtMs, refusal }: PendingRequest): MeridianError | undefined {
    const { connector, workedAtMs } = this.#options;
    const { stream } = connector;
    if (stream === undefined || workedAtMs() <= sentAtMs || refusal !== undefined) return undefined;
    const position = awaited?.find((each) => !stream.shown.covers(each));
    if (position === undefined) return undefined;
    const { cluster, index } = position;
    const what = `position ${index} of ${cluster}`;
    const message = `${stream.place.node} did not reach ${what} before the deadline`;
    return new MeridianError("STALE", message, { hint: cluster });
  }

  #deadlineError(pending: PendingRequest, nowMs: number): MeridianError {
    const { name, connector, breaker, throttle, unavailable } = this.#options;
    const { stream } = connector;
    // On a slow link, a request that is still in transit does not indicate a cluster failure.
    if (stream?.isSending !== true) breaker.failed(nowMs);
    const refusal = pending.refusal ?? throttle.hold;
    if (refusal?.code === "OVERLOADED") return refusal;
    if (refusal !== undefined) return unavailable("the node is not accepting requests", refusal);
    if (pending.id === 0 && throttle.isNarrow) return overloaded(name, heldMaxMs);
    // If nothing has arrived since the request was sent, the node is down rather than slow.
    const isThere = stream !== undefined && stream.heardAtMs >= pending.sentAtMs;
    return this.#unanswered(pending, isThere);
  }

  #unanswered({ ownedPath }: PendingRequest, isThere: boolean): MeridianError {
    const { name, unavailable, whyPaused } = this.#options;
    const why = ownedPath && whyPaused(ownedPath);
    const paused = why && `timed out while ${why}`;
    // A node without a leader responds, but accepts no session requests.
    if (!isThere)
      return unavailable(paused ?? "no node accepted the request in time; there may be no leader");
    return new MeridianError("DEADLINE", paused ?? `${name} did not respond before the deadline`);
  }
}

/** When a request that was sent has used up half of its time. */
function halfwayMs({ sentAtMs, deadlineAtMs }: PendingRequest): number {
  return (sentAtMs + deadlineAtMs) / 2;
}
