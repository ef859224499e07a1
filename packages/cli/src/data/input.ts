import { existsSync } from "node:fs";

import { parseJson, readStdin, stdinMark, textOf } from "@meridian/input";

import { usageError } from "../failure/command-error.ts";

/** Path prefix of the system tables. */
const tables = "/meridian/";
/** The system tables that operators edit, which hold JSON. */
const written: readonly string[] = ["/meridian/access", "/meridian/zones"];
/** Standard input, a path, or the name of a file of data. A misspelt one does not exist. */
const fileLike = /^(?:-$|(?:\.{0,2}|~)\/|\S+\.(?:json|ya?ml|toml|xml|txt|conf|properties|pem)$)/i;

/**
 * Returns the data in an argument, or all of stdin for `-`. Bytes pass through unchanged, except
 * that system tables are decoded to text.
 */
export async function dataOf(argument: string, path = ""): Promise<string | Uint8Array> {
  if (argument !== stdinMark) {
    refuseFileReference(argument);
    if (written.includes(path)) checkTable("the data", argument);
    return argument;
  }
  const bytes = await readStdin();
  if (!path.startsWith(tables)) return bytes;
  const text = textOf("stdin", bytes);
  if (written.includes(path)) checkTable("stdin", text);
  return text;
}

/** Refuses `@FILE`, with which curl reads a file. Other text after `@`, such as a name, is data. */
function refuseFileReference(argument: string): void {
  const file = argument.slice(1);
  if (!argument.startsWith("@") || !(fileLike.test(file) || existsSync(file))) return;
  throw usageError(
    `${argument} looks like a file. To store a file's contents, give - as the data, ` +
      "and add `< FILE`. To store this text itself, give -, and pipe the text in",
  );
}

/**
 * Validates a table's JSON locally. Servers do not report the position of an error, and they accept
 * duplicate keys.
 */
function checkTable(name: string, text: string): void {
  try {
    parseJson(text);
  } catch (error) {
    throw usageError(`${name} cannot be read as JSON: ${(error as Error).message}`);
  }
}
