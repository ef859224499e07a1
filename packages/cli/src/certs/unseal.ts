import { parseKeys } from "@meridian/backup";
import { decodeText, readWholeFile } from "@meridian/input";
import { unsealLines } from "@meridian/server";

import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print } from "../output/print.ts";

/**
 * `meridian certs unseal`: prints a sealed file of a node's `divergence/`.
 * @throws {CommandError} if a file cannot be read, is damaged, or needs another key.
 */
export async function unseal(file: string, options: { readonly keys: string }): Promise<ExitCode> {
  for await (const text of plainText(file, options.keys)) await print(text);
  return exitCodes.ok;
}

async function* plainText(file: string, keyFile: string): AsyncGenerator<Buffer> {
  try {
    yield* unsealLines(file, parseKeys(decodeText(readWholeFile(keyFile))));
  } catch (error) {
    throw usageError(`cannot unseal ${file} with ${keyFile}: ${(error as Error).message}`);
  }
}
