import { parseArgs } from "node:util";

/** Parses this process's arguments. Prints `usage` and exits for `--help` and for a mistake. */
export function readArguments(usage, options) {
  if (process.argv.includes("--help")) {
    process.stdout.write(`${usage}\n`);
    process.exit(0);
  }
  if (process.argv.includes("")) refuse("an argument is empty", usage);
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch (error) {
    return refuse(error.message, usage);
  }
}

/** Ends the process for a mistake in its arguments. @returns {never} */
export function refuse(mistake, usage) {
  process.stderr.write(`${mistake}\n\n${usage}\n`);
  process.exit(2);
}
