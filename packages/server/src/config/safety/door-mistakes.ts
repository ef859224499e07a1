import { placeholdersIn, type Remark } from "@meridian/input";
import { isWithin, parseZones, unmatchedHome, unmatchedPath } from "@meridian/zones";

import { defaultZones } from "../default-zones.ts";
import { doorSystems } from "../door-roots.ts";
import type { NodeDocument } from "../schema.ts";
import { placesIn } from "../zone-rules.ts";

/** Finds the roots of configured doors at which no client could write. */
export function doorMistakes(config: NodeDocument): readonly Remark[] {
  return doorSystems.flatMap((system) => {
    const root = config.doors[system]?.root;
    // A placeholder has a remark of its own.
    if (root === undefined || placeholdersIn(root).length > 0) return [];
    const message = faultOfRoot(root, config);
    return message === undefined ? [] : { path: `doors.${system}.root`, message };
  });
}

function faultOfRoot(root: string, config: NodeDocument): string | undefined {
  if (isWithin(root, "/meridian")) return `${root} is among the platform's own tables`;
  // Braces that are no placeholder are part of a name here.
  if (root.includes("*")) return unmatchedPath(root, { templates: false });
  const table = parseZones(JSON.stringify(config.zones ?? defaultZones));
  const regions = [...placesIn(config).known].sort();
  return typeof table === "string" ? undefined : unmatchedHome(root, table, regions);
}
