import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";

import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { decodeText, EncodingError } from "../text/encoding.ts";
import { note } from "../output/print.ts";
import { parseJson } from "../text/json.ts";

/** Path prefix of the system tables. */
const tables = "/meridian/";
/** The system tables that operators edit, which hold JSON. */
const written: readonly string[] = ["/meridian/access", "/meridian/zones"];
/** The data argument that means stdin. */
const stdinMark = "-";
/** Limit on stdin. Far above the default 1 MiB znode limit, which the server itself enforces. */
const inputBytesMax = 64 * 1024 * 1024;

/**
 * Returns the data in an argument, or all of stdin for `-`. Bytes pass through unchanged, except
 * that system tables are decoded to text.
 */
export async function dataOf(argument: string, path = ""): Promise<string | Uint8Array> {
  if (argument !== stdinMark) {
    if (written.includes(path)) checkTable("the data", argument);
    if (argument.startsWith("@") && existsSync(argument.slice(1))) {
      note(`${argument} is written as text; \`- < ${argument.slice(1)}\` writes what the file has`);
    }
    return argument;
  }
  const bytes = await readStdin();
  if (!path.startsWith(tables)) return bytes;
  const text = textOf("stdin", bytes);
  if (written.includes(path)) checkTable("stdin", text);
  return text;
}

/** Validates a table's JSON locally. Servers report no error position and allow duplicate keys. */
function checkTable(name: string, text: string): void {
  try {
    parseJson(text);
  } catch (error) {
    throw usageError(`${name} cannot be read as JSON: ${(error as Error).message}`);
  }
}

/**
 * Reads a text file, or stdin if `file` is `-` or undefined.
 * @throws {CommandError} usage, if the input is unreadable or is not UTF-8 or UTF-16.
 */
export async function readInput(file: string | undefined): Promise<string> {
  if (file === undefined || file === stdinMark) return textOf("stdin", await readStdin());
  return textOf(file, await bytesOf(file));
}

/** @throws {CommandError} usage. */
async function bytesOf(file: string): Promise<Uint8Array> {
  try {
    return await readFile(file);
  } catch (error) {
    throw usageError(`${file} cannot be read: ${(error as Error).message}`);
  }
}

function textOf(name: string, bytes: Uint8Array): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error;
    throw usageError(`${name}: ${error.message}`);
  }
}

/** All of stdin. @throws {CommandError} TOO_LARGE above 64 MiB. */
async function readStdin(): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of process.stdin) {
    chunks.push(chunk as Buffer);
    bytes += (chunk as Buffer).byteLength;
    if (bytes > inputBytesMax) {
      const message = `stdin holds more than ${inputBytesMax / 2 ** 20} MiB`;
      throw new CommandError(exitCodes.failure, "TOO_LARGE", message);
    }
  }
  return Buffer.concat(chunks);
}
