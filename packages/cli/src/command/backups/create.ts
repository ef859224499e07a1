import type { Command } from "commander";

import type { CreateChoice } from "../../backup/create-choice.ts";
import { dataCommand } from "../data-command.ts";
import { duration } from "../options.ts";

const yearMs = 365 * 86_400_000;

/** Adds `backup create`. `placed` adds the options for the backup location. */
export function addCreateCommand(backup: Command, placed: (command: Command) => Command): void {
  placed(
    dataCommand(backup, "create", "back up the whole tree or a subtree", [
      "backup create",
      "backup create --to 'backups/{region}' --follow --keep 7d",
      "backup create --to 's3://backups-{region}/prod' --region-context 'backup-{region}'",
    ]),
  )
    .option("--path <path>", "subtree to back up", "/")
    .option("--unencrypted", "write plain text although the nodes encrypt their data")
    .option("--follow", "keep recording changes until interrupted")
    .option(
      "--renew <time>",
      "with --follow: interval between snapshots (default: 24h)",
      duration(1_000, yearMs),
    )
    .option(
      "--keep <time>",
      "with --follow: delete backups that ended this long ago, such as 7d (default: keep all)",
      duration(1_000, 100 * yearMs),
    )
    .option(
      "--report-every <time>",
      "interval between reports to the platform (default: 1m); without --follow, the interval " +
        "at which you run this command (default: no report)",
      duration(1_000, 86_400_000),
    )
    .option(
      "--only-region <region>",
      "with {region} in --to: back up only the clusters that have a voter in this region",
    )
    .option(
      "--region-context <name>",
      "with {region} in --to: context that holds each region's certificate",
    )
    .action(async (options: CreateChoice) => {
      const { create } = await import("../../backup/create.ts");
      process.exitCode = await create(options);
    });
}
