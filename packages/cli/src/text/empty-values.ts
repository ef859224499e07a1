import type { EventEmitter } from "node:events";

import { isBlank } from "@meridian/input";
import type { Command } from "commander";

import { usageError } from "../failure/command-error.ts";

/** The arguments and options that take an empty value, each after its command or `*` for all. */
const mayBeEmpty: ReadonlySet<string> = new Set([
  // Data and free text.
  "create <data>",
  "put <data>",
  "set <data>",
  "resolve <value>",
  "elements --add",
  "elements --remove",
  "fields --remove",
  "certs revoke --reason",
  // The words of another command line.
  "lock <command>",
  "elect <command>",
  "__complete <words>",
  // The position of a caller that has seen nothing yet.
  "* --token",
  "ls --after",
  "homes ls --start-after",
  // No peers.
  "bench compare --peers",
]);

/**
 * Makes the options of a command and of all its subcommands refuse an empty value. The check sees
 * each value as typed, before a parser converts it or a repeated option replaces it.
 */
export function refuseEmptyOptions(command: Command): void {
  for (const option of command.options) {
    // Commander's types omit that a command is an emitter.
    (command as Command & EventEmitter).prependListener(`option:${option.name()}`, (value) => {
      if (typeof value === "string") check(command, `--${option.name()}`, value, option.mandatory);
    });
  }
  for (const each of command.commands) refuseEmptyOptions(each);
}

/**
 * Rejects an empty positional argument. Call it before the command runs.
 * @throws {CommandError} a usage error.
 */
export function checkEmptyArguments(command: Command): void {
  const { args, registeredArguments: known } = command;
  for (const [place, value] of args.entries()) {
    const argument = known[place] ?? known.at(-1);
    if (argument !== undefined) check(command, `<${argument.name()}>`, value, argument.required);
  }
}

/**
 * Reads one of the command's environment variables. Returns undefined if it is not set.
 * @throws {CommandError} a usage error if it is empty, since the default may be another platform.
 */
export function variable(
  name: `MERIDIAN_${string}`,
  environment: NodeJS.ProcessEnv = process.env,
): string | undefined {
  const value = environment[name];
  if (value === undefined || !isBlank(value)) return value;
  throw usageError(`$${name} is empty: give it a value, or unset it`);
}

/** Reads a variable whose place another one may take. Undefined if it is empty. */
export function nonEmptyVariable(
  name: `MERIDIAN_${string}`,
  environment: NodeJS.ProcessEnv = process.env,
): string | undefined {
  return environment[name] === "" ? undefined : variable(name, environment);
}

function check(command: Command, name: string, value: string, isRequired: boolean): void {
  if (!isBlank(value)) return;
  if (mayBeEmpty.has(`* ${name}`) || mayBeEmpty.has([...wordsOf(command), name].join(" "))) return;
  throw usageError(`${name} is empty: give it a value${isRequired ? "" : ", or leave it out"}`);
}

function wordsOf(command: Command): readonly string[] {
  return command.parent === null ? [] : [...wordsOf(command.parent), command.name()];
}
