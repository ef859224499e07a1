import type { Log } from "./log.ts";
import type { Report } from "./verdict.ts";

/** The model of a lease or a session: what its client has been promised. */
export class Lease {
  readonly name: string;
  readonly #session: number;
  readonly #log: Log;
  readonly #report: Report;
  #promise = { sentAtMs: 0, untilMs: 0 };
  /** When the client first asked for the lease's end, and when that was acknowledged. */
  #revokingAtMs = Infinity;
  #revokedAtMs = Infinity;

  /** `session` is the lease's number in the log. */
  constructor(name: string, session: number, log: Log, report: Report) {
    this.name = name;
    this.#session = session;
    this.#log = log;
    this.#report = report;
  }

  /** Whether the lease has ended before its client asked for that. */
  get hasExpired(): boolean {
    return (this.#log.endOf(this.#session) ?? Infinity) < this.#revokingAtMs;
  }

  /** Records that a grant or a renewal has been confirmed. */
  confirm(sentAtMs: number, ttlMs: number): void {
    if (sentAtMs >= this.#revokedAtMs)
      this.#report("renewal after revocation", `${this.name} was renewed at ${sentAtMs}`);
    const untilMs = sentAtMs + ttlMs;
    if (untilMs > this.#promise.untilMs) this.#promise = { sentAtMs, untilMs };
  }

  /** Records that the client has sent a revocation. */
  revoking(atMs: number): void {
    this.#revokingAtMs = Math.min(this.#revokingAtMs, atMs);
  }

  /** Records that a revocation has been acknowledged. */
  revoked(atMs: number): void {
    this.#revokedAtMs = Math.min(this.#revokedAtMs, atMs);
  }

  /** Checks that the lease has lasted as long as was promised. */
  audit(): void {
    const endMs = this.#log.endOf(this.#session) ?? Infinity;
    const { sentAtMs, untilMs } = this.#promise;
    if (!this.hasExpired || endMs >= untilMs) return;
    const promise = `a call of ${sentAtMs} was promised ${untilMs - sentAtMs} ms`;
    this.#report("lease ends early", `${this.name} ended at ${endMs}, but ${promise}`);
  }
}
