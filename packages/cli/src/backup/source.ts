import type { Backup, BackupStore, Moment, StoreOptions } from "@meridian/backup";
import { decodeText, readTime, readWholeFile } from "@meridian/input";

import { type CommandError, usageError } from "../failure/command-error.ts";

/** Placeholder in a backup location that stands for each cluster's name: a region or a group. */
export const regionMark = "{region}";

/**
 * Opens a backup store, encrypted if a key file is given.
 * @throws {CommandError} a usage error if the location or the key is invalid.
 */
export async function openLocation(
  location: string,
  keyFile?: string,
  options: StoreOptions = {},
): Promise<BackupStore> {
  const { openStore, parseKey, sealedStore } = await import("@meridian/backup");
  try {
    const key = keyFile === undefined ? undefined : parseKey(decodeText(readWholeFile(keyFile)));
    return sealedStore(await openStore(location, options), key);
  } catch (error) {
    throw usageError((error as Error).message);
  }
}

/**
 * Lists a store's backups, oldest first.
 * @throws {CommandError} a usage error if the backups are encrypted with a different key.
 */
export async function backupsIn(store: BackupStore): Promise<readonly Backup[]> {
  const { readBackups, SealedError } = await import("@meridian/backup");
  try {
    return await readBackups([store]);
  } catch (error) {
    if (error instanceof SealedError) throw usageError(error.message);
    throw error;
  }
}

/** The refusal of a command for which none of the `backups` in a location is old enough. */
export function noBackup(backups: readonly Backup[], location: string): CommandError {
  const first = backups[0]?.manifest;
  if (first === undefined) return usageError(`no backups found in ${location}`);
  const begin = new Date(first.segments[0]?.fromMs ?? first.startedMs).toISOString();
  return usageError(`--at is earlier than the start of backup ${first.id} (${begin})`);
}

/** Parses a restore point: a timestamp or a transaction position. Defaults to the latest. */
export function momentOf(text: string | undefined): Moment {
  if (text === undefined) return Infinity;
  const position = text.trim();
  if (/^[a-z0-9-]+@\d+$/.test(position)) return position;
  const { ms, fault } = readTime(text, { nowMs: Date.now() });
  if (ms !== undefined) return ms;
  if (fault !== undefined) throw usageError(`--at must name one moment; found "${text}": ${fault}`);
  const times = 'a time such as 2030-01-31T12:00:00Z or "10m ago"';
  throw usageError(`--at must be ${times}, or a position such as eu-west@1234; found "${text}"`);
}
