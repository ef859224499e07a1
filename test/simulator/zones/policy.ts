import type { ZoneChange, ZoneSettings } from "@meridian/client";
import { writerRegions } from "../writers/stage.ts";
import type { Table } from "./history.ts";

const template = "{region}";

/**
 * Returns the table's entry for a path. The judge has its own matcher, so that it does not share a
 * mistake with the product's.
 */
export function entryAt(table: Table, path: string): ZoneSettings {
  const rank = ({ prefix }: ZoneSettings): number =>
    2 * namesOf(prefix).length - Number(prefix.includes(template));
  const [zone] = table.filter((it) => covers(it.prefix, path)).sort((a, b) => rank(b) - rank(a));
  if (zone === undefined) throw new Error(`no zone covers ${path}`);
  return zone;
}

/** Returns the zone of a path, with its template filled in. */
export function zoneAt(table: Table, path: string): ZoneSettings {
  const zone = entryAt(table, path);
  const region = namesOf(path)[namesOf(zone.prefix).indexOf(template)];
  if (region === undefined) return zone;
  return JSON.parse(JSON.stringify(zone).replaceAll(template, region)) as ZoneSettings;
}

/** Whether a path is at or below a prefix. */
export function covers(prefix: string, path: string): boolean {
  const names = namesOf(path);
  return namesOf(prefix).every(
    (name, at) => at < names.length && [template, names[at]].includes(name),
  );
}

/** Returns the settings that have an effect in a zone, with defaults and without placement. */
export function policyOf(zone: ZoneSettings): ZoneSettings {
  const { prefix, consistency, residency = "all", outside = "routed", edge = "mirror" } = zone;
  const home = zone.home || "global";
  const isApart = consistency === "strict" && home !== "global" && zone.degraded !== "provisional";
  return {
    prefix,
    consistency,
    residency,
    edge,
    replicate: zone.replicate ?? (isApart ? "none" : "all"),
    ...(consistency !== "eventual" && { home }),
    ...(residency !== "all" && { outside }),
    ...writeSettingsOf(zone),
  };
}

function writeSettingsOf(zone: ZoneSettings): ZoneChange {
  const {
    degraded = "refuse",
    acks = "async",
    acksShort = "wait",
    conflict = "lww",
    priority = [],
  } = zone;
  const merging = { conflict, ...(conflict === "region-priority" && { priority }) };
  const waiting = { acks, ...(acks !== "async" && { acksShort }) };
  switch (zone.consistency) {
    case "strict":
      return { degraded, ...(degraded === "provisional" && merging) };
    case "regional":
      return waiting;
    case "eventual":
      return { ...waiting, ...merging };
  }
}

/** Returns the settings that give a zone to a cluster. */
export function homeIn(home: string): Pick<ZoneSettings, "consistency" | "home"> {
  if (home === template || writerRegions.includes(home)) return { consistency: "regional", home };
  return { consistency: "strict", home: home === "global" ? "" : home };
}

/** Whether a region may store a zone's data. */
export function permits({ residency = "all" }: ZoneChange, region: string): boolean {
  return residency === "all" || residency.includes(region);
}

/** Returns a table with the entry at a prefix replaced, or left out. */
export function tableWith(table: Table, prefix: string, entry?: ZoneSettings): Table {
  const others = table.filter((zone) => zone.prefix !== prefix);
  return entry === undefined ? others : [...others, { ...entry, prefix }];
}

function namesOf(path: string): readonly string[] {
  return path.split("/").filter((name) => name !== "");
}
