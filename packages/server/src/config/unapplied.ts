import { type Retention, retentionText } from "@meridian/input";
import { shell } from "@meridian/zones";

import type { NodeConfig } from "./node-config.ts";
import type { ZoneConfig } from "./settings.ts";
import { type DesiredStore, desiredStores } from "./desired-store.ts";

/** A zone, as the table or the protocol has it. */
type RunningZone = { readonly [Key in keyof ZoneConfig]?: unknown };
/** A store, as the table or the protocol has it. */
type RunningStore = { readonly [Key in keyof DesiredStore]?: unknown };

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
    const found = there
      ? compare(zone, there, zoneDefaults).map(inWords)
      : ["it is not in the platform"];
    return found.map((it) => `zone ${zone.prefix}: ${it}; ${remedy}`);
  });
}

/** A setting of a store: its value when absent or empty, and the flags that give it a value. */
interface StoreSetting {
  readonly usual: string;
  readonly flags?: (wanted: string, desired: DesiredStore) => string;
}

const storeSettings: Readonly<Record<string, StoreSetting>> = {
  protocol: { usual: "" },
  root: { usual: "" },
  home: { usual: "" },
  port: { usual: "", flags: (port) => shell`--port ${port}` },
  quotaBytes: { usual: "0", flags: (_, it) => shell`--quota ${it.quotaBytes ?? "none"}` },
  allow: {
    usual: "not set",
    flags: (names, it) => (it.allow ? shell`--allow ${names}` : "--allow-all"),
  },
  ownTls: {
    usual: "false",
    flags: (_, it) => (it.ownTls ? "--own-tls" : `--no-own-tls${it.allow ? "" : " --allow-all"}`),
  },
  noClientCerts: {
    usual: "false",
    flags: (_, it) => shell`--client-certs ${it.noClientCerts ? "none" : "required"}`,
  },
  plainText: { usual: "false", flags: (_, it) => `--${it.plainText ? "" : "no-"}plain-text` },
  deletionProtection: {
    usual: "false",
    flags: (_, it) => `--${it.deletionProtection ? "" : "no-"}deletion-protection`,
  },
  strictReads: { usual: "owner", flags: (where) => shell`--strict-reads ${where}` },
  progressMs: { usual: "600000", flags: (ms) => shell`--watch-progress ${ms}ms` },
  autoCompaction: {
    usual: "off",
    flags: (text, { autoCompaction: { retentionRevisions: count } = {} }) =>
      count
        ? shell`--auto-compaction-mode revision --auto-compaction-retention ${count}`
        : shell`--auto-compaction-retention ${text === "off" ? 0 : text}`,
  },
  sasl: { usual: "false", flags: (_, it) => (it.sasl ? "--sasl" : "--no-sasl") },
  superUser: {
    usual: "not set",
    flags: (user, it) => (it.superUser ? shell`--super-user ${user}` : "--no-super-user"),
  },
  superDigest: {
    usual: "not set",
    flags: (_, it) => (it.superDigest ? "--super-digest USER:HASH" : "--no-super-digest"),
  },
  percentMax: { usual: "none", flags: (cap) => shell`--max-share ${cap}` },
  connectionsMax: { usual: "none", flags: (cap) => shell`--max-connections ${cap}` },
  watchesMax: { usual: "none", flags: (cap) => shell`--max-watches ${cap}` },
};

/** Describes where existing stores differ from a file's, and the commands that mend it. */
export function unappliedStores(
  { stores }: Pick<NodeConfig, "stores">,
  running: readonly RunningStore[],
): readonly string[] {
  return desiredStores(stores).flatMap((desired) => {
    const there = running.find(({ name }) => name === desired.name);
    return there ? unappliedOf(desired, there).map((text) => `store ${desired.name}: ${text}`) : [];
  });
}

function unappliedOf(desired: DesiredStore, there: RunningStore): readonly string[] {
  const { name } = desired;
  const { state } = there;
  if (state === "creating") return ["it is still being created"];
  if (state === "removed" || state === "deleting")
    return [`its state is ${state}, and nodes that run with this file create it again`];
  const defaults = Object.entries(storeSettings).map(([key, { usual }]) => [key, usual] as const);
  // A file that names no retention accepts any, since the default depends on the store's age.
  const found = retentionText(there.autoCompaction as Retention | undefined);
  const autoCompaction = desired.autoCompaction ? retentionText(desired.autoCompaction) : found;
  const all = compare(
    { ...desired, home: desired.home ?? there.home, autoCompaction },
    { ...there, autoCompaction: found },
    Object.fromEntries(defaults),
  );
  const flagsOf = ({ key, wanted }: Mismatch) => storeSettings[key]?.flags?.(wanted, desired);
  const told = (some: readonly Mismatch[], remedy: string): readonly string[] =>
    some.length === 0 ? [] : [[...some.map(inWords), remedy].join("; ")];
  const settable = all.filter(flagsOf);
  const flags = new Set(settable.flatMap((it) => flagsOf(it)?.split(/ (?=--allow-all$)/)));
  const set = [shell`meridian store set ${name}`, ...flags].join(" ");
  const moved = all.filter(({ key }) => key === "home");
  const fixed = all.filter((it) => !settable.includes(it) && !moved.includes(it));
  return [
    ...told(fixed, "no command changes that: correct the file, or create another store"),
    ...told(moved, shell`run \`meridian store move ${name} --to ${desired.home ?? "HOME"}\``),
    // One command sets them all, since some are valid only together.
    ...told(settable, `run \`${set}\``),
  ];
}

/** A setting whose value in a file is not in force. */
type Mismatch = Readonly<Record<"key" | "wanted" | "found", string>>;

function compare(
  file: object,
  running: object,
  defaults: Readonly<Record<string, string>>,
): readonly Mismatch[] {
  return Object.entries(defaults).flatMap(([key, usual]) => {
    const textIn = (settings: object): string => {
      const values = [Reflect.get(settings, key) || []].flat().map(String);
      // A name that contains a comma must not pass for two.
      const names = [...new Set(values)].map((it) => (it.includes(",") ? `"${it}"` : it));
      return (key === "priority" ? names : names.toSorted()).join() || usual;
    };
    const wanted = textIn(file);
    const found = textIn(running);
    return wanted === found ? [] : { key, wanted, found };
  });
}

function inWords({ key, wanted, found }: Mismatch): string {
  // The hash of a password stays out of logs.
  if (key === "superDigest") return "superDigest is not the file's";
  return `${key} is ${found}, but the file specifies ${wanted}`;
}
