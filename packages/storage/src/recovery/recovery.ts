import { uncheckedIdentity } from "../earlier/first-format.ts";
import { isParked } from "../earlier/parked-values.ts";
import { recoverAcquaintances, type RecoveredAcquaintances } from "../member/acquaintances.ts";
import { decodeChecked } from "../member/checked-lines.ts";
import {
  generationMax,
  identityKey,
  parseRecordKey,
  recordKey,
  snapshotKey,
  stateKey,
} from "../keys.ts";
import type { Medium, Table, TableRecord } from "../medium.ts";
import { identityDifference, type Member } from "../member/member.ts";
import type { StorageOptions } from "../options.ts";
import { carriedState } from "../log/record.ts";
import { damagedPlace } from "../member/retirement.ts";
import { decodeDescription, type SnapshotDescription } from "../snapshot/snapshot-description.ts";
import { checkFileSize, meetSnapshotKey, snapshotFilePrefix } from "../snapshot/snapshot-file.ts";
import { decodeState, type DurableState } from "../state.ts";
import { StorageError } from "../storage-error.ts";
import { StoredLog } from "../log/stored-log.ts";
import { LargeData } from "../log/large-data.ts";
import type { Mark } from "../log/watermark.ts";
import { ValueFiles } from "../values/value-files.ts";

/** Consistent data recovered from the disk. */
export interface Recovered {
  readonly state: DurableState;
  readonly log: StoredLog;
  readonly large: LargeData;
  readonly values: ValueFiles;
  readonly snapshot: SnapshotDescription | undefined;
  readonly acquaintances: RecoveredAcquaintances;
}

/**
 * Returns the newest state: the state record or, if newer, the one that the last log record
 * carries. Returns undefined if the table is empty.
 * @throws {StorageError} CORRUPT.
 */
export async function readState(table: Table): Promise<DurableState | undefined> {
  const value = table.get(stateKey);
  const recorded = value && decodeState(value);
  // Earlier records were dropped, and a crash may have brought them back in any condition.
  const { generation = 0, recordsFrom = 0 } = recorded?.log ?? {};
  const last = await table.last(recordKey(generation, recordsFrom), recordKey(generationMax, 0));
  if (recorded === undefined && last !== undefined) {
    throw new StorageError("CORRUPT", "the state record of the table is missing");
  }
  if (recorded === undefined || last === undefined) return recorded;
  const carried = readCarriedState(last);
  return carried.sequence > recorded.sequence ? carried : recorded;
}

function readCarriedState([key, value]: TableRecord): DurableState {
  const at = parseRecordKey(key);
  if (at === undefined) throw strayRecord();
  const { chain, state } = carriedState(at.index, value);
  const decoded = decodeState(state);
  return { ...decoded, log: { ...decoded.log, lastChain: chain } };
}

/**
 * Reads and checks all data, and deletes the leftovers of crashes.
 * @throws {StorageError} CORRUPT, MISSING, WRONG_IDENTITY.
 */
export async function recover(
  medium: Medium,
  table: Table,
  member: Member,
  mark: Mark | undefined,
  options: StorageOptions,
): Promise<Recovered> {
  const state = await readState(table);
  if (state === undefined) {
    throw new StorageError("MISSING", "the table is empty, but the member is not new");
  }
  checkIdentity(table, member);
  checkMember(state, member);
  checkWatermark(state, member, mark);
  const acquaintances = await recoverAcquaintances(medium.files, table, member);
  if (acquaintances.restored) options.onNotice?.({ kind: "acquaintances-restored" });
  const { largeBytesMin = largeBytesDefault, cipher } = options;
  const large = await LargeData.open(medium.files, largeBytesMin, cipher);
  const log = await readLog(table, large, state, options);
  const found = await readSnapshot(medium, table, state, options);
  if (options.witness !== true) checkCovered(state, found);
  log.setSnapshot(found?.mark);
  const values = await ValueFiles.open(medium, found?.values, cipher);
  const snapshot = found && values.listed.length === 0 ? { ...found, values: undefined } : found;
  await deleteLeftovers(medium, table, state, snapshot, options);
  await large.keepOnly(log.largeFiles);
  if (!member.recovering) await medium.files.discard(damagedPlace);
  return { state: { ...state, log: log.extent }, log, large, values, snapshot, acquaintances };
}

/** Checks the table's record of its member. @throws {StorageError} CORRUPT, WRONG_IDENTITY. */
export function checkIdentity(table: Table, { identity, refoundedFrom }: Member): void {
  const value = table.get(identityKey);
  if (value === undefined) throw new StorageError("CORRUPT", "the table has no member record");
  const stored = parseIdentity(value);
  const difference = identityDifference(stored, identity);
  if (difference === undefined) return;
  const before = { ...identity, incarnation: refoundedFrom ?? identity.incarnation };
  if (identityDifference(stored, before) === undefined) return;
  throw new StorageError("WRONG_IDENTITY", `the table belongs to another member: ${difference}`);
}

function parseIdentity(value: Buffer): Member["identity"] {
  const what = "the table's record of its member";
  try {
    return (uncheckedIdentity(value) ?? decodeChecked(value, what)) as Member["identity"];
  } catch (cause) {
    throw new StorageError("CORRUPT", `${what} cannot be read`, { cause });
  }
}

/**
 * Compares the member file with the table. The file is written first, so it may be ahead of the
 * table but never behind it. A file that is behind is a stale copy, and may lack a later term or
 * vote.
 */
function checkMember(state: DurableState, member: Member): void {
  if (state.memberRevision > member.revision) throw oldMember(state.memberRevision, member);
  const sameTerm = state.term === member.term;
  if (state.term < member.term) return;
  if (sameTerm && (state.vote === undefined || state.vote === member.vote)) return;
  const stored = `term ${state.term}, vote ${state.vote ?? "none"}`;
  const promised = `term ${member.term}, vote ${member.vote ?? "none"}`;
  const what = `the member file has ${promised}, but the table has ${stored}`;
  throw new StorageError("CORRUPT", what, { repairable: false });
}

/**
 * Returns the error for a stale member file, whose revision is older than the one in the table or
 * the watermark.
 */
export function oldMember(known: number, { revision }: Member): StorageError {
  const what = `the member file is stale: it has revision ${revision}, not ${known}`;
  return new StorageError("CORRUPT", what, { repairable: false });
}

function checkWatermark(state: DurableState, member: Member, mark: Mark | undefined): void {
  if (mark === undefined) throw new StorageError("MISSING", "the watermark file is missing");
  if (mark.memberRevision > member.revision) throw oldMember(mark.memberRevision, member);
  const { lastIndex, lastChain } = state.log;
  const atMark =
    state.sequence === mark.sequence &&
    lastIndex === mark.lastIndex &&
    lastChain === mark.lastChain;
  if ((state.sequence > mark.sequence || atMark) && state.sequence >= member.sequence) return;
  const durable = Math.max(mark.sequence, member.sequence);
  throw new StorageError(
    "CORRUPT",
    `acknowledged writes are missing: the table ends with write ${state.sequence} ` +
      `at index ${lastIndex}, but write ${durable} was durable`,
  );
}

async function readLog(
  table: Table,
  large: LargeData,
  state: DurableState,
  { cacheBytesMax, onProgress }: StorageOptions,
): Promise<StoredLog> {
  const { generation, recordsFrom, lastIndex, lastChain } = state.log;
  const log = new StoredLog(table, large, state.log, cacheBytesMax ?? cacheBytesDefault);
  const end = recordKey(generationMax, 0);
  for await (const batch of table.scan(recordKey(generation, recordsFrom), end)) {
    for (const [key, value] of batch) {
      const at = parseRecordKey(key);
      if (at === undefined || at.generation !== generation || at.index > lastIndex) {
        throw strayRecord();
      }
      log.load(at.index, value);
    }
    onProgress?.({ checkedIndex: log.lastIndex(), lastIndex });
  }
  if (log.extent.lastIndex !== lastIndex || log.extent.lastChain !== lastChain) {
    const found = `the log ends at index ${log.extent.lastIndex}`;
    throw new StorageError("CORRUPT", `${found}, but it was written up to ${lastIndex}`);
  }
  return log;
}

async function readSnapshot(
  { files }: Medium,
  table: Table,
  { snapshotChecksum }: DurableState,
  { codec, cipher }: StorageOptions,
): Promise<SnapshotDescription | undefined> {
  if (snapshotChecksum === undefined) return undefined;
  const snapshot = decodeDescription(table.get(snapshotKey), snapshotChecksum, codec);
  if (snapshot.file === undefined) return snapshot;
  await checkFileSize(files, snapshot.file);
  if (cipher !== undefined) meetSnapshotKey(files, snapshot.file, cipher);
  return snapshot;
}

/** Checks that the snapshot covers what is no longer in the log. */
function checkCovered({ log }: DurableState, snapshot: SnapshotDescription | undefined): void {
  const covered = snapshot?.file === undefined ? 0 : snapshot.mark.index;
  if (covered >= log.firstIndex - 1) return;
  throw new StorageError(
    "MISSING",
    `the log begins at index ${log.firstIndex}, but no snapshot covers ` +
      "the earlier entries: only a witness has such a log",
  );
}

async function deleteLeftovers(
  { files }: Medium,
  table: Table,
  { log }: DurableState,
  snapshot: SnapshotDescription | undefined,
  { onNotice }: StorageOptions,
): Promise<void> {
  for (const name of await files.list()) {
    if (!name.startsWith(snapshotFilePrefix) || name === snapshot?.file?.name) continue;
    if (isParked({ name })) continue;
    await files.remove(name);
    onNotice?.({ kind: "snapshot-leftover", file: name });
  }
  const from = recordKey(0, 0);
  const to = recordKey(log.generation, log.recordsFrom);
  for await (const batch of table.scan(from, to)) {
    if (batch.length === 0) continue;
    await table.clear(from, to);
    onNotice?.({ kind: "log-leftover", beforeIndex: log.recordsFrom });
    return;
  }
}

function strayRecord(): StorageError {
  return new StorageError("CORRUPT", "the table contains an unknown record");
}

const largeBytesDefault = 64 * 1024;
const cacheBytesDefault = 4 * 1024 * 1024;
