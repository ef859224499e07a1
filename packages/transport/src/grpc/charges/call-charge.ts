import { constants, type ServerHttp2Stream } from "node:http2";
import { MeridianError } from "@meridian/wire";
import type { MethodRule } from "../../calls/method-rules.ts";
import type { Flow } from "../../flow.ts";
import type { Holding } from "../../ledger/resources.ts";
import { refuseStream } from "../admission/refuse-stream.ts";
import { dismissCall, resetCall, type ServerCallInternals, serverInternals } from "../internals.ts";
import { statusOf } from "../status.ts";

/** The size of a call includes a request and an answer of this size. */
const includedBytes = 1_024;
/** An answer that shares the tree's values counts after this time, as the tree may drop them. */
const sharedMs = 5_000;

const charges = new WeakMap<ServerHttp2Stream, CallCharge>();

/** The charge of a call that grpc-js has passed to a handler. A node's calls have none. */
export function chargeOf(call: object): CallCharge | undefined {
  return charges.get(serverInternals(call).stream);
}

/** The refusal for a holding that the ledger has denied or revoked. */
export function overloadOf(holding: Holding): MeridianError {
  return new MeridianError("OVERLOADED", holding.refusal(), { retryAfterMs: 250 });
}

/**
 * What one call of a client holds in the ledger. The charge lasts until the stream has closed and
 * the call's work has ended, so that resetting streams frees no room that is still in use.
 */
export class CallCharge {
  readonly flow: Flow;
  readonly holding: Holding;
  /** Set once grpc-js has the call. */
  call: ServerCallInternals | undefined;
  /** Called when a call that its connection has paid for ends. */
  onEnd: (() => void) | undefined;
  readonly #stream: ServerHttp2Stream;
  readonly #rule: MethodRule;
  #output: Holding | undefined;
  #requestBytes = includedBytes;
  /** The open stream, and each piece of queued or running work. */
  #users = 1;
  #hasBegun = false;
  #isRevoked = false;

  constructor(stream: ServerHttp2Stream, rule: MethodRule, flow: Flow) {
    this.flow = flow;
    this.holding = flow.hold(rule.charge.resource, () => this.#revoke(this.holding));
    this.#stream = stream;
    this.#rule = rule;
    charges.set(stream, this);
    stream.once("close", () => this.leave());
  }

  /** Whether no answer can reach the client. */
  get isOver(): boolean {
    return this.#isRevoked || this.#stream.destroyed || this.#stream.closed;
  }

  /** Runs work in the caller's turn. The charge lasts until the matching `leave`. */
  enter(cost: number, work: () => void): boolean {
    this.#users += 1;
    return this.flow.run(cost, work, this.#rule.charge.priority);
  }

  leave(): void {
    this.#users -= 1;
    if (this.#users > 0) return;
    this.holding.release();
    this.#output?.release();
    this.onEnd?.();
  }

  /**
   * Charges the call's single request.
   * @throws {MeridianError} OVERLOADED if it does not fit.
   */
  receive(bytes: number): void {
    if (bytes <= this.#requestBytes) return;
    if (!this.holding.take(bytes - this.#requestBytes, 0)) throw overloadOf(this.holding);
    this.#requestBytes = bytes;
  }

  /** Charges a request, and handles it in the caller's turn unless the caller has left by then. */
  async handle<T>(bytes: number, handler: () => Promise<T>): Promise<T> {
    this.receive(bytes);
    try {
      return await new Promise<T>((resolve, reject) => {
        this.enter(this.#rule.charge.cost + bytes, () => {
          this.#hasBegun = !this.isOver && this.call?.cancelled !== true;
          if (this.#hasBegun) handler().then(resolve, reject);
          else reject(new MeridianError("DEADLINE", "the caller has left"));
        });
      });
    } finally {
      this.leave();
    }
  }

  /** Charges what the client has not read. */
  setOutput(bytes: number): void {
    if (this.#users === 0 || (this.#output === undefined && bytes <= includedBytes)) return;
    const output: Holding = (this.#output ??= this.flow.hold("output", () => this.#revoke(output)));
    output.set(bytes);
  }

  /** Like `setOutput`, for an answer that refers to values of the tree. */
  setSharedOutput(bytes: number): void {
    if (this.#stream.destroyed) return;
    const timer = setTimeout(() => this.setOutput(bytes), sharedMs).unref();
    this.#stream.once("close", () => clearTimeout(timer));
  }

  #revoke(holding: Holding): void {
    const stream = this.#stream;
    const { call } = this;
    if (this.#isRevoked) return;
    this.#isRevoked = true;
    if (call === undefined) return refuseStream(stream, overloadOf(holding));
    // OVERLOADED would say that nothing was done. A call that waits leaves its queue when it ends.
    const { effect, charge } = this.#rule;
    const isInDoubt = this.#hasBegun && effect !== "none" && charge.resource !== "waits";
    const { NGHTTP2_CANCEL, NGHTTP2_ENHANCE_YOUR_CALM } = constants;
    if (stream.writableLength > 0)
      return resetCall({ call }, isInDoubt ? NGHTTP2_CANCEL : NGHTTP2_ENHANCE_YOUR_CALM);
    const error = isInDoubt
      ? new MeridianError("UNKNOWN", `${holding.refusal()}; the call may still take effect`)
      : overloadOf(holding);
    dismissCall({ call }, statusOf(error));
  }
}

/** Completes the charge of a call that grpc-js has just created, and returns it. */
export function adoptCall(call: ServerCallInternals): CallCharge | undefined {
  const charge = charges.get(call.stream);
  if (charge !== undefined) charge.call = call;
  return charge;
}
