import {
  type AutoCompaction,
  type DoorSettings,
  faultOfStore,
  type StoreRecord,
  type Tree,
} from "@meridian/tree";
import { blocked, type IStore } from "@meridian/wire";
import type { ZoneChange } from "@meridian/zones";
import { refused } from "../platform/move-refusal.ts";
import type { TableEdit } from "../platform/tables.ts";
import type { NodeDoors } from "./node-doors.ts";
import { remainsOf, withQuota, withRecords, withZone } from "./store-edits.ts";
import { portHolders } from "./former-stores.ts";
import { choosePort } from "./store-ports.ts";

/** The settings that a store's record has. Its quota and its zone have the others. */
export const doorFields: readonly (keyof DoorSettings)[] = [
  "port",
  "allow",
  "ownTls",
  "noClientCerts",
  "plainText",
  "deletionProtection",
  "progressMs",
  "sasl",
  "superUser",
  "superDigest",
  "percentMax",
  "connectionsMax",
  "watchesMax",
  "autoCompaction",
];

const settable: readonly string[] = [...doorFields, "quotaBytes", "strictReads"];

/** Spells the names of fields as messages have them. @throws {MeridianError} BAD_ARGUMENTS */
export function fieldsIn(names: readonly string[]): readonly string[] {
  const fields = names
    .map((it) => it.replaceAll(/_(.)/g, (_, next: string) => next.toUpperCase()))
    .map((it) => (it === "allowAll" ? "allow" : it));
  const unknown = fields.find((field) => !settable.includes(field));
  if (fields.length > 0 && unknown === undefined) return fields;
  const cause = unknown === undefined ? "no field is named" : `"${unknown}" cannot be set`;
  throw refused(`${cause}: choose from ${settable.join(", ")}`);
}

/** Some settings of a request, as a record has them. */
function settingsIn(spec: IStore, fields: readonly string[]): Partial<DoorSettings> {
  const valueOf = (field: keyof DoorSettings): unknown => {
    if (field === "autoCompaction") return compactionIn(spec);
    return field === "allow" && spec.allow.length === 0 ? undefined : spec[field] || undefined;
  };
  const chosen = doorFields.filter((field) => fields.includes(field));
  return Object.fromEntries(chosen.map((field) => [field, valueOf(field)]));
}

function compactionIn({ autoCompaction }: IStore): AutoCompaction | undefined {
  const { retentionMs, retentionRevisions } = autoCompaction ?? {};
  if (!retentionMs && !retentionRevisions) return undefined;
  return {
    retentionMs: retentionMs || undefined,
    retentionRevisions: retentionRevisions || undefined,
  };
}

/**
 * The automatic compaction of a new store. A request can turn it off, so unlike other settings it
 * is left to the removed store or the default only if the request has no such field.
 */
export function firstCompaction(
  removed: StoreRecord | undefined,
  spec: IStore,
  usual: AutoCompaction | undefined,
): AutoCompaction | undefined {
  if (spec.autoCompaction !== undefined) return compactionIn(spec);
  if (removed !== undefined) return removed.autoCompaction;
  return spec.protocol === "etcd" ? usual : undefined;
}

/** A removed store returns with the settings that a request leaves out, so it stays as private. */
export function settingsOver(
  removed: StoreRecord | undefined,
  spec: IStore,
): Partial<DoorSettings> {
  const given = settingsIn(spec, doorFields);
  const needsTls = given.allow ?? given.ownTls ?? given.noClientCerts;
  const kept = {
    ...removed,
    ...(spec.allowAll && { allow: undefined }),
    ...(given.allow && { noClientCerts: undefined }),
    ...(needsTls && { plainText: undefined }),
  };
  return Object.fromEntries(doorFields.map((field) => [field, given[field] ?? kept[field]]));
}

/** Changes a store's record, quota and zone at once. @throws {MeridianError} BAD_ARGUMENTS */
export function withSettings(
  { tree, nodes }: { readonly tree: Tree; readonly nodes: readonly NodeDoors[] },
  old: StoreRecord,
  spec: IStore,
  fields: readonly string[],
): TableEdit {
  const { id, name, root, state, version = 0 } = old;
  if (state !== "serving" && state !== "restoring")
    throw blocked(`store ${name} is ${state}, and cannot be changed`);
  const port = fields.includes("port") ? choosePort(spec.port, portHolders(tree), nodes) : old.port;
  const record = { ...old, ...settingsIn(spec, fields), port, version: version + 1 };
  const fault = faultOfStore(
    record,
    tree.stores.records.filter((it) => it !== old),
  );
  if (fault !== undefined) throw refused(fault);
  const reads = { strictReads: spec.strictReads || "owner" } as ZoneChange;
  return {
    ...withRecords(tree, id, record, ...formerPort(old, port)),
    ...(fields.includes("quotaBytes") && withQuota(tree, root, spec.quotaBytes)),
    ...(fields.includes("strictReads") && withZone(tree, root, reads)),
  };
}

/** The record that keeps a store's old port from being chosen, if the store has another now. */
export function formerPort(old: StoreRecord | undefined, port: number): readonly StoreRecord[] {
  if (old === undefined || old.port === port) return [];
  return [{ ...remainsOf(old), id: `port ${old.port}` }];
}
