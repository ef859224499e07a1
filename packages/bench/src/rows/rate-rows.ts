import {
  type Measurement,
  type Row,
  type Stage,
  standardKeys,
  standardValueBytes,
} from "../row.ts";
import { type PeerName, serviceNames, systemNames, systemTitles } from "../system.ts";
import type { Workload } from "../workload.ts";
import { allOf, byMargins, type Goal, type Margins } from "./goal.ts";

/** The parameters of a load. By default, it uses 256-byte values and 10,000 keys. */
export type Load = Pick<Workload, "kind" | "connections" | "outstanding"> &
  Partial<Pick<Workload, "valueBytes" | "keys">>;

/** One client that sends one write at a time. */
export const loneWrite: Load = { kind: "write", connections: 1, outstanding: 1 };

/** A load whose rate is compared. */
export interface Rate {
  readonly name: string;
  readonly title: string;
  readonly margins: Margins;
  readonly load: Load;
  /** Length of a turn, as a multiple of the stage's duration. Default: 1. */
  readonly length?: number;
  /** Goals besides the margins. */
  readonly goals?: readonly Goal[];
  /** Whether the floor takes part. */
  readonly hasFloor?: boolean;
  /** See `Row.isSolo`. */
  readonly isSolo?: boolean;
}

/** Builds a row that compares the rate through the SDK with both peers. */
export function rateRow(rate: Rate): Row {
  const { name, title, margins, load, length = 1, goals = [], isSolo = false } = rate;
  // Rows with the same load share their turns, so the SDK and a door use the same peer result.
  const group = JSON.stringify({ load, isSolo });
  return {
    name,
    title,
    unit: "op/s",
    better: "higher",
    ...allOf([byMargins(margins), ...goals]),
    systems: rate.hasFloor === true ? systemNames : serviceNames,
    isSolo,
    state: "fresh",
    group,
    measure: (stage) =>
      stage.once(group, () => measureRate(stage, workloadOf(stage, load, length))),
  };
}

/** Measures the rate of a workload on the stage's shared cluster. */
export async function measureRate(stage: Stage, workload: Workload): Promise<Measurement> {
  const loaded = await stage.load(await stage.cluster(), workload);
  const { operationsPerSecond: value, serverProcessorUsPerOperation: processorUs } = loaded;
  return { value, processorUs, details: { ...loaded } };
}

/** Builds a row that compares a front door with the system it emulates, using the same client. */
export function doorRow(door: PeerName, rate: Rate): Row {
  const row = rateRow({
    ...rate,
    name: `door-${door}-${rate.name}`,
    title: `${rate.title}, ${systemTitles[door]} door`,
    margins: { [door]: rate.margins[door] },
  });
  const systems = row.systems.filter((name) => ["meridian", door, "floor"].includes(name));
  return { ...row, systems, door };
}

/** Returns the workload of one turn, which lasts `length` times the stage's duration. */
export function workloadOf({ seconds, warmUpSeconds }: Stage, load: Load, length = 1): Workload {
  const size = { valueBytes: standardValueBytes, keys: standardKeys };
  return { ...size, ...load, warmUpSeconds, seconds: seconds * length };
}
