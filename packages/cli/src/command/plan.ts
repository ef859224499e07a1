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
    .description("predict write latency, the impact of a region loss, and growth");
  addLatency(plan);
  addLose(plan);
  addGrow(plan);
}

function addLatency(plan: Command): void {
  const latency = plan
    .command("latency [fleetfile]")
    .description("estimate strict write latency per region, for the current and the best placement")
    .option(...topologyFlag)
    .option(
      "--wan <real|file>",
      "round-trip times between regions: built-in measurements, or a file",
      "real",
    )
    .option("--from <region,...>", "regions that send writes (default: all, or a group's primary)")
    .option("--group <group>", "estimate only this group, and apply --from to it")
    .option("--readers <region,...>", "regions that would serve strict reads (default: all)")
    .addHelpText(
      "after",
      `
The best placement has the lowest mean latency among those that survive the loss
of any one region. Estimates cover network round trips only, not processing
time, and ignore residency.

Examples:
  $ meridian plan latency
  $ meridian plan latency fleet.yaml --wan distances.yaml
  $ meridian plan latency --group europe --from eu-west,eu-central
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
    .description("predict how losing a region affects each zone (default: each region in turn)")
    .option("--fleet <file>", "analyze a fleet file instead of a running platform")
    .option("--wan <real|file>", "with --fleet: round-trip times between regions", "real")
    .option("--zone <prefix>", "analyze only this zone (repeatable)", collect)
    .option(
      "--max-loss <time>",
      "fail if more than this span of writes could be lost (RPO)",
      duration(0),
    )
    .option(
      "--max-downtime <time>",
      "fail if writes could be unavailable for longer (RTO)",
      duration(0),
    )
    .addHelpText(
      "after",
      `
Shows which region would lead, which zones would still accept writes, and what
could be lost. Nodes that are down or do not respond count as lost too. A missed
goal gives exit code 1, so that CI can reject a change to the fleet file. In
JSON output, null means unbounded.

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
    .description("forecast when nodes will refuse writes that add data, or reach another limit")
    .option(
      "--limit <measure=n>",
      "limit for tree, heap, nodes, data, memory, disk (free bytes), operations (per second) or" +
        " processor (repeatable)",
      collect,
    )
    .option(
      "--within <time>",
      "fail if a limit will be reached within this time",
      duration(1, 10 * yearMs),
    )
    .addHelpText(
      "after",
      `
Each node samples its usage once an hour. A forecast needs a day of samples, and
reaches ten times as far as they do. If that is not enough, or a node does not
respond, the command exits with code 8. Text output shows the first node to
reach a limit, and JSON output shows all nodes.

Examples:
  $ meridian plan grow
  $ meridian plan grow --limit nodes=2000000 --within 90d`,
    );
  outputOption(platformOptions(grow)).action(async (options: GrowOptions) => {
    const { grow: run } = await import("../plan/grow.ts");
    process.exitCode = await run(options);
  });
}
