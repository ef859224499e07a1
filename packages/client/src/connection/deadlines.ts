import { MeridianError } from "@meridian/wire";
import type { Runtime } from "../runtime.ts";
import type { CircuitBreaker } from "./circuit-breaker.ts";
import type { Connector } from "./connector.ts";
import { DeadlineTimer } from "./deadline-timer.ts";
import type { Outbox } from "./outbox.ts";
import type { PendingRequest } from "./pending-request.ts";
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
  /** Sends the requests that waited behind the overdue ones. */
  readonly pump: () => void;
}

/** Ends the overdue requests of a pipeline, each with an error that names the likely cause. */
export class Deadlines {
  /** The pipeline sets this timer for each new request. */
  readonly timer: DeadlineTimer;
  readonly #options: DeadlineOptions;

  constructor(options: DeadlineOptions) {
    this.#options = options;
    this.timer = new DeadlineTimer(options.runtime, () => this.#onDeadline());
  }

  #onDeadline(): void {
    const { runtime, outbox, giveUp, pump } = this.#options;
    const nowMs = runtime.nowMs();
    let nextMs = Infinity;
    for (const pending of outbox.all()) {
      if (pending.isSettled) continue;
      if (pending.deadlineAtMs > nowMs || this.#extend(pending)) {
        nextMs = Math.min(nextMs, pending.deadlineAtMs);
      } else giveUp(pending, this.#deadlineError(pending, nowMs));
    }
    outbox.compact();
    if (nextMs !== Infinity) this.timer.setNoLaterThan(nextMs);
    if (outbox.hasWaiting) pump();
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
