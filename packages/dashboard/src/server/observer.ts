import {
  type ConsistencyScore,
  type Coverage,
  type FleetEvent,
  type FleetEventList,
  fleetHealth,
  type FleetStatus,
  type Membership,
} from "@meridian/admin";
import {
  type Charted,
  MetricHistory,
  type NodeUsage,
  type Scope,
  type StoreChart,
} from "./history.ts";
import { checks } from "./region-health.ts";
import { outdated, type View, viewOf } from "./view.ts";

/** A handle to running consistency checks. */
export interface ObservedChecks {
  readonly score: ConsistencyScore;
  readonly coverage: Coverage;
  readonly missing: readonly string[];
  noteFleet(fleet: FleetStatus): void;
  close(): Promise<void>;
}

/** The dashboard's data sources. */
export interface ObserverOptions {
  /** Polls the fleet's status. If it rejects, the page shows the last view as outdated. */
  readonly look: () => Promise<FleetStatus>;
  /** Fetches the nodes' events. */
  readonly events?: (fleet: FleetStatus) => Promise<FleetEventList>;
  /** Fetches a node's counters. If it rejects, the node's charts have a gap. */
  readonly usage?: (node: string) => Promise<NodeUsage>;
  /** Fetches the membership of the global tier from one of its members. */
  readonly membership?: (node: string) => Promise<Membership | undefined>;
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
  /** The most recent events and all ongoing ones, newest first. */
  readonly events: readonly FleetEvent[];
  /** Nodes that did not supply their events in the last poll. */
  readonly unheard: readonly string[];
  /** Why the platform refuses to list its events, if it does. */
  readonly eventsRefusal: string | undefined;
  readonly score: ConsistencyScore | undefined;
  readonly coverage: Coverage | undefined;
  /** The first and the last checked strict read of the global tier; undefined before the first. */
  readonly checked: CheckedSpan | undefined;
  /** Regions whose consistency is not checked. */
  readonly unchecked: readonly string[];
}

/** A time span in milliseconds since 1970, exact to one poll. */
export interface CheckedSpan {
  readonly fromMs: number;
  readonly toMs: number;
}

const eventsMax = 200;
const byName = new Intl.Collator("en", { numeric: true });

/** Polls a fleet. Concurrent callers share one poll. */
export class FleetPoller {
  readonly #options: ObserverOptions;
  readonly #history = new MetricHistory();
  #looking: Promise<Observation> | undefined;
  #checks: Promise<ObservedChecks | undefined> | undefined;
  #running: ObservedChecks | undefined;
  #found: FleetEventList = { events: [], unreachable: [] };
  #view: View | undefined;
  #checked: CheckedSpan | undefined;
  #strictReads = 0;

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

  /** Returns the recorded metrics of a scope for the last `spanMs`. */
  chart(scope: Scope, spanMs: number): Charted {
    const nowMs = this.#options.nowMs();
    return this.#history.chart(scope, nowMs - spanMs, nowMs);
  }

  /** Returns the recorded figures of a store for the last `spanMs`. */
  chartStore(name: string, spanMs: number): StoreChart {
    const nowMs = this.#options.nowMs();
    return this.#history.chartStore(name, nowMs - spanMs, nowMs);
  }

  /** Starts the consistency checks, unless they are already running. */
  check(): void {
    // If the checks cannot start, the page still shows everything else.
    this.#checks ??= this.#options.startChecks?.().catch(() => undefined);
    void this.#checks?.then((checking) => (this.#running = checking));
  }

  /** Stops the consistency checks. */
  async rest(): Promise<void> {
    const checking = this.#checks;
    this.#checks = undefined;
    this.#running = undefined;
    this.#checked = undefined;
    this.#strictReads = 0;
    await (await checking)?.close();
  }

  async #look(): Promise<Observation> {
    const { look, events, nowMs } = this.#options;
    let error: string | undefined;
    try {
      const fleet = inOrder(await look());
      const atMs = nowMs();
      const [found, membership] = await Promise.all([
        events?.(fleet),
        this.#membership(fleet),
        this.#sample(fleet),
      ]);
      this.#view = viewOf(fleet, atMs, { membership, usages: this.#history.usages });
      this.#running?.noteFleet(fleet);
      this.#found = found ?? this.#found;
    } catch (failure) {
      error = (failure as Error).message;
      this.#view &&= outdated(this.#view);
    }
    this.#noteChecks();
    const newestFirst = this.#found.events.toReversed();
    return {
      view: this.#view,
      error,
      checks,
      events: newestFirst.filter(({ toMs }, index) => index < eventsMax || toMs === undefined),
      unheard: this.#found.unreachable,
      eventsRefusal: this.#found.refusal?.message,
      score: this.#running?.score,
      coverage: this.#running?.coverage,
      checked: this.#checked,
      unchecked: this.#running?.missing ?? [],
    };
  }

  #noteChecks(): void {
    const global = this.#running?.coverage.clusters.find(({ cluster }) => cluster === "global");
    if (global === undefined || global.strictReads === this.#strictReads) return;
    this.#strictReads = global.strictReads;
    const toMs = this.#options.nowMs();
    this.#checked = { fromMs: this.#checked?.fromMs ?? toMs, toMs };
  }

  /** Adds the counters of all responding nodes to the history, if a sample is due. */
  async #sample(fleet: FleetStatus): Promise<void> {
    const { usage, nowMs } = this.#options;
    const atMs = nowMs();
    if (!this.#history.isDue(atMs)) return;
    const usages = new Map<string, NodeUsage>();
    const up = fleet.nodes.filter(({ status }) => status !== undefined);
    await Promise.all(
      up.map(async ({ node }) => {
        const found = await usage?.(node).catch(() => undefined);
        if (found !== undefined) usages.set(node, found);
      }),
    );
    this.#history.record(fleet, usages, atMs, fleetHealth(fleet).stores);
  }

  /**
   * Queries the global leader, or any member if there is no leader, as when a held group is lost.
   */
  async #membership({ clusters }: FleetStatus): Promise<Membership | undefined> {
    const up = clusters["global"]?.members.filter(({ isReachable }) => isReachable) ?? [];
    const member = up.find(({ node }) => node === clusters["global"]?.leader) ?? up[0];
    if (member === undefined) return undefined;
    return await this.#options.membership?.(member.node).catch(() => undefined);
  }
}

/** Sorts the nodes. Each node reports them in a different order, which would reshuffle the rows. */
function inOrder(fleet: FleetStatus): FleetStatus {
  const nodes = fleet.nodes.toSorted((a, b) => {
    return byName.compare(a.region, b.region) || byName.compare(a.node, b.node);
  });
  return { ...fleet, nodes };
}
