import { crc32 } from "node:zlib";
import type { ConfigurationCodec, SnapshotMark } from "@meridian/consensus";
import type { SnapshotFile } from "./snapshot-file.ts";
import { StorageError } from "../storage-error.ts";

/** The current snapshot: its mark and its file. A witness has no file. */
export interface SnapshotDescription {
  readonly mark: SnapshotMark;
  readonly file: SnapshotFile | undefined;
  /** The table of the values that its records refer to, if there are any. */
  readonly values?: SnapshotFile | undefined;
}

/** The description as the table stores it, and its checksum for the state record. */
export interface EncodedDescription {
  readonly value: Buffer;
  readonly checksum: number;
}

/** Encodes a description. Its checksum goes into the state record of the same batch. */
export function encodeDescription(
  { mark, file, values }: SnapshotDescription,
  codec: ConfigurationCodec,
): EncodedDescription {
  const configuration = Buffer.from(codec.encode(mark.configuration)).toString("base64");
  const stored: StoredDescription = {
    index: mark.index,
    term: mark.term,
    configuration,
    file,
    values,
  };
  const value = Buffer.from(JSON.stringify(stored));
  return { value, checksum: crc32(value) };
}

/**
 * Decodes a description. @throws {StorageError} CORRUPT if it is missing or does not match the
 * state record.
 */
export function decodeDescription(
  value: Buffer | undefined,
  checksum: number,
  codec: ConfigurationCodec,
): SnapshotDescription {
  if (value === undefined || crc32(value) !== checksum) {
    const how = value === undefined ? "is missing" : "does not match its checksum";
    throw new StorageError("CORRUPT", `the description of the snapshot ${how}`);
  }
  const stored = JSON.parse(value.toString()) as StoredDescription;
  const configuration = codec.decode(Buffer.from(stored.configuration, "base64"));
  const { index, term, file, values, parkedValues } = stored;
  return { mark: { index, term, configuration }, file, values: values ?? parkedValues };
}

interface StoredDescription extends Omit<SnapshotDescription, "mark"> {
  readonly index: number;
  readonly term: number;
  readonly configuration: string;
  /** Where release 0.6.0 has a parked table; see `isParked`. */
  readonly parkedValues?: SnapshotFile | undefined;
}
