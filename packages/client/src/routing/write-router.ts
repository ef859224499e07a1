import { mayResend, type Trail } from "@meridian/routing";
import { MeridianError, ValueLayout } from "@meridian/wire";
import { mayHold, type ZonePolicy } from "@meridian/zones";
import type { Marks } from "../causality/marks.ts";
import type { Settle } from "../connection/pending-request.ts";
import { type DraftRequest, namesCreation, requestBytes } from "../operations/request.ts";
import { type Answer, multiError } from "../operations/result.ts";
import type { EventualWrite, Failover } from "./failover.ts";
import type { Attempted } from "./held-writes.ts";
import type { AskedAtHome } from "./home-call.ts";
import { allowanceOf, stepAfterMove } from "./moves.ts";
import { ProvisionalQueue } from "./provisional-queue.ts";
import type { EitherWrite } from "./provisional-write.ts";
import { isUnavailable, reasonOf, unanswered, unowned } from "./route-errors.ts";
import type { RouterContext } from "./router-context.ts";
import { submitUntil } from "./submission.ts";
import type { UncoveredWrites } from "./unsettled-writes.ts";
import { type ZonedWrite, ZoneQueues } from "./zone-queues.ts";

/** A write as its caller has asked for it. */
interface AskedWrite extends Pick<EventualWrite, "path" | "options" | "deadlineAtMs"> {
  readonly request: DraftRequest;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: Error) => void;
  /** Set if the caller's region may take the write too. */
  readonly either?: EitherWrite;
}

interface Write extends AskedWrite, ZonedWrite, Pick<EventualWrite, "basis"> {
  /** Called instead of queuing the write when no cluster accepts writes for the path. */
  readonly onUnowned: ((cause: MeridianError) => void) | undefined;
}

/** See `Router`. */
export interface Owners {
  policyOf(path: string): ZonePolicy;
  ownerOf(path: string): string;
}

const layoutNumbers = { whole: ValueLayout.WHOLE, spread: ValueLayout.SPREAD };

/** Maximum extension of a write's default deadline while large requests are being transferred. */
const extensionMsMax = 60_000;

/** The records of a client's provisional writes: by path for its caches, by home for its token. */
interface ProvisionalRecords {
  readonly unsettled: UncoveredWrites;
  readonly marked: { readonly own: Marks; coverOwn(home: string, path: string): Promise<void> };
}

/** Sends each write to the cluster that takes it. The writes to one zone stay in order. */
export class WriteRouter {
  readonly #context: RouterContext;
  readonly #router: Owners;
  readonly #records: ProvisionalRecords;
  readonly #failover: Failover;
  readonly #queues: ZoneQueues<Write>;
  /** By home. */
  readonly #provisional = new Map<string, ProvisionalQueue>();
  /** Number of writes so far. */
  #writes = 0;

  constructor(
    context: RouterContext,
    router: Owners,
    failover: Failover,
    records: ProvisionalRecords,
  ) {
    this.#records = records;
    this.#context = context;
    this.#router = router;
    this.#failover = failover;
    const { runtime, limits } = context;
    this.#queues = new ZoneQueues<Write>({
      runtime,
      limits,
      prefixOf: (path) => this.#zoneOf(path).prefix,
      refreshTopology: () => void context.refreshTopology(),
      attempt: (write, owner, isAlone, settle) => this.#attempt(write, owner, isAlone, settle),
    });
  }

  /** Sends a write, or queues it behind the earlier ones of its zone. */
  send(policy: ZonePolicy, owner: string, asked: AskedWrite): void {
    const { layout } = asked.options;
    if (layout !== undefined) asked.request.layout = layoutNumbers[layout];
    if (policy.isProvisional && this.#isOffered(policy, asked))
      return this.#sendToEither(policy, owner, asked);
    if (!this.isBusy(owner)) return this.#sendHome(policy, owner, asked);
    const { deadlineAtMs, options, reject } = asked;
    const send = (): void => this.#sendHome(policy, owner, asked);
    this.follow(owner, { deadlineAtMs, signal: options.signal, send, reject });
  }

  /** See `ProvisionalQueue.isBusy`. */
  isBusy(owner: string): boolean {
    return this.#provisional.get(owner)?.isBusy === true;
  }

  /** Puts a call behind the provisional writes to a home that `isBusy`. */
  follow(owner: string, asked: Omit<AskedAtHome, "refusal">): void {
    const refusal = (): MeridianError => {
      const directory = this.#context.directory();
      const message =
        `this client's provisional writes have not reached ${owner} yet: try again later, ` +
        `or call forget("${directory.region}") to go on without them`;
      return new MeridianError(directory.outageOf(owner), message);
    };
    this.#provisional.get(owner)?.follow({ ...asked, refusal });
  }

  #sendHome(policy: ZonePolicy, owner: string, asked: AskedWrite): void {
    const isEventual = policy.consistency === "eventual";
    const cluster = isEventual ? this.#failover.clusterOf(policy, asked.request) : owner;
    const write = this.#newWrite(policy, asked);
    if (this.#queues.take(write, policy.prefix, cluster)) return;
    if (!isEventual || this.#failover.isReady(policy, write, cluster)) {
      this.#writeAt(cluster, policy, write, true);
    } else this.#queues.hold(write, notReady(cluster), cluster);
  }

  /** See `ProvisionalQueue.isStandingIn`. */
  isStandingIn(owner: string): boolean {
    return this.#provisional.get(owner)?.isStandingIn === true;
  }

  /** Stops the timers. The pipelines must be closed, so that held calls fail. */
  close(): void {
    for (const queue of this.#provisional.values()) queue.close();
    this.retry();
  }

  /** Retries the writes that are waiting for an owner. */
  retry(): void {
    this.#queues.retry();
  }

  /** Unlike `Router.policyOf`, does not throw if the zone was closed after the write began. */
  #zoneOf(path: string): ZonePolicy {
    return this.#context.directory().zones.policyOf(path);
  }

  #isOffered(policy: ZonePolicy, { options, request }: AskedWrite): boolean {
    if (policy.consistency !== "strict" || options.atHomeOnly === true) return false;
    // Only the home knows who has a path now.
    if (namesCreation(request)) return false;
    return mayHold(policy, this.#context.directory().region);
  }

  #sendToEither(policy: ZonePolicy, owner: string, asked: AskedWrite): void {
    const sendHome = (either: EitherWrite, signal: AbortSignal): Promise<Answer> => {
      return new Promise((resolve, reject) => {
        const request = { ...asked.request };
        const options = { ...asked.options, signal };
        this.#sendHome(policy, owner, { ...asked, request, options, resolve, reject, either });
      });
    };
    const resolve = (answer: Answer): void => {
      const { receiptId, index } = answer.response;
      if (receiptId !== "") {
        this.#noteProvisional(asked, receiptId);
        this.#records.marked.own.notePending({ region: answer.owner, home: owner, index });
      }
      asked.resolve(answer);
    };
    const { path } = asked;
    const onSettled = (): void => void this.#records.marked.coverOwn(owner, path);
    const queue = this.#provisional.getOrInsertComputed(
      owner,
      () => new ProvisionalQueue(this.#context, onSettled),
    );
    queue.add({ ...asked, origins: asked.options.origins ?? [owner], resolve, sendHome });
  }

  #noteProvisional({ request }: AskedWrite, id: string): void {
    for (const part of request.multi?.operations ?? [request]) {
      const { path } = part.create ?? part.set ?? part.delete ?? {};
      if (path !== undefined)
        this.#records.unsettled.note({ zone: this.#zoneOf(path).prefix, path, id });
    }
  }

  #newWrite(policy: ZonePolicy, asked: AskedWrite): Write {
    const { path, request, options, reject } = asked;
    const bytes = requestBytes(request);
    const { signal } = options;
    this.#writes += 1;
    const giveUp = (cause: MeridianError): void => {
      const isMoved = cause.code === "MOVED";
      reject(reasonOf(isMoved ? unowned(this.#context.directory(), path, cause) : cause, signal));
    };
    const isEventual = policy.consistency === "eventual";
    const basis = isEventual ? this.#failover.basisOf(policy, request) : undefined;
    return { ...asked, order: this.#writes, bytes, signal, giveUp, basis, onUnowned: undefined };
  }

  /** Unless `isAlone`, later writes follow this one at once, and would overtake a redirect. */
  #writeAt(owner: string, policy: ZonePolicy, write: Write, isAlone: boolean, trail?: Trail): void {
    const { path, request, options, deadlineAtMs, either } = write;
    if (either?.isOnOffer === true) return this.#holdBack(write);
    if (either !== undefined) request.identity = either.leavesFor(owner);
    const settle: Settle = (error, response, stream) => {
      this.#queues.answered(write);
      if (error === undefined && response !== undefined && stream !== undefined) {
        write.resolve({ response, stream, owner });
      } else if (error?.code === "MOVED") this.#redirect(owner, write, error, isAlone, trail);
      else this.#fail(owner, write, multiError(error ?? unanswered(), response));
    };
    const isEventual = policy.consistency === "eventual";
    if (isEventual) this.#failover.watch(policy, owner);
    this.#queues.sent(write);
    const isExact = options.deadlineMs !== undefined || this.#context.isDeadlineChosen;
    submitUntil(options.signal, this.#context.pipelines.session(owner), {
      request,
      isWrite: true,
      deadlineAtMs,
      extensionMs: isExact ? 0 : extensionMsMax,
      isFinal: true,
      origins: [],
      ownedPath: path,
      isForHold: options.isForHold,
      settle,
    });
  }

  /** Holds a write that is on offer. Its region would not know to ask a further cluster. */
  #holdBack(write: Write): void {
    const cause = new MeridianError("MOVED", `${write.path} has moved`);
    if (write.onUnowned === undefined) this.#queues.hold(write, cause, undefined);
    else write.onUnowned(cause);
  }

  /** Follows a move. A write that must wait or fail is left to its zone's queue. */
  #redirect(
    cluster: string,
    write: Write,
    error: MeridianError,
    isAlone: boolean,
    trail: Trail | undefined,
  ): void {
    const step = stepAfterMove(error, { cluster, trail }, write, this.#context);
    if (write.onUnowned === undefined) {
      this.#queues.hold(write, error, step.kind === "go" ? step.cluster : undefined);
    } else if (step.kind === "go" && isAlone) {
      // Copy the request, because the original is owned by the stream that it was sent on.
      const again = { ...write, request: { ...write.request } };
      this.#writeAt(step.cluster, this.#zoneOf(write.path), again, isAlone, step.trail);
    } else write.onUnowned(error);
  }

  /** Queues a failed write if it had no effect and may succeed soon. Otherwise rejects it. */
  #fail(owner: string, write: Write, error: MeridianError): void {
    const { signal } = write;
    const policy = this.#zoneOf(write.path);
    const isEventual = policy.consistency === "eventual";
    const isLost = isUnavailable(error) || ["UNKNOWN", "SESSION_EXPIRED"].includes(error.code);
    const hasSpare = isEventual && isLost && this.#failover.doubt(policy, owner, write.request);
    const isOpen = mayResend(allowanceOf(write, this.#context.runtime));
    const canWait =
      error.code === "OVERLOADED"
        ? this.#queues.canWait(write)
        : hasSpare && isOpen && isUnavailable(error);
    if (canWait && write.onUnowned !== undefined) write.onUnowned(error);
    else if (canWait) this.#queues.hold(write, error, undefined);
    else if (isEventual && this.#context.health.hasLost) {
      void this.#failover
        .explain(policy, write, owner, error)
        .then((told) => write.reject(reasonOf(told, signal)));
    } else write.reject(reasonOf(error, signal));
  }

  /** Sends a held write, and reports whether it must be held again. */
  #attempt(
    held: Write,
    known: string | undefined,
    isAlone: boolean,
    settle: (outcome: Attempted) => void,
  ): void {
    const hold = (cause: MeridianError): void => settle({ kind: "held", cause });
    const write: Write = {
      ...held,
      request: { ...held.request },
      resolve: (answer) => {
        held.resolve(answer);
        settle({ kind: "sent", owner: answer.owner });
      },
      reject: (error) => {
        held.reject(error);
        settle({ kind: "sent", owner: undefined });
      },
      onUnowned: hold,
    };
    const policy = this.#zoneOf(write.path);
    const send = (to: string): void => this.#writeAt(to, policy, write, isAlone);
    try {
      if (policy.consistency !== "eventual") return send(known ?? this.#router.ownerOf(write.path));
      const cluster = this.#failover.clusterOf(this.#router.policyOf(write.path), write.request);
      if (this.#failover.isReady(policy, write, cluster)) return send(cluster);
      const again = (): void => {
        hold(notReady(cluster));
        this.retry();
      };
      if (!isAlone) return again();
      const prepared = (isReady: boolean): void => {
        if (isReady && mayResend(allowanceOf(write, this.#context.runtime))) send(cluster);
        else again();
      };
      this.#failover.prepare(policy, write, cluster).then(prepared, write.reject);
    } catch (error) {
      write.reject(error as Error);
    }
  }
}

function notReady(cluster: string): MeridianError {
  const message = `timed out waiting for ${cluster} to catch up with this client`;
  return new MeridianError("REGION_UNAVAILABLE", message);
}
