import { Delays } from "@meridian/transport";
import { MeridianError } from "@meridian/wire";
import { pause, type Runtime } from "../../runtime.ts";

const pauseMinMs = 50;
const pauseMaxMs = 2_000;

/** Waits for the `Delays` of a recipe, whose caller can abort the wait. */
export class Backoff {
  readonly #runtime: Runtime;
  readonly #delays: Delays;

  /** Creates a backoff. `minMs` is the approximate delay after the first failure. */
  constructor(runtime: Runtime, minMs: number = pauseMinMs) {
    this.#runtime = runtime;
    this.#delays = new Delays({ minMs: 2 * minMs, maxMs: pauseMaxMs }, runtime);
  }

  /** Starts over after a successful attempt. */
  reset(): void {
    this.#delays.reset();
  }

  /** Waits after a failure. If the signal aborts, rejects with its reason. */
  async wait(error: unknown, signal?: AbortSignal): Promise<void> {
    const askedMs = error instanceof MeridianError ? error.retryAfterMs : 0;
    await pause(this.#runtime, this.#delays.nextMs(askedMs), signal);
  }
}
