import type { Remark } from "@meridian/input";
import {
  parseZones,
  regionTemplate,
  strayTemplates,
  unmatchedPath,
  unmatchedRegion,
} from "@meridian/zones";

import type { NodeDocument } from "../schema.ts";
import { placesIn } from "../zone-rules.ts";

/** Finds what the servers would refuse in a new zone, but a platform may have been founded with. */
export function zoneMistakes(config: NodeDocument): readonly Remark[] {
  const table = parseZones(JSON.stringify(config.zones ?? []));
  if (typeof table === "string") return [];
  const regions = [...placesIn(config).regional].sort();
  const strays = strayTemplates(table, regions);
  return table.zones.flatMap(({ prefix, replicate, priority = [] }, at) => {
    const stray = strays.find((it) => it.prefix === prefix);
    const isUnfilled = replicate.includes(regionTemplate) && !prefix.includes(regionTemplate);
    const faults = {
      prefix: unmatchedPath(prefix, { templates: true }) ?? stray?.reason,
      replicate: isUnfilled ? unmatchedRegion(regionTemplate, regions) : undefined,
      priority: priority.map((name) => unmatchedRegion(name, regions)).find(Boolean),
    };
    return Object.entries(faults).flatMap(([key, message]) => {
      return message === undefined ? [] : { path: `zones[${at}].${key}`, message };
    });
  });
}
