import { InvalidArgumentError, Option, type Command } from "commander";

import type { PlatformChoice } from "../connection/whereabouts.ts";
import type { CheckChoice } from "../observe/check.ts";
import type { CostChoice } from "../observe/cost.ts";
import type { EventsChoice } from "../observe/events.ts";
import { duration, outputOption, platformOptions, type Output, wholeNumber } from "./options.ts";

type Options = PlatformChoice & { readonly output: Output };

const [dayMs, yearMs] = [86_400_000, 365 * 86_400_000];

/** Kinds of events that nodes keep. */
const kinds: readonly string[] = [
  "alarm",
  "election",
  "failover",
  "membership",
  "node",
  "note",
  "operator",
  "partition",
  "session",
  "violation",
  "zones",
];

/** Adds the observability commands `events`, `check` and `cost`. */
export function addObservingCommands(program: Command): void {
  addEvents(program);
  addCheck(program);
  addCost(program);
}

function addEvents(program: Command): void {
  const events = program
    .command("events")
    .description("what happened: elections, partitions, lost nodes, changes, alarms")
    .addOption(
      new Option("--since <time>", "how far back")
        .argParser(duration(1, yearMs))
        .default(dayMs, "1d"),
    )
    .option("--limit <n>", "only the newest so many", wholeNumber(1, 1_000_000))
    .addOption(new Option("--kind <kind>", "only events of this kind").choices(kinds))
    .option("-f, --follow", "go on until interrupted: events are printed when they begin and end")
    .addHelpText(
      "after",
      `
All nodes are asked, and what several of them saw is one event; what a node saw that is down now is
known from the others. Each node keeps its last 500 events, also across restarts.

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
    .description("check the consistency that a running platform promises, beside its clients")
    .addOption(
      new Option("--for <time>", "how long")
        .argParser(duration(1_000, dayMs))
        .default(30_000, "30s"),
    )
    .addHelpText(
      "after",
      `
Writes growing numbers to a node of its own, /meridian/checks/…, reads and watches them in up to
seven regions, and compares nodes with their copies and replicas with each other: about eight
operations a second. A broken promise is an event with evidence, and exit code 1.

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
    .description("what the platform costs: operations and bytes between regions, with prices")
    .option("--node-hour <dollars>", "price of a node for an hour (default: transfer alone)", price)
    .addHelpText(
      "after",
      `
Counted since the nodes started. Bytes between regions have the prices of AWS; the output names
their source and date.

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
  throw new InvalidArgumentError("It is a price in dollars, such as 0.05.");
}
