/**
 * Until it was finalized, release 0.6.0 "parked" its files of values under this prefix, because
 * release 0.4.0 deletes unknown `snapshot-*` files when it starts. The next snapshot moves the
 * values out of such files. If the disk lacks the room, a later one does.
 */
export const parkedFilePrefix = "snapshot-parked-values-";

/** Whether a file of values, or their table, has the name of a parked one. */
export function isParked({ name }: { readonly name: string }): boolean {
  return name.startsWith(parkedFilePrefix);
}
