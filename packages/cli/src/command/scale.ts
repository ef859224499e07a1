import { Option, type Command } from "commander";

import type { ScaleChoice } from "../scale/scale.ts";
import { duration, outputOption, platformOptions, type Output, wholeNumber } from "./options.ts";

type Options = ScaleChoice & { readonly output: Output; readonly delay: number };

/** Adds the `scale` command. */
export function addScaleCommand(program: Command): void {
  const scale = platformOptions(program.command("scale"))
    .description("add observers to busy regions, and remove them when it is quiet")
    .option("--reads <n>", "reads a second that one node serves", wholeNumber(1, 1e9), 10_000)
    .addOption(
      new Option("--delay <time>", "a node whose timers are later is overloaded")
        .argParser(duration(1))
        .default(200, "200ms"),
    )
    .option("--max <n>", "observers that may be added to a region", wholeNumber(0, 100), 5)
    .addOption(
      new Option("--every <time>", "time between two looks")
        .argParser(duration(1_000))
        .default(10_000, "10s"),
    )
    .option("--add <command>", "starts a node, and prints its address last")
    .option("--remove <command>", "stops a node")
    .option("--listen <host:port>", "serve the wanted numbers to Prometheus, KEDA or an HPA")
    .option("--once", "look once, and change nothing")
    .addHelpText(
      "after",
      `
Without --add and --remove it only says what it wants. {node} and {region} are filled into the
commands. Voters, and observers with other names than REGION-extra-…, are never removed.

Examples:
  $ meridian scale --once
  $ meridian scale --add './start-node {node} {region}' --remove './stop-node {node}'
  $ meridian scale --listen 0.0.0.0:9402`,
    );
  outputOption(scale).action(async ({ output, delay: delayMs, ...options }: Options) => {
    const { scale: run } = await import("../scale/scale.ts");
    process.exitCode = await run({ ...options, delayMs }, output);
  });
}
