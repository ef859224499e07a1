import { Option, type Command } from "commander";

import type { ChangesOptions, WatchOptions } from "../data/options.ts";
import { dataCommand } from "./data-command.ts";
import { collect, wholeNumber } from "./options.ts";

/** Adds the streaming commands `watch` and `changes`. */
export function addEventCommands(program: Command): void {
  addWatch(program);
  addChanges(program);
}

function addWatch(program: Command): void {
  const command = dataCommand(
    program,
    "watch <path>",
    "print changes at or below a path until interrupted",
    [
      "watch /services",
      "watch /global/flags --with-data -o json",
      "watch /app --depth self --count 1",
      "watch /jobs/7 --kind exists --once && echo something happened",
      'watch /app --from "$token"              (resume after an event)',
    ],
  )
    .addOption(
      new Option(
        "--consistency <level>",
        "where to watch: at the owning cluster (strict), in the caller's region (regional, the " +
          "default) or at the nearest replica (eventual)",
      ).choices(["strict", "regional", "eventual"]),
    )
    .addOption(
      new Option(
        "--depth <depth>",
        "watch the znode and its children, or the whole subtree (default: subtree)",
      ).choices(["self", "subtree"]),
    )
    .addOption(new Option("--recursive", "same as `--depth subtree`").conflicts("depth"))
    .addOption(
      new Option("--kind <kind>", "ZooKeeper watch type; data, child and exists fire once")
        .choices(["data", "child", "exists", "persistent", "persistent-recursive"])
        .conflicts(["depth", "recursive"]),
    )
    .option("--from <token>", "continue after the event with this resume token, without gaps")
    .addHelpText(
      "after",
      `
Prints one line per event: its type (created, changed, deleted or children), the
path and the version. The watch survives node failures and reconnects. If it
cannot resume without a gap, it fails with COMPACTED or FORKED (exit code 1):
read the data again, then start a new watch.`,
    );
  eventOptions(command).action(async (path: string, options: WatchOptions) => {
    const { watch } = await import("../data/watch.ts");
    process.exitCode = await watch(path, options);
  });
}

function addChanges(program: Command): void {
  const command = dataCommand(
    program,
    "changes",
    "stream committed transactions until interrupted",
    [
      "changes --prefix /services",
      "changes --from beginning --once --with-data -o json > export.json",
      "changes --from beginning --with-data -o json | ./replicate",
      'changes --from "$token" --prefix /orders --prefix /invoices',
      "changes --cluster global --own-only",
    ],
  )
    .option(
      "--from <now|beginning|token>",
      "where to start: now, from a snapshot of the current data, " +
        "or after the event with this resume token",
    )
    .option("--prefix <path>", "include only this subtree (repeatable)", collect)
    .option("--cluster <cluster>", "cluster to follow (default: the caller's region)")
    .option("--own-only", "include only writes that originated in this cluster")
    .option("--no-snapshots", "fail with COMPACTED instead of falling back to a snapshot")
    .option("--bookmarks", "report the position periodically, even without changes")
    .addHelpText(
      "after",
      `
Prints one line per change: the cluster and index of its transaction, its type,
the path and the version. With -o json, prints one line per transaction. Each
transaction is delivered exactly once, across node failures and reconnects. To
resume, even days later, pass the resume token of the last processed event to --from.
If that history has been compacted, the stream sends a snapshot, marked as such.
If it was abandoned, the stream fails with FORKED (exit code 1).`,
    );
  eventOptions(command).action(async (options: ChangesOptions) => {
    const { changes } = await import("../data/changes.ts");
    process.exitCode = await changes(options);
  });
}

/** Adds the options that control event content and count. */
function eventOptions(command: Command): Command {
  return command
    .option("--with-data", "include the new data in events")
    .option("--with-token", "print each event's resume token, for use with --from")
    .option("--count <n>", "exit after this many events", wholeNumber(1, 2 ** 31 - 1))
    .addOption(new Option("--once", "exit after the first event or snapshot").conflicts("count"));
}
