/**
 * Measures how long a backend has kept the leader waiting. It counts ticks, so that a pause of this
 * process is not blamed on the backend.
 */
export class LinkHealth {
  /** How long this leader has been trying to renew its leases. */
  unrenewedMs = 0;
  /** The monotonic time at which this leader sent its last successful renewal. */
  renewedAtMs: number | undefined;
  /** How long the current connection has been up. */
  upMs = 0;
  /** How long the backend has been disconnected, or undefined while it is connected. */
  #downMs: number | undefined = 0;
  /** Age of each outstanding request. */
  readonly #requests = new Set<{ ageMs: number }>();
  /** Age of each failure of an established connection, oldest first. */
  #failures: number[] = [];
  readonly #excusedMax: number;

  /**
   * The first `excusedMax` recent failures are blamed on one server. After each, the backend's
   * other servers have the whole latency budget to respond.
   */
  constructor(excusedMax: number) {
    this.#excusedMax = excusedMax;
  }

  /** Whether the next failure would be blamed on one server. */
  get hasOtherServer(): boolean {
    return this.#failures.length < this.#excusedMax;
  }

  /** How long the backend has been unresponsive. */
  get silentMs(): number {
    return Math.max(this.#downMs ?? 0, ...[...this.#requests].map(({ ageMs }) => ageMs));
  }

  /** Whether there is a working connection. */
  get isUp(): boolean {
    return this.#downMs === undefined;
  }

  /** Number of the backend's own failures within the `keptMs` passed to `tick`. */
  get failures(): number {
    return Math.max(0, this.#failures.length - this.#excusedMax);
  }

  /** Advances time. Failures expire after `keptMs`. */
  tick(ms: number, keptMs: number): void {
    this.unrenewedMs += ms;
    if (this.#downMs === undefined) this.upMs += ms;
    else this.#downMs += ms;
    for (const request of this.#requests) request.ageMs += ms;
    this.#failures = this.#failures.map((ageMs) => ageMs + ms).filter((ageMs) => ageMs < keptMs);
  }

  async time<Value>(request: Promise<Value>): Promise<Value> {
    const entry = { ageMs: 0 };
    this.#requests.add(entry);
    try {
      return await request;
    } finally {
      this.#requests.delete(entry);
    }
  }

  /** Records that the backend has accepted a write on a new connection. */
  onUp(): void {
    this.#downMs = undefined;
  }

  /**
   * Records that the connection has ended, because it failed or because the leader is reconnecting.
   */
  onDown(isFailure: boolean): void {
    if (this.#downMs !== undefined) return;
    const isExcused = isFailure && this.hasOtherServer;
    if (isExcused) this.#requests.clear();
    this.#downMs = this.silentMs;
    this.upMs = 0;
    if (isFailure) this.#failures.push(0);
  }
}
