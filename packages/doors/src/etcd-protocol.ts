/** etcd's messages and key layout, which the door shares with `@meridian/connectors`. */
export { type Key, keyAt, pathOf } from "@meridian/tree";
export { bytesOf, keyAfter, keyOf } from "./etcd/protocol/key-bytes.ts";
export { bigintOf, numberOf } from "./etcd/protocol/integers.ts";
export type {
  Compare,
  KeyValue,
  RangeRequest,
  RangeResponse,
  RequestOperation,
  TxnRequest,
  TxnResponse,
  WatchRequest,
  WatchResponse,
} from "./etcd/protocol/messages.ts";
export { loadMethods, type Method } from "./etcd/protocol/protocol.ts";
