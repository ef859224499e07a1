import type { Change, Transaction } from "../change.ts";
import type { Draft } from "../nodes/draft.ts";
import { Znode } from "../nodes/znode.ts";
import { isLease, leaseIdIn } from "../sessions/guests.ts";
import type { Session } from "../sessions/session-table.ts";
import { type Value, withSecret } from "./value.ts";

/** The path prefix of lease records. No real node has such a path. */
const mark = "lease ";

/**
 * Returns a draft's replaced nodes, followed by a record for each lease that they refer to. The
 * records are needed because a lease's ID is stored in its session's secret, and old versions
 * outlive the session.
 */
export function withLeases(
  { changes, replaced }: Draft,
  isVersioned: (path: string) => boolean,
  sessionOf: (id: number) => Pick<Session, "secret"> | undefined,
): readonly Change[] | undefined {
  let owners: Set<number> | undefined;
  const note = ({ path, stat: { ephemeralOwner } }: Change): void => {
    if (ephemeralOwner !== 0 && isVersioned(path)) (owners ??= new Set()).add(ephemeralOwner);
  };
  changes.forEach(note);
  replaced?.forEach(note);
  if (owners === undefined) return replaced;
  const records = [...owners].flatMap((id) => {
    const session = sessionOf(id);
    if (session === undefined || !isLease(session)) return [];
    return [{ ...Znode.blank(mark + id).change("changed"), data: session.secret }];
  });
  return records.length === 0 ? replaced : (replaced ?? []).concat(records);
}

/** Returns a function that attaches the lease's secret to a version in a transaction. */
export function leasedIn({ replaced = [] }: Transaction): (value: Value) => Value {
  const first = replaced.findLastIndex(({ path }) => !path.startsWith(mark)) + 1;
  if (first === replaced.length) return (value) => value;
  const secrets = new Map(replaced.slice(first).map(({ path, data }) => [path, data]));
  return (value) => {
    const secret = secrets.get(mark + value.stat.ephemeralOwner);
    return secret === undefined ? value : withSecret(value, secret);
  };
}

/** The ID of the lease that owns a value. For any other owner, this is the session ID or 0. */
export function leaseIdOf({ stat, secret }: Value): bigint {
  if (secret?.byteLength !== 16 || !isLease({ secret })) return BigInt(stat.ephemeralOwner);
  return leaseIdIn(secret);
}
