import { isSameBytes } from "@meridian/merge";

/** The parts of a session that tell its kind. */
interface Session {
  readonly id: number;
  readonly secret: Uint8Array;
  readonly timeoutMs: number;
}

/**
 * Secret prefixes that mark the sessions of etcd and ZooKeeper clients. Such clients connect to
 * only one cluster. When their ephemeral nodes move to another home, their own cluster keeps a copy
 * of the session alive there.
 */
export const guestMarks = { etcd: "etcd", zookeeper: "zook" } as const;

/**
 * The secret prefix that marks a session copy, replacing the client's prefix. A copy does not keep
 * other copies alive; otherwise two clusters would renew each other's copies after the client has
 * died.
 */
const copyMark = [0x6b, 0x65, 0x70, 0x74]; // "kept"
/** The secret prefix that marks a session that was opened by a plain call. */
export const plainMark = "call";
const longLeaseMs = 30_000;
const checkpointIntervalMsMax = 60_000;
const marks = new Set<string>(Object.values(guestMarks));

/** Whether a session belongs to an etcd or ZooKeeper client. */
export function isGuest({ secret }: Pick<Session, "secret">): boolean {
  return marks.has(markOf(secret));
}

/** Whether a session is an etcd lease. Its secret is derived from its ID and its timeout. */
export function isLease({ secret }: Pick<Session, "secret">): boolean {
  return markOf(secret) === guestMarks.etcd;
}

/** Whether a session is a lease whose own ID, in its secret, is too large for a session. */
export function hasHashedId({ id, secret }: Pick<Session, "id" | "secret">): boolean {
  if (secret.byteLength !== 16 || !isLease({ secret })) return false;
  return leaseIdIn(secret) !== BigInt(id);
}

/** The id of the lease whose session has a secret. */
export function leaseIdIn(secret: Uint8Array): bigint {
  return new DataView(secret.buffer, secret.byteOffset).getBigInt64(4);
}

/** Whether a session was opened by a plain call. Its secret is derived from its opener's name. */
export function isPlainSession({ secret }: Pick<Session, "secret">): boolean {
  return markOf(secret) === plainMark;
}

/**
 * Returns how long a session must be silent before its next checkpoint, or Infinity unless it is a
 * long lease. Clients renew after a third of the timeout, so an active lease of a few minutes is
 * never checkpointed.
 */
export function checkpointIntervalMs(session: Pick<Session, "secret" | "timeoutMs">): number {
  if (session.timeoutMs < longLeaseMs || !isLease(session)) return Infinity;
  return Math.min(0.4 * session.timeoutMs, checkpointIntervalMsMax);
}

/** Whether a session belongs to an etcd or ZooKeeper client, or is a copy of such a session. */
export function isGuestOrCopy(session: Pick<Session, "secret">): boolean {
  return isGuest(session) || isCopy(session);
}

/** Whether a session is the copy of an etcd or ZooKeeper client's session in another cluster. */
export function isCopy({ secret }: Pick<Session, "secret">): boolean {
  return copyMark.every((byte, place) => secret[place] === byte);
}

/** Returns the secret that a session uses in the clusters to which its ephemeral nodes move. */
export function secretAbroad({ secret }: Pick<Session, "secret">): Uint8Array {
  if (!marks.has(markOf(secret))) return secret;
  const copy = Uint8Array.from(secret);
  copy.set(copyMark);
  return copy;
}

/** Whether two secrets prove ownership of the same session, or of a copy of it. */
export function isSameSecret(one: Uint8Array, other: Uint8Array): boolean {
  return isSameBytes(secretAbroad({ secret: one }), secretAbroad({ secret: other }));
}

function markOf(secret: Uint8Array): string {
  return String.fromCharCode(secret[0] ?? 0, secret[1] ?? 0, secret[2] ?? 0, secret[3] ?? 0);
}
