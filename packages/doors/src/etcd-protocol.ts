/** etcd's messages and key layout, which the door shares with `@meridian/connectors`. */
export { bytesOf, type Key, keyAt, keyOf, pathOf } from "./etcd/keys/key-path.ts";
export { keyAfter } from "./etcd/keys/key-spans.ts";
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
