import type { Channel } from "@meridian/transport";
import type { MeridianError } from "@meridian/wire";
import type { Clock } from "../clock.ts";

/** Interval at which the members of a cluster in use are examined. */
export const healthTickMs = 250;
/** Time without news of a cluster's log after which calls no longer wait for that cluster. */
export const silentMs = 5_000;
/** Minimum interval between two probes of a member that answers. */
const probePeriodMs = 500;
const probeDeadlineMs = 5_000;
/** Silence after which a member is suspected, in addition to four of its round trips. */
const patienceMs = 1_000;
/** A member is lost once it has been silent for this many times the patience. */
const lostFactor = 3;
/** How long a member that failed a request ranks behind the others, even if it answers probes. */
const shunnedMs = 5_000;

/**
 * What a node knows about a member of another cluster. Silence is counted in ticks, not read from
 * the clock, so that a pause of this process is not taken for a pause of the member.
 */
export class MemberHealth {
  /** Smoothed round-trip time of the probes; undefined until one is answered. */
  roundTripMs: number | undefined;
  /** The leader that the member named in its last answer, or "". */
  leader = "";
  readonly #clock: Clock;
  #state: "unknown" | "answering" | "failed" = "unknown";
  #hasLeader = true;
  #isProbed = false;
  #probedAtMs = -Infinity;
  #silentTicks = 0;
  #shunnedUntilMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether the member has answered its last probe, and the next answer is not overdue. */
  get isAnswering(): boolean {
    return this.#state === "answering" && !this.isSuspected;
  }

  /** Whether no probe has ended since the probes began. */
  get isNew(): boolean {
    return this.#state === "unknown";
  }

  /** Whether the member is silent or has no leader. Neither holds before its first probe ends. */
  get isUnfit(): boolean {
    return this.isSuspected || !this.#hasLeader;
  }

  get isSuspected(): boolean {
    return this.#state === "failed" || this.#isSilentFor(1);
  }

  get isLost(): boolean {
    return this.#isSilentFor(lostFactor);
  }

  /** Whether a probe is under way whose answer is still worth waiting for. */
  get isAwaited(): boolean {
    return this.#isProbed && !this.isLost;
  }

  /** When the last probe began; Infinity while one is under way. */
  get idleSinceMs(): number {
    return this.#isProbed ? Infinity : this.#probedAtMs;
  }

  /** The member's place in the order of preference; 0 if nothing speaks against it. */
  get rank(): number {
    if (this.isSuspected) return 3;
    if (!this.#hasLeader) return 2;
    // Of two shunned members, the one that failed earlier gets the next chance.
    const leftMs = this.#shunnedUntilMs - this.#clock.nowMs();
    return Math.max(0, leftMs / shunnedMs);
  }

  tick(): void {
    if (this.#isProbed || this.#state === "failed") this.#silentTicks += 1;
  }

  /** Records that the member refused a request for lack of a leader. Its next probe decides. */
  demote(): void {
    this.#hasLeader = false;
  }

  /** Records a sign of life. On a narrow link, the answer to a probe waits behind other data. */
  heard(): void {
    if (this.#state === "answering") this.#silentTicks = 0;
  }

  /** Records that the member failed a request. */
  shun(): void {
    this.#shunnedUntilMs = this.#clock.nowMs() + shunnedMs;
  }

  /** Forgets everything but the distance, because the probes had stopped. */
  forget(): void {
    this.#state = "unknown";
    this.leader = "";
    this.#hasLeader = true;
    this.#silentTicks = 0;
  }

  /** Sends a probe if one is due, and calls `done` when it has ended. */
  probe(channel: Pick<Channel, "members">, done: () => void): void {
    const sinceMs = this.#clock.nowMs();
    const periodMs = this.#state === "answering" ? probePeriodMs : 0;
    if (this.#isProbed || sinceMs < this.#probedAtMs + periodMs) return;
    this.#isProbed = true;
    this.#probedAtMs = sinceMs;
    const end = (leader: string | undefined): void => {
      this.#isProbed = false;
      this.leader = leader ?? "";
      if (leader === undefined) this.#state = "failed";
      else this.#hear(leader !== "", this.#clock.nowMs() - sinceMs);
      done();
    };
    channel.members({ deadlineMs: probeDeadlineMs }).then(
      ({ membership }) => end(membership?.leader ?? ""),
      // A refusal is a sign of life, and the request that follows gets to report its reason.
      (error: MeridianError) => end(isSilence(error) ? undefined : ""),
    );
  }

  #hear(hasLeader: boolean, tookMs: number): void {
    const before = this.roundTripMs ?? tookMs;
    // Delays only ever add to the distance, so a faster answer counts at once.
    this.roundTripMs = Math.min(tookMs, before + (tookMs - before) / 8);
    this.#state = "answering";
    this.#hasLeader = hasLeader;
    this.#silentTicks = 0;
  }

  #isSilentFor(factor: number): boolean {
    return this.#silentTicks * healthTickMs > factor * patienceMs + 4 * (this.roundTripMs ?? 0);
  }
}

/** Whether a call ended without an answer, so that its request may or may not have arrived. */
export function isSilence({ code }: MeridianError): boolean {
  return code === "REGION_UNAVAILABLE" || code === "DEADLINE" || code === "UNKNOWN";
}
