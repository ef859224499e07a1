import type { MeridianError } from "@meridian/wire";
import type { Runtime } from "../runtime.ts";
import type { CallBounds } from "./moves.ts";
import { reasonOf } from "./route-errors.ts";

/** A strict read, or a write that only its home may take. */
export interface AskedAtHome extends CallBounds {
  readonly send: () => void;
  readonly reject: (error: Error) => void;
  /** The error for a call that is never sent. */
  readonly refusal: () => MeridianError;
}

/** A call that waits in a `ProvisionalQueue`, so that it overtakes no provisional write. */
export class HomeCall {
  /** When the call began to wait. */
  readonly sinceMs: number;
  isOver = false;
  readonly #asked: AskedAtHome;
  readonly #onEnd: (call: HomeCall) => void;
  readonly #cancelTimer: () => void;

  constructor(runtime: Runtime, asked: AskedAtHome, onEnd: (call: HomeCall) => void) {
    this.sinceMs = runtime.nowMs();
    this.#asked = asked;
    this.#onEnd = onEnd;
    this.#cancelTimer = runtime.after(asked.deadlineAtMs - this.sinceMs, this.refuse);
    asked.signal?.addEventListener("abort", this.refuse);
  }

  /** Sends the call, unless it has ended. */
  sendHome(): void {
    if (this.#end()) this.#asked.send();
  }

  /** Fails the call, unless it has ended. It has had no effect. */
  readonly refuse = (): void => {
    const { reject, refusal, signal } = this.#asked;
    if (this.#end()) reject(reasonOf(refusal(), signal));
  };

  #end(): boolean {
    if (this.isOver) return false;
    this.isOver = true;
    this.#cancelTimer();
    this.#asked.signal?.removeEventListener("abort", this.refuse);
    this.#onEnd(this);
    return true;
  }
}
