import { latin1Text, type ReplicatedValue, type Version } from "@meridian/merge";

/** A replicated value in JSON-compatible form. Data is a string with one character per byte. */
export interface ArchivedValue extends Omit<ReplicatedValue, "seen" | "versions" | "deletions"> {
  readonly seen: readonly (readonly [string, number])[];
  readonly versions: readonly ArchivedVersion[];
  readonly deletions?: readonly ArchivedVersion[];
}

type ArchivedVersion = Omit<Version, "data"> & { readonly data: string };

/** Converts a replicated value to JSON-compatible form. */
export function archivedValue({
  seen,
  versions,
  deletions,
  ...rest
}: ReplicatedValue): ArchivedValue {
  const archived = (version: Version) => ({ ...version, data: latin1Text(version.data) });
  const lists = {
    versions: versions.map(archived),
    ...(deletions && { deletions: deletions.map(archived) }),
  };
  return { ...rest, seen: [...seen], ...lists };
}

/** Restores a replicated value from its archived form. */
export function restoredValue({
  seen,
  versions,
  deletions,
  ...rest
}: ArchivedValue): ReplicatedValue {
  const restored = (version: ArchivedVersion) => ({
    ...version,
    data: Uint8Array.from(version.data, (character) => character.charCodeAt(0)),
  });
  const lists = {
    versions: versions.map(restored),
    ...(deletions && { deletions: deletions.map(restored) }),
  };
  return { ...rest, seen: new Map(seen), ...lists };
}

/** Approximate memory usage of a replicated value, in bytes. */
export function sizeOfValue(value: ReplicatedValue): number {
  const { seen, versions, tallies, deletions = [], authors = [] } = value;
  let bytes = 64 * (1 + seen.size + tallies.length + 2 * deletions.length + authors.length);
  for (const { key, text, data } of versions) {
    bytes += 128 + key.length + text.length + data.byteLength;
  }
  return bytes;
}
