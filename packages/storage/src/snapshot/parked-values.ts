/**
 * Hides the files of values from a release that does not know them, while the storage is closed.
 *
 * Such a release would keep them for good, with values that are deleted or restricted later. It
 * does delete every unknown `snapshot-*` file when it starts. So the files wait under such names.
 */
import type { Files, Medium } from "../medium.ts";
import type { Cipher } from "../sealing/cipher.ts";
import { StorageError } from "../storage-error.ts";
import { valueFilePrefix } from "../values/filed-value.ts";
import { ValueFiles } from "../values/value-files.ts";
import type { SnapshotDescription } from "./snapshot-description.ts";
import { snapshotFilePrefix } from "./snapshot-file.ts";

const parkedPrefix = `${snapshotFilePrefix}parked-`;

/** Gives the files of values the names that earlier releases delete. */
export async function parkValues(files: Files): Promise<void> {
  for (const name of await files.list())
    if (name.startsWith(valueFilePrefix)) await files.rename(name, parkedPrefix + name);
}

/**
 * Opens the values of a snapshot, also if they are parked. Returns the snapshot without its table
 * if an earlier release has deleted them.
 * @throws {StorageError} as `ValueFiles.open`.
 */
export async function openValues(
  medium: Medium,
  found: SnapshotDescription | undefined,
  cipher: Cipher | undefined,
): Promise<{ readonly values: ValueFiles; readonly snapshot: SnapshotDescription | undefined }> {
  const { files } = medium;
  for (const name of await files.list())
    if (name.startsWith(parkedPrefix)) await files.rename(name, name.slice(parkedPrefix.length));
  const open = async (table: SnapshotDescription["values"]) => ({
    values: await ValueFiles.open(medium, table, cipher),
    snapshot: found && { mark: found.mark, file: found.file, values: table },
  });
  try {
    return await open(found?.values ?? found?.parkedValues);
  } catch (error) {
    const isGone = error instanceof StorageError && error.code === "MISSING";
    if (!isGone || found?.parkedValues === undefined) throw error;
    return await open(undefined);
  }
}
