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
import { nothing } from "../nodes/znode.ts";
import { packWords, unpackWords } from "./packed-words.ts";

/** A full page of a store's transactions. It has their small values, and refers to the others. */
export interface VersionPage {
  /** `length u32 · packed length u32`, and a `TransactionPage`'s packed numbers, data and text. */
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
  /** The number of its writes of keys, once a search has counted them. */
  writes?: number;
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
  const [[numbers = nothing, values = nothing], text] = page.archived();
  const packed = packWords(numbers);
  const encoded = utf8Bytes(text);
  const data = new Uint8Array(headBytes + packed.length + values.length + encoded.length);
  const head = new DataView(data.buffer);
  head.setUint32(0, numbers.length + values.length);
  head.setUint32(4, packed.length);
  let at = headBytes;
  for (const part of [packed, values, encoded]) {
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
  const data = readStored(sealed.content);
  const head = new DataView(data.buffer, data.byteOffset);
  const bytes = new Uint8Array(head.getUint32(0));
  const packedEnd = headBytes + head.getUint32(4);
  const numbersEnd = unpackWords(data.subarray(headBytes, packedEnd), bytes);
  const end = packedEnd + bytes.length - numbersEnd;
  bytes.set(data.subarray(packedEnd, end), numbersEnd);
  const page = TransactionPage.restored({ bytes, text: utf8Text(data.subarray(end)) });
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
