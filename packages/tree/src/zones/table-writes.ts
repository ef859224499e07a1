import { zonesPath } from "@meridian/zones";
import type { Operation } from "../command.ts";

/** Whether a command may bring a zone table, whose switch can visit all nodes of a zone. */
export function writesZones(operation: Operation): boolean {
  if (operation.kind === "set") return operation.path === zonesPath;
  if (operation.kind === "multi") return operation.operations.some(isZoneTable);
  if (operation.kind !== "apply-remote") return false;
  return operation.transactions.some(({ changes }) => changes.some(isZoneTable));
}

function isZoneTable({ path }: { readonly path: string }): boolean {
  return path === zonesPath;
}
