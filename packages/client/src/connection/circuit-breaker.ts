/** Minimum number of consecutive failures before the breaker may open. */
const failuresMin = 3;
/** Time without a failure after which earlier failures are forgotten. */
export const forgetMs = 10_000;

/**
 * Decides when operations fail at once, instead of waiting within their deadline: after failures
 * for `openAfterMs` without a success, and until the view finds a leader.
 */
export class CircuitBreaker {
  /** Number of failures since the last success, or since the breaker last forgot them. */
  failures = 0;
  readonly #openAfterMs: number;
  readonly #isLed: () => boolean;
  #failingSinceMs = 0;
  #failedAtMs = 0;

  /** `isLed` asks the view, which then goes on probing. */
  constructor(openAfterMs: number, isLed: () => boolean) {
    this.#openAfterMs = openAfterMs;
    this.#isLed = isLed;
  }

  /** Records that the cluster responded, or that a member named its leader on a stream. */
  succeeded(): void {
    this.failures = 0;
  }

  /** Records that a member was unreachable, or that the cluster did not respond in time. */
  failed(nowMs: number): void {
    if (nowMs - this.#failedAtMs >= forgetMs) this.failures = 0;
    if (this.failures === 0) this.#failingSinceMs = nowMs;
    this.failures += 1;
    this.#failedAtMs = nowMs;
  }

  isOpen(nowMs: number): boolean {
    if (this.failures < failuresMin || nowMs - this.#failedAtMs >= forgetMs) return false;
    return nowMs - this.#failingSinceMs >= this.#openAfterMs && !this.#isLed();
  }
}
