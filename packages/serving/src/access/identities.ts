import type { Caller } from "@meridian/transport";
import { isSuper } from "@meridian/tree";

const anonymous: readonly string[] = [];
const platform: readonly string[] = ["super:node"];

/** The identities of a caller that makes a single call. */
export function identitiesOf(caller: Partial<Caller>, isOwnWork: boolean): readonly string[] {
  return isOwnWork && isUnguarded(caller) ? platform : (caller.identities ?? anonymous);
}

/**
 * Whether a caller may call every method, so that nothing tells it from a node or an admin: it
 * comes in plain text, or the platform's certificates name no roles. Where they do, a caller
 * without an identity reaches no handler.
 */
export function isUnguarded({ identities = anonymous, isEncrypted }: Partial<Caller>): boolean {
  return isEncrypted !== true || identities.length === 0;
}

/**
 * Whether a caller may open a session stream for a client of another system, and say who that is.
 * It has no more rights there than that client.
 */
export function mayBringVisitors(caller: Partial<Caller>): boolean {
  return isSuper(caller.identities ?? anonymous) || (!caller.door && isUnguarded(caller));
}
