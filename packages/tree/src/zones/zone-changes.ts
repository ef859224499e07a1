import type { Zone, ZoneTable } from "@meridian/zones";

/** Number of changes kept. A change is looked up when its write is answered. */
const changesMax = 64;
/** Maximum length of a description, since one write may replace a table of a thousand zones. */
const charactersMax = 4_096;

/** Describes the latest changes of the zone table, for the audit log. Snapshots omit them. */
export class ZoneChanges {
  readonly #byIndex = new Map<number, string>();

  /** Records that the entry at `index` replaced the table. */
  note(index: number, before: ZoneTable, after: ZoneTable): void {
    this.#byIndex.set(index, describe(before.zones, after.zones));
    const [oldest = index] = this.#byIndex.keys();
    if (this.#byIndex.size > changesMax) this.#byIndex.delete(oldest);
  }

  /** Such as `zone /orders changed: acks unset -> 1`; undefined if the change is not kept. */
  at(index: number): string | undefined {
    return this.#byIndex.get(index);
  }
}

function describe(before: readonly Zone[], after: readonly Zone[]): string {
  const old = new Map(before.map((zone) => [zone.prefix, zone]));
  const now = new Map(after.map((zone) => [zone.prefix, zone]));
  const changes = [...new Set([...now.keys(), ...old.keys()])].flatMap((prefix) => {
    const change = changeOf(old.get(prefix), now.get(prefix));
    return change === undefined ? [] : [`zone ${prefix} ${change}`];
  });
  let text = "";
  for (const [told, change] of changes.entries()) {
    if (text.length > charactersMax) return `${text}; and ${changes.length - told} more zones`;
    text += `${told === 0 ? "" : "; "}${change.slice(0, charactersMax)}`;
  }
  return text || "no zone changed";
}

function changeOf(before: Zone | undefined, after: Zone | undefined): string | undefined {
  if (after === undefined) return "removed";
  const now = settingsOf(after);
  if (before === undefined) return `created: ${[...now].map((it) => it.join(" ")).join(", ")}`;
  const old = settingsOf(before);
  const changes = [...new Set([...now.keys(), ...old.keys()])]
    .filter((key) => old.get(key) !== now.get(key))
    .map((key) => `${key} ${old.get(key) ?? "unset"} -> ${now.get(key) ?? "unset"}`);
  return changes.length === 0 ? undefined : `changed: ${changes.join(", ")}`;
}

/** A zone's settings in words. Of the records of a move, only the regions matter to a reader. */
function settingsOf({ moving, moved, ...settings }: Zone): ReadonlyMap<string, string> {
  const all = {
    ...settings,
    prefix: undefined,
    stores: settings.stores && JSON.stringify(settings.stores),
    moving: moving && `to ${moving.to}${moving.isLost === true ? " (takeover)" : ""}`,
    moved: moved && `from ${moved.from}${moved.isLost === true ? " (lost)" : ""}`,
  };
  const given = Object.entries(all).filter(([, value]) => value !== undefined && value !== "");
  return new Map(given.map(([key, value]) => [key, String(value)]));
}
