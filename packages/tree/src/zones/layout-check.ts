import { layoutOf, parentOf } from "@meridian/zones";
import type { Command } from "../command.ts";
import type { Failure } from "../failure.ts";
import type { State } from "../state.ts";
import { writtenPaths } from "./withheld-writes.ts";

/**
 * Refuses an update of a counter, a set or a map that was prepared under another zone table. It
 * would write a znode in which no reader looks.
 */
export function refuseLayout(
  { zones }: State,
  { layout, operation, decided }: Pick<Command, "layout" | "operation" | "decided">,
): Failure | undefined {
  const [written] = writtenPaths(operation);
  // A backend has already committed a decided write.
  if (written === undefined || decided !== undefined) return undefined;
  const { zone } = zones.ownership(layout === "spread" ? parentOf(written) : written);
  if (layoutOf(zone) === layout) return undefined;
  const message = "the update was not applied, because its zone has changed meanwhile: repeat it";
  return { code: "STALE", message };
}
