import { MeridianError } from "@meridian/wire";
import type { TransportClock } from "../clock.ts";

/** Time without a response after which the next node is asked as well. */
const hedgeMs = 250;
const deadlineMs = 3_000;

/**
 * Asks nodes of which the view knows nothing yet, in turn, without waiting for slow ones. Resolves
 * with the first answer, or rejects with the last error. `addresses` must not be empty. If `signal`
 * aborts meanwhile, no further node is asked.
 */
export function firstAnswer<T>(
  clock: Pick<TransportClock, "after">,
  addresses: readonly string[],
  ask: (address: string, deadlineMs: number) => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  const left = [...addresses];
  const timers: (() => void)[] = [];
  let open = left.length;
  return new Promise<T>((resolve, reject) => {
    const onAbort = (): void => {
      left.length = 0;
      reject(signal?.reason as Error);
    };
    signal?.addEventListener("abort", onAbort, { once: true });
    timers.push(() => signal?.removeEventListener("abort", onAbort));
    let cancelHedge = (): void => undefined;
    const askNext = (): void => {
      cancelHedge();
      const address = left.shift();
      if (address === undefined) return;
      cancelHedge = clock.after(hedgeMs, askNext);
      // A caller's own channel need not enforce deadlines.
      const late = new Promise<never>((_, fail) => {
        const end = () => fail(new MeridianError("DEADLINE", `${address} did not respond in time`));
        timers.push(cancelHedge, clock.after(deadlineMs, end));
      });
      Promise.race([ask(address, deadlineMs), late]).then(resolve, (error: Error) => {
        open -= 1;
        return open === 0 ? reject(error) : askNext();
      });
    };
    askNext();
  }).finally(() => {
    left.length = 0;
    for (const cancel of timers) cancel();
  });
}
