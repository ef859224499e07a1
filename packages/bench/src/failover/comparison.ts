import { beginReport, type RegionOptions } from "../regions/comparison.ts";
import type { Column } from "../regions/deployment.ts";
import { worldVoters } from "../regions/geography.ts";
import { failureOf } from "../regions/measurement.ts";
import { meridianDeployment, tierDeployment } from "../regions/meridian-deployment.ts";
import { etcdDeployment, zookeeperDeployment } from "../regions/peer-deployments.ts";
import type { Cell, RegionReport } from "../regions/report.ts";
import { figureOf, type Outage } from "./figures.ts";
import type { FailoverLayout, FailoverRow } from "./rows.ts";
import { runTrial, type Trial } from "./trial.ts";

/** Options for `compareFailovers`. `seconds` is the time under load after each fault. */
export interface FailoverOptions extends Omit<RegionOptions, "rows"> {
  readonly rows: readonly FailoverRow[];
  readonly trials: number;
}

/** The systems of the table, in its order. */
export const failoverColumns: readonly Column[] = [
  "zookeeper-door",
  "zookeeper",
  "etcd-door",
  "etcd",
  "etcd-short",
  "sdk",
  "plain",
];

const peers: Partial<Record<Column, Trial["deploy"]>> = {
  zookeeper: zookeeperDeployment,
  etcd: etcdDeployment,
  "etcd-short": (ground) =>
    etcdDeployment(ground, ["--heartbeat-interval=60", "--election-timeout=400"]),
};

const layouts: Record<FailoverLayout, Trial["deploy"]> = {
  three: (ground) => tierDeployment(ground, { voters: 1, hasWitness: false }),
  witness: (ground) => tierDeployment(ground, { voters: 1, hasWitness: true }),
  several: (ground) => tierDeployment(ground, { voters: 3, hasWitness: true }),
  regional: (ground) => meridianDeployment(ground, "global"),
};

/** Equal trials, with the rows that they fill and the results so far. */
interface Series extends Trial {
  readonly title: string;
  readonly rows: readonly FailoverRow[];
  /** For each trial, the result of each column. */
  readonly results: (readonly PromiseSettledResult<Outage>[])[];
}

/**
 * Measures how each system gets over the loss of its leader's site. Systems take turns, so other
 * work on the machine affects all. If the signal is aborted, the report has the trials so far.
 */
export async function compareFailovers(options: FailoverOptions): Promise<RegionReport> {
  const { trials, signal, say } = options;
  const origin = beginReport(options);
  const series = seriesOf(options);
  const turns = Array.from({ length: trials }, () => series).flat();
  for (const [index, turn] of turns.entries()) {
    say(`trial ${index + 1}/${turns.length}: ${turn.title}`);
    const results = await runTrial(turn, options).catch((reason: unknown) =>
      turn.columns.map(() => ({ status: "rejected", reason }) as const),
    );
    if (signal.aborted) break;
    turn.results.push(results);
  }
  const rows = options.rows.map((row) => {
    const measured = series.filter((it) => it.rows.includes(row) && it.results.length > 0);
    const cells = Object.fromEntries(
      measured.flatMap((it) => it.columns.map((column, at) => [column, cellOf(it, at, row)])),
    );
    const { name, title, unit } = row;
    return { name, title, unit, from: worldVoters[1], distanceMs: null, cells };
  });
  return { ...origin, rounds: trials, rows, ...(signal.aborted && { interrupted: true }) };
}

/** A peer's trials of a fault serve the rows of all layouts. */
function seriesOf({ rows: chosen, columns }: FailoverOptions): readonly Series[] {
  const own = columns.filter((column) => peers[column] === undefined);
  return [...new Set(chosen.map(({ fault }) => fault))].flatMap((fault) => {
    const ofFault = chosen.filter((row) => row.fault === fault);
    const ofMeridian = Object.entries(layouts).map(([layout, deploy]): Series => {
      const rows = ofFault.filter((row) => row.layout === layout);
      const title = `Meridian (${layout}), ${fault}`;
      return { title, deploy, fault, columns: own, rows, results: [] };
    });
    const ofPeers = columns.flatMap((column): Series[] => {
      const deploy = peers[column];
      const title = `${column}, ${fault}`;
      return deploy
        ? [{ title, deploy, fault, columns: [column], rows: ofFault, results: [] }]
        : [];
    });
    return [...ofMeridian, ...ofPeers].filter((it) => it.rows.length * it.columns.length > 0);
  });
}

/** One trial without a result fails the cell, because it may have been the worst. */
function cellOf({ results }: Series, place: number, { figure }: FailoverRow): Cell {
  const own = results.flatMap((trial) => trial[place] ?? []);
  const outages = own.flatMap((it) => (it.status === "fulfilled" ? it.value : []));
  const failed = own.filter((it) => it.status === "rejected");
  if (failed.length === 0) return { value: figureOf(outages, figure), samples: outages.length };
  const { failure } = failureOf(failed[0]?.reason);
  return { failure: `${failure} (${failed.length} of ${own.length} trials)` };
}
