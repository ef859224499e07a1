import { ListeningClock, patienceMsMin, Suspicion } from "@meridian/transport";

/** How well a region is connected to the rest of the platform. */
export type PartitionState = "CONNECTED" | "SUSPECT" | "ISOLATED" | "HEALING";

/** A partition state change. */
export interface PartitionEvent {
  readonly state: PartitionState;
  /** Time of the change in milliseconds since the Unix epoch, for display. */
  readonly atMs: number;
  /** Duration of the previous state. */
  readonly lastedMs: number;
}

/** The durations of silence, in milliseconds, after which each state is entered. */
export interface PartitionThresholds {
  readonly suspectMs: number;
  readonly isolatedMs: number;
}

/** Thresholds for WAN round trips of up to about a second. */
export const partitionThresholds: PartitionThresholds = { suspectMs: 2_000, isolatedMs: 5_000 };

const eventsMax = 1_000;

/** Interval between checks of the streams. */
export const observePeriodMs = 250;

/** The states, ordered by their protobuf enum values. */
export const partitionStates: readonly PartitionState[] = [
  "CONNECTED",
  "SUSPECT",
  "ISOLATED",
  "HEALING",
];

/**
 * Derives the partition state from the progress of the change streams rather than from pings. A
 * region becomes isolated when its mirror of the global tier has not been confirmed current for a
 * while. It then stays in the healing state until every mirror is current again. No state is
 * skipped, so the events have no gaps.
 *
 * A node that is starved of CPU receives messages late, and its peers are probably starved too.
 * Delays in the node's own checks therefore do not count as silence, and they extend the
 * thresholds.
 */
export class PartitionMonitor {
  readonly #thresholds: PartitionThresholds;
  readonly #events: PartitionEvent[] = [];
  readonly #startedAtMs: number;
  #state: PartitionState = "CONNECTED";
  #sinceMs: number;
  #lookedAtMs: number;
  /**
   * When the global tier's mirror was last confirmed current, and the total delay of the checks
   * since then.
   */
  #provenAtMs = -Infinity;
  #lateMs = 0;
  readonly #time: ListeningClock;
  readonly #suspicion = new Suspicion();

  constructor(thresholds: PartitionThresholds, nowMs: number) {
    this.#thresholds = thresholds;
    this.#sinceMs = nowMs;
    this.#startedAtMs = nowMs;
    this.#lookedAtMs = nowMs;
    this.#time = new ListeningClock({ nowMs: () => this.#lookedAtMs }, observePeriodMs);
  }

  get state(): PartitionState {
    return this.#state;
  }

  /** The most recent state changes, oldest first. */
  get events(): readonly PartitionEvent[] {
    return this.#events;
  }

  /**
   * Updates the state. `globalAgeMs` is the age of the global tier's mirror, or Infinity if
   * unknown, which counts as silence since startup. `othersAgeMs` is the age of the oldest mirror
   * of a reachable region. Returns an event if the state changed.
   */
  observe(
    globalAgeMs: number,
    othersAgeMs: number,
    nowMs: number,
    wallMs: number,
  ): PartitionEvent | undefined {
    const ageMs = Number.isFinite(globalAgeMs) ? globalAgeMs : nowMs - this.#startedAtMs;
    const silentMs = ageMs - this.#excusedMs(nowMs - ageMs, nowMs);
    const next = this.#next(silentMs, othersAgeMs);
    if (next === this.#state) return undefined;
    const event = { state: next, atMs: wallMs, lastedMs: Math.round(nowMs - this.#sinceMs) };
    this.#state = next;
    this.#sinceMs = nowMs;
    this.#events.push(event);
    if (this.#events.length > eventsMax) this.#events.shift();
    return event;
  }

  /** Returns how much of the silence since `provenAtMs` may be caused by this node's own delays. */
  #excusedMs(provenAtMs: number, nowMs: number): number {
    const lateMs = this.#tick(nowMs);
    if (provenAtMs > this.#provenAtMs) this.#lateMs = 0;
    this.#provenAtMs = Math.max(this.#provenAtMs, provenAtMs);
    this.#lateMs += Math.min(lateMs, nowMs - provenAtMs);
    const { suspectMs, isolatedMs } = this.#thresholds;
    this.#suspicion.stalled(Math.min(lateMs, suspectMs), this.#time.nowMs());
    const addedMs = this.#suspicion.patienceMs(this.#time.nowMs()) - patienceMsMin;
    // With more, a stall could pass for the end of an isolation.
    return this.#lateMs + Math.min(addedMs, isolatedMs - suspectMs);
  }

  /** Returns how late a check is. */
  #tick(nowMs: number): number {
    this.#lookedAtMs = nowMs;
    return this.#time.tick();
  }

  /** Adopts the leader's state. Followers do not compute their own. */
  adopt(state: PartitionState, nowMs: number): void {
    this.#tick(nowMs);
    if (state === this.#state) return;
    this.#state = state;
    this.#sinceMs = nowMs;
  }

  #next(silentMs: number, othersAgeMs: number): PartitionState {
    const { suspectMs, isolatedMs } = this.#thresholds;
    switch (this.#state) {
      case "CONNECTED":
        return silentMs > suspectMs ? "SUSPECT" : "CONNECTED";
      case "SUSPECT":
        if (silentMs > isolatedMs) return "ISOLATED";
        return silentMs > suspectMs ? "SUSPECT" : "CONNECTED";
      case "ISOLATED":
        return silentMs > suspectMs ? "ISOLATED" : "HEALING";
      case "HEALING":
        if (silentMs > isolatedMs) return "ISOLATED";
        return Math.max(silentMs, othersAgeMs) > suspectMs ? "HEALING" : "CONNECTED";
    }
  }
}
