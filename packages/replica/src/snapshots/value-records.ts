import { StorageError } from "@meridian/storage";
import { type Change, type SnapshotRecord, type StoredValue, withStored } from "@meridian/tree";
import type { Encodable, ISnapshotVersions } from "@meridian/wire";

type Versions = Extract<SnapshotRecord, { kind: "versions" }>;

const nothing = new Uint8Array(0);

/**
 * The value at a place in a snapshot's list, counted from 1.
 * @throws {StorageError} CORRUPT if the list lacks it, so that the member is rebuilt.
 */
export function listedAt(listed: readonly StoredValue[], place: number): StoredValue {
  const value = listed[place - 1];
  if (value !== undefined) return value;
  const message = `the snapshot refers to value ${place}, but lists only ${listed.length}`;
  throw new StorageError("CORRUPT", message);
}

/** A record's node. A record of a store's next content has at most one. */
export function nodeIn(record: SnapshotRecord): Change | undefined {
  if (record.kind === "node") return record.change;
  return record.kind === "incoming" ? record.nodes[0] : undefined;
}

/** Gives a record's node stored data or, without `stored`, none. The former data is not read. */
export function withData<It extends SnapshotRecord>(record: It, stored?: StoredValue): It {
  const change = nodeIn(record);
  if (!change) return record;
  const fields = Object.keys(change).map((key) => {
    return [key, key === "data" ? nothing : change[key as keyof typeof change]];
  });
  const made = withStored(Object.fromEntries(fields) as typeof change, stored);
  return { ...record, ...(record.kind === "node" ? { change: made } : { nodes: [made] }) };
}

/** Encodes a part of a store's history. `placeOf` lists a value. */
export function encodeVersions(
  { root, floor, cut, page }: Versions,
  placeOf: (value: StoredValue) => number,
): Encodable<ISnapshotVersions> {
  if (page === undefined) return { root, floor, cut };
  const { content, values, lastIndex, originIndex, bytes } = page;
  return { root, values: [content, ...values].map(placeOf), lastIndex, originIndex, bytes };
}

/** Decodes a part of a store's history. */
export function decodeVersions(
  { root, floor, cut, values: places, ...numbers }: ISnapshotVersions,
  listed: readonly StoredValue[],
): Versions {
  const [content, ...values] = places.map((place) => listedAt(listed, place));
  const page = content && { content, values, ...numbers };
  return { kind: "versions", root, floor, cut: (cut || undefined) as Versions["cut"], page };
}
