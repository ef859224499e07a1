import { logLevels } from "@meridian/wire/log-levels";
import { Argument, type Command } from "commander";

import type { DebugOptions } from "../debug/debug.ts";
import type { LogLevelOptions } from "../debug/log-level.ts";
import { collect, outputOption, platformOptions, timeoutOption } from "./options.ts";

/** Adds the commands `debug` and `log-level`. */
export function addDebugCommands(program: Command): void {
  const debug = program
    .command("debug")
    .description("write an archive for a bug report")
    .argument("[file]", "archive to create (default: meridian-debug-TIME.tar.gz)")
    .addHelpText(
      "after",
      `
Collects each node's versions, status, configuration, metrics and events. The
archive has no keys, values, secrets or logs. It has the names and addresses of
nodes, and the names and roots of stores and zones. If a node cannot be asked,
the archive names it, and the exit code is 8. Requires the admin role.

Examples:
  $ meridian debug
  $ meridian debug report.tar.gz --context prod`,
    );
  withOptions(debug).action(async (file: string | undefined, options: DebugOptions) => {
    process.exitCode = await (await import("../debug/debug.ts")).debug(file, options);
  });

  const level = program
    .command("log-level")
    .description("show or change the log level of running nodes")
    .addArgument(new Argument("[level]", "minimum severity to log").choices(logLevels))
    .option("--node <node>", "only this node (repeatable; default: all nodes)", collect)
    .option("--reset", "return to the `log.level` of each node's configuration")
    .addHelpText(
      "after",
      `
A change lasts until the node restarts. It requires the admin role, and is
audited. If a node cannot be asked, the exit code is 8.

Examples:
  $ meridian log-level
  $ meridian log-level info --node us-west-1
  $ meridian log-level --reset`,
    );
  withOptions(level).action(async (wanted: string | undefined, options: LogLevelOptions) => {
    process.exitCode = await (await import("../debug/log-level.ts")).logLevel(wanted, options);
  });
}

function withOptions(command: Command): Command {
  return outputOption(timeoutOption(platformOptions(command)));
}
