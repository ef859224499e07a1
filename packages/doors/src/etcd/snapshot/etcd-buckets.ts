import { type ContentSource, passwordsMark, sourceMark, type StoredValue } from "@meridian/tree";
import protobuf from "protobufjs";
import type { Accounts } from "../auth/accounts.ts";
import { isBcrypt } from "../auth/bcrypt.ts";
import { bigintOf, bitsOf, type Int64 } from "../protocol/integers.ts";
import type { KeyValue } from "../protocol/messages.ts";
import type { Steps } from "../server/turns.ts";
import { type BoltEntry, boltEntry, entriesPerStep } from "./bolt-file.ts";

/** A key whose value may still be on disk. */
export type SavedKey = Omit<KeyValue, "value"> & { readonly value: Uint8Array | StoredValue };

/** A store at one revision. */
export interface StoreState {
  readonly revision: number;
  readonly keys: readonly SavedKey[];
  readonly leases: readonly { readonly id: bigint; readonly ttlSeconds: number }[];
  readonly accounts: Accounts;
  /** Keeps the content private and within its residency. etcd ignores it. */
  readonly source?: ContentSource | undefined;
}

/** A field of a protobuf message: its number, and a number or bytes. */
type Field = readonly [number, Int64 | Uint8Array | undefined];

/**
 * The buckets of etcd's database for a store. It is compacted at its revision. etcd cannot check
 * the door's own hashes, so they return only to a store. In etcd, authentication stays on: root
 * signs in with a certificate, and sets the passwords again.
 */
export function* etcdBuckets(
  state: StoreState,
): Steps<Readonly<Record<string, readonly BoltEntry[]>>> {
  const { revision, keys, leases, accounts, source } = state;
  const users = Object.entries(accounts.users).map(([name, { roles, password }]) => {
    const options: Field = [4, message([1, Number(password === "")])];
    const held = roles.toSorted().map((role): Field => [3, Buffer.from(role)]);
    const hash: Field = [2, isBcrypt(password) ? Buffer.from(password) : undefined];
    return boltEntry(name, message([1, Buffer.from(name)], hash, ...held, options));
  });
  const roles = Object.entries(accounts.roles).map(([name, grants]) => {
    const ranges = grants.map(({ permType, key, range_end: end }) => {
      return { permType, key: Buffer.from(key, "base64"), end: Buffer.from(end, "base64") };
    });
    const permissions = ranges.sort(byKey).map(({ permType, key, end }): Field => {
      return [2, message([1, permType], [2, key], [3, end.byteLength > 0 ? end : undefined])];
    });
    return boltEntry(name, message([1, Buffer.from(name)], ...permissions));
  });
  // A lease gets no `RemainingTTL`. Unless checkpoints are on, etcd never clears that field, and
  // each renewal would extend the lease only by it, while answering with the full TTL.
  const granted = leases.map(({ id, ttlSeconds }) => {
    return boltEntry(bigEndian(id), message([1, bitsOf(id)], [2, ttlSeconds]));
  });
  const marks = ["finishedCompactRev", "scheduledCompactRev"];
  const meta = marks.map((name) => boltEntry(name, revisionKey(revision, 0)));
  if (source !== undefined) meta.push(boltEntry(sourceMark, Buffer.from(JSON.stringify(source))));
  const hashes = Object.entries(accounts.users).map(([name, { password }]) => [name, password]);
  meta.push(boltEntry(passwordsMark, Buffer.from(JSON.stringify(Object.fromEntries(hashes)))));
  return {
    key: yield* versionsOf(keys, revision),
    lease: granted.sort(byKey),
    meta: meta.sort(byKey),
    auth: [
      boltEntry("authEnabled", Buffer.of(Number(accounts.enabled))),
      boltEntry("authRevision", bigEndian(BigInt(accounts.revision))),
    ],
    authUsers: users.sort(byKey),
    authRoles: roles.sort(byKey),
    alarm: [],
    cluster: [],
    members: [],
    members_removed: [],
  };
}

/** etcd stores each version under its revision and its place in the transaction. */
function* versionsOf(keys: readonly SavedKey[], revision: number): Steps<readonly BoltEntry[]> {
  // Sorting numbers is several times as fast as following the keys through the heap.
  const revisions = Float64Array.from(keys, (it) => it.mod_revision);
  yield;
  const order = [...keys.keys()].sort((a, b) => (revisions[a] ?? 0) - (revisions[b] ?? 0));
  const entries: BoltEntry[] = [];
  let last = 0;
  let place = 0;
  for (const at of order) {
    if (entries.length % entriesPerStep === 0) yield;
    const saved = keys[at] as SavedKey;
    place = saved.mod_revision === last ? place + 1 : 0;
    last = saved.mod_revision;
    entries.push(versionOf(saved, place));
  }
  if (last < revision) entries.push(markOf(revision));
  return entries;
}

/**
 * etcd's tools take a file's revision from its last version, but deletions and the writes of other
 * stores leave none. This version is a tombstone of the empty key, which no client can name.
 */
function markOf(revision: number): BoltEntry {
  return boltEntry(Buffer.concat([revisionKey(revision, 0), Buffer.from("t")]), message());
}

/** Every key's entry lasts as long as the snapshot, so it keeps nothing but `saved`. */
function versionOf(saved: SavedKey, place: number): BoltEntry {
  return {
    key: revisionKey(saved.mod_revision, place),
    valueBytes: headOf(saved).byteLength + saved.value.byteLength,
    write: (into) => writeVersion(saved, into),
  };
}

function writeVersion(saved: SavedKey, into: Buffer): void {
  const { value } = saved;
  const place = into.subarray(into.length - value.byteLength);
  const data = "read" in value ? value.read(place) : value;
  into.set(headOf(saved));
  if (data !== place) place.set(data);
}

/** A version's message, up to the bytes of its value. */
function headOf(saved: SavedKey): Uint8Array {
  const { key, create_revision, mod_revision, version, value, lease } = saved;
  return writerOf([
    [1, key],
    [2, create_revision],
    [3, mod_revision],
    [4, version],
    [6, lease],
  ])
    .uint32(tagOf(5, true))
    .uint32(value.byteLength)
    .finish();
}

function revisionKey(revision: number, place: number): Buffer {
  const key = Buffer.allocUnsafe(17).fill("_");
  key.writeBigInt64BE(BigInt(revision));
  key.writeBigInt64BE(BigInt(place), 9);
  return key;
}

function bigEndian(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(value);
  return bytes;
}

function message(...fields: readonly Field[]): Uint8Array {
  return writerOf(fields).finish();
}

function writerOf(fields: readonly Field[]): protobuf.Writer {
  const writer = protobuf.Writer.create();
  for (const [number, value] of fields) {
    if (value instanceof Uint8Array) writer.uint32(tagOf(number, true)).bytes(value);
    else if (typeof value === "number") writer.uint32(tagOf(number, false)).int64(value);
    else if (value !== undefined)
      writer.uint32(tagOf(number, false)).int64(bitsOf(bigintOf(value)) as protobuf.Long);
  }
  return writer;
}

function tagOf(number: number, isSized: boolean): number {
  return number * 8 + (isSized ? 2 : 0);
}

function byKey(a: Pick<BoltEntry, "key">, b: Pick<BoltEntry, "key">): number {
  return Buffer.compare(a.key, b.key);
}
