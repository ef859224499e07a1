import type { Command } from "commander";

import type { RestoreChoice, StoreChoice } from "../backup/backup.ts";
import type { CreateChoice } from "../backup/create.ts";
import { dataCommand } from "./data-command.ts";
import type { PruneChoice } from "../backup/prune.ts";
import { duration, outputOption, wholeNumber } from "./options.ts";

const yearMs = 365 * 86_400_000;

const load = () => import("../backup/backup.ts");

/** Adds `backup …`, which backs up and restores a platform. */
export function addBackupCommands(program: Command): void {
  const backup = program
    .command("backup")
    .description("copies of the data, and their return")
    .addHelpText(
      "after",
      `
A backup lies in a directory, or in an S3-compatible store as s3://BUCKET/FOLDER. Credentials,
region and endpoint are found as by AWS's own tools: variables, a profile or a role.
With {region} in the location, create backs up every cluster, each to its own place.

Examples:
  $ meridian backup create --to backups
  $ meridian backup create --to s3://backups/prod --follow
  $ meridian backup key backup.key && meridian backup create --to backups --key backup.key
  $ meridian backup ls --to backups
  $ meridian backup prune --to backups --keep 7 --yes
  $ meridian backup restore --to backups --at 2030-01-31T12:00:00Z --path /config`,
    );
  backup
    .command("key <file>")
    .description("make a key to encrypt backups with")
    .addHelpText("after", "\nExamples:\n  $ meridian backup key /etc/meridian/backup.key")
    .action(async (file: string) => {
      process.exitCode = await (await load()).key(file);
    });
  addCreateCommand(backup);
  outputOption(placed(backup.command("ls").description("the backups of a place"))).action(
    async (options: StoreChoice) => {
      process.exitCode = await (await load()).list(options);
    },
  );
  outputOption(
    placed(
      backup.command("verify [id]").description("read all of a backup back (default: the latest)"),
    ),
  ).action(async (id: string | undefined, options: StoreChoice) => {
    process.exitCode = await (await load()).verify(id, options);
  });
  addPruneCommand(backup);
  placed(
    dataCommand(backup, "restore [id]", "write a backup into a running platform", [
      "backup restore",
      "backup restore --at eu-west@1234 --path /config",
    ]),
  )
    .option("--at <moment>", "state at a time or a position (default: the latest)")
    .option("--path <path>", "only this path, with all below it")
    .option("--partial", "restore what can be read of a damaged backup")
    .action(async (id: string | undefined, options: RestoreChoice) => {
      process.exitCode = await (await load()).restore(id, options);
    });
}

function addCreateCommand(backup: Command): void {
  placed(
    dataCommand(backup, "create", "copy everything, or a subtree", [
      "backup create",
      "backup create --follow --renew 12h",
      "backup create --to 's3://backups-{region}/prod' --region-context 'backup-{region}'",
    ]),
  )
    .option("--path <path>", "with all below it", "/")
    .option("--follow", "go on with every change until interrupted")
    .option(
      "--renew <time>",
      "with --follow: begin a new snapshot after this long (default: 24h)",
      duration(1_000, yearMs),
    )
    .option("--region-context <name>", "with {region} in --to: the certificate for each region")
    .action(async (options: CreateChoice) => {
      const { create } = await import("../backup/create.ts");
      process.exitCode = await create(options);
    });
}

function addPruneCommand(backup: Command): void {
  outputOption(placed(backup.command("prune").description("delete old backups")))
    .option("--keep <number>", "whole backups of each path that stay", wholeNumber(1, 1_000_000))
    .option(
      "--older-than <time>",
      "delete only what ended so long ago: 12h, 30d",
      duration(0, 100 * yearMs),
    )
    .option("--dry-run", "only tell what would be deleted")
    .option("--yes", "agree to the loss")
    .addHelpText(
      "after",
      `
The latest sound backup always stays, and so does one that is being written. What stays is read
back first.

Examples:
  $ meridian backup prune --keep 7 --dry-run
  $ meridian backup prune --keep 7 --older-than 30d --yes
  $ meridian backup prune --to s3://backups/prod --older-than 30d --yes`,
    )
    .action(async (options: PruneChoice) => {
      const { prune } = await import("../backup/prune.ts");
      process.exitCode = await prune(options);
    });
}

/** Adds the options for the backup location and encryption key. */
function placed(command: Command): Command {
  return command
    .option("--to <location>", "directory or s3://BUCKET/FOLDER", "backups")
    .option("--key <file>", "encrypt them, or read what is encrypted, with the key in this file");
}
