import { membersOf, type NodeId } from "@meridian/consensus";
import { decodeChecked, encodeChecked, readChecked } from "./checked-lines.ts";
import { acquaintancesKey } from "../keys.ts";
import type { Files, Table, TableOperation } from "../medium.ts";
import type { Member } from "./member.ts";
import { StorageError } from "../storage-error.ts";

/** The births (unique identifiers) of other members, keyed by name. */
export type Births = ReadonlyMap<NodeId, string>;

/** The known births, and the operation that updates the table to match. */
export interface RecoveredAcquaintances {
  readonly births: Births;
  readonly operation: TableOperation;
  /** Whether one of the two copies was damaged or lost. */
  readonly restored: boolean;
}

/** Name of the file that stores the births of other members. */
export const acquaintancesFile = "acquaintances.json";

/** Maximum number of known members; far more than a cluster ever has. */
export const acquaintancesMax = 4096;

/**
 * Recovers the births of other members from their two copies.
 *
 * A wiped member is detected only if a peer knows its earlier birth, so the births must not be
 * lost. They are stored in a file, which is written first, and in the table. Births are only ever
 * added, so the union of both copies is correct, whichever is older. After a refounding, a member
 * keeps only the births of members in the forced configuration. The others must join again as new
 * members.
 * @throws {StorageError} CORRUPT if neither copy is intact; this cannot be repaired.
 */
export async function recoverAcquaintances(
  files: Files,
  table: Table,
  member: Member,
): Promise<RecoveredAcquaintances> {
  const inFile = await readPlace(() => readChecked(files, acquaintancesFile));
  const inTable = await readPlace(async () => readTable(table));
  // Older releases stored no births.
  if (inFile === undefined && inTable === undefined && member.revision > 0) throw lost();
  const births = new Map([...bornIn(inTable, member), ...bornIn(inFile, member)]);
  const value = encodeBirths(births, member);
  if (!encodeOf(inFile).equals(value)) await files.replace(acquaintancesFile, value);
  const restored = member.revision > 0 && (inFile === undefined || inTable === undefined);
  return { births, operation: { type: "put", key: acquaintancesKey, value }, restored };
}

/**
 * Ensures that the births are stored outside the table, and returns true on success. If the file
 * lacks them, they are copied from the table, provided that it is open and has them. Members
 * created by older releases have no births.
 */
export async function keepAcquaintances(
  files: Files,
  table: Table | undefined,
  { revision }: Member,
): Promise<boolean> {
  if (revision === 0) return true;
  if ((await readPlace(() => readChecked(files, acquaintancesFile))) !== undefined) return true;
  const inTable = table && (await readPlace(async () => readTable(table)));
  if (inTable === undefined) return false;
  await files.replace(acquaintancesFile, encodeOf(inTable));
  return true;
}

/** Encodes the births in the format used by both copies. */
export function encodeBirths(births: Births, { identity }: Pick<Member, "identity">): Buffer {
  return encodeOf({ incarnation: identity.incarnation, births: [...births] });
}

/** Reads the births from the file. Returns an empty map if there is no file. */
export async function readBirths(files: Files, member: Member): Promise<Births> {
  const stored = await readPlace(() => readChecked(files, acquaintancesFile));
  return new Map(bornIn(stored, member));
}

/** Whether the file records that this member has met any other member. */
export async function hasMet(files: Files): Promise<boolean> {
  const stored = await readPlace(() => readChecked(files, acquaintancesFile));
  return stored !== undefined && stored.births.length > 0;
}

interface Stored {
  readonly incarnation: number;
  readonly births: readonly (readonly [NodeId, string])[];
}

/** Reads one copy. Returns undefined if it is missing, damaged, or has an unexpected shape. */
async function readPlace(read: () => Promise<unknown>): Promise<Stored | undefined> {
  try {
    const stored = (await read()) as Partial<Stored> | undefined;
    const isRight = stored?.incarnation !== undefined && Array.isArray(stored.births);
    return isRight ? (stored as Stored) : undefined;
  } catch (error) {
    if (error instanceof StorageError && error.code === "CORRUPT") return undefined;
    throw error;
  }
}

function readTable(table: Table): unknown {
  const value = table.get(acquaintancesKey);
  return value && decodeChecked(value, "the table's record of other members");
}

function bornIn(stored: Stored | undefined, { identity, forced }: Member): Stored["births"] {
  if (stored === undefined) return [];
  if (stored.incarnation === identity.incarnation) return stored.births;
  const kept = forced === undefined ? [] : membersOf(forced.configuration);
  return stored.births.filter(([node]) => kept.includes(node));
}

function encodeOf(stored: Stored | undefined): Buffer {
  return stored === undefined ? Buffer.alloc(0) : encodeChecked(stored);
}

function lost(): StorageError {
  const what = `the identities of the other members are lost (${acquaintancesFile})`;
  const why = "without them, a wiped member cannot be distinguished from a new one";
  return new StorageError("CORRUPT", `${what}: ${why}`, { repairable: false });
}
