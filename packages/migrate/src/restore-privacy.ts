import type { Meridian } from "@meridian/client";
import { InputError } from "@meridian/input";
import { isPrivate, type StoreRecord } from "@meridian/tree";

/**
 * Whether a store was open at the moment that is restored, and private when it was deleted. The
 * platform no longer knows whom it allowed.
 */
export async function wasClosedSince(
  meridian: Pick<Meridian, "get">,
  saved: StoreRecord,
  atMs: number,
): Promise<boolean> {
  if (isPrivate(saved)) return false;
  const { presentTable } = await import("@meridian/backup");
  return (await presentTable(meridian)).some(({ id, root, privateUntilMs }) => {
    if (privateUntilMs === undefined) return false;
    // A store gets another id if it is removed and brought back.
    return id === saved.id || (root === saved.root && privateUntilMs >= atMs);
  });
}

/** The refusal to create a store from one that `wasClosedSince`, unless flags say who may connect. */
export function unknownClients({ name }: StoreRecord): InputError {
  return new InputError(
    `store ${name} was open at that moment, but private when it was deleted: give ` +
      "`meridian store create --from` its clients with --allow or --own-tls, or add --allow-all",
  );
}
