import { Option, type Command } from "commander";

import type {
  CreateOptions,
  DeleteOptions,
  ListOptions,
  ReadOptions,
  WriteOptions,
} from "../data/options.ts";
import { dataCommand, readCommand, writeCommand } from "./data-command.ts";
import { duration, wholeNumber } from "./options.ts";

const loadRead = () => import("../data/read.ts");
const loadWrite = () => import("../data/write.ts");

const maxMs = 2 ** 31 - 1;

/** Adds the commands that read and write data. */
export function addDataCommands(program: Command): void {
  addReads(program);
  addWrites(program);
  addMulti(program);
}

function addReads(program: Command): void {
  readCommand(program, "get <path>", "print the data of a znode", [
    "get /global/flags/dark-mode",
    "get /shared/likes/42 --consistency eventual --max-staleness 500 -o json",
    "get /global/flags/dark-mode --region apac --consistency strict",
  ]).action(async (path: string, options: ReadOptions) => {
    process.exitCode = await (await loadRead()).get(path, options);
  });
  readCommand(program, "exists <path>", "check whether a znode exists (exit code 4 if not)", [
    "exists /services/web",
    "exists /services/web && echo yes",
  ]).action(async (path: string, options: ReadOptions) => {
    process.exitCode = await (await loadRead()).exists(path, options);
  });
  readCommand(program, "stat <path>", "print the metadata of a znode", [
    "stat /services/web",
    "stat / -o json",
  ]).action(async (path: string, options: ReadOptions) => {
    process.exitCode = await (await loadRead()).stat(path, options);
  });
  readCommand(program, "ls [path]", "list the children of a znode, sorted by name", [
    "ls /",
    "ls -l /services",
    "ls -R /config --with-data",
    "ls /jobs --limit 100 --after job-0000000099",
    "ls /services --with-data -o json",
  ])
    .option("-R, --recursive", "list all descendants, with relative paths")
    .addOption(new Option("-r").hideHelp())
    .option("-l, --stats", "include version, size, child count and modification time")
    .option("--with-data", "include the data of each znode")
    .option("--limit <n>", "maximum number of entries (default: all)", wholeNumber(1, maxMs))
    .option("--after <name>", "start after this name, for paging")
    .action(async (path: string | undefined, options: ListOptions) => {
      process.exitCode = await (await loadRead()).ls(path ?? "/", options);
    });
  readCommand(
    program,
    "sync [path]",
    "wait until the serving replica has caught up with its leader",
    ["sync /global"],
  ).action(async (path: string | undefined, options: ReadOptions) => {
    process.exitCode = await (await loadRead()).sync(path ?? "/", options);
  });
}

function addWrites(program: Command): void {
  writeCommand(program, "set <path> <data>", "replace the data of a znode", [
    "set /global/flags/dark-mode off",
    "set /global/flags/dark-mode off --version 3",
    "set /app/config - --create < config.json",
  ])
    .option("--version <n>", "fail unless the znode has this version", wholeNumber(-1, maxMs))
    .option("--create", "create the znode and its parents if they do not exist")
    .action(async (path: string, data: string, options: WriteOptions & { create?: true }) => {
      process.exitCode = await (await loadWrite()).set(path, data, options);
    });
  writeCommand(
    program,
    "put <path> <data>",
    "write a znode, creating it and its parents if needed",
    ["put /hello world", "put /app/config - < config.json"],
  )
    .option(
      "--version <n>",
      "fail unless the znode exists with this version",
      wholeNumber(-1, maxMs),
    )
    .action(async (path: string, data: string, options: WriteOptions) => {
      const how = options.version === undefined ? { ...options, create: true as const } : options;
      process.exitCode = await (await loadWrite()).set(path, data, how);
    });
  writeCommand(program, "create <path> [data]", "create a znode", [
    "create /app '' ",
    "create /app/config/limits 10 --parents",
    "create /queue/job- payload --sequential",
    "create /services/web/me 10.0.0.7:80 --ephemeral     (until Ctrl-C)",
  ])
    .option("-p, --parents", "create missing parents")
    .option("-e, --ephemeral", "keep running until interrupted, then delete the znode")
    .option("-s, --sequential", "append a ten-digit sequence number to the name")
    .option("--container", "delete the znode automatically after its last child is deleted")
    .option(
      "--ttl <time>",
      "delete the znode after it has had no changes and no children for this long, such as 30s",
      duration(1),
    )
    .action(async (path: string, data: string | undefined, options: CreateOptions) => {
      process.exitCode = await (await loadWrite()).create(path, data ?? "", options);
    });
  dataCommand(program, "delete <path>", "delete a znode or a subtree", [
    "delete /app/config/limits",
    "delete /app/config/limits --version 4",
    "rm -r /app",
  ])
    .alias("rm")
    .addOption(new Option("-r, --recursive", "also delete all descendants").conflicts("version"))
    .option("-f, --force", "succeed if the znode does not exist")
    .option("--version <n>", "fail unless the znode has this version", wholeNumber(-1, maxMs))
    .action(async (path: string, options: DeleteOptions) => {
      process.exitCode = await (await loadWrite()).remove(path, options);
    });
}

function addMulti(program: Command): void {
  dataCommand(program, "multi [operation...]", "apply several writes atomically", [
    `multi "check /a 3" "set /a new" "create /a/b 'two words'" "delete /c"`,
    "multi < operations.txt          (one per line; # starts a comment)",
    "multi --file operations.json -o json",
  ])
    .option("--file <file>", "read the operations from a file; - is stdin")
    .addHelpText(
      "after",
      `
Operations, whose paths must all belong to one cluster:
  create PATH [DATA] [--sequential --parents --ephemeral --container --ttl MS]
  set PATH DATA [--version N]
  delete PATH [--version N]
  check PATH VERSION            (-1 checks only that the znode exists)

JSON input is an array, or one object per line. Data is text or base64:
  [{"kind":"check","path":"/a","version":3},
   {"kind":"set","path":"/a","data":"AAE=","encoding":"base64"},
   {"kind":"create","path":"/a/job-","mode":"persistent-sequential"}]

Modes are persistent, ephemeral, persistent-sequential, ephemeral-sequential,
container, ttl and ttl-sequential (the last two with "ttlMs"). Ephemeral znodes
exist until the command is interrupted.

If one operation fails, none is applied. With -o json, "parts" in the error
gives the outcome of each operation (undone, failed or untried) and its code.`,
    )
    .action(async (operations: readonly string[], options: WriteOptions & { file?: string }) => {
      const { multi } = await import("../data/multi.ts");
      process.exitCode = await multi(operations, options);
    });
}
