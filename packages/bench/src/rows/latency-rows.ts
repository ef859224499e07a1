import type { Row, Stage } from "../row.ts";
import { serviceNames } from "../system.ts";
import { BusyNeighbours } from "./busy-neighbours.ts";
import { allOf, byBound, byMargins, type Goal } from "./goal.ts";
import { workloadOf } from "./rate-rows.ts";

const paced = { kind: "paced-write", connections: 10, outstanding: 1_000 } as const;
const ratePerSecond = 1_000;
/** Length of a latency turn, in standard turns. A 99th percentile needs more samples. */
const length = 2;

const level = byMargins({ zookeeper: 1, etcd: 1 });
const below10Ms: Goal = { goal: "≤ 10 ms", judge: byBound("lower", 10) };
const noElection: Goal = {
  goal: "no election",
  judge: ({ samples: { meridian } }) =>
    meridian.length === 0 ? null : meridian.every(({ details }) => details["elections"] === 0),
};

/** Rows for write latency at a fixed rate, on an idle machine and on one with all cores busy. */
export const latencyRows: readonly Row[] = [
  latencyRow("idle", "p50", level),
  latencyRow("idle", "p99", allOf([level, below10Ms])),
  latencyRow("busy", "p50", level),
  latencyRow("busy", "p99", allOf([byMargins({ zookeeper: 1, etcd: 1.5 }), noElection])),
];

function latencyRow(machine: "idle" | "busy", percentile: "p50" | "p99", goal: Goal): Row {
  const isBusy = machine === "busy";
  const group = isBusy ? "busy-latency" : "latency";
  return {
    name: `${group}-${percentile}`,
    title: `write latency at 1,000 op/s${isBusy ? " beside busy neighbours" : ""}, ${percentile}`,
    unit: "ms",
    better: "lower",
    ...goal,
    systems: serviceNames,
    group,
    async measure(stage) {
      const details = await stage.once(group, () => pace(stage, isBusy));
      return { value: details.latencyUs[percentile] / 1_000, details };
    },
  };
}

/** Runs the load, and counts the elections during it if the system reports its term. */
async function pace(stage: Stage, isBusy: boolean) {
  const system = await stage.cluster();
  const before = await system.term?.();
  await using _neighbours = isBusy ? new BusyNeighbours() : undefined;
  const loaded = await stage.load(system, { ...workloadOf(stage, paced, length), ratePerSecond });
  const after = await system.term?.();
  const isKnown = before !== undefined && after !== undefined;
  return { ...loaded, ...(isKnown && { elections: after - before }) };
}
