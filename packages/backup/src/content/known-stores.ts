import type { Meridian } from "@meridian/client";
import { hasCode } from "@meridian/input";
import {
  identityPath,
  isWithin,
  parseFormerStores,
  parseQuotas,
  parseStores,
  parseZones,
  quotasPath,
  type StoreRecord,
  storesPath,
  type Zone,
  zonesPath,
} from "@meridian/tree";
import { MeridianError } from "@meridian/wire";

/** A store's record, with what the platform's other tables say of it. */
export interface KnownStore extends StoreRecord {
  readonly home: string;
  readonly strictReads: string;
  /** The zone of its root. */
  readonly zone: Zone;
  readonly residency?: readonly string[] | undefined;
  /** See `Confinement`. */
  readonly isClosed?: boolean | undefined;
  readonly isKeptFromEdges?: boolean | undefined;
  readonly quotaBytes: number;
  /** The text of its platform's identity. */
  readonly platform: string;
  /** The id of its last move. */
  readonly move?: string | undefined;
  /** A zone inside it that has another home. */
  readonly foreignZone?: string | undefined;
}

/** The tables that describe stores. */
export const tablePaths: readonly string[] = [storesPath, zonesPath, quotasPath, identityPath];

/** The stores that have a root, given the text of each of `tablePaths`. */
export function storesIn(texts: readonly (string | undefined)[]): readonly KnownStore[] {
  const [stores, zones = "[]", quotas = "[]", platform = ""] = texts;
  const records = tableIn(stores).filter(({ state }) => state !== "deleted");
  if (records.length === 0) return [];
  const table = parsed(parseZones(zones));
  const limits = parsed(parseQuotas(quotas));
  return records.map((record) => {
    const { cluster, zone, residency, isClosed, isKeptFromEdges } = table.ownership(record.root);
    const foreign = table.zones.find(
      ({ prefix }) => isWithin(prefix, record.root) && table.ownership(prefix).cluster !== cluster,
    );
    return {
      ...record,
      home: cluster ?? "",
      zone,
      strictReads: zone.strictReads ?? "",
      quotaBytes: limits.find(({ path }) => path === record.root)?.bytesMax ?? 0,
      residency,
      isClosed,
      isKeptFromEdges,
      platform,
      move: zone.moved?.id,
      foreignZone: foreign?.prefix,
    };
  });
}

/** The stores of a running platform, including removed ones that keep their data. */
export async function presentStores(
  meridian: Pick<Meridian, "get">,
  consistency: "strict" | "eventual" = "strict",
): Promise<readonly KnownStore[]> {
  const read = (path: string) => textAt(meridian, path, consistency);
  // A store's zone is written with its record, so the later reads have it.
  const stores = await read(storesPath);
  if (stores === undefined) return [];
  return storesIn([stores, ...(await Promise.all(tablePaths.slice(1).map(read)))]);
}

/** The table of stores of a running platform, with what remains of deleted ones. */
export async function presentTable(
  meridian: Pick<Meridian, "get">,
  consistency: "strict" | "eventual" = "strict",
): Promise<readonly StoreRecord[]> {
  return tableIn(await textAt(meridian, storesPath, consistency));
}

/** All records in the text of a table of stores. */
export function tableIn(text: string = "[]"): readonly StoreRecord[] {
  return parsed(parseStores(text));
}

/** What remains of the stores in a text of `formerStoresPath`. A restore keeps only their ports. */
export function remainsIn(text: string = "[]"): readonly StoreRecord[] {
  return parsed(parseFormerStores(text)).map((it) => ({ ...it, state: "deleted" }));
}

async function textAt(
  meridian: Pick<Meridian, "get">,
  path: string,
  consistency: "strict" | "eventual",
): Promise<string | undefined> {
  try {
    return (await meridian.get(path, { consistency })).text;
  } catch (error) {
    if (!hasCode(error, "NO_NODE")) throw error;
    return undefined;
  }
}

/** Whether a store's root has all of its content. */
export function hasContent({ state }: StoreRecord): boolean {
  return state !== "creating" && state !== "deleting";
}

function parsed<Table extends object>(table: Table | string): Table {
  if (typeof table !== "string") return table;
  throw new MeridianError("UNSUPPORTED", `${table}: upgrade this program`);
}
