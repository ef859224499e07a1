import { guestMarks, type Session } from "@meridian/tree";
import { identifierOf } from "../identifier.ts";

/**
 * The prefix of a session's secret that marks the session as a lease. The lease's id and TTL follow
 * it.
 */
const mark = Buffer.from(guestMarks.etcd);
/** Session ids are at most 2^52. */
const idBits = 52;

/** A lease as clients see it. */
export interface Lease {
  readonly id: bigint;
  readonly ttlSeconds: number;
}

/**
 * The session that represents a lease. Lease ids outside the range of session ids are hashed into
 * it.
 */
export function sessionOf(lease: bigint): number {
  if (lease > 0n && lease <= 2n ** BigInt(idBits)) return Number(lease);
  const mixed = BigInt.asUintN(64, lease) * 0x9e37_79b9_7f4a_7c15n;
  return Number(BigInt.asUintN(64, mixed) >> BigInt(64 - idBits)) + 1;
}

/** The session of a lease whose id a client has chosen. Each store may have a lease of that id. */
export function chosenSessionOf(root: string, lease: bigint): number {
  return Number(identifierOf(`${lease} ${root}`) >> BigInt(64 - idBits)) + 1;
}

/** The secret of a lease's session. As in etcd, any client that knows the lease id may renew it. */
export function secretOf({ id, ttlSeconds }: Lease): Buffer {
  const secret = Buffer.alloc(16);
  secret.set(mark);
  secret.writeBigInt64BE(id, 4);
  secret.writeUInt32BE(ttlSeconds, 12);
  return secret;
}

/**
 * The lease that a session represents; undefined if the session belongs to another kind of client.
 */
export function leaseOf({ secret }: Pick<Session, "secret">): Lease | undefined {
  const bytes = Buffer.from(secret.buffer, secret.byteOffset, secret.byteLength);
  if (bytes.byteLength !== 16 || !bytes.subarray(0, 4).equals(mark)) return undefined;
  return { id: bytes.readBigInt64BE(4), ttlSeconds: bytes.readUInt32BE(12) };
}
