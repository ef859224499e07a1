import { largeMessageBytes } from "@meridian/transport";
import type { KeyValue, WatchEvent } from "../protocol/messages.ts";

/** The fields of answers that hold values. */
interface Valued {
  readonly kvs?: readonly KeyValue[];
  readonly events?: readonly WatchEvent[];
  readonly responses?: readonly { readonly response_range?: Valued }[];
}

/** Size of the large values in an answer. Slow readers of the same value share its memory. */
export function largeBytesOf({ kvs, events, responses = [] }: Valued): number {
  let bytes = 0;
  for (const { value } of kvs ?? events?.map(({ kv }) => kv) ?? []) {
    if (value !== undefined && value.byteLength >= largeMessageBytes) bytes += value.byteLength;
  }
  for (const { response_range: range = {} } of responses) bytes += largeBytesOf(range);
  return bytes;
}
