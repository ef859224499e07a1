import type { Command } from "commander";

import type { GrowOptions } from "../plan/grow.ts";
import type { LatencyOptions } from "../plan/latency.ts";
import type { LoseOptions } from "../plan/lose.ts";
import { collect, duration, outputOption, platformOptions, topologyFlag } from "./options.ts";

const yearMs = 365 * 86_400_000;

/** Adds `plan …`, which predicts latency, the effect of region loss, and growth. */
export function addPlanCommands(program: Command): void {
  const plan = program
    .command("plan")
    .description("how far strict writes travel, what a lost region would stop, where growth leads");
  addLatency(plan);
  addLose(plan);
  addGrow(plan);
}

function addLatency(plan: Command): void {
  const latency = plan
    .command("latency [fleetfile]")
    .description("round trips of a strict write from each region, now and with the best placement")
    .option(...topologyFlag)
    .option("--wan <real|file>", "round trips between regions: measured, or a table", "real")
    .option("--from <region,...>", "regions that write (default: all)")
    .addHelpText(
      "after",
      `
The best placement has the lowest mean and survives the loss of any one region. These are round
trips: the time that the nodes take comes on top.

Examples:
  $ meridian plan latency
  $ meridian plan latency fleet.yaml --wan distances.yaml
  $ meridian plan latency --from eu-west,eu-central -o json`,
    );
  outputOption(latency).action(async (file: string | undefined, options: LatencyOptions) => {
    const { latency: run } = await import("../plan/latency.ts");
    process.exitCode = await run(file, options);
  });
}

function addLose(plan: Command): void {
  const lose = plan
    .command("lose [region]")
    .description("what the loss of a region would do to each zone (default: each region in turn)")
    .option("--fleet <file>", "a fleet file, which need not run anywhere")
    .option("--wan <real|file>", "with --fleet, round trips between regions", "real")
    .option("--zone <prefix>", "only this zone; may be given several times", collect)
    .option("--max-loss <time>", "fail if writes of a longer time may be lost", duration(0))
    .option("--max-downtime <time>", "fail if writes may wait for longer", duration(0))
    .addHelpText(
      "after",
      `
Tells who would lead, which zones go on taking writes, and what may be lost. A broken goal is exit
code 1, so that CI can refuse a change of the fleet file. In JSON, null is without end.

Examples:
  $ meridian plan lose us-east
  $ meridian plan lose --fleet fleet.yaml --zone / --max-loss 0 --max-downtime 10s
  $ meridian plan lose eu-west --zone /orders -o json`,
    );
  outputOption(platformOptions(lose)).action(
    async (region: string | undefined, options: LoseOptions) => {
      const { lose: run } = await import("../plan/lose.ts");
      process.exitCode = await run(region, options);
    },
  );
}

function addGrow(plan: Command): void {
  const grow = plan
    .command("grow")
    .description("the day on which nodes meet a limit of memory, disk or processor")
    .option(
      "--limit <measure=n>",
      "nodes, data, memory, disk (free bytes), operations (a second) or processor; repeatable",
      collect,
    )
    .option("--within <time>", "fail if a limit is met within this time", duration(1, 10 * yearMs))
    .addHelpText(
      "after",
      `
Each node counts itself once an hour. After a day, its counts make a forecast; until then, this says
so and ends with exit code 8. Shown is the node that meets a limit first; JSON has them all.

Examples:
  $ meridian plan grow
  $ meridian plan grow --limit nodes=2000000 --within 90d`,
    );
  outputOption(platformOptions(grow)).action(async (options: GrowOptions) => {
    const { grow: run } = await import("../plan/grow.ts");
    process.exitCode = await run(options);
  });
}
