import { isSuperseded } from "./picker.ts";
import type { Contact } from "./contact.ts";
import type { Liveness } from "./liveness.ts";

/** How a stream is watched. */
export interface WatchdogOptions {
  /** Returns the silence after which the stream is given up, whatever the probes say. */
  readonly limitMs?: () => number;
  /** The interval at which the member sends unasked, which counts as no silence. */
  readonly paceMs?: number;
  /** Whether no caller waits, so that the silence is worth neither probes nor a move. */
  readonly isIdle?: () => boolean;
  /**
   * Returns how long callers have waited without a result, or a negative number if none waits. A
   * deposed leader still answers heartbeats.
   */
  readonly waitedMs?: () => number;
  /** Returns how long ago other data last held the stream up on its connection. */
  readonly unhinderedMs?: () => number;
  /** Whether leaving the stream would cost its client an error. */
  readonly isCostly?: () => boolean;
  /**
   * Returns the time within which some member must answer, counted from the start of the silence,
   * or else the client loses its session or its lease.
   */
  readonly answerWithinMs?: () => number;
  /** Called once. `isSuperseded` means that another member will do better. */
  readonly onSilent: (isSuperseded: boolean) => void;
}

/** The part of a link's patience after which probes begin, so that their answers come in time. */
const doubtShare = 0.6;
/** The silence for which a costly stream waits, unless the cluster has a new leader. */
const costlyMs = 3_000;
/** The round trips of a move: one each for TCP, TLS, the opening, its commit and the renewal. */
const moveRoundTrips = 5;
/** The round trips to the leader that a follower's answer may need: its word, and a read index. */
const answerRoundTrips = 2;

/**
 * Watches a stream while its member owes an answer, since a cut link does not end a stream. Silence
 * raises a doubt, and the stream is left as soon as the view knows a better member. A stream that
 * gets its answers causes no probe.
 *
 * A short session cannot wait for the probes. Suppose europe's voter hangs, and a client there must
 * have an answer within 1 s. The voter gets half of that, and the leader the rest. If the leader is
 * so far that the move takes longer, the voter gets less, but never less than a healthy one needs.
 */
export class Watchdog {
  readonly contact: Contact;
  readonly #view: Liveness;
  readonly #options: WatchdogOptions;
  readonly #startedAtMs: number;
  #sinceMs = Infinity;
  #unlisten: (() => void) | undefined;
  #cancelLook: (() => void) | undefined;
  #isOver = false;

  constructor(view: Liveness, contact: Contact, options: WatchdogOptions) {
    this.#view = view;
    this.contact = contact;
    this.#options = options;
    this.#startedAtMs = view.time.nowMs();
  }

  /** Records that the member owes an answer. Returns false if it did already. */
  expect(): boolean {
    if (this.#sinceMs !== Infinity || this.#isOver) return false;
    this.#unlisten ??= this.#view.listen(() => this.#look());
    this.#sinceMs = this.#view.time.nowMs();
    return true;
  }

  /** Records that data has arrived, and whether the member owes more. */
  heard(owesMore: boolean = true): void {
    this.contact.heard();
    this.#sinceMs = Infinity;
    if (owesMore) this.expect();
  }

  stop(): void {
    this.#isOver = true;
    this.#cancelLook?.();
    this.#unlisten?.();
  }

  #look(): void {
    const nowMs = this.#view.time.nowMs();
    const waitedMs = Math.min(this.#options.waitedMs?.() ?? -1, nowMs - this.#startedAtMs);
    if (this.#sinceMs === Infinity && waitedMs < 0) {
      this.#unlisten?.();
      this.#unlisten = undefined;
      return;
    }
    const { limitMs, paceMs = 0, isIdle, unhinderedMs, onSilent } = this.#options;
    const freeMs = unhinderedMs?.() ?? Infinity;
    const silentMs = Math.min(nowMs - this.#sinceMs, freeMs);
    const unservedMs = Math.max(silentMs - paceMs, Math.min(waitedMs, freeMs));
    const isLeft = isIdle?.() !== true && this.#mustLeave(unservedMs, silentMs);
    if (!isLeft && silentMs < (limitMs?.() ?? Infinity)) return;
    this.stop();
    onSilent(isLeft);
  }

  #mustLeave(unservedMs: number, silentMs: number): boolean {
    return this.#doubt(unservedMs) || this.#hurry(silentMs);
  }

  /** Returns whether the member is a follower that must be left now, to save a session. */
  #hurry(silentMs: number): boolean {
    const { contact } = this;
    const { answerWithinMs, isCostly } = this.#options;
    const leader = silentMs > 0 && answerWithinMs ? this.#otherLeader() : undefined;
    const withinMs = (leader && answerWithinMs?.()) ?? 0;
    if (leader === undefined || withinMs <= 0) return false;
    const roundTripsMs = [leader, contact].map(({ suspicion }) => suspicion.roundTripMs ?? 0);
    const shareMs = shareOf(withinMs, Math.max(...roundTripsMs));
    // A member that answers probes is only slow, and its cluster would gain nothing from a move.
    const muteMs = Math.min(silentMs, this.#view.time.nowMs() - contact.answeredAtMs);
    if (muteMs >= doubtShare * shareMs) this.#view.doubt(contact.endpoint.cluster, contact);
    if (muteMs < shareMs) {
      this.#cancelLook?.();
      this.#cancelLook = this.#view.lookAfter(Math.ceil(shareMs - muteMs), () => {
        if (!this.#isOver) this.#look();
      });
      return false;
    }
    contact.refused();
    return isCostly?.() !== true;
  }

  /** The leader that the member has named, if that is another member, and not known to be unfit. */
  #otherLeader(): Contact | undefined {
    const { endpoint, report, isDetour } = this.contact;
    if (report.leader === endpoint.node || endpoint.role === "edge" || isDetour) return undefined;
    const leader = this.#view
      .contactsOf(endpoint.cluster)
      .find((it) => it.endpoint.node === report.leader);
    return leader?.isUnfit === false ? leader : undefined;
  }

  /** Whether the member is superseded. An edge is no member, and has no leader to tell of. */
  #doubt(silentMs: number): boolean {
    const { contact } = this;
    // A link of unknown length gets time for its handshakes.
    const degree = contact.suspicion.roundTripMs === undefined ? "suspected" : "overdue";
    if (contact.endpoint.role === "edge") return false;
    if (contact.isSilent(degree, silentMs / doubtShare))
      this.#view.doubt(contact.endpoint.cluster, contact);
    if (!isSuperseded(contact, silentMs)) return false;
    // A member that is busy with another store's large command comes back.
    return contact.isBehind || silentMs >= costlyMs || this.#options.isCostly?.() !== true;
  }
}

/** A follower's part of the time for an answer. `roundTripMs` is that of the longer link. */
function shareOf(withinMs: number, roundTripMs: number): number {
  const spareMs = withinMs - moveRoundTrips * roundTripMs;
  return Math.max(answerRoundTrips * roundTripMs, Math.min(withinMs / 2, spareMs));
}
