import protobuf from "protobufjs";

/** The gRPC paths of the etcd v3 API methods. */
export const methods = {
  put: "/etcdserverpb.KV/Put",
  range: "/etcdserverpb.KV/Range",
  watch: "/etcdserverpb.Watch/Watch",
  grant: "/etcdserverpb.Lease/LeaseGrant",
  revoke: "/etcdserverpb.Lease/LeaseRevoke",
  lock: "/v3lockpb.Lock/Lock",
  unlock: "/v3lockpb.Lock/Unlock",
  status: "/etcdserverpb.Maintenance/Status",
  hash: "/etcdserverpb.Maintenance/Hash",
  moveLeader: "/etcdserverpb.Maintenance/MoveLeader",
} as const;

/** The subset of etcd's message fields that the benchmark sends or reads. */
const { root } = protobuf.parse(
  `
  syntax = "proto3";
  message Header { uint64 member_id = 2; }
  message Put { bytes key = 1; bytes value = 2; }
  message Range { bytes key = 1; bool serializable = 7; }
  message Found { int64 count = 4; }
  message Pair { bytes value = 5; }
  message Pairs { repeated Pair kvs = 2; }
  message Create { bytes key = 1; }
  message Watch { Create create_request = 1; }
  message Event { int32 type = 1; Pair kv = 2; }
  message News { bool created = 3; bool canceled = 4; repeated Event events = 11; }
  message Grant { int64 ttl = 1; int64 id = 2; }
  message Revoke { int64 id = 1; }
  message Lock { bytes name = 1; int64 lease = 2; }
  message Locked { bytes key = 2; }
  message Unlock { bytes key = 1; }
  message Move { uint64 target = 1; }
  message Status { Header header = 1; string version = 2; uint64 leader = 4; }
  `,
);

const types = new Map(
  root.nestedArray.flatMap((type) =>
    type instanceof protobuf.Type ? [[type.name, type] as const] : [],
  ),
);

/** Encodes a `PutRequest`. */
export function putRequest(key: string, value: Uint8Array): Buffer {
  return encode("Put", { key: Buffer.from(key), value });
}

/** Encodes a `RangeRequest` for one key. A serializable read is served without the leader. */
export function rangeRequest(key: string, serializable: boolean): Buffer {
  return encode("Range", { key: Buffer.from(key), ...(serializable && { serializable }) });
}

/** Encodes a `WatchRequest` that creates a watch on one key. */
export function watchRequest(key: string): Buffer {
  return encode("Watch", { createRequest: { key: Buffer.from(key) } });
}

/** Encodes a `LeaseGrantRequest` with a lease ID chosen by the client. */
export function grantRequest(lease: number, ttlSeconds: number): Buffer {
  return encode("Grant", { ttl: ttlSeconds, id: lease });
}

/** Encodes a `LeaseRevokeRequest`. */
export function revokeRequest(lease: number): Buffer {
  return encode("Revoke", { id: lease });
}

/** Encodes a `LockRequest`. The server responds once the lease holds the lock. */
export function lockRequest(name: string, lease: number): Buffer {
  return encode("Lock", { name: Buffer.from(name), lease });
}

/** Returns the key in a `LockResponse`, which identifies the held lock. */
export function lockedKeyOf(message: Buffer): Uint8Array {
  return decode<{ key: Uint8Array }>("Locked", message).key;
}

/** Encodes an `UnlockRequest` for the key of a held lock. */
export function unlockRequest(key: Uint8Array): Buffer {
  return encode("Unlock", { key });
}

/** Whether a `RangeResponse` contains a key. */
export function hasFound(message: Buffer): boolean {
  return Number(decode<{ count: number }>("Found", message).count) > 0;
}

/** The size of the first value in a `RangeResponse`. */
export function valueBytesOf(message: Buffer): number {
  return decode<{ kvs: readonly Pair[] }>("Pairs", message).kvs[0]?.value.length ?? 0;
}

interface Pair {
  readonly value: Uint8Array;
}

/** The relevant fields of a `WatchResponse`. */
export interface WatchNews {
  readonly isCreated: boolean;
  readonly isCanceled: boolean;
  readonly events: readonly { readonly kv: Pair | null }[];
}

/** Reads a `WatchResponse`. */
export function watchNewsOf(message: Buffer): WatchNews {
  const { created, canceled, events } = decode<{
    readonly created: boolean;
    readonly canceled: boolean;
    readonly events: WatchNews["events"];
  }>("News", message);
  return { isCreated: created, isCanceled: canceled, events };
}

/** The relevant fields of a `StatusResponse`. */
export interface EtcdStatus {
  readonly version: string;
  readonly leads: boolean;
  /** Whether the server has a known leader. */
  readonly isLed: boolean;
}

/** Reads a `StatusResponse`. */
export function statusOf(message: Buffer): EtcdStatus {
  const { header, version, leader } = decode<{
    readonly header: { readonly memberId: unknown } | null;
    readonly version: string;
    readonly leader: unknown;
  }>("Status", message);
  const isLed = String(leader) !== "0";
  return { version, leads: isLed && String(leader) === String(header?.memberId), isLed };
}

/** Encodes a `MoveLeaderRequest` in favour of the server that sent a `StatusResponse`. */
export function moveLeaderRequest(status: Buffer): Buffer {
  const { header } = decode<{ header: { memberId: unknown } }>("Status", status);
  return encode("Move", { target: header.memberId });
}

function encode(type: string, message: object): Buffer {
  return Buffer.from(typeOf(type).encode(message).finish());
}

function decode<T>(type: string, message: Buffer): T {
  return typeOf(type).decode(message) as unknown as T;
}

function typeOf(name: string): protobuf.Type {
  const type = types.get(name);
  if (type === undefined) throw new RangeError(`there is no message ${name}`);
  return type;
}
