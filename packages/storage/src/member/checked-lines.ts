import { crc32 } from "node:zlib";
import type { Files } from "../medium.ts";
import { StorageError } from "../storage-error.ts";

/**
 * Reads a value that is stored as a readable line of JSON, with its checksum on a second line.
 * Returns undefined if the file does not exist.
 * @throws {StorageError} CORRUPT, IO.
 */
export async function readChecked(files: Files, name: string): Promise<unknown> {
  const data = await files.read(name);
  return data && decodeChecked(data, name);
}

/** Writes a value in the format that `readChecked` reads, and resolves once it is durable. */
export async function writeChecked(files: Files, name: string, value: object): Promise<void> {
  await files.replace(name, encodeChecked(value));
}

/** Encodes a value as a line of JSON and a line with its checksum. */
export function encodeChecked(value: object): Buffer {
  const content = Buffer.from(JSON.stringify(value));
  return Buffer.concat([content, Buffer.from(`\n${checksumLine(content)}`)]);
}

/**
 * Decodes the output of `encodeChecked`.
 * @throws {StorageError} CORRUPT, with `what` in the message.
 */
export function decodeChecked(data: Buffer, what: string): unknown {
  const end = data.indexOf(0x0a);
  const content = data.subarray(0, Math.max(end, 0));
  if (data.toString("latin1", end + 1) === checksumLine(content)) {
    return JSON.parse(content.toString());
  }
  throw new StorageError("CORRUPT", `${what} does not match its checksum`);
}

function checksumLine(content: Buffer): string {
  return `crc32 ${crc32(content).toString(16).padStart(8, "0")}\n`;
}
