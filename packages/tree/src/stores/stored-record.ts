import { laterSettings, type StoreRecord } from "./store-record.ts";

/**
 * A record as the table's JSON has it. The stored format keeps `laterSettings` inside `restored`.
 * Unknown settings are passed over, so that this release's command can read the tables of later
 * ones.
 */
export interface StoredRecord extends Omit<StoreRecord, "restored"> {
  readonly restored?:
    | (Partial<StoreRecord["restored"]> & { readonly settings?: object })
    | undefined;
}

/** The JSON of the table of stores. `parseStores` reads it. */
export function storesText(table: readonly StoreRecord[]): string {
  return JSON.stringify(table.map(toStored));
}

function toStored(record: StoreRecord): StoredRecord {
  const settings = laterSettingsIn(record);
  const keys = Object.keys(settings);
  if (keys.length === 0) return record;
  const absent = Object.fromEntries(keys.map((key) => [key, undefined]));
  return { ...record, ...absent, restored: { ...record.restored, settings } };
}

/** Puts a stored record's settings beside its others. The record is not validated yet. */
export function fromStored(stored: StoredRecord): StoreRecord {
  if (!stored?.restored?.settings) return stored as StoreRecord;
  const { settings, ...restored } = stored.restored;
  const record = {
    ...stored,
    ...laterSettingsIn(settings),
    restored: restored.id === undefined ? undefined : restored,
  };
  return record as StoreRecord;
}

function laterSettingsIn(source: object): Partial<StoreRecord> {
  const isLater = (key: string): boolean => laterSettings.some((it) => it === key);
  return Object.fromEntries(
    Object.entries(source).filter(([key, value]) => isLater(key) && value !== undefined),
  );
}
