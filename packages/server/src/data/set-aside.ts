import { readdir } from "node:fs/promises";

import { isSetAside } from "@meridian/storage";
import type { Services } from "@meridian/transport";

import type { Log } from "../observability/log.ts";

/** The folders in a member's directory with data that it has set aside. */
export async function setAsideIn(directory: string): Promise<readonly string[]> {
  return (await readdir(directory)).filter(isSetAside).sort();
}

/**
 * Extends a member's status with the folders that no purge reaches, while any zone has a residency.
 * A status must not wait for a stalled disk, so it has the listing that the previous one began.
 */
export function withUnpurged(
  services: Services,
  directory: string,
  isRestricted: () => boolean,
  log: Pick<Log, "warn">,
): Services {
  const { admin } = services;
  if (admin === undefined) return services;
  let unpurged: readonly string[] = [];
  let listing: Promise<unknown> | undefined;
  const list = (): void => {
    listing ??= setAsideIn(directory)
      .then((found) => (unpurged = found))
      .catch((error: unknown) => log.warn({ error: String(error) }, `cannot list ${directory}`))
      .finally(() => (listing = undefined));
  };
  list();
  const status: typeof admin.status = async (caller) => {
    if (!isRestricted()) return await admin.status(caller);
    list();
    return { ...(await admin.status(caller)), unpurged };
  };
  return { ...services, admin: { ...admin, status } };
}
