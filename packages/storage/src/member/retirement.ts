import { randomUUID } from "node:crypto";
import { acquaintancesFile } from "./acquaintances.ts";
import type { Medium } from "../medium.ts";
import type { FoundMember, Member } from "./member.ts";
import { checkIdentity, memberCopyFile, memberFile, readMember, writeMember } from "./member.ts";
import type { StorageOptions } from "../options.ts";
import { snapshotFilePrefix } from "../snapshot/snapshot-file.ts";
import { StorageError } from "../storage-error.ts";
import { largeFilePrefix } from "../log/large-data.ts";
import { watermarkFile } from "../log/watermark.ts";
import { valueFilePrefix } from "../values/filed-value.ts";

/**
 * Moves the data of the member `identity` into the folder `abandoned-<incarnation>`, so that a new
 * member can be created in its place. After an interruption, the move is finished when the storage
 * is next opened.
 * @throws {StorageError} IN_USE, WRONG_IDENTITY, MISSING, CORRUPT, FULL, IO.
 */
export async function retireStorage(medium: Medium, options: StorageOptions): Promise<void> {
  const { codec, birth = randomUUID } = options;
  const found = await readMember(medium.files, codec, birth);
  if (found === undefined) {
    throw new StorageError("MISSING", "the directory contains no member", { repairable: false });
  }
  const { member } = found;
  checkIdentity(member, options);
  await medium.claim();
  try {
    const revision = member.revision + 1;
    await writeMember(medium.files, codec, { ...member, retired: true, revision });
  } finally {
    await medium.release();
  }
  await finishRetirement(medium, member);
}

/** Finds the member that was created here, if any. Finishes an interrupted retirement first. */
export async function findMember(
  medium: Medium,
  { codec, birth = randomUUID }: StorageOptions,
): Promise<FoundMember | undefined> {
  const found = await readMember(medium.files, codec, birth);
  if (found?.member.retired !== true) return found;
  await finishRetirement(medium, found.member);
  return undefined;
}

/**
 * Moves the remaining files. The member file is moved last, since it records that the move is not
 * finished.
 */
async function finishRetirement(medium: Medium, { identity }: Member): Promise<void> {
  const place = `abandoned-${identity.incarnation}`;
  await medium.claim();
  try {
    await setAside(medium, place);
    for (const name of [acquaintancesFile, memberCopyFile, memberFile]) {
      await medium.files.move(name, place);
    }
  } finally {
    await medium.release();
  }
}

/** Name of the folder for damaged data that was set aside. */
export const damagedPlace = "damaged";

/** Whether a name in a member's directory is that of a folder with data that was set aside. */
export function isSetAside(name: string): boolean {
  return name === damagedPlace || /^abandoned-\d+$/.test(name);
}

/**
 * Moves all of a member's data except its term and vote. The watermark is moved first, since no
 * table is valid without it.
 */
export async function setAside(medium: Medium, place: string): Promise<void> {
  const { files } = medium;
  await files.move(watermarkFile, place);
  await medium.moveTable(place);
  for (const name of await files.list()) if (isDataFile(name)) await files.move(name, place);
}

/** Whether a name is that of a snapshot, or of a file with large entries or values. */
export function isDataFile(name: string): boolean {
  return [snapshotFilePrefix, largeFilePrefix, valueFilePrefix].some((it) => name.startsWith(it));
}
