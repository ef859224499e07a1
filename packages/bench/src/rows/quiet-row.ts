import type { Measurement, Row, Stage } from "../row.ts";
import { systemNames } from "../system.ts";
import { loneWrite, measureRate, workloadOf } from "./rate-rows.ts";

/** Highest CPU time of a write after the quiet time, as a multiple of that before it. */
const costRatioMax = 1.2;

/** The first second of lone writes after an idle minute, in which a JIT compiler may drop code. */
export const quietRow: Row = {
  name: "quiet-write-1x1",
  title: "lone writes, first second after a quiet minute",
  unit: "op/s",
  better: "higher",
  goal: `CPU ≤ ${costRatioMax} × warm`,
  systems: systemNames,
  roundsMax: 1,
  beforeQuiet: (stage) => write(stage, 2 * stage.warmUpSeconds),
  async measure(stage, warm) {
    const cold = await write(stage, 0);
    return { ...cold, details: { ...cold.details, warmProcessorUs: warm?.processorUs } };
  },
  judge({ samples }) {
    const [cold] = samples.meridian;
    if (cold?.processorUs === undefined) return null;
    return cold.processorUs <= costRatioMax * Number(cold.details["warmProcessorUs"]);
  },
};

function write(stage: Stage, warmUpSeconds: number): Promise<Measurement> {
  return measureRate(stage, { ...workloadOf(stage, loneWrite), warmUpSeconds, seconds: 1 });
}
