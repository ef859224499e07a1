import type { Move } from "@meridian/migrate";

import type { PlatformChoice } from "../connection/whereabouts.ts";
import { findDoors } from "../fleet/doors.ts";

/**
 * Addresses at which clients of the source find their data under its usual names, with the chroot
 * where they need one.
 */
export async function doorsFor(
  choice: PlatformChoice,
  { source, to }: Pick<Move, "source" | "to">,
): Promise<readonly string[]> {
  const { open } = await findDoors(choice);
  const addresses = open.flatMap(({ system, address, root }) => {
    const isSame = system.toLowerCase() === source.kind && `${root}${chrootOf(source)}` === to;
    return isSame ? [address] : [];
  });
  const last = addresses.length - 1;
  return addresses.map((each, place) => (place === last ? each + chrootOf(source) : each));
}

function chrootOf({ kind, part }: Move["source"]): string {
  return kind === "zookeeper" ? part : "";
}
