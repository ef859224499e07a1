import type { Meridian } from "@meridian/client";
import { hasDoors, parseStores, type StoreRecord, storesPath } from "@meridian/tree";
import { MeridianError, unlessMissing } from "@meridian/wire";

/** The stores that have doors. The nearest copy of their table outlasts an outage of its owner. */
export async function storeRecords(
  client: Meridian,
  deadlineMs: number,
): Promise<readonly StoreRecord[]> {
  const read = client.get(storesPath, { consistency: "regional", deadlineMs });
  const table = parseStores((await read.catch(unlessMissing))?.text ?? "[]");
  if (typeof table !== "string") return table.filter(hasDoors);
  throw new MeridianError("UNSUPPORTED", `${table}: upgrade this program`);
}
