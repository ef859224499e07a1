import { existsSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { tableDamage } from "./blocks.ts";
import { toReadError } from "./level-error.ts";
import { readJournal } from "./journal.ts";
import { type LiveFiles, liveFiles } from "./manifest.ts";
import type { StorageNotice } from "../options.ts";
import { isDamage, StorageError } from "../storage-error.ts";

/**
 * Verifies LevelDB's files before opening the database, since LevelDB silently drops corrupt
 * journal records and does not verify tables. A corrupt table is an error. Journal corruption is
 * only reported, since the log's own checks determine whether anything is missing.
 * @throws {StorageError} CORRUPT, MISSING, IO.
 */
export async function inspectLevel(directory: string): Promise<StorageNotice[]> {
  const { tables } = liveFiles(readJournal(await readManifest(directory)).records);
  for (const [number, bytes] of tables) await checkTable(directory, number, bytes);
  return await inspectJournals(directory, await readdir(directory));
}

/**
 * Begins to watch a value of the newest batch. The returned function gives that value, or undefined
 * if it need not be in a journal.
 */
type NewestValue = () => () => Buffer | undefined;

/**
 * Verifies the files of an open database one by one, and yields the size of each. LevelDB replaces
 * files at any time, so a finding counts only if the manifest was the same before and after it.
 * @throws {StorageError} CORRUPT, MISSING, IO.
 */
export async function* inspectOpenLevel(
  directory: string,
  newest: NewestValue,
): AsyncGenerator<number> {
  const { tables } = liveFiles(readJournal(await readManifest(directory)).records);
  yield await checkLive(directory, (live) => checkJournals(directory, live, newest));
  for (const [number, bytes] of tables) {
    yield await checkLive(directory, async (live) => {
      if (live.tables.has(number)) await checkTable(directory, number, bytes);
      return bytes;
    });
  }
}

async function checkLive(
  directory: string,
  check: (live: LiveFiles) => Promise<number>,
): Promise<number> {
  const manifest = await readManifest(directory);
  try {
    const { records, dropped, hasHole } = readJournal(manifest);
    if (dropped !== undefined || hasHole) {
      throw new StorageError("CORRUPT", "the LevelDB manifest does not match its checksums");
    }
    return await check(liveFiles(records));
  } catch (error) {
    if (isDamage(error) && !manifest.equals(await readManifest(directory))) return 0;
    throw error;
  }
}

/** A journal may end in a batch that is being written, so this seeks the last finished one. */
async function checkJournals(
  directory: string,
  { journal }: LiveFiles,
  newest: NewestValue,
): Promise<number> {
  const watched = newest();
  const names = (await readdir(directory)).filter((name) => name.endsWith(".log"));
  const later = names.filter((name) => Number.parseInt(name, 10) > journal);
  const records: (readonly Buffer[])[] = [];
  let bytes = 0;
  for (const name of [`${stemOf(journal)}.log`, ...later]) {
    const data = await readNamed(directory, name);
    const found = readJournal(data);
    if (found.dropped?.torn === false || found.hasHole) {
      throw new StorageError("CORRUPT", `${name} does not match its checksums`);
    }
    records.push(found.records);
    bytes += data.length;
  }
  const value = watched();
  if (value === undefined || records.flat().some((record) => record.includes(value))) return bytes;
  throw new StorageError("CORRUPT", "the last write is missing from the LevelDB journal");
}

async function readManifest(directory: string): Promise<Buffer> {
  const manifest = (await readNamed(directory, "CURRENT")).toString("latin1");
  if (/^MANIFEST-\d+\n$/.test(manifest)) return await readNamed(directory, manifest.trim());
  throw new StorageError("CORRUPT", "CURRENT names no manifest");
}

async function checkTable(directory: string, number: number, bytes: number): Promise<void> {
  const stem = stemOf(number);
  const name = existsSync(join(directory, `${stem}.sst`)) ? `${stem}.sst` : `${stem}.ldb`;
  const table = await readNamed(directory, name);
  if (table.length !== bytes) {
    throw new StorageError("CORRUPT", `${name} has ${table.length} bytes instead of ${bytes}`);
  }
  const damage = tableDamage(table);
  if (damage !== undefined) throw new StorageError("CORRUPT", `${name} ${damage}`);
}

function stemOf(number: number): string {
  return String(number).padStart(6, "0");
}

async function inspectJournals(
  directory: string,
  names: readonly string[],
): Promise<StorageNotice[]> {
  const notices: StorageNotice[] = [];
  for (const file of names.filter((name) => name.endsWith(".log"))) {
    const { dropped } = readJournal(await readNamed(directory, file));
    if (dropped !== undefined) notices.push({ kind: "journal-dropped", file, ...dropped });
  }
  return notices;
}

async function readNamed(directory: string, name: string): Promise<Buffer> {
  try {
    return await readFile(join(directory, name));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") {
      throw toReadError(error, `reading ${name}`);
    }
    throw new StorageError("MISSING", `${name} is missing`, { cause: error });
  }
}
