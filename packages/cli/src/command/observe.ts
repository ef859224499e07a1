import { eventKinds } from "@meridian/wire/event-kinds";
import { InvalidArgumentError, Option, type Command } from "commander";

import type { PlatformChoice } from "../connection/whereabouts.ts";
import type { CheckChoice } from "../observe/check.ts";
import type { CostChoice } from "../observe/cost.ts";
import type { EventsChoice } from "../observe/events.ts";
import {
  duration,
  momentOrAge,
  outputOption,
  platformOptions,
  type Output,
  wholeNumber,
} from "./options.ts";

type Options = PlatformChoice & { readonly output: Output };

const dayMs = 86_400_000;
const yearMs = 365 * 86_400_000;

/** Adds the observability commands `events`, `check` and `cost`. */
export function addObservingCommands(program: Command): void {
  addEvents(program);
  addCheck(program);
  addCost(program);
}

function addEvents(program: Command): void {
  const events = program
    .command("events")
    .description("list events: elections, partitions, node failures, changes, alarms")
    .option(
      "--since <time>",
      "show events from this far back, or from this moment, until now (default: 1d)",
      momentOrAge(1, yearMs),
    )
    .option("--limit <n>", "show only the newest n events", wholeNumber(1, 1_000_000))
    .addOption(new Option("--kind <kind>", "show only events of this kind").choices(eventKinds))
    .option("-f, --follow", "keep printing events as they begin and end")
    .addHelpText(
      "after",
      `
Queries all nodes, and merges their reports of the same event. Each node keeps
its last 500 events across restarts. A leader records the loss of a member, and
a region that of a cluster which it mirrors. So the loss of an edge, or of a
platform's only region, leaves no event: see \`meridian status\`.

Examples:
  $ meridian events --since 1h
  $ meridian events --follow
  $ meridian events --kind election --limit 10 -o json`,
    );
  outputOption(platformOptions(events)).action(async (options: Options & EventsChoice) => {
    const { events: run } = await import("../observe/events.ts");
    process.exitCode = await run(options, options.output);
  });
}

function addCheck(program: Command): void {
  const check = program
    .command("check")
    .description("verify the consistency guarantees of a live platform")
    .option("--cluster <cluster>", "write only to this group")
    .addOption(
      new Option("--for <time>", "duration of the check")
        .argParser(duration(1_000, dayMs))
        .default(30_000, "30s"),
    )
    .addHelpText(
      "after",
      `
Writes increasing numbers to znodes of its own, then reads and watches them in up
to seven regions. It writes to the global tier, each group, and each region that
has the zone /meridian-checks/REGION, and lists what it leaves out. It also
compares znodes with their mirrors, and replicas with each other. Each cluster
gets at most about eight operations per second. A violation is recorded as an
event with evidence, and the exit code is 1. It is 8 if a cluster has no leader,
or if a region or a cluster that it writes to could not be checked.

Examples:
  $ meridian check
  $ meridian check --for 10m -o json | jq .score`,
    );
  outputOption(platformOptions(check)).action(async (options: Options & CheckChoice) => {
    const { check: run } = await import("../observe/check.ts");
    process.exitCode = await run(options, options.output);
  });
}

function addCost(program: Command): void {
  const cost = program
    .command("cost")
    .description("estimate costs from operation counts and cross-region traffic")
    .option(
      "--node-hour <dollars>",
      "hourly price of a node (default: count only data transfer)",
      price,
    )
    .addHelpText(
      "after",
      `
Counts start when each node starts. Cross-region traffic is priced at AWS rates;
the output gives their source and date.

Examples:
  $ meridian cost
  $ meridian cost --node-hour 0.0408
  $ meridian cost -o json | jq .total.dollarsPerMillion`,
    );
  outputOption(platformOptions(cost)).action(async (options: Options & CostChoice) => {
    const { cost: run } = await import("../observe/cost.ts");
    process.exitCode = await run(options, options.output);
  });
}

function price(text: string): number {
  const dollars = Number(text);
  if (/^\d+(\.\d+)?$/.test(text) && dollars < 10_000) return dollars;
  throw new InvalidArgumentError("Expected a price in dollars, such as 0.05.");
}
