import type { Failure } from "../failure.ts";
import { isAdministrator } from "./access-rules.ts";
import { issuedIn } from "./tenants.ts";

/**
 * The record that a restore leaves if it may have brought back revoked certificates, bearer tokens
 * or access rules. While it exists, only admins are served. An admin confirms by deleting it.
 */
export const unconfirmedPath = "/meridian/unconfirmed-restore";

/** Why a platform with that record refuses callers, and the remedy. */
export const unconfirmedText: string =
  "only admins are served, because a restore may have brought back access that was withdrawn: " +
  "repeat what was revoked since the backup, and run `meridian access confirm`";

/** Returns the refusal for a caller of a platform that has the record, unless it is an admin. */
export function refuseUnconfirmed(identities: readonly string[]): Failure | undefined {
  if (isAdministrator(issuedIn(identities))) return undefined;
  return { code: "PERMISSION_DENIED", message: unconfirmedText };
}
