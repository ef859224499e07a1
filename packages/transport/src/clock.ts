import { TIMER_MS_MAX } from "./grpc/long-lives.ts";

/** An injectable clock, so that connections can run on virtual time. */
export interface TransportClock {
  /** Monotonic milliseconds from an arbitrary origin. */
  nowMs(): number;
  /**
   * Runs `callback` once after `delayMs`. The returned function cancels it. Callbacks due at the
   * same time run in registration order.
   */
  after(delayMs: number, callback: () => void): () => void;
}

/** The machine's clock. Its timers do not keep a process alive. */
export const machineClock: TransportClock = {
  nowMs: () => performance.now(),
  after(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    timer.unref();
    return () => clearTimeout(timer);
  },
};

/**
 * Runs `callback` once after `delayMs`; the returned function cancels it. Unlike `setTimeout`,
 * which would fire at once, it takes delays of more than 24.8 days.
 */
export function afterDelay(delayMs: number, callback: () => void): () => void {
  if (delayMs > TIMER_MS_MAX) {
    let cancel = afterDelay(TIMER_MS_MAX, () => {
      cancel = afterDelay(delayMs - TIMER_MS_MAX, callback);
    });
    return () => cancel();
  }
  const timer = setTimeout(callback, delayMs);
  return () => clearTimeout(timer);
}
