import type { Comparison, MeasuredRow } from "../comparison/comparison.ts";
import { median } from "../median.ts";
import type { ClusterState, Figures, Outcome, Row, Sample } from "../row.ts";
import { ratio } from "../rows/goal.ts";
import type { PeerName, SystemName } from "../system.ts";

/** The JSON form of a comparison. */
export interface Report extends Omit<Comparison, "rows"> {
  readonly rows: readonly ReportRow[];
}

/** The JSON form of a row. Stored reports may lack the optional fields, and the floor. */
export interface ReportRow extends Outcome {
  readonly name: string;
  readonly title: string;
  readonly unit: string;
  /** For a rate that is reported in both states of the clusters, which one this row has. */
  readonly state?: ClusterState;
  readonly better: Row["better"];
  readonly goal: string;
  /** Whether the goal is met, or null if a figure that it needs is missing. */
  readonly met: boolean | null;
  /** For each peer, the range of the per-round ratios. */
  readonly spreads?: Readonly<Record<PeerName, Spread | null>>;
  /** Median CPU time per operation, in microseconds. Null unless the row measures a rate. */
  readonly processorUs?: Figures;
  readonly reasons: Readonly<Partial<Record<SystemName, string>>>;
}

/** The lowest and the highest ratio across the rounds. */
interface Spread {
  readonly min: number;
  readonly max: number;
  readonly pairs: number;
}

/** Reduces the samples of a comparison to medians, ratios and verdicts. */
export function reportOf({ rows, ...rest }: Comparison): Report {
  return { ...rest, rows: rows.map(rowOf) };
}

function rowOf(measured: MeasuredRow): ReportRow {
  const { row, samples, reasons } = measured;
  const { name, title, unit, better, goal, state } = row;
  const medians = (of: (sample: Sample) => number | undefined): Figures => {
    const at = (system: SystemName) => median(samples[system].flatMap((each) => of(each) ?? []));
    return {
      meridian: at("meridian"),
      zookeeper: at("zookeeper"),
      etcd: at("etcd"),
      floor: at("floor"),
    };
  };
  const figures = medians(({ value }) => value);
  const processorUs = medians((sample) => sample.processorUs);
  const zookeeper = pairsOf(measured, "zookeeper");
  const etcd = pairsOf(measured, "etcd");
  const ratios = { zookeeper: median(zookeeper), etcd: median(etcd) };
  const spreads = { zookeeper: spreadOf(zookeeper), etcd: spreadOf(etcd) };
  const met = row.judge({ ...figures, ratios, samples });
  const comparison = { ratios, spreads, processorUs };
  const label = { name, title, unit, ...(state && { state }) };
  return { ...label, ...figures, goal, met, better, ...comparison, reasons, samples };
}

/**
 * Returns the ratio for each round in which both systems were measured. If the machine slows down
 * between rounds, both systems are affected, so a per-round ratio stays valid. A ratio of medians
 * would not.
 */
function pairsOf({ row, samples }: MeasuredRow, peer: PeerName): readonly number[] {
  return samples.meridian.flatMap(({ round, value }) => {
    const other = samples[peer].find((sample) => sample.round === round);
    return ratio(row.better, value, other?.value ?? null) ?? [];
  });
}

function spreadOf(ratios: readonly number[]): Spread | null {
  if (ratios.length === 0) return null;
  return { min: Math.min(...ratios), max: Math.max(...ratios), pairs: ratios.length };
}
