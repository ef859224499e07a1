import { decodeText, readWholeFile } from "@meridian/input";

/**
 * Reads a file as UTF-8, or as UTF-16 if it has a byte order mark, as files written on Windows
 * often do. The mark is stripped.
 * @throws {Error} if the file cannot be read or decoded.
 */
export function readTextFile(path: string): string {
  return decodeText(readWholeFile(path));
}
