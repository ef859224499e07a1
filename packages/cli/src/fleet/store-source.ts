import { randomBytes } from "node:crypto";

import {
  BackupMoment,
  type Content,
  contentOfSnapshot,
  contentOfStore,
  type KnownStore,
  withoutLockout,
  withTokenKey,
} from "@meridian/backup";
import type { Meridian } from "@meridian/client";
import { anotherStore, isSameStore } from "@meridian/migrate/restore";

import { countRestore, noteLeaderless } from "../backup/backup.ts";
import {
  backupsNamed,
  checkAllRead,
  checkLeft,
  noteMoment,
  readLocations,
} from "../backup/locations.ts";
import { momentOf } from "../backup/source.ts";
import { commandCertificates } from "../connection/certificates.ts";
import type { DataOptions } from "../data/options.ts";
import { usageError } from "../failure/command-error.ts";
import { note } from "../output/print.ts";
import { readingOptions } from "./store-sending.ts";

/** The flags that name the source of a store's content. */
export interface SourceOptions extends DataOptions {
  readonly from?: string;
  readonly at?: string;
  readonly key?: string;
  readonly fromStore?: string;
  readonly fromSnapshot?: string;
  readonly dryRun?: true;
  readonly acceptOpen?: true;
  readonly allowAll?: true;
}

/** A store's content and, if known, its source store, backup and time. */
export interface Source extends Content {
  readonly store?: KnownStore;
  readonly backup?: string;
  readonly atMs?: number;
}

/** Whether the flags name a source. @throws {CommandError} if one of them lacks another. */
export function hasSource({ from, at, key, fromStore, fromSnapshot }: SourceOptions): boolean {
  if (from === undefined && (at ?? key) !== undefined)
    throw usageError("--at and --key require --from");
  if ([from, fromStore, fromSnapshot].includes(""))
    throw usageError("the source must not be empty");
  return (from ?? fromStore ?? fromSnapshot) !== undefined;
}

/** Reads the content for the store `name`, which need not be among the `present` ones. */
export async function readSource(
  meridian: Meridian,
  name: string,
  present: readonly KnownStore[],
  options: SourceOptions,
): Promise<Source> {
  const { from, fromStore = name, fromSnapshot } = options;
  note(
    `reading ${fromSnapshot ?? `store ${fromStore}`}${from === undefined ? "" : ` from ${from}`}`,
  );
  if (fromSnapshot !== undefined) return unlocked(await contentOfSnapshot(fromSnapshot), options);
  const source = await (from === undefined
    ? contentOfStore(meridian, fromStore, readingOptions(options))
    : readBackup(name, present, { ...options, from }));
  return fromStore === name ? source : { ...source, ...withTokenKey(source, randomBytes(32)) };
}

/** Without TLS, authentication whose passwords are lost would shut every client out for good. */
function unlocked(content: Content, { acceptOpen, allowAll }: SourceOptions): Content {
  const open = commandCertificates() === undefined ? withoutLockout(content) : undefined;
  if (open === undefined || (acceptOpen ?? allowAll)) return open ?? content;
  throw usageError(
    "the snapshot has authentication without passwords, so no client could log in: to turn that " +
      "off, add --accept-open to `store restore`, or --allow-all to `store create`",
  );
}

async function readBackup(
  name: string,
  present: readonly KnownStore[],
  options: SourceOptions & { readonly from: string },
): Promise<Source> {
  const { from, key, at, timeout, fromStore = name, dryRun } = options;
  const [target, running] = [name, fromStore].map((one) => present.find((it) => it.name === one));
  const moment = momentOf(at);
  const homes = present.map(({ home }) => home);
  const { backups, unread } = await readLocations({ to: from, key, timeout }, homes);
  if (moment === Infinity) checkAllRead({ unread });
  const all = backupsNamed(backups, undefined, from);
  const backup = await BackupMoment.find(all, running ?? { name: fromStore }, moment);
  if (backup.choice !== undefined) checkLeft(`store ${fromStore}`, backup.choice);
  const { manifest, location } = backup;
  const chosen = { store: location, manifest };
  noteLeaderless(manifest);
  const isExplicit = options.fromStore !== undefined;
  const saved = savedStore(backup, fromStore, isExplicit || !backup.stores ? running : undefined);
  const isSame = target !== undefined && isSameStore(saved, target);
  if (target && !isSame && !isExplicit) throw anotherStore(name);
  // The same store's servers know every number that it has issued.
  const isSuccessor = !isSame && !dryRun && fromStore === name;
  const margins = isSuccessor ? await countRestore([chosen]) : Number(!isSame);
  const content = await backup.contentOf(saved, { ...readingOptions(options), margins });
  noteMoment(`store ${fromStore}`, { ...backup.choice, ...chosen }, content.atMs);
  return { ...content, backup: manifest.id };
}

/** The root of a `running` store may have had its data before it became that store. */
function savedStore(backup: BackupMoment, name: string, running?: KnownStore): KnownStore {
  const named = backup.stores?.find((it) => it.name === name);
  const rooted = backup.stores?.find((it) => it.root === running?.root);
  return named ?? rooted ?? running ?? backup.storeNamed(name);
}
