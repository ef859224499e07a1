import type { OperationOptions } from "@meridian/wire";
import { entriesOf, placementsKey, type ZoneSettings, zonesPath } from "@meridian/zones";
import type { TreeAccess } from "./access.ts";

/** Maximum number of attempts when another client writes the table concurrently. */
export const attemptsMax = 16;

/** The zone table, and the version that the next write must match. */
export interface ZoneFile {
  readonly zones: readonly ZoneSettings[];
  readonly version: number;
  /** Whether the table has placements, which shows that the servers carry out its changes. */
  readonly isPlaced: boolean;
}

/** Reads the zone table from its owner. */
export async function readZones(client: TreeAccess, options: OperationOptions): Promise<ZoneFile> {
  const { data, stat } = await client.get(zonesPath, { ...options, consistency: "strict" });
  const text = Buffer.from(data).toString();
  // The tree validates the table on write, so no check is needed.
  const [first = {}] = JSON.parse(text) as readonly object[];
  return { zones: entriesOf(text), version: stat.version, isPlaced: placementsKey in first };
}
