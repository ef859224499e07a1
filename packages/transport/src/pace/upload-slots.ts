import type { TurnClock } from "../clock.ts";

/** Large messages that are read at the same time, while the node serves no other clients. */
const slotsMax = 4;
/** A message that is not whole by then has a slow sender. It goes on without a slot. */
const slotMsMax = 250;
/** Time between two signs of life to a client that waits. Clients ask after longer silence. */
const signMs = 500;
/** After this wait, messages no longer yield to other clients: their own deadlines are near. */
const overdueMs = 3_500;
/** The heartbeats of a client wait behind its message, so that is read after this time anyway. */
const waitMsMax = 5_000;
/** Other clients are being served until they have asked for nothing for this long. */
const othersMs = 1_000;
/** Beside other clients, large writes of all clients together enter the log at 25 MB a second. */
const writtenBytesPerMs = 25_000;
/** A write of this size has the log for itself, because small ones notice its time on the disk. */
const exclusiveBytesMin = 256 * 1024;
/** After such a write, the next one waits this many times as long as it took. */
const pauseFactor = 2;
/** A disk that stood still for a while is no reason to wait as long again. */
const pauseMsMax = 500;

/** The sender of a large message. */
export interface Uploader {
  /** The rest of the message may be read. */
  begin(): void;
  /** Called twice a second until then: the client must not take the wait for silence. */
  reassure?(): void;
}

/** The turn of one large message. */
export interface UploadSlot {
  /** Whether the turn is still to come. */
  readonly isAwaited: boolean;
  /** The message is whole or given up. Further calls do nothing. */
  release(): void;
}

interface Slot extends UploadSlot {
  isAwaited: boolean;
  waitedMs: number;
  cancelTimer: (() => void) | undefined;
  readonly uploader: Uploader;
}

/**
 * Lets a node read a few large messages at a time, oldest first. Suppose that fifty clients each
 * send a megabyte. If the node read parts of all in turn, it would reach its bound of unfinished
 * input before one of them is whole, and refuse half of the clients.
 *
 * A small write waits behind every large one in the log. So while other clients are being served,
 * the node reads one message at a time, and pauses after each large write.
 */
export class UploadSlots {
  readonly #clock: TurnClock;
  readonly #isContended: () => boolean;
  readonly #waiting = new Set<Slot>();
  readonly #taken = new Set<Slot>();
  #othersAtMs = -Infinity;
  #hurriedUntilMs = -Infinity;
  /** End of the pause for the bytes of all large writes. */
  #paidAtMs = -Infinity;
  /** The latest exclusive write, with the end of its pause. */
  #exclusive = { untilMs: -Infinity };
  #cancelPause: (() => void) | undefined;

  /** `isContended` tells whether the node serves interactive clients. */
  constructor(clock: TurnClock, isContended: () => boolean) {
    this.#clock = clock;
    this.#isContended = isContended;
  }

  /** Whether large writes have to leave time for other clients. */
  get isShared(): boolean {
    return this.#clock.nowMs() - this.#othersAtMs < othersMs || this.#isContended();
  }

  /** A client without large writes has asked for something, here or at another member. */
  noteOthers(): void {
    this.#othersAtMs = this.#clock.nowMs();
  }

  /** A client that waits is about to lose its session: nothing yields until its next sign. */
  hurry(): void {
    if (this.#waiting.size === 0) return;
    this.#hurriedUntilMs = this.#clock.nowMs() + 2 * signMs;
    this.#clock.defer(() => this.#advance());
  }

  /** A large write enters the log. Call the result when it is answered, if ever. */
  noteWrite(bytes: number): (() => void) | undefined {
    if (!this.isShared) return undefined;
    const beganMs = this.#clock.nowMs();
    const paidAtMs = Math.max(beganMs, this.#paidAtMs) + bytes / writtenBytesPerMs;
    this.#paidAtMs = Math.min(paidAtMs, beganMs + pauseMsMax);
    if (bytes < exclusiveBytesMin) return undefined;
    const write = { untilMs: beganMs + pauseMsMax };
    this.#exclusive = write;
    return () => {
      const nowMs = this.#clock.nowMs();
      write.untilMs = nowMs + Math.min(pauseMsMax, pauseFactor * (nowMs - beganMs));
      this.#advance();
    };
  }

  /** Queues a message. Its turn may come within this call. */
  take(uploader: Uploader): UploadSlot {
    const slot: Slot = {
      isAwaited: true,
      waitedMs: 0,
      cancelTimer: undefined,
      uploader,
      release: () => this.#release(slot),
    };
    this.#waiting.add(slot);
    this.#advance();
    if (slot.isAwaited) this.#wait(slot);
    return slot;
  }

  #wait(slot: Slot): void {
    slot.cancelTimer = this.#clock.after(signMs, () => {
      slot.waitedMs += signMs;
      if (slot.waitedMs >= waitMsMax) return this.#start(slot);
      this.#wait(slot);
      slot.uploader.reassure?.();
      this.#advance();
    });
  }

  /** Starts the messages whose turn has come. */
  #advance(): void {
    this.#cancelPause?.();
    const isHurried = this.#clock.nowMs() < this.#hurriedUntilMs;
    for (const slot of this.#waiting) {
      const yields = slot.waitedMs < overdueMs && !isHurried && this.isShared;
      if (this.#taken.size >= (yields ? 1 : slotsMax)) return;
      const pauseMs = Math.max(this.#paidAtMs, this.#exclusive.untilMs) - this.#clock.nowMs();
      if (yields && pauseMs >= 1) {
        this.#cancelPause = this.#clock.after(pauseMs, () => this.#advance());
        return;
      }
      this.#start(slot);
    }
  }

  #start(slot: Slot): void {
    slot.cancelTimer?.();
    slot.isAwaited = false;
    this.#waiting.delete(slot);
    this.#taken.add(slot);
    slot.cancelTimer = this.#clock.after(slotMsMax, () => this.#release(slot));
    slot.uploader.begin();
  }

  #release(slot: Slot): void {
    slot.cancelTimer?.();
    slot.isAwaited = false;
    this.#waiting.delete(slot);
    if (!this.#taken.delete(slot) || this.#waiting.size === 0) return;
    // Not at once: the write in a message that has just become whole is still to enter the log.
    this.#clock.defer(() => this.#advance());
  }
}
