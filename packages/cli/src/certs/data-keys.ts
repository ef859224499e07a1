import { existsSync } from "node:fs";

import { newKey, parseKeys } from "@meridian/backup";
import { decodeText, readWholeFile, replaceFile } from "@meridian/input";

import type { Output } from "../command/options.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";

/** `meridian certs key`: prepends a new key to a key file, creating the file if needed. */
export async function addDataKey(
  file: string,
  { output }: { readonly output: Output },
): Promise<ExitCode> {
  const keys = parseKeys(extended(file)).map(({ id }) => id);
  if (output === "json") await printJson({ keys });
  else await print(`${keys.join("\n")}\n`);
  const once = "nodes use the first key after a restart";
  note(`${file} written: ${once}. Keep a copy elsewhere: the data cannot be read without the key`);
  return exitCodes.ok;
}

function extended(file: string): string {
  try {
    const before = existsSync(file) ? decodeText(readWholeFile(file)) : "";
    if (before !== "") parseKeys(before);
    const text = newKey() + before;
    replaceFile(file, text, 0o600);
    return text;
  } catch (error) {
    throw usageError(`${file}: cannot write the key: ${(error as Error).message}`);
  }
}
