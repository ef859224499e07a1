import { execFile } from "node:child_process";
import { nodeArguments } from "./run.ts";

/** The command's output and exit status. */
interface Finished {
  readonly status: number;
  readonly output: string;
  readonly errors: string;
}

/** Runs the command as a user would, with one worker. */
export function simulate(...argv: readonly string[]): Promise<Finished> {
  const program = `${import.meta.dirname}/main.ts`;
  return new Promise((resolve) => {
    const all = [...nodeArguments, program, ...argv, "--workers", "1"];
    execFile(process.execPath, all, (error, output, errors) => {
      // A command that a signal has ended has no code.
      resolve({ status: error === null ? 0 : Number(error.code ?? 1), output, errors });
    });
  });
}
