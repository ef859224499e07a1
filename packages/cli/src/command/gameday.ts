import type { Command } from "commander";

import type { PlatformChoice } from "../connection/whereabouts.ts";
import { outputOption, platformOptions, type Output } from "./options.ts";

/** Adds `gameday …`, which runs failure drills and checks each guarantee. */
export function addGamedayCommands(program: Command): void {
  const gameday = program
    .command("gameday")
    .description("rehearse trouble on a platform under load, and see which promises it keeps");
  const run = gameday
    .command("run <scenario|file>")
    .description("play a scenario: faults, waits, commands and steps for people")
    .addHelpText(
      "after",
      `
Clients write all the time, and checkers compare. Whatever happens, Ctrl-C included, all faults end
at the end. Exit code 1: a write was lost, a promise or a goal was broken, or a step failed. Only a
local platform is harmed, unless the file has a guard.

Examples:
  $ meridian gameday run primary-lost
  $ meridian gameday show primary-lost > ours.yaml
  $ meridian gameday run ours.yaml -o json`,
    );
  outputOption(platformOptions(run)).action(
    async (name: string, options: PlatformChoice & { readonly output: Output }) => {
      const { run: start } = await import("../gameday/run.ts");
      process.exitCode = await start(name, options);
    },
  );
  const ls = gameday
    .command("ls")
    .description("the scenarios that come with the command")
    .addHelpText("after", "\nExamples:\n  $ meridian gameday ls");
  outputOption(ls).action(async ({ output }: { readonly output: Output }) => {
    const { list } = await import("../gameday/list.ts");
    process.exitCode = await list(output);
  });
  gameday
    .command("show <scenario>")
    .description("print the file of a scenario")
    .addHelpText("after", "\nExamples:\n  $ meridian gameday show region-cut-off > ours.yaml")
    .action(async (name: string) => {
      const { show } = await import("../gameday/list.ts");
      process.exitCode = await show(name);
    });
}
