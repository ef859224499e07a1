/** A connection whose socket can be left unread. Its data then waits in the kernel. */
export interface Reader {
  stop(): void;
  start(): void;
}

/** What a gate needs of its node. */
interface GateClock {
  nowMs(): number;
  /** Runs a callback after the event loop has read its sockets. */
  defer(callback: () => void): void;
}

/** The gate looks at the clock after this much input, which takes a few milliseconds. */
const stepBytes = 64 * 1024;
/** The time that one port's input may take in an iteration of the event loop. */
const readMsMax = 10;

/**
 * Limits the time that the event loop spends on reading one port, before it runs its timers.
 *
 * Suppose that 500 connections each send 100 calls at once. Node.js parses all of them before any
 * can be queued or refused, and meanwhile the leader sends no heartbeat for seconds. So the gate
 * stops reading them all, and starts a few in each iteration, in turn.
 */
export class ReadGate {
  readonly #clock: GateClock;
  readonly #reading = new Set<Reader>();
  /** In the order of their turns. */
  readonly #stopped = new Set<Reader>();
  #bytes = 0;
  /** When this iteration's first step of input had been read. */
  #sinceMs: number | undefined;
  /** The number of readers to start after this iteration. It doubles while they fit. */
  #batch = 1;
  #isScheduled = false;

  constructor(clock: GateClock) {
    this.#clock = clock;
  }

  add(reader: Reader): void {
    this.#reading.add(reader);
  }

  /** Forgets a reader, and lets it read. */
  delete(reader: Reader): void {
    if (!this.#reading.delete(reader) && this.#stopped.delete(reader)) reader.start();
  }

  /**
   * Starts the readers that the gate has not stopped. After an error of HTTP/2, Node.js sends a
   * GOAWAY and stops reading, without any event. It would never see the client leave.
   */
  revive(): void {
    for (const reader of this.#reading) reader.start();
  }

  /** Records input that has been read. A call counts as `requestCost`. */
  note(bytes: number): void {
    if ((this.#bytes += bytes) < stepBytes) return;
    this.#bytes = 0;
    const nowMs = this.#clock.nowMs();
    this.#sinceMs ??= nowMs;
    this.#schedule();
    if (nowMs - this.#sinceMs < readMsMax || this.#reading.size === 0) return;
    for (const reader of this.#reading) {
      reader.stop();
      this.#stopped.add(reader);
    }
    this.#reading.clear();
    this.#batch = 1;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.defer(() => this.#startSome());
  }

  #startSome(): void {
    this.#isScheduled = false;
    this.#sinceMs = undefined;
    let left = this.#batch;
    for (const reader of this.#stopped) {
      if (left === 0) return this.#schedule();
      left = left - 1;
      this.#batch = this.#batch + 1;
      this.#stopped.delete(reader);
      this.#reading.add(reader);
      reader.start();
    }
  }
}
