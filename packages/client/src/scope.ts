import { closed } from "./connection/request-error.ts";
import type { UnreleasedSession } from "./sessions/session.ts";
import { type Runtime, ScopedRuntime } from "./runtime.ts";

/** How a client has closed. */
export interface CloseReport {
  /**
   * The sessions that may still own ephemeral znodes, because their cluster did not confirm their
   * end. Empty if everything was released.
   */
  readonly unreleased: readonly UnreleasedSession[];
}

/** The life of one client, which ends once, however often `close` is called. */
export class Scope {
  /** The runtime of the client's operations and recipes, whose pauses end with the client. */
  readonly runtime: ScopedRuntime;
  /** Resolves when closing is complete. */
  readonly closed: Promise<CloseReport>;
  #resolve: (report: Promise<CloseReport>) => void = () => undefined;
  /** Whether closing has begun. Every request reads it, and only `close` sets it. */
  isClosed = false;

  constructor(runtime: Runtime) {
    this.runtime = new ScopedRuntime(runtime);
    this.closed = new Promise((resolve) => (this.#resolve = resolve));
  }

  /**
   * Checks that the client is open.
   * @throws {MeridianError} SESSION_EXPIRED when the client has been closed.
   */
  assertOpen(): void {
    if (this.isClosed) throw closed();
  }

  /** Runs the `release` of the first call. Every call resolves when that has ended. */
  close(release: () => Promise<readonly UnreleasedSession[]>): Promise<CloseReport> {
    if (this.isClosed) return this.closed;
    this.isClosed = true;
    const released = release().finally(() => this.runtime.end());
    this.#resolve(released.then((unreleased) => ({ unreleased })));
    return this.closed;
  }
}
