import { mayResend } from "@meridian/routing";
import type { MeridianError } from "@meridian/wire";
import { pause, type Runtime } from "../runtime.ts";
import { allowanceOf, type CallBounds } from "./moves.ts";

/** A write whose path currently has no owning cluster. */
export interface HeldWrite extends CallBounds {
  /** The write's position in the client's submission order. */
  readonly order: number;
  /** Approximate size in bytes. */
  readonly bytes: number;
  /** Fails the write because no owner was found. */
  readonly giveUp: (cause: MeridianError) => void;
}

/**
 * The outcome of an attempt to send a write. Either a cluster accepted or rejected the write, or
 * the write is held because no cluster can take it yet.
 */
export type Attempted =
  | { readonly kind: "sent"; readonly owner: string | undefined }
  | { readonly kind: "held"; readonly cause: MeridianError };

/** The callbacks that a write queue needs to send its writes. */
export interface QueueOptions<Write extends HeldWrite> {
  readonly runtime: Runtime;
  /** The owner that a server last reported, or undefined if there is none yet. */
  readonly owner: string | undefined;
  /** Whether earlier writes to the zone are still in flight to another cluster. */
  readonly isBehind: () => boolean;
  /**
   * Sends a write to `owner` or, if that is undefined, to the currently known owner. Unless
   * `isAlone` is set, the write does not follow redirects, because later writes would overtake it.
   * `settle` may be called synchronously.
   */
  readonly attempt: (
    write: Write,
    owner: string | undefined,
    isAlone: boolean,
    settle: (outcome: Attempted) => void,
  ) => void;
  /** Requeues a write that is turned away by every cluster after this queue has closed. */
  readonly hold: (write: Write, cause: MeridianError) => void;
  /** Called when the queue has drained and closes. */
  readonly onEnd: () => void;
}

/**
 * Initial number of writes in flight once the owner is known. The limit grows by one per completed
 * write, because sending all at once would overload the new home.
 */
const releasedMin = 128;
const returnPollMs = 5;
const pauseMinMs = 50;
const pauseMaxMs = 1_000;
/**
 * Cap on the retry delay that the server supplies during a zone move, which takes about a second.
 */
const namedPauseMaxMs = 200;

/**
 * A queue that holds the writes to one zone in submission order while the zone is moving or its
 * owner is unexpected or in dispute. Only the first write is retried, so that hundreds of waiting
 * writes cost no more than one. Once it completes, the others follow.
 */
export class HeldQueue<Write extends HeldWrite> {
  readonly #options: QueueOptions<Write>;
  /** Each waiting write, with the function that ends its wait. */
  #waiting: { readonly write: Write; readonly leave: () => void }[] = [];
  #cause: MeridianError;
  #bytes = 0;
  /**
   * Whether writes are sent concurrently. Reset as soon as a write is not accepted by any cluster.
   */
  #isOpen = false;
  #isOver = false;
  /** Whether the zones have changed since the first write was last sent. */
  #hasNews = false;
  #endPause: () => void = () => undefined;

  constructor(options: QueueOptions<Write>, cause: MeridianError) {
    this.#options = options;
    this.#cause = cause;
    void this.#run();
  }

  /** Number of waiting writes. */
  get count(): number {
    return this.#waiting.length;
  }

  /** Approximate size of the waiting writes, in bytes. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Retries the first write immediately, because the zones have changed. */
  retry(): void {
    this.#hasNews = true;
    this.#endPause();
  }

  /** Inserts a write in order. The write fails when its deadline passes or its caller cancels. */
  add(write: Write): void {
    const { runtime } = this.#options;
    const { deadlineAtMs, signal } = write;
    const giveUp = (): void => {
      leave();
      this.#waiting = this.#waiting.filter((waiting) => waiting.write !== write);
      write.giveUp(this.#cause);
    };
    const cancel = runtime.after(Math.max(0, deadlineAtMs - runtime.nowMs()), giveUp);
    const leave = (): void => {
      this.#bytes -= write.bytes;
      cancel();
      signal?.removeEventListener("abort", giveUp);
    };
    const after = this.#waiting.findLastIndex((waiting) => waiting.write.order < write.order);
    this.#waiting.splice(after + 1, 0, { write, leave });
    this.#bytes += write.bytes;
    if (signal?.aborted === true) giveUp();
    else signal?.addEventListener("abort", giveUp, { once: true });
  }

  async #run(): Promise<void> {
    const { onEnd } = this.#options;
    let { owner } = this.#options;
    for (let ceilingMs = pauseMinMs; ; ceilingMs = Math.min(2 * ceilingMs, this.#pauseMaxMs)) {
      // Always yield once: the write that creates the queue is added after this call returns.
      await (owner ?? this.#pause(ceilingMs));
      await this.#untilFirst();
      this.#hasNews = false;
      const outcome = await this.#next(owner, true);
      owner = undefined;
      if (outcome.kind === "held") continue;
      if (this.#waiting.length > 0) await this.#release(outcome.owner);
      if (this.#waiting.length === 0) break;
    }
    this.#isOver = true;
    onEnd();
  }

  /** Waits for a while, or until the zones change. */
  #pause(ceilingMs: number): Promise<void> | undefined {
    if (this.#hasNews) return undefined;
    const { runtime } = this.#options;
    return new Promise((resolve) => {
      const cancel = runtime.after(ceilingMs * (0.5 + runtime.random() / 2), resolve);
      this.#endPause = () => {
        cancel();
        resolve();
      };
    });
  }

  /**
   * Waits until writes rejected by another cluster are requeued, so that the queued writes do not
   * overtake them. If that cluster is gone, their deadlines end the wait.
   */
  async #untilFirst(): Promise<void> {
    const { runtime, isBehind } = this.#options;
    while (isBehind()) await pause(runtime, returnPollMs);
  }

  /**
   * Sends the first write in the queue. If no cluster accepts it, it stays at the head of the
   * queue.
   */
  #next(owner: string | undefined, isAlone: boolean): Promise<Attempted> {
    const write = this.#takeFirst();
    if (write === undefined) return Promise.resolve({ kind: "sent", owner });
    return new Promise((resolve) => {
      this.#options.attempt(write, owner, isAlone, (outcome) => {
        if (outcome.kind === "held") {
          this.#isOpen = false;
          this.#cause = outcome.cause;
          if (this.#isOver) this.#options.hold(write, outcome.cause);
          else this.add(write);
        }
        resolve(outcome);
      });
    });
  }

  /** Removes the first write that may still be sent. A deadline can pass before its timer runs. */
  #takeFirst(): Write | undefined {
    for (let first = this.#waiting.shift(); first !== undefined; first = this.#waiting.shift()) {
      first.leave();
      if (mayResend(allowanceOf(first.write, this.#options.runtime))) return first.write;
      first.write.giveUp(this.#cause);
    }
    return undefined;
  }

  /** Sends the remaining writes to the owner, until the queue is empty or one is not accepted. */
  #release(owner: string | undefined): Promise<void> {
    this.#isOpen = true;
    return new Promise((resolve) => {
      let room = releasedMin;
      const send = (): void => {
        for (; this.#isOpen && room > 0 && this.#waiting.length > 0; room -= 1) {
          void this.#next(owner, false).then(() => {
            room += 2;
            send();
          });
        }
        if (!this.#isOpen || this.#waiting.length === 0) resolve();
      };
      send();
    });
  }

  get #pauseMaxMs(): number {
    return this.#cause.retryAfterMs > 0 ? namedPauseMaxMs : pauseMaxMs;
  }
}
