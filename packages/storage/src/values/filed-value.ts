import { parkedFilePrefix } from "../earlier/parked-values.ts";
import type { StoredValue } from "./values.ts";

/** File name prefix for values and their tables. */
export const valueFilePrefix = "values-";

/** The number in the name of a file of values or of a table; undefined for other files. */
export function valueFileNumber(name: string): number | undefined {
  const prefix = [valueFilePrefix, parkedFilePrefix].find((it) => name.startsWith(it));
  return prefix === undefined ? undefined : Number.parseInt(name.slice(prefix.length)) || 0;
}

/** An append-only file of values. It has nothing but their bytes. */
export interface ValueFile {
  readonly name: string;
  /** The ID of the key that encrypts its values, or "". */
  readonly key: string;
  readonly reader: {
    read(value: FiledValue, into?: Uint8Array): Uint8Array;
    readChecked(value: FiledValue, into?: Uint8Array): Uint8Array;
    prefetch(value: FiledValue): Promise<void> | undefined;
  };
  /** Its size, with the values that are not written yet. */
  bytes: number;
  isDeleted: boolean;
}

/** A value and its location. There are millions, so each number is a signed 32-bit integer. */
export class FiledValue implements StoredValue {
  file: ValueFile;
  at = 0;
  readonly byteLength: number;
  /** The CRC-32 of the plain bytes. */
  readonly checksum: number;
  readonly low: number;
  readonly high: number;
  /** Its place in the last list that it was added to. */
  place = 0;
  /** The bytes, until they are written. */
  unwritten: Uint8Array | undefined = undefined;

  constructor(file: ValueFile, byteLength: number, checksum: number, low: number, high: number) {
    this.file = file;
    this.byteLength = byteLength;
    this.checksum = checksum;
    this.low = low;
    this.high = high;
  }

  read(into?: Uint8Array): Uint8Array {
    return this.unwritten ?? this.file.reader.read(this, into);
  }

  prefetch(): Promise<void> | undefined {
    return this.unwritten === undefined ? this.file.reader.prefetch(this) : undefined;
  }
}

/** Returns the location that an encrypted value is bound to. */
export function sealedPlaceOf({ name }: ValueFile, at: number): Buffer {
  return Buffer.from(`${name}:${at}`);
}
