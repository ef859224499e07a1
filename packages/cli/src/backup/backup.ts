import { writeFileSync } from "node:fs";
import { dirname } from "node:path";

import type { BackupStore, Damage, Manifest } from "@meridian/backup";
import { counted, diagnose, syncDirectory } from "@meridian/input";

import type { Output } from "../command/options.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { backupsIn, findBackup, openLocation, regionMark } from "./source.ts";

/** Options that select a backup store. */
export interface StoreChoice {
  /** A directory, or `s3://BUCKET/FOLDER`. */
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

/** Implements `meridian backup ls`. */
export async function list({ to, key, timeout, output }: StoreChoice): Promise<ExitCode> {
  const { uncovered } = await import("@meridian/backup");
  const found = await backupsIn(await openLocation(to, key, { silenceMs: timeout }));
  if (output === "json") await printJson({ backups: found.map(jsonOf) });
  else if (found.length === 0) {
    note(
      `no backups found in ${to}; if they were taken with ${regionMark}, ` +
        "specify the location of one region",
    );
  } else {
    const rows = found.map((manifest) => {
      const { id, path, isWhole, untilMs, segments, lacks = [] } = manifest;
      const lacking = uncovered(manifest, lacks).map((lack) => lack.path);
      const state = lacking.length === 0 ? "yes" : `lacks ${lacking.join(",")}`;
      return [id, path, isWhole ? state : "no", new Date(untilMs).toISOString(), segments.length];
    });
    await print(table(["BACKUP", "PATH", "WHOLE", "UNTIL", "FILES"], rows));
  }
  return exitCodes.ok;
}

/**
 * `meridian backup verify`: reads and verifies a backup. Exits with code 8 if the backup is damaged
 * or incomplete.
 */
export async function verify(id: string | undefined, choice: StoreChoice): Promise<ExitCode> {
  const { lackInWords, lacksOf, uncovered, verifyBackup } = await import("@meridian/backup");
  const store = await openLocation(choice.to, choice.key, { silenceMs: choice.timeout });
  const manifest = await findBackup(store, id);
  const damages = await verifyBackup(store, manifest);
  const leftOut = await lacksOf(store, manifest);
  const lacks = uncovered(manifest, leftOut);
  const isSound = damages.length === 0 && manifest.isWhole && lacks.length === 0;
  if (choice.output === "json") {
    await printJson({ id: manifest.id, whole: manifest.isWhole, damages, lacks });
  } else if (isSound) {
    await print(`${manifest.id} is valid: ${counted(manifest.segments.length, "file")} read\n`);
  } else {
    for (const damage of damages) await print(`${inWords(damage)}\n`);
    for (const lack of lacks) {
      await print(`${manifest.id} lacks ${lackInWords(lack, manifest.region)}\n`);
    }
    if (!manifest.isWhole) await print(`${manifest.id}: the snapshot was interrupted\n`);
  }
  const elsewhere = leftOut.filter((lack) => !lacks.includes(lack)).map(({ path }) => path);
  if (elsewhere.length > 0)
    note(`stored in the backup locations of other regions: ${elsewhere.join(", ")}`);
  noteLeaderless(manifest);
  return isSound ? exitCodes.ok : exitCodes.partial;
}

/**
 * Records this restore in the store. Returns the number of restores since the backup, including
 * this one.
 */
export async function countRestore(store: BackupStore, manifest: Manifest): Promise<number> {
  const { recordWriting, Restores } = await import("@meridian/backup");
  const earlier = new Restores(await store.list()).since(manifest);
  await recordWriting(store, Math.max(Date.now(), manifest.startedMs)).catch((error: unknown) => {
    const risk = "so the next restore may reuse sequence numbers";
    note(`this restore is not recorded in ${store.location}, ${risk}: ${diagnose(error).message}`);
  });
  return earlier + 1;
}

/** Warns if a backup was taken from a cluster without a leader. */
export function noteLeaderless({ id, isLeaderless }: Manifest): void {
  if (isLeaderless !== true) return;
  note(`${id} was taken from a cluster without a leader and may lack the last acknowledged writes`);
}

function inWords({ file, reason }: Damage): string {
  return `${file} is ${reason}`;
}

/** Converts a backup manifest for JSON output. */
export function jsonOf(manifest: Manifest): object {
  const { id, path, region, isWhole, startedMs, untilMs, segments, lacks } = manifest;
  return {
    id,
    path,
    region,
    whole: isWhole,
    lacks,
    leaderless: manifest.isLeaderless,
    started: new Date(startedMs).toISOString(),
    until: new Date(untilMs).toISOString(),
    files: segments.length,
  };
}
