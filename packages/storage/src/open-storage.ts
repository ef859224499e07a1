import { randomUUID } from "node:crypto";
import {
  acquaintancesFile,
  type Births,
  encodeBirths,
  hasMet,
  keepAcquaintances,
} from "./member/acquaintances.ts";
import { encodeChecked } from "./member/checked-lines.ts";
import { DurableStorage } from "./durable-storage.ts";
import { acquaintancesKey, identityKey, stateKey } from "./keys.ts";
import type { Medium, Table } from "./medium.ts";
import type { FoundMember, Member } from "./member/member.ts";
import { checkIdentity, firstMember, memberFile, writeMember } from "./member/member.ts";
import type { StorageOptions } from "./options.ts";
import { oldMember, readState, recover, type Recovered } from "./recovery/recovery.ts";
import { findMember, isDataFile } from "./member/retirement.ts";
import { type DurableState, emptyExtent, encodeState } from "./state.ts";
import { asUnrepairable, StorageError } from "./storage-error.ts";
import { readWatermark, Watermark } from "./log/watermark.ts";

/**
 * Opens a member's storage on a medium, or creates it.
 * @throws {StorageError} IN_USE, WRONG_IDENTITY, MISSING, CORRUPT, FULL, IO.
 */
export async function openStorage(
  medium: Medium,
  options: StorageOptions,
): Promise<DurableStorage> {
  const found = await findMember(medium, options);
  const before = found?.member;
  if (before !== undefined) checkIdentity(before, options);
  let table: Table | undefined;
  try {
    if (before === undefined) await checkNew(medium);
    table = await medium.openTable(before === undefined && options.create === true);
    const member = before ?? (await makeMember(medium, table, options));
    const mark = await readWatermark(medium.files);
    const recovered = await recover(medium, table, member, mark, options);
    const current = found === undefined ? member : await mend(medium, found, recovered, options);
    const storage = await DurableStorage.begin(medium, table, current, recovered, options);
    for (const key of options.cipher?.idle ?? []) options.onNotice?.({ kind: "key-idle", key });
    return storage;
  } catch (error) {
    const judged = await judge(medium, table, before, error);
    await table?.close();
    if (table !== undefined) await medium.release();
    throw judged;
  }
}

/**
 * Initializes an empty table for a member without data. The watermark is written last, since a
 * table without one is not valid.
 */
export async function initialize(
  { files }: Medium,
  table: Table,
  member: Member,
  sequence: number,
  births: Births,
): Promise<void> {
  const { identity, term, vote, revision } = member;
  const state: DurableState = {
    sequence,
    log: emptyExtent(0, 0, 0),
    commitIndex: 0,
    term,
    vote,
    memberRevision: revision,
    snapshotChecksum: undefined,
  };
  const acquaintances = encodeBirths(births, member);
  await table.batch([
    { type: "put", key: identityKey, value: encodeChecked(identity) },
    { type: "put", key: acquaintancesKey, value: acquaintances },
    { type: "put", key: stateKey, value: encodeState(state) },
  ]);
  await files.replace(acquaintancesFile, acquaintances);
  const watermark = await Watermark.begin(files, state);
  await watermark.close();
}

/** Sequence number of a new member's first batch. */
export const firstSequence = 1;

/**
 * Creates a member. The member file is written last, so after an earlier crash the member has not
 * voted and can safely be created again.
 */
async function makeMember(
  medium: Medium,
  table: Table,
  { identity, codec, witness, create, birth = randomUUID }: StorageOptions,
): Promise<Member> {
  const left = await readState(table);
  if (left !== undefined && left.sequence > firstSequence) throw memberFileGone();
  if (create !== true) throw new StorageError("MISSING", "the directory contains no member");
  const member = firstMember(identity, witness === true, birth());
  await initialize(medium, table, member, firstSequence, new Map());
  await writeMember(medium.files, codec, member);
  return member;
}

/**
 * Brings the two member files back into agreement after a crash, damage, or an upgrade from an
 * older release.
 */
async function mend(
  { files }: Medium,
  { member, differ, restored }: FoundMember,
  { state }: Recovered,
  { codec, onNotice }: StorageOptions,
): Promise<Member> {
  if (!differ) return member;
  const first = { revision: 1, sequence: state.sequence };
  const mended = member.revision > 0 ? member : { ...member, ...first };
  await writeMember(files, codec, mended);
  if (restored) onNotice?.({ kind: "member-restored" });
  return mended;
}

/**
 * Checks that no traces of an older member remain. Such traces survive even if both the table and
 * the member file are lost.
 */
async function checkNew({ files }: Medium): Promise<void> {
  const mark = await readWatermark(files);
  if (mark !== undefined && mark.sequence > firstSequence) throw memberFileGone();
  if ((await files.list()).some(isDataFile)) throw memberFileGone();
  if (await hasMet(files)) throw memberFileGone();
}

/**
 * Determines whether the storage can be repaired. Repair requires a current member file and an
 * intact copy of the other members' births.
 */
async function judge(
  { files }: Medium,
  table: Table | undefined,
  found: Member | undefined,
  error: unknown,
): Promise<unknown> {
  if (!(error instanceof StorageError) || !error.repairable) return error;
  const mark = await readWatermark(files).catch(() => undefined);
  if (found !== undefined && mark !== undefined && mark.memberRevision > found.revision) {
    return oldMember(mark.memberRevision, found);
  }
  if (found !== undefined && (await keepAcquaintances(files, table, found))) return error;
  return asUnrepairable(error);
}

function memberFileGone(): StorageError {
  const what = `${memberFile} is missing, but the member is not new`;
  const why = "it may have voted, so it must not start with empty data";
  return new StorageError("MISSING", `${what}: ${why}`, { repairable: false });
}
