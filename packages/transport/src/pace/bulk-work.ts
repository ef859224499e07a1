import type { TurnClock } from "../clock.ts";
import { UploadSlots } from "./upload-slots.ts";

/** A step of bulk work. It does at least something, and stops at `untilMs`. */
export type BulkStep = (untilMs: number) => void;

/** Time for bulk work in one turn of the event loop. */
const sliceMs = 5;
/** The same beside interactive clients. A write needs several turns, and waits in each. */
const contendedSliceMs = 0.5;
/** Beside interactive clients, bulk work gets one part in so many of the time. */
const shareDivisor = 4;
/** A pause of the process during a slice is no reason to rest for several times as long. */
const restMsMax = 20;
/** Beside interactive clients, large messages of all clients together move at 100 MB a second. */
const bytesPerMs = 100_000;
/** A new connection and its first calls take as long as this many bytes. */
const connectionBytes = 150_000;
/** Bulk work yields for this long after an interactive request. */
const contendedMs = 250;
/** More waiting clients than this are the load of the node, as after a failover, and no flood. */
const yieldingMax = 256;

/**
 * Divides a node's time between interactive clients, which wait for a few small requests, and bulk
 * work: thousands of requests at once, or large messages. All ports of a node share one.
 *
 * Bulk work runs at full speed while it is alone. Beside interactive clients it runs in short
 * slices with rests between them. The rests also leave time for the garbage collector and the
 * other members.
 */
export class BulkWork {
  /** The turns of large messages. */
  readonly uploads: UploadSlots;
  readonly #clock: TurnClock;
  readonly #steps = new Set<BulkStep>();
  #isScheduled = false;
  /** The latest interactive request, its client, and the latest one of another client. */
  #interactiveAtMs = -Infinity;
  #interactive: object | undefined;
  #earlierAtMs = -Infinity;
  #restUntilMs = -Infinity;

  constructor(clock: TurnClock) {
    this.#clock = clock;
    this.uploads = new UploadSlots(clock, () => this.isContended);
  }

  /** Whether bulk work has to yield to interactive clients. */
  get isContended(): boolean {
    return (
      this.#clock.nowMs() - this.#interactiveAtMs < contendedMs && this.#steps.size <= yieldingMax
    );
  }

  /** Milliseconds on the clock that the `untilMs` of a step refers to. */
  nowMs(): number {
    return this.#clock.nowMs();
  }

  /** Runs a step once, after the steps that wait already. A step waits only once at a time. */
  add(step: BulkStep): void {
    this.#steps.add(step);
    this.#schedule();
  }

  /** Calls `serve` when a new connection may be read: hundreds at once are bulk work too. */
  admit(waitMsMax: number, serve: () => void): void {
    if (!this.isContended) return serve();
    const step = (): void => {
      cancel();
      this.charge(connectionBytes);
      serve();
    };
    const cancel = this.#clock.after(waitMsMax, () => {
      this.#steps.delete(step);
      serve();
    });
    this.add(step);
  }

  /** Whether a step has time left, and has not moved so many bytes that a rest is due. */
  mayGoOn(untilMs: number): boolean {
    const nowMs = this.#clock.nowMs();
    return nowMs < untilMs && this.#restUntilMs - nowMs < 1;
  }

  /** Counts bytes of large messages. The network handles them outside of any step. */
  charge(bytes: number): void {
    if (this.isContended) this.#rest(bytes / bytesPerMs);
  }

  /** An interactive request of a client has arrived. */
  noteInteractive(client: object): void {
    if (client !== this.#interactive) this.#earlierAtMs = this.#interactiveAtMs;
    this.#interactive = client;
    this.#interactiveAtMs = this.#clock.nowMs();
  }

  /** The latest requests of a client were the beginning of its bulk work. */
  retract(client: object): void {
    if (client === this.#interactive) this.#interactiveAtMs = this.#earlierAtMs;
  }

  #rest(ms: number): void {
    const nowMs = this.#clock.nowMs();
    this.#restUntilMs = Math.min(Math.max(nowMs, this.#restUntilMs) + ms, nowMs + restMsMax);
  }

  /** The remaining rest in whole milliseconds, as timers count them. Fractions add up. */
  get #restMs(): number {
    return Math.max(0, Math.floor(this.#restUntilMs - this.#clock.nowMs()));
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const restMs = this.#restMs;
    const run = (): void => this.#clock.defer(() => this.#slice());
    if (restMs === 0) run();
    else this.#clock.after(restMs, run);
  }

  #slice(): void {
    const beganMs = this.#clock.nowMs();
    const { isContended } = this;
    const untilMs = beganMs + (isContended ? contendedSliceMs : sliceMs);
    // Steps that are added meanwhile run in a later turn.
    let left = this.#steps.size;
    try {
      for (const step of this.#steps) {
        this.#steps.delete(step);
        step(untilMs);
        left -= 1;
        if (left === 0 || !this.mayGoOn(untilMs)) break;
      }
    } finally {
      // Sockets are written and read in the next turn, which therefore counts as well.
      if (isContended) this.#clock.defer(() => this.#end(this.#clock.nowMs() - beganMs));
      else this.#end(0);
    }
  }

  #end(contendedForMs: number): void {
    this.#rest(contendedForMs * (shareDivisor - 1));
    this.#isScheduled = false;
    if (this.#steps.size > 0) this.#schedule();
  }
}
