import type { Command } from "commander";

import type { ForgetChoice } from "../../backup/forget.ts";
import { outputOption, platformOptions } from "../options.ts";

/** Adds `backup forget`. */
export function addForgetCommand(backup: Command): void {
  const forget = backup
    .command("forget [location]")
    .description("stop expecting reports of a continuous backup")
    .option("--all", "forget the backups of all locations")
    .addHelpText(
      "after",
      `
It deletes no file. Stop the backup's agent first, or it reports again.

Examples:
  $ meridian backup forget '/mnt/backups/{region}'
  $ meridian backup forget --all`,
    );
  outputOption(platformOptions(forget)).action(
    async (location: string | undefined, options: ForgetChoice) => {
      process.exitCode = await (await import("../../backup/forget.ts")).forget(location, options);
    },
  );
}
