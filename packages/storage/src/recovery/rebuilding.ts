import { type Births, readBirths } from "../member/acquaintances.ts";
import type { Medium } from "../medium.ts";
import { checkIdentity, type Member, memberFile, writeMember } from "../member/member.ts";
import { firstSequence, initialize, openStorage } from "../open-storage.ts";
import type { StorageOptions } from "../options.ts";
import { damagedPlace, findMember, setAside } from "../member/retirement.ts";
import type { Storage } from "../storage.ts";
import { StorageError } from "../storage-error.ts";

/**
 * Rebuilds a member whose data is damaged. The member keeps its term, vote, birth and
 * acquaintances, and is otherwise empty. It is `recovering` until it has received the lost data
 * from the other members. Until then, the old data is kept in the `damaged` folder. An interrupted
 * rebuild starts over.
 * @throws {StorageError} MISSING, CORRUPT if the member file itself is missing, damaged or stale;
 * IN_USE, WRONG_IDENTITY, FULL, IO.
 */
export async function rebuildStorage(medium: Medium, options: StorageOptions): Promise<Storage> {
  const unheard = (): void => undefined;
  const quiet = { ...options, create: false, onNotice: unheard, onProgress: unheard };
  checkIdentity(await memberOf(medium, options), options);
  await diagnose(medium, quiet);
  const found = await memberOf(medium, options);
  await medium.claim();
  try {
    const births = await readBirths(medium.files, found);
    await empty(medium, found, births, options);
  } finally {
    await medium.release();
  }
  return await openStorage(medium, { ...options, create: false });
}

/**
 * The first sequence number of a rebuilt member. It exceeds a new member's, so that a rebuilt
 * member without its member file is not mistaken for a new one.
 */
const rebuiltSequence: number = firstSequence + 1;

async function memberOf(medium: Medium, options: StorageOptions): Promise<Member> {
  const found = await findMember(medium, options);
  if (found !== undefined) return found.member;
  throw new StorageError("MISSING", `${memberFile} is missing`, { repairable: false });
}

/** Throws if the storage must not be rebuilt. */
async function diagnose(medium: Medium, options: StorageOptions): Promise<void> {
  try {
    const storage = await openStorage(medium, options);
    await storage.close();
  } catch (error) {
    if (!(error instanceof StorageError && error.repairable)) throw error;
  }
}

/**
 * Replaces a member's data with an empty table. The member file is marked as recovering first, so
 * after a crash the remaining data either opens as recovering or fails to open.
 */
async function empty(
  medium: Medium,
  found: Member,
  births: Births,
  { codec }: StorageOptions,
): Promise<void> {
  const member: Member = {
    ...found,
    recovering: true,
    revision: found.revision + 1,
    sequence: rebuiltSequence,
  };
  await writeMember(medium.files, codec, member);
  await setAside(medium, damagedPlace);
  const table = await medium.openTable(true);
  try {
    await initialize(medium, table, member, rebuiltSequence, births);
  } finally {
    await table.close();
  }
}
