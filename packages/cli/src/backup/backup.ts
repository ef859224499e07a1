import { writeFileSync } from "node:fs";
import { dirname } from "node:path";

import type { Backup, Manifest } from "@meridian/backup";
import { diagnose, syncDirectory } from "@meridian/input";

import type { Output } from "../command/options.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note } from "../output/print.ts";

/** Options that select a backup store. */
export interface StoreChoice {
  /** A directory, or `s3://BUCKET/FOLDER`. With `{region}`, that of each cluster. */
  readonly to: string;
  /** File with the backup encryption key. */
  readonly key?: string;
  /** Time limit for a response of the store, in milliseconds. */
  readonly timeout?: number;
  readonly output: Output;
}

/** `meridian backup key`: writes a new key to a file that only its owner can read. */
export async function key(file: string): Promise<ExitCode> {
  const { newKey } = await import("@meridian/backup");
  try {
    writeFileSync(file, newKey(), { flag: "wx", mode: 0o600, flush: true });
    syncDirectory(dirname(file));
  } catch (error) {
    throw usageError(`cannot write the key: ${(error as Error).message}`);
  }
  note(`${file} written; keep a copy elsewhere: encrypted backups cannot be restored without it`);
  return exitCodes.ok;
}

/**
 * Records this restore in the locations of its backups. Returns the highest number of restores
 * since one of them, including this one.
 */
export async function countRestore(sources: readonly Backup[]): Promise<number> {
  const { recordWriting, Restores } = await import("@meridian/backup");
  let earlier = 0;
  for (const store of new Set(sources.map((it) => it.store))) {
    const manifests = sources.filter((it) => it.store === store).map((it) => it.manifest);
    const restores = new Restores(await store.list());
    earlier = Math.max(earlier, ...manifests.map((it) => restores.since(it)));
    const nowMs = Math.max(Date.now(), ...manifests.map((it) => it.startedMs));
    await recordWriting(store, nowMs).catch((error: unknown) => {
      const risk = "so the next restore may reuse sequence numbers";
      const { message } = diagnose(error);
      note(`this restore is not recorded in ${store.location}, ${risk}: ${message}`);
    });
  }
  return earlier + 1;
}

/** Warns if a backup was taken from a cluster without a leader. */
export function noteLeaderless({ id, isLeaderless }: Manifest): void {
  if (isLeaderless !== true) return;
  note(`${id} was taken from a cluster without a leader and may lack the last acknowledged writes`);
}

/** Converts a backup manifest for JSON output. */
export function jsonOf(manifest: Manifest): object {
  const { id, path, region, isWhole, startedMs, untilMs, segments, lacks } = manifest;
  return {
    id,
    path,
    region,
    whole: isWhole,
    archived: manifest.isArchived,
    lacks,
    leaderless: manifest.isLeaderless,
    started: new Date(startedMs).toISOString(),
    until: new Date(untilMs).toISOString(),
    files: segments.length,
  };
}
