import { parseJson } from "@meridian/merge";
import { isPrivate } from "../access/tenants.ts";
import type { StoreRecord } from "./store-record.ts";
import { faultOfStore, storesPath } from "./store-table.ts";

/**
 * Path of the JSON list of the stores that were removed before an upgrade from format 5 was
 * finalized. That format's table holds only stores that serve, and its members take this list for
 * an ordinary znode. An entry is `removed` if its data was kept, `deleting` until the data is gone,
 * and `deleted` if only its port counts.
 */
export const formerStoresPath: string = `${storesPath}/former`;

/** Parses the list of former stores, or describes what is wrong with it. */
export function parseFormerStores(text: string): readonly StoreRecord[] | string {
  const list = parseJson(text);
  if (!Array.isArray(list)) return `${formerStoresPath} must be a JSON array`;
  const records = list as readonly StoreRecord[];
  const fault = records.map((it) => faultOfStore(it, [])).find((it) => it !== undefined);
  return fault === undefined ? records : `${formerStoresPath} is not valid: ${fault}`;
}

/**
 * The former stores whose data or history may still be hidden from tenants. Kept data belongs to
 * any store that has served its root since. A store that never served has no port.
 */
export function stillGuarded(
  former: readonly StoreRecord[],
  table: readonly StoreRecord[],
): readonly StoreRecord[] {
  return former.filter((old) => {
    if (old.state === "deleted") return old.privateUntilMs !== undefined;
    return isPrivate(old) && !table.some(({ root, port }) => root === old.root && port !== 0);
  });
}
