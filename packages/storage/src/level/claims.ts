import { stat } from "node:fs/promises";
import { StorageError } from "../storage-error.ts";

/** Directories that this process has open, keyed by device and inode, with their claims. */
const claimed = new Map<string, number>();

/**
 * Claims a directory for exclusive use within this process, regardless of the path used, and
 * returns a function that releases it. LevelDB's lock only excludes other processes: reopening the
 * directory through another path would succeed, or steal the lock from the first user. With
 * `isShared`, the caller adds to a claim that it already holds.
 * @throws {StorageError} IN_USE.
 */
export async function claimDirectory(
  directory: string,
  isShared: boolean = false,
): Promise<() => void> {
  const key = await keyOf(directory);
  if (claimed.has(key) && !isShared) {
    throw new StorageError("IN_USE", `${directory} is already open in this process`);
  }
  claimed.set(key, (claimed.get(key) ?? 0) + 1);
  let isHeld = true;
  return () => {
    if (!isHeld) return;
    isHeld = false;
    const left = (claimed.get(key) ?? 1) - 1;
    if (left === 0) claimed.delete(key);
    else claimed.set(key, left);
  };
}

/** Whether this process has the directory open, through any path. */
export async function isClaimed(directory: string): Promise<boolean> {
  return claimed.has(await keyOf(directory));
}

async function keyOf(directory: string): Promise<string> {
  const { dev, ino } = await stat(directory, { bigint: true });
  return `${dev}:${ino}`;
}
