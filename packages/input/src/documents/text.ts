import { readWholeFile } from "../files/whole-file.ts";
import { decodeText, EncodingError } from "../text/encoding.ts";
import { ConfigError } from "./problem.ts";

/**
 * Reads a text file named by an operator. A CR alone ends a line too, although the YAML parser does
 * not know that. `advice` is appended to the message of a read error.
 * @throws {ConfigError} if the file is unreadable or its encoding cannot be determined.
 */
export function readText(file: string, advice = ""): string {
  try {
    return decodeText(readWholeFile(file)).replaceAll(/\r(?!\n)/g, "\n");
  } catch (cause) {
    if (cause instanceof EncodingError) {
      const { line, column, message } = cause;
      throw new ConfigError(file, [{ line, column, path: "", message }], { cause });
    }
    const message = `cannot be read: ${(cause as Error).message}${advice}`;
    throw new ConfigError(file, [{ line: 0, column: 0, path: "", message }], { cause });
  }
}
