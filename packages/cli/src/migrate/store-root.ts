import type { FleetStatus } from "@meridian/admin";
import { parseSource, usualTarget } from "@meridian/connectors/address";
import { hasCode } from "@meridian/input";

import { findPlatform } from "../connection/whereabouts.ts";
import type { DataOptions } from "../data/options.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { findDoors } from "../fleet/doors.ts";

/**
 * Returns the path at which a door serves a source's data under its old names: that of `--store`,
 * or else of the region's door for the source's protocol. Undefined stands for the usual root.
 * @throws {CommandError} if there is no such store, or several doors may be meant.
 */
export async function targetOf(
  address: string,
  path: string | undefined,
  options: DataOptions & { readonly store?: string },
  look?: () => Promise<FleetStatus>,
): Promise<string | undefined> {
  const source = parseSource(address);
  const { store } = options;
  if (path !== undefined && store !== undefined)
    throw usageError("give a path or --store, not both");
  if (path !== undefined || (source.kind === "consul" && store === undefined)) return path;
  const { open, unreachable } = await visibleDoors(options, look);
  const { region } = findPlatform(options);
  const doors = open.filter((door) => {
    const isMeant = store === undefined ? door.region === region : door.store === store;
    return isMeant && door.system === source.kind;
  });
  const chroot = source.kind === "zookeeper" ? source.part : "";
  const targets = [...new Set(doors.map(({ root }) => `${root}${chroot}`))];
  if (store !== undefined && targets.length === 0)
    throw noDoor(`no ${source.kind} store ${store} has an open door`, unreachable);
  if (store === undefined && targets.includes(usualTarget(source, region))) return undefined;
  // A store may be another team's, so it is never chosen unasked.
  const isPlain = store !== undefined || doors.every((door) => door.store === "");
  if (targets.length <= 1 && isPlain) return targets[0];
  const roots = `the ${source.kind} doors of ${region} serve ${targets.slice(0, 5).join(", ")}`;
  throw usageError(
    `${roots}${targets.length > 5 ? " and more" : ""}: name a path, or --store NAME`,
  );
}

/** A silent node may have the door, so the store's name need not be wrong then. */
function noDoor(cause: string, silent: readonly string[]): CommandError {
  const remedy = "see `meridian store ls`";
  if (silent.length === 0) return usageError(`${cause}; ${remedy}`);
  const message = `${cause}, and there is no response from ${silent.join(", ")}; ${remedy}`;
  return new CommandError(exitCodes.unavailable, "REGION_UNAVAILABLE", message);
}

/** A caller that may not list the doors, and names no store, gets the usual root. */
async function visibleDoors(
  options: DataOptions & { readonly store?: string },
  look?: () => Promise<FleetStatus>,
) {
  try {
    return await findDoors(options, look);
  } catch (error) {
    if (options.store !== undefined || !hasCode(error, "PERMISSION_DENIED")) throw error;
    return { open: [], unreachable: [] };
  }
}
