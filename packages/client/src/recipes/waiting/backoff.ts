import { Retry } from "@meridian/transport";
import { MeridianError } from "@meridian/wire";
import { pause, type Runtime } from "../../runtime.ts";

const pauseMinMs = 50;
const pauseMaxMs = 2_000;

/** The `Retry` of a recipe, whose caller can abort a delay. */
export class Backoff {
  readonly #runtime: Runtime;
  readonly #retry: Retry;

  /** Creates a backoff. `minMs` is the approximate delay after the first failure. */
  constructor(runtime: Runtime, minMs: number = pauseMinMs) {
    this.#runtime = runtime;
    this.#retry = new Retry(runtime, { minMs: 2 * minMs, maxMs: pauseMaxMs });
  }

  /** Starts over after a successful attempt. */
  reset(): void {
    this.#retry.reset();
  }

  /** Waits after a failure. If the signal aborts, rejects with its reason. */
  async wait(error: unknown, signal?: AbortSignal): Promise<void> {
    const askedMs = error instanceof MeridianError ? error.retryAfterMs : 0;
    await pause(this.#runtime, this.#retry.nextMs(askedMs), signal);
  }
}
