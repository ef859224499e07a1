import { utf8Bytes, utf8Text } from "@meridian/merge";
import { TransactionPage } from "../history/transaction-page.ts";
import { newHash } from "../nodes/hash.ts";
import type { PathFilter } from "../nodes/path-filter.ts";
import {
  heapBytesPerStored,
  readStored,
  type StoredValue,
  type ValueStore,
} from "../nodes/stored-value.ts";

/** A full page of a store's transactions. It has their small values, and refers to the others. */
export interface VersionPage {
  /** `length u32 · 0 u32`, that many bytes of the `TransactionPage`, and its text. */
  readonly content: StoredValue;
  readonly values: StoredValue[];
  /** The local index of its last transaction. */
  readonly lastIndex: number;
  /** The highest index that one of its transactions has in its origin's log. */
  readonly originIndex: number;
  /** The space that it keeps: its content, and the stored values that its transactions replaced. */
  readonly bytes: number;
  /** Unknown for a page from a snapshot, until it is read. */
  paths?: PathFilter;
}

const headBytes = 8;
/** The heap of a page's record, with its filter. */
const heapBytesPerPage = 1_500;

/** Stores a page, or copies it if there is no store. The caller may then clear it. */
export function sealPage(
  page: TransactionPage,
  replacedBytes: number,
  store: ValueStore | undefined,
): VersionPage {
  const [parts, text] = page.archived();
  const length = parts.reduce((sum, { byteLength }) => sum + byteLength, 0);
  const encoded = utf8Bytes(text);
  const data = new Uint8Array(headBytes + length + encoded.byteLength);
  new DataView(data.buffer).setUint32(0, length);
  let at = headBytes;
  for (const part of [...parts, encoded]) {
    data.set(part, at);
    at += part.byteLength;
  }
  const { lastIndex, ends, paths } = page.summary();
  const originIndex = Math.max(...ends.map(({ index }) => index));
  const content = store?.put(data, newHash()) ?? inMemory(data);
  return { content, values: page.values, lastIndex, originIndex, bytes: at + replacedBytes, paths };
}

/** Reads a page. @throws {UnreadableValueError} */
export function openPage(sealed: VersionPage): TransactionPage {
  const read = readStored(sealed.content);
  const data = read.byteOffset % 8 === 0 ? read : new Uint8Array(read);
  const end = headBytes + new DataView(data.buffer, data.byteOffset).getUint32(0);
  const text = utf8Text(data.subarray(end));
  const page = TransactionPage.restored({ bytes: data.subarray(headBytes, end), text });
  page.values = sealed.values;
  sealed.paths ??= page.summary().paths;
  return page;
}

/** The heap that a page keeps. A value is in two pages: as a new one, and as a replaced one. */
export function heapOfPage({ values }: VersionPage): number {
  return heapBytesPerPage + (values.length * heapBytesPerStored) / 2;
}

function inMemory(data: Uint8Array): StoredValue {
  return { ...newHash(), byteLength: data.byteLength, read: () => data };
}
