import type { ConsistencyScore, FleetEvent, FleetEventList, FleetStatus } from "@meridian/admin";
import { checks, type View, viewOf } from "./view.ts";

/** A handle to running consistency checks. */
export interface ObservedChecks {
  readonly score: ConsistencyScore;
  readonly missing: readonly string[];
  noteFleet(fleet: FleetStatus): void;
  close(): Promise<void>;
}

/** The dashboard's data sources. */
export interface ObserverOptions {
  /** Polls the fleet's status. If it rejects, the page shows the error and keeps the last view. */
  readonly look: () => Promise<FleetStatus>;
  /** Fetches the nodes' events. */
  readonly events?: (fleet: FleetStatus) => Promise<FleetEventList>;
  /** Starts the consistency checks. */
  readonly startChecks?: () => Promise<ObservedChecks>;
  readonly nowMs: () => number;
}

/** The result of one poll, as sent to the page. */
export interface Observation {
  readonly view: View | undefined;
  /** Why the poll failed, if it did. */
  readonly error: string | undefined;
  /** Columns of the health matrix. */
  readonly checks: readonly string[];
  /** Newest first. */
  readonly events: readonly FleetEvent[];
  /** Nodes of a version that keeps no events. */
  readonly older: readonly string[];
  readonly score: ConsistencyScore | undefined;
  /** Regions whose consistency is not checked. */
  readonly unchecked: readonly string[];
}

const eventsMax = 200;

/** Polls a fleet. Concurrent callers share one poll. */
export class Observer {
  readonly #options: ObserverOptions;
  #looking: Promise<Observation> | undefined;
  #checks: Promise<ObservedChecks | undefined> | undefined;
  #running: ObservedChecks | undefined;
  #found: FleetEventList = { events: [], unreachable: [], older: [] };
  #view: View | undefined;

  constructor(options: ObserverOptions) {
    this.#options = options;
  }

  /** The most recent view. */
  get view(): View | undefined {
    return this.#view;
  }

  look(): Promise<Observation> {
    this.#looking ??= this.#look().finally(() => {
      this.#looking = undefined;
    });
    return this.#looking;
  }

  /** Starts the consistency checks, unless they are already running. */
  check(): void {
    // Without checks the page shows everything else.
    this.#checks ??= this.#options.startChecks?.().catch(() => undefined);
    void this.#checks?.then((checking) => (this.#running = checking));
  }

  /** Ends the checks. */
  async rest(): Promise<void> {
    const checking = this.#checks;
    this.#checks = undefined;
    this.#running = undefined;
    await (await checking)?.close();
  }

  async #look(): Promise<Observation> {
    const { look, events, nowMs } = this.#options;
    let error: string | undefined;
    try {
      const fleet = await look();
      this.#view = viewOf(fleet, nowMs());
      this.#running?.noteFleet(fleet);
      this.#found = (await events?.(fleet)) ?? this.#found;
    } catch (failure) {
      error = (failure as Error).message;
    }
    return {
      view: this.#view,
      error,
      checks,
      events: this.#found.events.slice(-eventsMax).toReversed(),
      older: this.#found.older,
      score: this.#running?.score,
      unchecked: this.#running?.missing ?? [],
    };
  }
}
