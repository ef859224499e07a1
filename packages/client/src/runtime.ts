import { randomBytes } from "node:crypto";
import { afterDelay } from "@meridian/transport";
import { MeridianError } from "@meridian/wire";

/**
 * Time, randomness and scheduling: everything that the client needs from its environment except
 * channels. A simulator passes its own runtime to run the client on virtual time.
 */
export interface Runtime {
  /** Returns the monotonic time in milliseconds, measured from an arbitrary origin. */
  nowMs(): number;
  /**
   * Milliseconds since 1970 by the wall clock, which keeps running while the machine is suspended.
   * Without this method, the client cannot detect suspensions.
   */
  wallMs?(): number;
  /** Runs `callback` once after `delayMs`; the returned function cancels it. */
  after(delayMs: number, callback: () => void): () => void;
  /** Runs `callback` after all pending input has been read. */
  defer(callback: () => void): void;
  /** A random number in [0, 1), for jitter and for breaking ties. */
  random(): number;
  /** Unpredictable bytes, for session ids, secrets and the names of lock znodes. */
  randomBytes(length: number): Uint8Array;
}

/** The machine's clock, event loop and random numbers. */
export const systemRuntime: Runtime = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  after: afterDelay,
  defer(callback) {
    setImmediate(callback);
  },
  random: () => Math.random(),
  randomBytes: (length) => new Uint8Array(randomBytes(length)),
};

/**
 * The runtime of one client. When the client has closed, every `pause` on it ends at once. The step
 * after the pause then fails, so a recipe's retry loop needs no check of its own.
 */
export class ScopedRuntime implements Runtime {
  readonly nowMs: Runtime["nowMs"];
  declare readonly wallMs?: () => number;
  readonly after: Runtime["after"];
  readonly defer: Runtime["defer"];
  readonly random: Runtime["random"];
  readonly randomBytes: Runtime["randomBytes"];
  /** Ends each pause that is in progress. */
  readonly #pauses = new Set<() => void>();
  #isOver = false;

  constructor(runtime: Runtime) {
    // Bound functions add no call to a request.
    this.nowMs = runtime.nowMs.bind(runtime);
    if (runtime.wallMs !== undefined) this.wallMs = runtime.wallMs.bind(runtime);
    this.after = runtime.after.bind(runtime);
    this.defer = runtime.defer.bind(runtime);
    this.random = runtime.random.bind(runtime);
    this.randomBytes = runtime.randomBytes.bind(runtime);
  }

  /** Like `after`, but also runs `callback` early, when the client has closed. */
  afterAtMost(delayMs: number, callback: () => void): () => void {
    const stop = (): boolean => {
      cancel?.();
      return this.#pauses.delete(wake);
    };
    const wake = (): void => {
      if (stop()) callback();
    };
    this.#pauses.add(wake);
    const cancel = this.#isOver ? undefined : this.after(delayMs, wake);
    if (this.#isOver) this.defer(wake);
    return stop;
  }

  /** Ends all pauses, including later ones. */
  end(): void {
    this.#isOver = true;
    for (const wake of this.#pauses) wake();
  }
}

/** Resolves after `delayMs`, or rejects with the signal's reason if that comes first. */
export function pause(runtime: Runtime, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) {
      reject(signal.reason as Error);
      return;
    }
    const onAbort = (): void => {
      cancel();
      reject(signal?.reason as Error);
    };
    const wake = (): void => {
      signal?.removeEventListener("abort", onAbort);
      resolve();
    };
    const isScoped = runtime instanceof ScopedRuntime;
    const cancel = isScoped ? runtime.afterAtMost(delayMs, wake) : runtime.after(delayMs, wake);
    signal?.addEventListener("abort", onAbort, { once: true });
  });
}

/** Settles like the promise, but rejects with DEADLINE after `deadlineMs`. */
export function endingWithin<T>(
  runtime: Runtime,
  deadlineMs: number,
  promise: Promise<T>,
): Promise<T> {
  return new Promise((resolve, reject) => {
    if (!(deadlineMs > 0)) throw new MeridianError("BAD_ARGUMENTS", "deadlineMs must be positive");
    const cancel = runtime.after(deadlineMs, () => {
      reject(new MeridianError("DEADLINE", `timed out after ${deadlineMs} ms`));
    });
    promise.finally(cancel).then(resolve, reject);
  });
}

/** Settles like the promise, but rejects with the signal's reason if that comes first. */
export function endingWith<T>(signal: AbortSignal | undefined, promise: Promise<T>): Promise<T> {
  if (signal === undefined) return promise;
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason as Error);
    if (signal.aborted) onAbort();
    signal.addEventListener("abort", onAbort, { once: true });
    promise.finally(() => signal.removeEventListener("abort", onAbort)).then(resolve, reject);
  });
}
