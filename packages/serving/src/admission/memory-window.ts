import { invariant } from "@meridian/transport";
import type { AdmissionLimits } from "./admission-limits.ts";

/** Permission to read one large message. */
export interface Grant {
  readonly bytes: number;
  /** The period during which the message counts against the limit. */
  readonly fromMs: number;
  readonly untilMs: number;
  readonly isWhole: boolean;
}

/** The minimum upload time, as a fraction of `uploadMs`, however many senders stall. */
const uploadShareMin = 1 / 16;

/**
 * Counts the large messages that a node is reading or has not yet responded to. Each counts for a
 * limited time.
 *
 * Suppose that a host with 200 clients is cut off while each is sending a message. If each were
 * given the full upload time, the queue would stall for half a minute and keep their sessions
 * alive. So each stalled sender halves the time for the next one, unless some senders are merely
 * slow.
 */
export class MemoryWindow {
  readonly #limits: AdmissionLimits;
  readonly #nowMs: () => number;
  readonly #grants = new Set<Grant>();
  #bytes = 0;
  /** When a sender was last found to be slow rather than dead. */
  #slowAtMs = -Infinity;
  /** Time allowed for the next upload. */
  uploadMs: number;

  constructor(limits: AdmissionLimits, nowMs: () => number) {
    this.#limits = limits;
    this.#nowMs = nowMs;
    this.uploadMs = limits.uploadMs;
  }

  /** Total size of the messages that currently count against the limit. */
  get bytes(): number {
    const nowMs = this.#nowMs();
    for (const grant of this.#grants) {
      if (grant.untilMs > nowMs) continue;
      this.release(grant);
      if (grant.isWhole || nowMs - this.#slowAtMs < 2 * this.#limits.uploadMs) continue;
      const halfMs = Math.min(this.uploadMs, (grant.untilMs - grant.fromMs) / 2);
      this.uploadMs = Math.max(halfMs, this.#limits.uploadMs * uploadShareMin);
    }
    return this.#bytes;
  }

  /**
   * Whether a message may be read now. One that exceeds the limit is read only when no others
   * count.
   */
  hasRoomFor(bytes: number): boolean {
    const othersMax = Math.max(0, this.#limits.inFlightBytes - bytes);
    return this.#bytes <= othersMax || this.bytes <= othersMax;
  }

  /**
   * Starts counting a message for the duration of its upload or, if it is complete, until it is
   * answered.
   */
  grant(bytes: number, isWhole: boolean): Grant {
    const fromMs = this.#nowMs();
    const untilMs = fromMs + (isWhole ? this.#limits.answerMs : this.uploadMs);
    const grant = { bytes, fromMs, untilMs, isWhole };
    this.#grants.add(grant);
    this.#bytes += bytes;
    return grant;
  }

  /**
   * Records that part of a message has arrived. The first parts were in flight before the grant.
   */
  moved({ fromMs }: Grant): void {
    const nowMs = this.#nowMs();
    if (nowMs - fromMs < this.#limits.uploadMs / 2) return;
    this.#slowAtMs = nowMs;
    this.restoreUploadTime();
  }

  /** Resets the time allowed for the next upload to its maximum. */
  restoreUploadTime(): void {
    this.uploadMs = this.#limits.uploadMs;
  }

  /** Stops counting a message against the limit, if it is still counted. */
  release(grant: Grant): void {
    if (this.#grants.delete(grant)) this.#bytes -= grant.bytes;
    invariant(this.#grants.size > 0 || this.#bytes === 0, "only grants hold memory");
  }
}
