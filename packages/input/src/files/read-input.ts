import { InputError, OperatorError } from "../errors.ts";
import { decodeText, EncodingError } from "../text/encoding.ts";
import { inputBytesMax, readWholeFile } from "./whole-file.ts";

/** The file argument that denotes stdin. */
export const stdinMark = "-";

/**
 * Reads a text file, or stdin if `file` is `-` or undefined.
 * @throws {InputError} if the input is unreadable or is not UTF-8 or UTF-16.
 */
export async function readInput(file: string | undefined): Promise<string> {
  if (file === undefined || file === stdinMark) return textOf("stdin", await readStdin());
  return textOf(file, bytesOf(file));
}

/**
 * Reads a file as bytes.
 * @throws {InputError} if it is unreadable.
 */
function bytesOf(file: string): Uint8Array {
  try {
    return readWholeFile(file);
  } catch (error) {
    throw new InputError(`${file} cannot be read: ${(error as Error).message}`);
  }
}

/**
 * Decodes text.
 * @throws {InputError} if the bytes cannot be decoded. The message includes `name`.
 */
export function textOf(name: string, bytes: Uint8Array): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error;
    throw new InputError(`${name}: ${error.message}`);
  }
}

/**
 * Reads all of stdin.
 * @throws {OperatorError} TOO_LARGE if it exceeds 64 MiB.
 */
export async function readStdin(): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of process.stdin) {
    chunks.push(chunk as Buffer);
    bytes += (chunk as Buffer).byteLength;
    if (bytes > inputBytesMax) {
      const message = `stdin exceeds ${inputBytesMax / 2 ** 20} MiB`;
      throw new OperatorError("TOO_LARGE", message);
    }
  }
  return Buffer.concat(chunks);
}
