import { type Clock, sleep } from "@meridian/serving";
import {
  admitAll,
  type AnswerMemory,
  answerCall,
  type Caller,
  type CoordinationHandlers,
  type Flow,
} from "@meridian/transport";
import {
  CallOptions,
  Consistency,
  type Encodable,
  ExecuteResponse,
  hasCode,
  type ICallOptions,
  type IExecuteResponse,
  type IPosition,
  type IRequest,
  type IResponse,
  MeridianError,
  Request,
  Watch,
  WatchKind,
} from "@meridian/wire";
import { silentHint } from "../router/forwarder.ts";
import { afterRefusal, refusalToken } from "../router/refusal-token.ts";

/** The answer to one step, and the state of the answering cluster that it reflects. */
export interface Answer {
  readonly response: IResponse;
  readonly position: IPosition;
}

/** Deadline of one step of a call that may wait for long. */
const stepMs = 10_000;
/** How long steps may keep failing before the caller is sent to another node. */
const patienceMs = 5_000;
const pauseMs = 200;
/** The cost of a listing's turn. It limits how many of a queue's waiters read it at once. */
const listingBytes = 32 * 1024;
const noOptions = CallOptions.decode(new Uint8Array(0));

/**
 * One call of the Recipes service, as a series of routed operations. Each has the rights of the
 * caller and counts against its limits.
 */
export class RecipeCall {
  /** Covers the caller's token and every step so far. */
  token: string;
  readonly caller: Caller;
  readonly flow: Flow;
  readonly #handlers: CoordinationHandlers;
  readonly #options: ICallOptions;
  readonly #clock: Clock;

  constructor(handlers: CoordinationHandlers, clock: Clock, caller: Caller, given?: ICallOptions) {
    this.#handlers = handlers;
    this.#clock = clock;
    this.caller = caller;
    const { address, identities = [] } = caller;
    this.flow = (handlers.admission ?? admitAll).flow({ address, identities });
    this.#options = given ?? noOptions;
    this.token = this.#options.token;
  }

  /** Executes an operation with the caller's own options and deadline. */
  execute(operation: Encodable<IRequest>): Promise<Answer> {
    return this.#answer(operation, this.#options, this.caller);
  }

  /** Executes an operation at its owner. It ends with the call. */
  read(operation: Encodable<IRequest>, session = ""): Promise<Answer> {
    const deadlineMs = Math.min(stepMs, this.caller.deadlineMs ?? stepMs);
    const options = { ...this.#strict, session };
    return this.#answer(
      operation,
      options,
      withBounds(this.caller, this.caller.signal, deadlineMs),
    );
  }

  /** Reads a state that reflects the steps so far, without asking a quorum. */
  peek(operation: Encodable<IRequest>): Promise<Answer> {
    const deadlineMs = Math.min(stepMs, this.caller.deadlineMs ?? stepMs);
    const options = { ...this.#strict, consistency: Consistency.REGIONAL };
    return this.#answer(
      operation,
      options,
      withBounds(this.caller, this.caller.signal, deadlineMs),
    );
  }

  /**
   * Like `read`, but an attempt that is under way outlives the call, so that what it has done can
   * be undone.
   */
  write(operation: Encodable<IRequest>, session: string, requestId = ""): Promise<Answer> {
    const { signal } = this.caller;
    const caller = {
      ...withBounds(this.caller, new AbortController().signal, stepMs),
      get isGone() {
        return signal.aborted;
      },
    };
    return this.#answer(operation, { ...this.#strict, session, requestId }, caller);
  }

  /** Returns the error that ends the call, with the causal token of what its steps have seen. */
  failure(error: unknown): unknown {
    if (!(error instanceof MeridianError)) return error;
    const token = refusalToken(this.#options.token, afterRefusal(this.token, error));
    return token === "" ? error : MeridianError.fromWire(error.toWire(), token);
  }

  /** The same caller's call that goes on after the caller has left. */
  aftermath(): RecipeCall {
    const caller = withBounds(this.caller, new AbortController().signal, undefined);
    return new RecipeCall(this.#handlers, this.#clock, caller, this.#options);
  }

  /**
   * Repeats a step until it has a result. A failure that may pass is retried for a few seconds.
   * @throws {MeridianError} the step's error; DEADLINE when the caller has left.
   */
  async repeat<T>(step: () => Promise<T | undefined>): Promise<T> {
    let failingSinceMs: number | undefined;
    for (;;) {
      this.caller.signal.throwIfAborted();
      try {
        // oxlint-disable-next-line no-await-in-loop -- each step acts on the outcome of the last
        const result = await step();
        if (result !== undefined) return result;
        failingSinceMs = undefined;
      } catch (error) {
        failingSinceMs ??= this.#clock.nowMs();
        if (!mayPass(error) || this.#clock.nowMs() - failingSinceMs >= patienceMs) throw error;
        // oxlint-disable-next-line no-await-in-loop -- as above
        await sleep(this.#clock, Math.max(pauseMs, error.retryAfterMs));
      }
    }
  }

  /** Resolves when one of the nodes, or its set of children, may have changed since a position. */
  async changed(paths: readonly string[], since: IPosition): Promise<undefined> {
    const { signal } = this.caller;
    signal.throwIfAborted();
    const ends: (() => void)[] = [];
    const failure = await new Promise<Error | undefined>((resolve) => {
      const wake = (): void => resolve(undefined);
      signal.addEventListener("abort", wake);
      ends.push(() => signal.removeEventListener("abort", wake));
      for (const path of paths) ends.push(this.#watch(path, since, resolve));
    }).finally(() => ends.forEach((end) => end()));
    if (failure === undefined) return;
    if (!mayPass(failure) && !hasCode(failure, "COMPACTED", "FORKED", "MOVED")) throw failure;
    await sleep(this.#clock, Math.max(pauseMs, failure.retryAfterMs));
  }

  /** Opens a watch that calls `wake` on an event, or with why it has ended. Returns its end. */
  #watch(path: string, since: IPosition, wake: (failure: Error | undefined) => void): () => void {
    const watch = Watch.decode(Watch.encode({ path, kind: WatchKind.PERSISTENT, from: [since] }));
    const handler = this.#handlers.watch(
      watch,
      {
        bufferedBytes: 0,
        send({ events: { events = [], error } = {} }) {
          if (error !== undefined) wake(MeridianError.fromWire(error));
          else if (events.length > 0) wake(undefined);
        },
        close: (error) => wake(error ?? new MeridianError("NOT_LEADER", "the watch has ended")),
      },
      this.caller,
      this.#strict,
    );
    return () => handler.onClose(undefined);
  }

  get #strict(): ICallOptions {
    return { ...noOptions, region: this.#options.region, consistency: Consistency.STRICT };
  }

  async #answer(
    operation: Encodable<IRequest>,
    options: ICallOptions,
    caller: Caller,
  ): Promise<Answer> {
    const request = Request.decode(Request.encode(operation));
    const own = { ...options, token: this.token };
    let answer: IExecuteResponse;
    try {
      answer =
        request.children === undefined
          ? decoded(await answerCall(this.#handlers, request, own, caller))
          : await this.#list(request, own, caller);
    } catch (error) {
      // A refused step may decide the call's answer, as NO_NODE makes a counter 0.
      this.token = afterRefusal(this.token, error);
      throw error;
    }
    const { response, servedBy, token } = answer;
    if (response === undefined) throw new MeridianError("UNKNOWN", "the answer has no response");
    this.token = token;
    const { cluster = "", incarnation = 0 } = servedBy ?? {};
    return { response, position: { cluster, incarnation, index: response.index } };
  }

  /** Lists children in the caller's turns, with memory for the list until it is decoded. */
  async #list(request: IRequest, options: ICallOptions, caller: Caller): Promise<IExecuteResponse> {
    const { signal, deadlineMs } = caller;
    const inTurn = <T>(cost: number, work: () => T | Promise<T>): Promise<T> => {
      return new Promise((resolve) => {
        // The executor turns a throw into a rejection.
        const run = (): Promise<T> =>
          new Promise((done) => (signal.throwIfAborted(), done(work())));
        this.flow.run(cost, () => resolve(run()));
      });
    };
    const memory: AnswerMemory = this.flow.answer(() => undefined);
    const release = (): void => memory.release();
    const { needsOwner = false } = caller;
    const reader = { ...withBounds(caller, signal, deadlineMs), needsOwner, memory: () => memory };
    signal.addEventListener("abort", release);
    try {
      const ask = () => answerCall(this.#handlers, request, options, reader);
      const given = await inTurn(listingBytes, ask);
      return memory.bytes() === 0 ? decoded(given) : await inTurn(0, () => decoded(given));
    } finally {
      signal.removeEventListener("abort", release);
      release();
    }
  }
}

function decoded(answer: Encodable<IExecuteResponse>): IExecuteResponse {
  return ExecuteResponse.decode(ExecuteResponse.encode(answer));
}

/** The router has already followed a MOVED as far as it leads, and waited for a silent cluster. */
function mayPass(error: unknown): error is MeridianError {
  if (!(error instanceof MeridianError) || error.code === "MOVED") return false;
  if (error.hint === silentHint) return false;
  return error.retryable || error.code === "UNKNOWN" || error.code === "DEADLINE";
}

/** A caller's fields are getters on its call, which a spread would not copy. */
function withBounds(caller: Caller, signal: AbortSignal, deadlineMs: number | undefined): Caller {
  const { address, identity, identities = [], isEncrypted = false, traceparent = "" } = caller;
  return {
    address,
    identity,
    identities,
    isEncrypted,
    traceparent,
    signal,
    deadlineMs,
    needsOwner: true,
    isPassedOn: caller.isPassedOn === true,
  };
}
