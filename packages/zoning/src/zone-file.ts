import type { OperationOptions } from "@meridian/wire";
import { entriesOf, type ZoneSettings, zonesPath } from "@meridian/zones";
import type { TreeAccess } from "./access.ts";

/** The zone table, and the version that the next write must match. */
export interface ZoneFile {
  readonly zones: readonly ZoneSettings[];
  readonly version: number;
}

/** Reads the zone table from its owner. */
export async function readZones(client: TreeAccess, options: OperationOptions): Promise<ZoneFile> {
  const { data, stat } = await client.get(zonesPath, { ...options, consistency: "strict" });
  // The tree validates the table on write, so no check is needed.
  return { zones: entriesOf(Buffer.from(data).toString()), version: stat.version };
}
