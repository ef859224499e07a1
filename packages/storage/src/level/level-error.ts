import { StorageError } from "../storage-error.ts";

/**
 * Converts a read error to a `StorageError`. Data that the disk cannot read counts as damaged, and
 * is repaired like any other damage.
 */
export function toReadError(error: unknown, doing: string): StorageError {
  const read = toStorageError(error, doing);
  if (read.code !== "IO" || !/Input\/output error|\bEIO\b/.test(read.message)) return read;
  return new StorageError("CORRUPT", `${doing}: disk read error`, { cause: error });
}

/**
 * Converts a LevelDB or file system error to a `StorageError`. A `StorageError` is returned
 * unchanged.
 */
export function toStorageError(error: unknown, doing: string): StorageError {
  if (error instanceof StorageError) return error;
  const codes: string[] = [];
  let text = "";
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code !== undefined) codes.push(code);
    text += ` ${cause.message}`;
  }
  return new StorageError(storageCode(codes, text), `${doing}:${text}`, { cause: error });
}

function storageCode(codes: readonly string[], text: string): StorageError["code"] {
  if (codes.includes("LEVEL_LOCKED")) return "IN_USE";
  if (/No space left|Disk quota/.test(text)) return "FULL";
  if (codes.includes("ENOSPC") || codes.includes("EDQUOT")) return "FULL";
  if (codes.includes("LEVEL_CORRUPTION")) return "CORRUPT";
  return "IO";
}
