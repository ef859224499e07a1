import type { Clock } from "@meridian/serving";
import { EtcdError, StatusCode } from "../protocol/status.ts";

/** The units of the header `grpc-timeout`. */
const unitsMs: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};
/** Node.js runs a timer with a longer delay at once. */
const delayMsMax = 2 ** 31 - 1;
/** The longest timeout that gRPC can express. The gateway takes a longer one for none. */
const timeoutMsMax = 1e8 * 3_600_000;

/**
 * The time that a `grpc-timeout` header leaves a call; Infinity without the header. gRPC allows
 * eight digits, and etcd's gateway those of any 64-bit integer.
 * @throws {EtcdError} with `code` if the header is malformed.
 */
export function timeoutMsOf(
  header: string | readonly string[] | undefined,
  code: number,
  digitsMax: number = 8,
): number {
  if (header === undefined) return Infinity;
  const [, count = "", unit = ""] = /^(\d+)([HMSmun])$/.exec(String(header)) ?? [];
  const unitMs = unitsMs[unit];
  if (unitMs === undefined || count.length > digitsMax) {
    const form = `expected up to ${digitsMax} digits and one of H, M, S, m, u and n`;
    throw new EtcdError(code, `malformed grpc-timeout: ${form}`);
  }
  const timeoutMs = Number(count) * unitMs;
  return timeoutMs < timeoutMsMax ? timeoutMs : Infinity;
}

/** The error for a call whose deadline has passed. A write may still take effect. */
export function deadlineExceeded(): EtcdError {
  const options = { meridianCode: "DEADLINE" } as const;
  return new EtcdError(StatusCode.DEADLINE_EXCEEDED, "context deadline exceeded", options);
}

/** The part of a `Caller` that knows whether the client still waits. Most calls need no signal. */
export abstract class CallEnd {
  readonly deadlineAtMs: number;
  readonly #clock: Clock;
  #stopTimer: (() => void) | undefined;
  #gone: AbortController | undefined;
  #isGone = false;

  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.deadlineAtMs = timeoutMs === Infinity ? timeoutMs : clock.nowMs() + timeoutMs;
    if (timeoutMs !== Infinity) this.#wait(timeoutMs);
  }

  get signal(): AbortSignal {
    this.#gone ??= new AbortController();
    if (this.#isGone) this.#gone.abort();
    return this.#gone.signal;
  }

  /** After a pause of the process, input is handled before the timer runs. */
  isGone(): boolean {
    if (this.#isGone) return true;
    return this.deadlineAtMs !== Infinity && this.#clock.nowMs() >= this.deadlineAtMs;
  }

  /** Records that the call has ended, or that its client has left. */
  leave(): void {
    this.#isGone = true;
    this.#stopTimer?.();
    this.#gone?.abort();
  }

  /**
   * Ends the call with an error, because its deadline has passed. An answer that has begun keeps
   * its memory until the client has read it, so only an unanswered call may `leave` at once.
   */
  protected abstract expire(error: EtcdError): void;

  #wait(leftMs: number): void {
    this.#stopTimer = this.#clock.after(Math.min(Math.ceil(leftMs), delayMsMax), () => {
      if (leftMs > delayMsMax) this.#wait(leftMs - delayMsMax);
      else this.expire(deadlineExceeded());
    });
  }
}
