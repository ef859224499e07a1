import { type Role, tierOf } from "@meridian/server/topology";

import { type FleetDocument, passedKeys, type Settings } from "./fleet-schema.ts";
import type { Seat } from "./layout.ts";

/** The settings in one section of the fleet file. */
interface Layer {
  /** Dotted path of the section, with a trailing dot; empty for the top level. */
  readonly prefix: string;
  readonly settings: Settings;
}

const isRegional = (role: Role): boolean => tierOf(role) === "regional";
const isMember = (role: Role): boolean => role !== "edge";

/**
 * The roles that inherit each setting from the top level or a region. Unlisted settings apply to
 * all roles.
 */
const heirs: Readonly<Record<string, (role: Role) => boolean>> = {
  doors: isRegional,
  backend: isRegional,
  backendPolicy: isRegional,
  data: isMember,
  dataLoss: isMember,
  encryption: isMember,
  reads: isMember,
  stores: isMember,
  "limits.mirrorBytes": (role) => role === "edge",
};

const settingKeys = new Set([...passedKeys, "address", "addressFrom", "certificates", "plain"]);

/**
 * Merges a node's settings from the top level, its region, its group, its set and its own entry,
 * without expanding placeholders. Later levels take precedence. Maps merge by key; lists and a
 * `backend` are replaced.
 */
export function settingsOf(document: FleetDocument, seat: Seat): Settings {
  return layersOf(document, seat).reduce<Settings>((sum, { settings }) => {
    const { metrics, backend = sum["backend"] } = settings;
    const long = typeof metrics === "string" ? { metrics: { listen: metrics } } : {};
    return { ...merged(sum, { ...settings, ...long }), ...(backend !== undefined && { backend }) };
  }, {});
}

/** Returns the dotted path in the fleet file that a node's configuration value comes from. */
export function originOf(document: FleetDocument, seat: Seat, path: string): string {
  const keys = path.split(/[.[\]]+/).filter((key) => key !== "");
  let origin = { depth: 0, path };
  for (const { prefix, settings } of layersOf(document, seat)) {
    const isShort = path === "metrics.listen" && typeof settings["metrics"] === "string";
    const depth = isShort ? keys.length : depthIn(settings, keys);
    if (depth === 0 || depth < origin.depth) continue;
    origin = { depth, path: prefix + (isShort ? "metrics" : path) };
  }
  return origin.path;
}

/**
 * Substitutes `{node}`, `{set}` and `{region}` in a value's strings. Skips `tls.identities`, whose
 * placeholders stand for parts of a caller's name.
 */
export function filled<T>(value: T, seat: Seat): T {
  if (typeof value === "string") {
    const names = { node: seat.name, set: seat.set, region: seat.region };
    return value.replace(/\{(node|set|region)\}/g, (_, key: keyof typeof names) => names[key]) as T;
  }
  if (Array.isArray(value)) return value.map((each: unknown) => filled(each, seat)) as T;
  if (!isMap(value)) return value;
  const entries = Object.entries(value).map((entry) =>
    entry[0] === "identities" ? entry : filled(entry, seat),
  );
  return Object.fromEntries(entries) as T;
}

/** Merges `over` into a copy of `base`. Maps are merged, and all other values are replaced. */
export function merged<T extends object>(base: T, over: object): T {
  const sum = new Map<string, unknown>(Object.entries(base));
  for (const [key, value] of Object.entries(over)) {
    const old = sum.get(key);
    sum.set(key, isMap(old) && isMap(value) ? merged(old, value) : value);
  }
  return Object.fromEntries(sum) as T;
}

/** Whether a YAML value is a map. */
export function isMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function layersOf(document: FleetDocument, seat: Seat): readonly Layer[] {
  const { name, set, region, role, memberOf } = seat;
  const { doors } = (memberOf ? document.groups?.[memberOf] : document.global) ?? {};
  const inherited = (settings: object, prefix = ""): Settings => {
    const entries = Object.entries(settings).flatMap(([key, value]: [string, unknown]) => {
      if (prefix === "" && !settingKeys.has(key)) return [];
      if (Object.hasOwn(heirs, prefix + key) && heirs[prefix + key]?.(role) === false) return [];
      return [[key, isMap(value) ? inherited(value, `${prefix}${key}.`) : value] as const];
    });
    return Object.fromEntries(entries);
  };
  const own = (map: Readonly<Record<string, Settings>>, key: string): Settings =>
    (Object.hasOwn(map, key) ? map[key] : undefined) ?? {};
  return [
    { prefix: "", settings: inherited(document) },
    { prefix: `regions.${region}.`, settings: inherited(own(document.regions, region)) },
    {
      prefix: memberOf ? `groups.${memberOf}.` : "global.",
      settings: role === "global-voter" && doors !== undefined ? { doors } : {},
    },
    { prefix: `sets.${set}.`, settings: own(document.sets, set) },
    { prefix: `nodes.${name}.`, settings: own(document.nodes, name) },
  ];
}

/** Returns the number of leading keys of a path that exist in a value. */
function depthIn(value: unknown, [key, ...rest]: readonly string[]): number {
  if (key === undefined || typeof value !== "object" || value === null) return 0;
  if (!Object.hasOwn(value, key)) return 0;
  return 1 + depthIn((value as Record<string, unknown>)[key], rest);
}
