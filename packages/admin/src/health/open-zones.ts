import { Directory } from "@meridian/client/rules";
import { strayTemplates, unmatchedPath } from "@meridian/tree";

import { isGroup } from "../cluster-status.ts";
import type { FleetStatus } from "../fleet-status.ts";
import { type Finding, notice } from "./finding.ts";

/** Lists the zones that keep serving, although the servers would refuse them as new ones. */
export function openZones({ zones = [], clusters }: FleetStatus): readonly Finding[] {
  const regions = Object.keys(clusters).filter((name) => !isGroup(clusters[name]));
  const table = new Directory({ zones, regions }, "", () => 0).zones;
  const unmatched = zones.flatMap(({ prefix }) => {
    const reason = unmatchedPath(prefix, { templates: true });
    return reason === undefined ? [] : { prefix, reason };
  });
  return [...unmatched, ...strayTemplates(table, regions)].map(({ prefix, reason }) => {
    return notice("open", prefix, `the zone ${prefix} is unsafe: ${reason}`);
  });
}
