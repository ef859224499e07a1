import type { Measurement, Row, Sample } from "../row.ts";
import { type Starter, type SystemName, systemNames, Unmeasured } from "../system.ts";
import { overridesIn, sizesOf } from "../trials/sizes.ts";
import { pause } from "../waiting.ts";
import { type Entrant, entrantsOf, enters } from "./entrant.ts";
import { type Machine, machine } from "./machine.ts";
import { PortBlocks } from "./ports.ts";
import { SharedClusters } from "./shared-clusters.ts";
import { EntrantRun, type TurnOptions } from "./turn.ts";

/** Options for `compare`. */
export interface ComparisonOptions {
  readonly rows: readonly Row[];
  /** Systems to measure. Unlisted systems have no results. */
  readonly starters: readonly Starter[];
  readonly rounds: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  /** Parent directory for all data. It determines which disk is measured. */
  readonly directory: string;
  readonly basePort: number;
  readonly program: string;
  readonly signal: AbortSignal;
  /** Prints a line of progress. */
  readonly say: (line: string) => void;
}

/** The raw results of a comparison. */
export interface Comparison {
  readonly machine: Machine;
  /** Start time, in ISO 8601 format. */
  readonly date: string;
  readonly rounds: number;
  readonly seconds: number;
  /** Warm-up time before the first turn of a row. Stored reports may lack it. */
  readonly warmUpSeconds?: number;
  /** The version of each system, or the reason why it was not measured. */
  readonly versions: Readonly<Record<string, string>>;
  /** Notes on each system's load generator and non-default settings. */
  readonly notes: Readonly<Record<string, readonly string[]>>;
  /** Whether the run was interrupted. If so, the rows that had not started are missing. */
  readonly interrupted?: boolean;
  /** Environment variables that changed the size of a trial, as `NAME=value`. */
  readonly overrides?: readonly string[];
  readonly rows: readonly MeasuredRow[];
}

/** The measurements of one row. */
export interface MeasuredRow {
  readonly row: Row;
  readonly samples: Readonly<Record<SystemName, readonly Sample[]>>;
  /** For each system, why it has no result for some or all rounds. */
  readonly reasons: Readonly<Partial<Record<SystemName, string>>>;
  /** Whether a measurement failed unexpectedly. */
  readonly hasFailed: boolean;
}

/** Listener limit for `exit`. Every server, loader and directory of six clusters adds one. */
const exitListenersMax = 64;

/**
 * Measures the rows one after another. Within a row the systems take short turns, so that other
 * work on the machine affects them equally. If the signal is aborted, resolves with the results so
 * far, once all child processes have exited.
 */
export async function compare(options: ComparisonOptions): Promise<Comparison> {
  const { rounds, seconds, warmUpSeconds, signal } = options;
  const date = new Date().toISOString();
  const { versions, notes, starters } = await findSystems(options);
  const drafts = options.rows.map((row) => new RowDraft(row));
  process.setMaxListeners(Math.max(process.getMaxListeners(), exitListenersMax));
  let interrupted = false;
  try {
    await measureAll(drafts, entrantsOf(starters), options);
  } catch (error) {
    if (!signal.aborted) throw error;
    interrupted = true;
  }
  const rows = interrupted ? drafts.filter(({ hasBegun }) => hasBegun) : drafts;
  const overrides = overridesIn(process.env);
  const run = { date, rounds, seconds, warmUpSeconds, interrupted, overrides };
  return { machine: machine(), ...run, versions, notes, rows };
}

async function findSystems(options: ComparisonOptions) {
  const versions: Record<string, string> = { node: process.versions.node };
  const notes: Record<string, readonly string[]> = {};
  const starters: Starter[] = [];
  for (const name of systemNames) {
    const starter = options.starters.find((candidate) => candidate.name === name);
    const found = (await starter?.find()) ?? { installed: false, reason: "not selected" };
    versions[name] = found.installed ? found.version : `not measured: ${found.reason}`;
    if (found.installed) notes[name] = found.notes;
    else if (starter !== undefined) options.say(`skipping ${name}: ${found.reason}`);
    if (found.installed && starter !== undefined) starters.push(starter);
  }
  return { versions, notes, starters };
}

async function measureAll(
  drafts: readonly RowDraft[],
  entrants: readonly Entrant[],
  options: ComparisonOptions,
): Promise<void> {
  const { quietSeconds, sustainedSeconds } = sizesOf(process.env);
  const ports = new PortBlocks(options.basePort);
  const shared = { ...options, quietSeconds, sustainedSeconds, ports };
  await using clusters = new SharedClusters(shared);
  let left = drafts;
  for (const name of new Set(drafts.map(({ group }) => group))) {
    // Even an idle cluster takes some CPU time away from the others.
    const pending = left;
    await clusters.stop((entrant) => !pending.some(({ row }) => enters(entrant, row)));
    const due = left.filter(({ group }) => group === name);
    for (const draft of due) await keepQuiet(draft, entrants, { ...shared, clusters });
    await measureGroup(due, entrants, { ...shared, clusters });
    left = left.filter(({ group }) => group !== name);
  }
}

/** If the row needs a quiet time, measures each entrant warm, and then lets all idle together. */
async function keepQuiet(
  draft: RowDraft,
  entrants: readonly Entrant[],
  options: TurnOptions & { readonly quietSeconds: number },
): Promise<void> {
  const { row } = draft;
  if (row.beforeQuiet === undefined) return;
  for (const entrant of entrants.filter((each) => enters(each, row))) {
    await using turn = new EntrantRun(entrant, 1, options);
    await draft.measureWarm(turn);
  }
  options.say(`all systems idle for ${options.quietSeconds} s`);
  await pause(options.quietSeconds * 1_000, options.signal);
}

async function measureGroup(
  drafts: readonly RowDraft[],
  entrants: readonly Entrant[],
  options: TurnOptions,
): Promise<void> {
  for (let round = 1; round <= options.rounds; round += 1) {
    // Every other round runs in reverse order, so that a steady drift favours no system.
    for (const entrant of round % 2 === 1 ? entrants : entrants.toReversed()) {
      const due = drafts.filter(({ row }) => isDue(row, entrant, round));
      if (due.length === 0) continue;
      options.signal.throwIfAborted();
      await using turn = new EntrantRun(entrant, round, options);
      for (const draft of due) await draft.measure(turn);
    }
  }
}

function isDue(row: Row, entrant: Entrant, round: number): boolean {
  return enters(entrant, row) && round <= (row.roundsMax ?? Infinity);
}

/** A row whose measurement is in progress. */
class RowDraft implements MeasuredRow {
  readonly row: Row;
  readonly samples: Record<SystemName, Sample[]> = {
    meridian: [],
    zookeeper: [],
    etcd: [],
    floor: [],
  };
  readonly reasons: Partial<Record<SystemName, string>> = {};
  hasFailed = false;
  readonly #warm = new Map<SystemName, Measurement | undefined>();

  constructor(row: Row) {
    this.row = row;
  }

  get group(): string {
    return this.row.group ?? this.row.name;
  }

  get hasBegun(): boolean {
    return systemNames.some((name) => this.samples[name].length > 0 || name in this.reasons);
  }

  async measureWarm(turn: EntrantRun): Promise<void> {
    await this.#attempt(turn, async () => {
      this.#warm.set(turn.system, await this.row.beforeQuiet?.(turn));
    });
  }

  async measure(turn: EntrantRun): Promise<void> {
    const { system, round } = turn;
    const { name, unit, beforeQuiet } = this.row;
    // A cluster that failed before the quiet time is gone, and a new one would not have idled.
    if (beforeQuiet !== undefined && !this.#warm.has(system)) return;
    await this.#attempt(turn, async () => {
      const measurement = await this.row.measure(turn, this.#warm.get(system));
      this.samples[system].push({ round, details: {}, ...measurement });
      turn.say(`${name} ${Number(measurement.value.toPrecision(4))} ${unit}`);
    });
  }

  /** Runs `work`, and records the reason if it fails. */
  async #attempt(turn: EntrantRun, work: () => Promise<void>): Promise<void> {
    const { system, signal } = turn;
    try {
      await work();
    } catch (error) {
      signal.throwIfAborted();
      const reason = error instanceof Error ? error.message : String(error);
      this.reasons[system] = reason;
      turn.say(`${this.row.name} has no result: ${reason}`);
      if (error instanceof Unmeasured) return;
      this.hasFailed = true;
      // The failure may have damaged the cluster.
      await turn.discardCluster();
    }
  }
}
