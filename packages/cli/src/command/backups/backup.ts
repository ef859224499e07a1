import type { Command } from "commander";

import type { StoreChoice } from "../../backup/backup.ts";
import { addForgetCommand } from "./forget.ts";
import { dataCommand } from "../data-command.ts";
import type { PruneChoice } from "../../backup/prune.ts";
import type { RestoreChoice } from "../../backup/restore.ts";
import { momentOrAge, outputOption, timeoutOption, wholeNumber } from "../options.ts";
import { addCreateCommand } from "./create.ts";

const yearMs = 365 * 86_400_000;

const inspection = () => import("../../backup/inspection.ts");

/** Adds `backup …`, which backs up and restores a platform. */
export function addBackupCommands(program: Command): void {
  const backup = program
    .command("backup")
    .description("create, verify and restore backups")
    .addHelpText(
      "after",
      `
Backups are stored in a directory, or in an S3-compatible bucket
(s3://BUCKET/FOLDER). S3 credentials, region and endpoint come from the same
sources as in the AWS CLI: environment variables, a profile or a role. If the
location contains {region}, each cluster has its own, and a command reads all.

Examples:
  $ meridian backup create --to backups
  $ meridian backup create --to s3://backups/prod --follow
  $ meridian backup key backup.key && meridian backup create --to backups --key backup.key
  $ meridian backup ls --to 'backups/{region}'
  $ meridian backup prune --to backups --keep 7 --yes
  $ meridian backup restore --to backups --at 2030-01-31T12:00:00Z --path /config`,
    );
  backup
    .command("key <file>")
    .description("generate a key for encrypting backups")
    .addHelpText("after", "\nExamples:\n  $ meridian backup key /etc/meridian/backup.key")
    .action(async (file: string) => {
      process.exitCode = await (await import("../../backup/backup.ts")).key(file);
    });
  addCreateCommand(backup, placed);
  storeOptions(
    backup.command("ls").description("list the backups, and the moments that they can restore"),
  ).action(async (options: StoreChoice) => {
    process.exitCode = await (await inspection()).list(options);
  });
  storeOptions(
    backup
      .command("verify [id]")
      .description("read a backup (default: those with each zone's latest state)"),
  ).action(async (id: string | undefined, options: StoreChoice) => {
    process.exitCode = await (await inspection()).verify(id, options);
  });
  addPruneCommand(backup);
  addForgetCommand(backup);
  placed(
    dataCommand(backup, "restore [id]", "restore a backup into a running platform", [
      "backup restore",
      "backup restore --at eu-west@1234 --path /config",
    ]),
  )
    .option("--at <moment>", "time or log position to restore (default: the latest)")
    .option("--path <path>", "restore only this subtree; a store in it is replaced as a whole")
    .option("--partial", "restore the readable part of a damaged backup")
    .option("--accept-open", "restore protected znodes even if other callers could read them now")
    .option("--yes", "replace stores without asking; required without a terminal")
    .action(async (id: string | undefined, options: RestoreChoice) => {
      const { restore } = await import("../../backup/restore.ts");
      process.exitCode = await restore(id, options);
    });
}

function addPruneCommand(backup: Command): void {
  storeOptions(backup.command("prune").description("delete old backups"))
    .option(
      "--keep <number>",
      "number of complete backups to keep of each zone",
      wholeNumber(1, 1_000_000),
    )
    .option(
      "--older-than <time>",
      "delete only backups that ended this long ago, such as 30d, or before this moment",
      momentOrAge(0, 100 * yearMs),
    )
    .option("--dry-run", "print what would be deleted, without deleting anything")
    .option("--yes", "confirm the deletion")
    .addHelpText(
      "after",
      `
The latest intact state of each zone and store is always kept, as is a backup in
progress. The backups to keep are verified before anything is deleted.

Examples:
  $ meridian backup prune --keep 7 --dry-run
  $ meridian backup prune --keep 7 --older-than 30d --yes
  $ meridian backup prune --to s3://backups/prod --older-than 30d --yes`,
    )
    .action(async (options: PruneChoice) => {
      const { prune } = await import("../../backup/prune.ts");
      process.exitCode = await prune(options);
    });
}

/** Adds the options of a command that needs no platform. */
function storeOptions(command: Command): Command {
  return outputOption(timeoutOption(placed(command)));
}

/** Adds the options for the backup location and encryption key. */
function placed(command: Command): Command {
  return command
    .option("--to <location>", "directory or s3://BUCKET/FOLDER", "backups")
    .option("--key <file>", "key file for encrypting and decrypting backups");
}
