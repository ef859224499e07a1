import type { Caller } from "@meridian/transport";
import { isAdministrator } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";

/**
 * Demands the admin role of a caller that has identities. The port checks roles only if the
 * platform's certificates have them, but a bearer token has a role on any platform.
 * @throws {MeridianError} PERMISSION_DENIED
 */
export function requireAdmin({ identities = [] }: Caller, subject: string): void {
  if (identities.length === 0 || isAdministrator(identities)) return;
  const message = `${subject} require the admin role, found ${identities.join(", ")}`;
  throw new MeridianError("PERMISSION_DENIED", message);
}
