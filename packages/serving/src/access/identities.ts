import type { Caller } from "@meridian/transport";
import { isSuper } from "@meridian/tree";
import type { IHello } from "@meridian/wire";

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
 * The identities that count on a session stream. A node that opens it for a client of another
 * system has no more rights there than that client.
 */
export function identitiesFor(
  identities: readonly string[],
  { visitor }: Pick<IHello, "visitor">,
): readonly string[] {
  return visitor !== undefined && isSuper(identities) ? visitor.identities : identities;
}
