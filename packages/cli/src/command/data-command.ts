import { Option, type Command } from "commander";

import { duration, outputOption, platformOptions, timeoutOption } from "./options.ts";

/** Adds a read command: a data command with consistency options. */
export function readCommand(
  program: Command,
  name: string,
  description: string,
  examples: readonly string[],
): Command {
  return dataCommand(program, name, description, examples)
    .addOption(
      new Option(
        "--consistency <level>",
        "read consistency; only strict is linearizable (default: the kind of the path's zone)",
      ).choices(["strict", "regional", "eventual", "quorum"]),
    )
    .option("--max-staleness <time>", "maximum age of the data, such as 500ms or 5s", duration(0));
}

/** Adds a data command that writes. */
export function writeCommand(
  program: Command,
  name: string,
  description: string,
  examples: readonly string[],
): Command {
  return dataCommand(program, name, description, examples).addHelpText(
    "after",
    "\nData is stored verbatim. Pass - to read it from stdin.",
  );
}

/** Adds a command with the common data options and with examples in its help. */
export function dataCommand(
  program: Command,
  name: string,
  description: string,
  examples: readonly string[],
): Command {
  const command = program.command(name).description(description);
  platformOptions(command).option(
    "--token <token>",
    "causal token from an earlier command; the result is at least as recent as that command's",
  );
  timeoutOption(command).addHelpText(
    "after",
    `\nExamples:\n${examples.map((example) => `  $ meridian ${example}`).join("\n")}`,
  );
  return outputOption(command);
}
