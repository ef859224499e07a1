import type { Command } from "commander";

import type { DataOptions } from "../data/options.ts";
import { dataCommand, writeCommand } from "./data-command.ts";
import { wholeNumber } from "./options.ts";

const loadJournal = () => import("../data/journal.ts");
const loadSiblings = () => import("../data/siblings.ts");

/** Adds the commands that inspect and resolve concurrent writes from different regions. */
export function addConflictCommands(program: Command): void {
  dataCommand(program, "siblings <path>", "all values that regions wrote at the same time", [
    "siblings /drafts/1",
    "siblings /drafts/1 -o json",
  ]).action(async (path: string, options: DataOptions) => {
    process.exitCode = await (await loadSiblings()).siblings(path, options);
  });
  writeCommand(program, "resolve <path> <value>", "put one value in the place of several", [
    "resolve /drafts/1 'the text of both'",
  ]).action(async (path: string, value: string, options: DataOptions) => {
    process.exitCode = await (await loadSiblings()).resolve(path, value, options);
  });
  addJournalCommands(program);
  dataCommand(program, "receipts [id]", "what became of writes of a region that was cut off", [
    "receipts",
    "receipts apac-1234 -o json",
  ])
    .addHelpText(
      "after",
      `
PENDING: the region has not reached the owner yet. COMMITTED: done as asked for. MERGED: others had
written meanwhile, and both count. SUPERSEDED: theirs counts. REJECTED: the owner refused it. What
was lost is in the journal.`,
    )
    .action(async (id: string | undefined, options: DataOptions) => {
      process.exitCode = await (await import("../data/receipts.ts")).receipts(id, options);
    });
}

function addJournalCommands(program: Command): void {
  const journal = program
    .command("journal")
    .description("values that lost against what another region wrote at the same time")
    .addHelpText(
      "after",
      `
Nothing is lost silently: each region keeps the values that it saw losing, the latest 50,000. The
journals of all regions that answer are read.

Examples:
  $ meridian journal ls
  $ meridian journal ls /shared --region apac
  $ meridian journal restore apac-1234-0a1b2c3d`,
    );
  dataCommand(journal, "ls [path]", "values that lost, newest first", [
    "journal ls",
    "journal ls /shared -o json",
  ])
    .option("--limit <n>", "at most this many", wholeNumber(1, Number.MAX_SAFE_INTEGER))
    .action(async (path: string | undefined, options: DataOptions & { limit?: number }) => {
      process.exitCode = await (await loadJournal()).list(path, options);
    });
  dataCommand(journal, "show <id>", "one value, and what it lost to", [
    "journal show apac-1234-0a1b2c3d",
  ]).action(async (id: string, options: DataOptions) => {
    process.exitCode = await (await loadJournal()).show(id, options);
  });
  dataCommand(journal, "restore <id>", "write a value that lost to its node again", [
    "journal restore apac-1234-0a1b2c3d",
  ]).action(async (id: string, options: DataOptions) => {
    process.exitCode = await (await loadJournal()).restore(id, options);
  });
}
