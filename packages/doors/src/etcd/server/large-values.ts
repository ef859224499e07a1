import { largeMessageBytes } from "@meridian/transport";
import type { KeyValue, WatchEvent } from "../protocol/messages.ts";

/** The heap that a key takes while its response is built. */
export const keyHeapBytes = 640;
/** The size charged per key, so that a response with a thousand keys counts as large. */
export const keyCostBytes = 16;

/** The response fields that hold values. */
interface Valued {
  readonly kvs?: readonly KeyValue[];
  readonly prev_kvs?: readonly KeyValue[];
  readonly kv?: KeyValue;
  readonly blob?: Uint8Array;
  readonly range_response?: Valued;
  readonly events?: readonly WatchEvent[];
  readonly responses?: readonly Readonly<Record<string, Valued | undefined>>[];
}

/**
 * Total size of the large values in a response, plus `keyBytes` per key. Slow readers of the same
 * value share its memory.
 */
export function largeBytesOf(answer: Valued, keyBytes: number = 0): number {
  return sumOf(answer, keyBytes, true);
}

/** About the encoded size of a response. Many small values make a large one too. */
export function sizeOfAnswer(answer: Valued): number {
  return sumOf(answer, keyCostBytes, false) + (answer.blob?.byteLength ?? 0);
}

function sumOf(answer: Valued, keyBytes: number, isLargeOnly: boolean): number {
  const { kvs, prev_kvs, kv, events, responses = [] } = answer.range_response ?? answer;
  const changed = events?.flatMap((event) => [event.kv, event.prev_kv]);
  let bytes = 0;
  for (const each of kvs ?? prev_kvs ?? changed ?? (kv ? [kv] : []))
    bytes += keyBytes + (each ? bytesOf(each, isLargeOnly) : 0);
  for (const response of responses) {
    for (const part of Object.values(response)) bytes += sumOf({ ...part }, keyBytes, isLargeOnly);
  }
  return bytes;
}

function bytesOf({ key, value }: Partial<KeyValue>, isLargeOnly: boolean): number {
  const valueBytes = value?.byteLength ?? 0;
  if (isLargeOnly) return valueBytes >= largeMessageBytes ? valueBytes : 0;
  return valueBytes + (key?.byteLength ?? 0);
}
