import type { IMembership, MeridianError } from "@meridian/wire";
import type { TransportClock } from "../clock.ts";
import { Suspicion } from "./suspicion.ts";

/** A node that serves a cluster or, with the role "detour", passes its calls on. */
export interface Endpoint {
  readonly node: string;
  readonly region: string;
  readonly cluster: string;
  readonly role: string;
  readonly address: string;
}

/** What a member says about its cluster. */
export type Report = Partial<Omit<IMembership, "members">>;

/**
 * The degrees of silence, as the time beyond a link's patience. An overdue member is left for a new
 * leader, a suspected one for any other member, and a lost one even without an alternative.
 */
const silences = { overdue: 0, suspected: 600, lost: 2_600 };
/** The number of probes whose durations are kept. */
const samplesMax = 8;
/** A process that is this late has stalled. Timers and short turns delay it by less. */
export const stallMs = 100;

/** What a process knows about one way. It has no timer, and sends nothing. */
export class Contact {
  endpoint: Endpoint;
  readonly suspicion: Suspicion = new Suspicion();
  /** The member's last word. */
  report: Report = {};
  /** The probe that is under way, and when its answer is due. */
  probe: { readonly sinceMs: number; readonly dueAtMs: number } | undefined;
  /** The time before which no further probe is sent. */
  restsUntilMs: number = -Infinity;
  /** Whether another member has named a later leader than this one has. */
  isBehind = false;
  /** A fit member that has answered while this one was unfit, and when it first did. */
  rival: { readonly contact: Contact; readonly sinceMs: number } | undefined;
  /** The durations of the last probes, and the shortest of all. */
  samplesMs: readonly number[] = [];
  usualMs: number = Infinity;
  /** When the member last answered a probe. */
  answeredAtMs: number = -Infinity;
  readonly #clock: Pick<TransportClock, "nowMs">;
  readonly #time: Pick<TransportClock, "nowMs">;
  #state: "unknown" | "answering" | "failed" = "unknown";
  /** When the last probe began, on the clock that never stands still. */
  #askedAtMs = 0;
  #refusedAtMs = -Infinity;
  #owedSinceMs = Infinity;
  #leaderlessSinceMs = Infinity;

  /** Silence and probes are measured in `time`, which is a `ListeningClock`. */
  constructor(
    endpoint: Endpoint,
    clock: Pick<TransportClock, "nowMs">,
    time: Pick<TransportClock, "nowMs">,
  ) {
    this.endpoint = endpoint;
    this.#clock = clock;
    this.#time = time;
  }

  /**
   * Whether the member has refused a request for lack of a leader, or left a renewal unanswered. A
   * later probe decides.
   */
  get hasRefused(): boolean {
    return this.#refusedAtMs > -Infinity;
  }

  refused(): void {
    this.#refusedAtMs = this.#clock.nowMs();
  }

  get isDetour(): boolean {
    return this.endpoint.role === "detour";
  }

  /** Whether no probe has ended since the probes began. */
  get isNew(): boolean {
    return this.#state === "unknown";
  }

  /** Whether the member has answered its last probe, and is not suspected. */
  get isAnswering(): boolean {
    return this.#state === "answering" && !this.isSuspected;
  }

  get isSuspected(): boolean {
    return this.#state === "failed" || this.isSilent("suspected");
  }

  /** Whether the member answers, and follows the latest leader. */
  get isFit(): boolean {
    return this.#state === "answering" && !this.isUnfit;
  }

  /**
   * Whether the member is suspected or lacks that leader. Neither holds before a probe shows it.
   */
  get isUnfit(): boolean {
    const isBehind = this.isBehind && !this.isNew;
    return this.isSuspected || this.hasRefused || isBehind || this.leaderlessMs >= 0;
  }

  /** Whether the member says that it is catching up with its leader, or serves no calls. */
  get isLagging(): boolean {
    return this.#state === "answering" && this.report.lagging === true;
  }

  /** How long the member has had no leader; negative if it has one. */
  get leaderlessMs(): number {
    return this.#time.nowMs() - this.#leaderlessSinceMs;
  }

  /** How long the member has been unfit while another was fit; negative if it is not. */
  get supersededMs(): number {
    const { rival } = this;
    return rival?.contact.isFit && this.isUnfit ? this.#time.nowMs() - rival.sinceMs : -Infinity;
  }

  /** How long an answer to a probe has been due; negative if none is. */
  get silentMs(): number {
    return this.#time.nowMs() - this.#owedSinceMs;
  }

  /** Whether a silence of `forMs` has reached a degree, on this link. */
  isSilent(degree: keyof typeof silences, forMs: number = this.silentMs): boolean {
    return forMs > 0 && forMs > this.suspicion.patienceMs(this.#clock.nowMs()) + silences[degree];
  }

  /** Records a sign of life. On a narrow link, the answer to a probe waits behind other data. */
  heard(): void {
    if (this.#owedSinceMs === Infinity) return;
    if (this.#state === "failed") this.#state = "unknown";
    this.#owedSinceMs = Math.max(this.probe?.dueAtMs ?? Infinity, this.#time.nowMs());
  }

  /** Records the leader that the member has named on a stream. */
  named(leader: string): void {
    if (!leader || !this.isNew) return;
    this.report = { leader };
    this.isBehind = false;
  }

  /** Records a probe that the member may hold for `waitMs`. */
  asked(waitMs: number): void {
    const sinceMs = this.#time.nowMs();
    this.#askedAtMs = this.#clock.nowMs();
    this.probe = { sinceMs, dueAtMs: sinceMs + waitMs };
    this.#owedSinceMs = Math.min(this.#owedSinceMs, sinceMs + waitMs);
  }

  /** Ends the probe with the member's report, or without one if the member was silent. */
  answered(report: Report | undefined): void {
    const nowMs = this.#time.nowMs();
    const tookMs = this.#clock.nowMs() - this.#askedAtMs;
    const stalledMs = tookMs - (nowMs - (this.probe?.sinceMs ?? nowMs));
    this.probe = undefined;
    // If this process stood still meanwhile, the duration says nothing about the link.
    if (report !== undefined && stalledMs < stallMs)
      this.#measure(Math.max(0, tookMs - (report.heldMs ?? 0)));
    this.#state = report === undefined ? "failed" : "answering";
    if (report === undefined) return;
    this.answeredAtMs = nowMs;
    const sinceMs = Math.min(this.#leaderlessSinceMs, nowMs - (report.leaderlessMs ?? 0));
    this.#leaderlessSinceMs = report.leader === "" ? sinceMs : Infinity;
    const isNews = report.leader !== this.report.leader || this.#askedAtMs >= this.#refusedAtMs;
    if (isNews) this.#refusedAtMs = -Infinity;
    this.report = report;
    this.#owedSinceMs = Infinity;
  }

  /** Forgets what only further probes could keep true. */
  forget(): void {
    this.#state = "unknown";
    this.probe = this.rival = undefined;
    this.isBehind = false;
    this.#owedSinceMs = this.#leaderlessSinceMs = Infinity;
    this.restsUntilMs = this.#refusedAtMs = -Infinity;
    this.samplesMs = [];
  }

  #measure(tookMs: number): void {
    const { roundTripMs = tookMs } = this.suspicion;
    // The first probe may have had to connect.
    if (this.#state === "answering")
      this.suspicion.delayed(tookMs - roundTripMs, this.#clock.nowMs());
    this.suspicion.measured(tookMs);
    this.samplesMs = [...this.samplesMs.slice(1 - samplesMax), tookMs];
    this.usualMs = Math.min(this.usualMs, tookMs);
  }
}

/** Whether a call ended without an answer, so that its request may or may not have arrived. */
export function isSilence({ code }: MeridianError): boolean {
  return code === "REGION_UNAVAILABLE" || code === "DEADLINE" || code === "UNKNOWN";
}
