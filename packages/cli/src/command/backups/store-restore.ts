import { type Command, Option } from "commander";

import type { RestoreOptions } from "../../fleet/store-restore.ts";
import { dataCommand } from "../data-command.ts";

/** Adds `store restore`. */
export function addStoreRestore(store: Command): void {
  const restore = dataCommand(store, "restore <name>", "replace all that a store holds", [
    "store restore payments --from backups --at 2030-01-31T12:00:00Z --dry-run",
    "store restore staging --from-store payments",
    "store restore legacy --from-snapshot etcd.db",
  ]);
  withSources(restore)
    .option("--accept-open", "let the content reach clients or users that are refused now")
    .option("--yes", "do not ask; required without a terminal")
    .action(async (name: string, options: RestoreOptions) => {
      process.exitCode = await (
        await import("../../fleet/store-restore.ts")
      ).restore(name, options);
    });
}

/** Adds the options that say where a store's content comes from. */
export function withSources(command: Command): Command {
  const snapshot = new Option(
    "--from-snapshot <file>",
    "take the content of etcd's snapshot: plain, gzip, zstd, zip or tar; - is stdin",
  );
  return command
    .option("--from <location>", "take the content from backups: a directory or s3://BUCKET/FOLDER")
    .option("--at <moment>", "with --from: time or log position (default: the latest)")
    .option("--key <file>", "with --from: key file of encrypted backups")
    .option("--from-store <name>", "take the content of this store; with --from, as backed up")
    .addOption(snapshot.conflicts(["from", "fromStore"]))
    .option("--dry-run", "with a source: run the servers' checks, and only show what would change");
}
