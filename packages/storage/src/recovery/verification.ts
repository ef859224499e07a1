import type { ConfigurationCodec } from "@meridian/consensus";
import { acquaintancesKey, snapshotKey } from "../keys.ts";
import type { StoredLog } from "../log/stored-log.ts";
import { verifyWatermark, watermarkFile } from "../log/watermark.ts";
import type { Files, Table } from "../medium.ts";
import { acquaintancesFile } from "../member/acquaintances.ts";
import { readChecked } from "../member/checked-lines.ts";
import { type Member, memberCopyFile, memberFile } from "../member/member.ts";
import type { Pages } from "../pages/pages.ts";
import { decodeDescription } from "../snapshot/snapshot-description.ts";
import type { DurableState } from "../state.ts";
import { StorageError } from "../storage-error.ts";
import { checkIdentity, readState } from "./recovery.ts";

/** What an open storage has written, according to its memory. */
export interface Written {
  readonly member: Member;
  readonly state: DurableState;
  /** The encoded births of the other members. */
  readonly births: Buffer;
  readonly codec: ConfigurationCodec;
}

/** The cost of one read, in bytes, however little it returns. */
export const readBytesMin: number = 4 * 1024;
/** The amount of log that is checked in one step, during which writes wait. */
const stepBytes = 256 * 1024;

/**
 * Compares the small files and records of an open storage with its memory. No write may be in
 * flight.
 * @throws {StorageError} CORRUPT, MISSING, IO.
 */
export async function verifyState(files: Files, table: Table, written: Written): Promise<void> {
  const { member, state, births, codec } = written;
  for (const name of [memberFile, memberCopyFile]) {
    const stored = (await readChecked(files, name)) as Member | undefined;
    compare(name, stored && stored.revision === member.revision);
  }
  compare(acquaintancesFile, (await files.read(acquaintancesFile))?.equals(births));
  const mark = await verifyWatermark(files);
  compare(watermarkFile, mark && mark.sequence === state.sequence);
  checkIdentity(table, member);
  compare("the table's record of other members", table.get(acquaintancesKey)?.equals(births));
  const stored = await readState(table);
  compare("the state record of the table", stored && stored.sequence === state.sequence);
  if (state.snapshotChecksum === undefined) return;
  decodeDescription(table.get(snapshotKey), state.snapshotChecksum, codec);
}

/**
 * Checks some records of the log from entry `from` on. Returns their cost and the index at which to
 * continue. No write may be in flight.
 * @throws {StorageError} CORRUPT, MISSING, IO.
 */
export function verifyRecords(
  log: StoredLog,
  from: number,
): { readonly bytes: number; readonly next: number } {
  let bytes = 0;
  let next = Math.max(from, log.firstIndex());
  while (bytes < stepBytes && next <= log.lastIndex()) {
    const record = log.verify(next);
    bytes += Math.max(record.bytes, readBytesMin);
    next = record.next;
  }
  return { bytes, next: next > log.lastIndex() ? Infinity : next };
}

/**
 * Reads the pages one by one, and yields the cost of each. A damaged page is dropped with all
 * earlier ones, since nothing in memory can replace it.
 * @throws {StorageError} CORRUPT.
 */
export function* verifyPages(pages: Pages): Generator<number> {
  const { end } = pages;
  for (let number = pages.first; number < end; number = Math.max(number + 1, pages.first)) {
    const page = pages.read(number);
    if (page === undefined) {
      throw new StorageError("CORRUPT", `page ${number} of the history is damaged`);
    }
    yield Math.max(page.bytes.length + page.text.length, readBytesMin);
  }
}

function compare(what: string, isSame: boolean | undefined): void {
  if (isSame === undefined) throw new StorageError("MISSING", `${what} is missing`);
  if (!isSame) throw new StorageError("CORRUPT", `${what} differs from what was written`);
}
