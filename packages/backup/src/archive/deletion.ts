import type { BackupStore } from "../store/store.ts";
import type { Manifest } from "./format.ts";

/** Maximum number of deletes in flight. */
const openMax = 32;

/**
 * Deletes a backup. The manifest is marked as deleted first and removed last, so after an
 * interruption the remaining files are not listed as a backup and `prunable` still selects them for
 * deletion. A full location has no space for the mark. There, an interruption leaves a damaged
 * backup, which the next prune deletes. Returns whether the location keeps the files' versions.
 */
export async function deleteBackup(store: BackupStore, manifest: Manifest): Promise<boolean> {
  const { id } = manifest;
  const description = `${id}/manifest.json`;
  const files = (await store.list()).filter((name) => isPartOf(id, name));
  if (files.length === 0) return false;
  const gone: Manifest = { ...manifest, isWhole: false, segments: [], isDeleted: true };
  const mark = Buffer.from(`${JSON.stringify(gone, undefined, 2)}\n`);
  await store.write(description, mark).catch((error: unknown) => {
    if (!isFull(error)) throw error;
  });
  const others = files.filter((name) => name !== description);
  for (let from = 0; from < others.length; from += openMax) {
    await Promise.all(others.slice(from, from + openMax).map((name) => store.delete(name)));
  }
  let keepsVersions = false;
  await store.delete(description, () => (keepsVersions = true));
  return keepsVersions;
}

/** Says why a deletion in a versioned bucket has freed no space. */
export function keptVersionsInWords(location: string): string {
  const remedy = "a lifecycle rule must expire them, once any Object Lock has ended";
  return `${location} keeps old versions, so no space was freed: ${remedy}`;
}

/** Whether a write failed for lack of space: on a disk, under a quota, or in a bucket. */
export function isFull(error: unknown): boolean {
  const { code = "", message, cause } = error as NodeJS.ErrnoException;
  if (cause instanceof Error && isFull(cause)) return true;
  return ["ENOSPC", "EDQUOT"].includes(code) || /returned (?:507|\d+ \w*Quota)/.test(message);
}

/** Whether a file belongs to a backup, including `.part` files left by interrupted writes. */
function isPartOf(id: string, name: string): boolean {
  const isBelow = name.startsWith(`${id}/`);
  return (
    isBelow &&
    /^(?:manifest(?:\.\d+)?\.json|\d+\.jsonl\.gz)(?:(?:\.\w{8})?\.part)?$/.test(
      name.slice(id.length + 1),
    )
  );
}
