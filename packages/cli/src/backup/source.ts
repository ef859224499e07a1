import { readFileSync } from "node:fs";

import type { BackupStore, StoreOptions, Manifest, Moment } from "@meridian/backup";
import { decodeText, timeOf } from "@meridian/input";
import type { RestoreRequest } from "@meridian/server";

import { usageError } from "../failure/command-error.ts";

/** Options that select the backup a server restores at startup. */
export interface RestoreOptions {
  /** A directory, or `s3://BUCKET/FOLDER`. It may contain `regionMark`. */
  readonly restore: string;
  readonly at?: string | undefined;
  readonly incarnation?: number | undefined;
  /** File with the backup encryption key. */
  readonly key?: string | undefined;
  /** Zones that may be missing from the backup, and so start empty. */
  readonly without?: readonly string[] | undefined;
}

/** Placeholder in a backup location that stands for each cluster's name: a region or a group. */
export const regionMark = "{region}";

/**
 * Builds the request that a node without data uses to find its backup: the best match for `at`, or
 * the newest backup by default.
 */
export function restoreRequest(options: RestoreOptions): RestoreRequest {
  const { restore, key, incarnation, without = [] } = options;
  const moment = momentOf(options.at);
  return {
    openStore: (cluster) =>
      openLocation(restore.replaceAll(regionMark, cluster), key?.replaceAll(regionMark, cluster)),
    async choose(store) {
      const all = await backupsIn(store);
      const ofAll = all.filter(({ path }) => path === "/");
      if (all.length > 0 && ofAll.length === 0) {
        const advice = "start with an empty data directory and use `meridian backup restore`";
        throw usageError(`${store.location} contains only subtree backups: ${advice}`);
      }
      const manifest = await chooseBackup(store, ofAll, undefined, moment);
      if (!manifest.isWhole) throw usageError(`${manifest.id} is incomplete: it was interrupted`);
      if (manifest.lost !== undefined) {
        const advice =
          "start with an empty data directory and use `meridian backup restore --partial`";
        throw usageError(`${manifest.id}/manifest.json is ${manifest.lost}: ${advice}`);
      }
      return { store, manifest, moment, incarnation, without };
    },
  };
}

/**
 * Opens a backup store, encrypted if a key file is given.
 * @throws {CommandError} a usage error if the location or the key is invalid.
 */
export async function openLocation(
  location: string,
  keyFile?: string,
  options: StoreOptions = {},
): Promise<BackupStore> {
  if (location.includes(regionMark)) {
    throw usageError(
      `this command requires a single location; replace ${regionMark} with a region or a group`,
    );
  }
  const { openStore, parseKey, sealedStore } = await import("@meridian/backup");
  try {
    const key = keyFile === undefined ? undefined : parseKey(decodeText(readFileSync(keyFile)));
    return sealedStore(await openStore(location, options), key);
  } catch (error) {
    throw usageError((error as Error).message);
  }
}

/**
 * Lists a store's backups, oldest first. `isAll` includes partially deleted ones.
 * @throws {CommandError} a usage error if the backups are encrypted with a different key.
 */
export async function backupsIn(
  store: BackupStore,
  isAll: boolean = false,
): Promise<readonly Manifest[]> {
  const { listBackups, SealedError, storedBackups } = await import("@meridian/backup");
  try {
    return await (isAll ? storedBackups(store) : listBackups(store));
  } catch (error) {
    if (error instanceof SealedError) throw usageError(error.message);
    throw error;
  }
}

/**
 * Finds a backup by id or, without an id, the best match for `moment`.
 * @throws {CommandError} a usage error if there is none.
 */
export async function findBackup(
  store: BackupStore,
  id: string | undefined,
  moment: Moment = Infinity,
): Promise<Manifest> {
  return await chooseBackup(store, await backupsIn(store), id, moment);
}

async function chooseBackup(
  store: BackupStore,
  all: readonly Manifest[],
  id: string | undefined,
  moment: Moment,
): Promise<Manifest> {
  const { backupFor, beginsMs } = await import("@meridian/backup");
  const named = id === undefined ? all : all.filter((each) => each.id === id);
  const found = await backupFor(store, named, moment);
  if (found !== undefined) return found;
  if (all.length === 0) throw usageError(`no backups found in ${store.location}`);
  const [first] = named;
  if (first === undefined) {
    const names = all.map((each) => each.id).join(", ");
    throw usageError(`${store.location} has no backup ${id ?? ""}; available backups: ${names}`);
  }
  const begin = new Date(beginsMs(first)).toISOString();
  throw usageError(`--at is earlier than the start of backup ${first.id} (${begin})`);
}

/** Parses a restore point: a timestamp or a transaction position. Defaults to the latest. */
export function momentOf(text: string | undefined): Moment {
  if (text === undefined) return Infinity;
  const position = text.trim();
  if (/^[a-z0-9-]+@\d+$/.test(position)) return position;
  const time = timeOf(text);
  if (time !== undefined) return time;
  const forms = "a time such as 2030-01-31T12:00:00Z, or a position such as eu-west@1234";
  throw usageError(`--at must be ${forms}; found "${text}"`);
}
