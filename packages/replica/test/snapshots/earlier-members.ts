/** What the members in `earlier-members.json.gz` hold. `write-earlier-members.ts` writes them. */

/** The disk of a member, with all bytes in Base64. */
export interface DiskImage {
  readonly files: Readonly<Record<string, string>>;
  readonly records: readonly (readonly [key: string, value: string])[];
}

/** Two members that were never finalized, and one that was. */
export type ImageName = "plain" | "encrypted" | "finalized";

export const imagesFile = new URL("earlier-members.json.gz", import.meta.url);
export const identity = { cluster: "global", node: "n1", incarnation: 1 };
export const key = { id: "0123456789abcdef", secret: Buffer.alloc(32, 7) };
/** The root of an etcd store. */
export const root = "/global/kv";
/** The store's puts in order. Values of 1 KiB and more are in files. */
export const puts: readonly (readonly [name: string, data: string])[] = [
  ["large", "a".repeat(1_500)],
  ["small", "b"],
  ["large", "c".repeat(1_500)],
  ["shrunk", "d".repeat(1_500)],
  ["small", "e"],
  ["shrunk", "f"],
  ["large", "g".repeat(1_500)],
];
/** The index of the snapshot, which follows the founding, the store's mark and the puts. */
export const snapshotIndex = 2 + puts.length;
/** The data of the entries after the snapshot. */
export const laterEntries = ["later 1", "later 2"];
