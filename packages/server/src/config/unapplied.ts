import { bytesOf } from "@meridian/input";
import type { StoreRecord } from "@meridian/tree";

import type { NodeConfig } from "./node-config.ts";
import type { ZoneConfig } from "./settings.ts";

/** A zone, as the table or the protocol has it. */
type RunningZone = { readonly [Key in keyof ZoneConfig]?: unknown };
/** A store, as the table or the protocol has it. */
type RunningStore = { readonly [Key in keyof StoreRecord | "quotaBytes" | "home"]?: unknown };

/** What each setting of a zone means when it is absent or empty. */
const zoneDefaults: Readonly<Record<Exclude<keyof ZoneConfig, "prefix">, string>> = {
  consistency: "",
  home: "global",
  conflict: "lww",
  priority: "none",
  degraded: "refuse",
  replicate: "none",
  residency: "all",
  outside: "routed",
  acks: "async",
  acksShort: "wait",
  edge: "mirror",
  strictReads: "owner",
};

/** Describes where the platform differs from a file's zones, which only its first start uses. */
export function unappliedZones(
  { zones = [] }: Pick<NodeConfig, "zones">,
  running: readonly RunningZone[],
): readonly string[] {
  return zones.flatMap((zone) => {
    const there = running.find(({ prefix }) => prefix === zone.prefix);
    const remedy = "the file counts only at the first start, so use `meridian zone`";
    return compare(zone, there, zoneDefaults).map((it) => `zone ${zone.prefix}: ${it}; ${remedy}`);
  });
}

/** Describes where existing stores differ from a file's. */
export function unappliedStores(
  { stores = {} }: Pick<NodeConfig, "stores">,
  running: readonly RunningStore[],
): readonly string[] {
  return Object.entries(stores).flatMap(([name, store]) => {
    const there = running.find((it) => it.name === name);
    if (there === undefined) return [];
    const root = `/stores/${name}`;
    const defaults = {
      protocol: "",
      port: "",
      root,
      allow: "all",
      ownTls: "false",
      quotaBytes: "0",
      ...(store.home !== undefined && there.home !== undefined && { home: "" }),
    };
    const found = compare({ ...store, quotaBytes: bytesOf(store.quota ?? "") }, there, defaults);
    return found.map((it) => `store ${name}: ${it}; the file changes no store that exists`);
  });
}

function compare(
  file: object,
  running: object | undefined,
  defaults: Readonly<Record<string, string>>,
): readonly string[] {
  if (running === undefined) return ["it is not in the platform"];
  return Object.entries(defaults).flatMap(([key, usual]) => {
    const [wanted, found] = [file, running].map((settings) => {
      const values = [Reflect.get(settings, key) ?? []].flat().map(String);
      return (key === "priority" ? values : values.toSorted()).join() || usual;
    });
    return wanted === found ? [] : `${key} is ${found}, but the file specifies ${wanted}`;
  });
}
