import { bytesOf, sizeForm } from "@meridian/input";
import { InvalidArgumentError, type Command } from "commander";

import type { DataOptions } from "../data/options.ts";
import { dataCommand } from "./data-command.ts";
import { wholeNumber } from "./options.ts";

const load = () => import("../data/quota.ts");

/** Adds `quota …`, which manages subtree quotas. */
export function addQuotaCommands(program: Command): void {
  const quota = program
    .command("quota")
    .description("manage quotas on the znode count and size of subtrees")
    .addHelpText(
      "after",
      `
A write that would exceed a quota fails with QUOTA_EXCEEDED (exit code 1) and
has no effect.

Examples:
  $ meridian quota set /services/web --nodes 1000 --bytes 64MiB
  $ meridian quota ls
  $ meridian quota rm /services/web`,
    );
  dataCommand(quota, "ls [path]", "list quotas with their usage and enforcing cluster", [
    "quota ls",
    "quota ls /services/web -o json",
  ]).action(async (path: string | undefined, options: DataOptions) => {
    process.exitCode = await (await load()).list(path, options);
  });
  dataCommand(quota, "set <path>", "limit the znode count or size of a subtree", [
    "quota set /services/web --nodes 1000",
    "quota set /services/web --nodes none --bytes 64MiB",
    "quota set /regions/{region}/jobs --nodes 1000",
  ])
    .option("--nodes <n>", "maximum number of znodes, including the root; or none", orNone(nodesOf))
    .option(
      "--bytes <n>",
      "maximum size of data and paths, such as 64MiB; or none",
      orNone(sizeFrom),
    )
    .addHelpText("after", "\nA bound that you leave out stays as it is.")
    .action(async (path: string, { nodes, bytes, ...options }: DataOptions & QuotaBounds) => {
      process.exitCode = await (await load()).put(path, { nodes, bytes }, options);
    });
  dataCommand(quota, "rm <path>", "remove a quota", ["quota rm /services/web"]).action(
    async (path: string, options: DataOptions) => {
      process.exitCode = await (await load()).remove(path, options);
    },
  );
}

interface QuotaBounds {
  readonly nodes?: number;
  readonly bytes?: number;
}

const nodesOf = wholeNumber(1, Number.MAX_SAFE_INTEGER);

function orNone(parse: (text: string) => number): (text: string) => number {
  return (text) => (text === "none" ? Infinity : parse(text));
}

/** Parses the size of a quota. */
export function sizeFrom(text: string): number {
  const bytes = bytesOf(text) ?? 0;
  if (bytes > 0) return bytes;
  throw new InvalidArgumentError(`Expected a size of at least 1 byte, such as ${sizeForm}.`);
}
