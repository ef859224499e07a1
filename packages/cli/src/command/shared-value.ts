import { InvalidArgumentError, type Command } from "commander";

import type { DataOptions } from "../data/options.ts";
import { dataCommand } from "./data-command.ts";

const load = () => import("../data/shared-values.ts");

/** Adds `counter`, `elements` and `fields`, for values that regions may update concurrently. */
export function addSharedValueCommands(program: Command): void {
  dataCommand(program, "counter <path>", "print a counter that all regions may add to", [
    "counter /shared/likes",
    "counter /shared/likes --add 1",
    "counter /shared/likes --add -1",
  ])
    .option("--add <n>", "add a whole number first", amountFrom)
    .action(async (path: string, options: DataOptions & { add?: number }) => {
      process.exitCode = await (await load()).counter(path, options);
    });
  dataCommand(program, "elements <path>", "print a set that all regions may change", [
    "elements /shared/tags",
    "elements /shared/tags --add new --remove old",
  ])
    .option("--add <element...>", "add elements first: JSON, or else text")
    .option("--remove <element...>", "remove elements first")
    .action(async (path: string, options: DataOptions & { add?: string[]; remove?: string[] }) => {
      process.exitCode = await (await load()).elements(path, options);
    });
  dataCommand(program, "fields <path>", "print a map that all regions may change", [
    "fields /shared/cart",
    "fields /shared/cart --put milk=2 --remove tea",
  ])
    .option("--put <name=value...>", "set fields first: JSON, or else text")
    .option("--remove <name...>", "remove fields first")
    .action(async (path: string, options: DataOptions & { put?: string[]; remove?: string[] }) => {
      process.exitCode = await (await load()).fields(path, options);
    });
}

function amountFrom(text: string): number {
  const amount = Number(text);
  if (/^[+-]?\d+$/.test(text) && Number.isSafeInteger(amount)) return amount;
  throw new InvalidArgumentError("It is a whole number, such as 1 or -5.");
}
