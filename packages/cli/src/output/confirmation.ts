import { createInterface } from "node:readline/promises";

import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { note } from "./print.ts";

/**
 * Says what a store will lose, and has the operator type its name.
 * @throws {CommandError} on any other answer, on Ctrl-C, at the end of the input, and without a
 * terminal at which a person sees the question and can answer.
 */
export async function confirmLoss(name: string, loss: string): Promise<void> {
  if (!process.stdin.isTTY || !process.stderr.isTTY)
    throw usageError(`${loss}; confirm with --yes`);
  note(loss);
  const prompt = "Type the name of the store to confirm: ";
  const terminal = createInterface({ input: process.stdin, output: process.stderr, prompt });
  const answer = await new Promise<string | undefined>((resolve) => {
    terminal.once("line", resolve).once("close", resolve).prompt();
  });
  terminal.close();
  if (answer?.trim() === name) return;
  if (answer === undefined) process.stderr.write("\n");
  const message = `not confirmed: store ${name} is unchanged`;
  throw new CommandError(exitCodes.failure, "INTERRUPTED", message);
}
