import type { Command } from "commander";

import type { DataOptions } from "../data/options.ts";
import { dataCommand, writeCommand } from "./data-command.ts";
import { wholeNumber } from "./options.ts";

const loadJournal = () => import("../data/journal.ts");
const loadSiblings = () => import("../data/siblings.ts");

/** Adds the commands that inspect and resolve concurrent writes from different regions. */
export function addConflictCommands(program: Command): void {
  dataCommand(program, "siblings <path>", "list the conflicting values of a znode", [
    "siblings /drafts/1",
    "siblings /drafts/1 -o json",
  ]).action(async (path: string, options: DataOptions) => {
    process.exitCode = await (await loadSiblings()).siblings(path, options);
  });
  writeCommand(
    program,
    "resolve <path> <value>",
    "replace the conflicting values of a znode with one value",
    ["resolve /drafts/1 'the text of both'"],
  ).action(async (path: string, value: string, options: DataOptions) => {
    process.exitCode = await (await loadSiblings()).resolve(path, value, options);
  });
  addJournalCommands(program);
  dataCommand(
    program,
    "receipts [id]",
    "show the outcome of writes that a partitioned region accepted",
    ["receipts", "receipts apac-1234 -o json"],
  )
    .addHelpText(
      "after",
      `
Outcomes:
  PENDING     the region has not reached the owning cluster yet
  COMMITTED   the write was applied as requested
  MERGED      the write was merged with a concurrent write
  SUPERSEDED  a concurrent write won
  REJECTED    the owning cluster refused the write

Discarded values are kept in the journal.`,
    )
    .action(async (id: string | undefined, options: DataOptions) => {
      process.exitCode = await (await import("../data/receipts.ts")).receipts(id, options);
    });
}

function addJournalCommands(program: Command): void {
  const journal = program
    .command("journal")
    .description("inspect and restore values that were discarded in write conflicts")
    .addHelpText(
      "after",
      `
Each region keeps the latest 50,000 values discarded in its conflicts. These
commands read the journals of all reachable regions.

Examples:
  $ meridian journal ls
  $ meridian journal ls /shared --region apac
  $ meridian journal restore apac-1234-0a1b2c3d`,
    );
  dataCommand(journal, "ls [path]", "list the discarded values, newest first", [
    "journal ls",
    "journal ls /shared -o json",
  ])
    .option("--limit <n>", "maximum number of entries", wholeNumber(1, Number.MAX_SAFE_INTEGER))
    .action(async (path: string | undefined, options: DataOptions & { limit?: number }) => {
      process.exitCode = await (await loadJournal()).list(path, options);
    });
  dataCommand(journal, "show <id>", "show a discarded value and the value that won the conflict", [
    "journal show apac-1234-0a1b2c3d",
  ]).action(async (id: string, options: DataOptions) => {
    process.exitCode = await (await loadJournal()).show(id, options);
  });
  dataCommand(journal, "restore <id>", "write a discarded value back to its znode", [
    "journal restore apac-1234-0a1b2c3d",
  ]).action(async (id: string, options: DataOptions) => {
    process.exitCode = await (await loadJournal()).restore(id, options);
  });
}
