/** etcd's messages and key layout, which the door shares with `@meridian/connectors`. */
export { isWithin, type Key, keyAt, pathOf } from "@meridian/tree";
export { bytesOf, keyAfter, keyOf } from "./etcd/protocol/key-bytes.ts";
export { bigintOf, bitsOf, type Int64, numberOf } from "./etcd/protocol/integers.ts";
export type {
  Compare,
  KeyValue,
  RangeRequest,
  RangeResponse,
  RequestOperation,
  TxnRequest,
  TxnResponse,
  WatchEvent,
  WatchRequest,
  WatchResponse,
} from "./etcd/protocol/messages.ts";
export { loadMethods, type Method } from "./etcd/protocol/protocol.ts";
export { FrameReader } from "./etcd/server/frames.ts";
