import type { ZoneChange, ZoneSettings } from "@meridian/client";
import { writerRegions } from "../../writers/stage.ts";
import type { Change, History, Round, Table } from "../history.ts";
import { homeIn, permits, policyOf, tableWith, zoneAt } from "../policy.ts";
import type { Finding } from "./finding.ts";

/**
 * After each round, every plot has the policy that some order of the round's changes gives it. A
 * change sets what it names and keeps the rest, and a refused change sets nothing.
 */
export function* judgeSettings({ rounds, plots }: History): Iterable<Finding> {
  let model: Table = [];
  for (const round of rounds) {
    const { changes, after, toMs: atMs } = round;
    const before = round.before.map((zone) => withDormantAcks(policyOf(zone), model));
    const compare = changes.some(({ way }) => way === "restore") ? weakenings : differences;
    const ranked = outcomesOf(before, changes)
      .map((table) => {
        const wrong = plots.flatMap(({ root }) => {
          const found = compare(zoneAt(table, root), policyOf(zoneAt(after, root)));
          return found.map((text) => `${root} has ${text}`);
        });
        return { table, wrong };
      })
      .sort((a, b) => a.wrong.length - b.wrong.length);
    const [best] = ranked;
    const fitting = ranked.filter(({ wrong }) => wrong.length === best?.wrong.length);
    // In a group, nothing shows whether a change with an unknown outcome has set `acks`.
    model = (best?.table ?? []).filter(({ prefix, acks }) => {
      return fitting.every(({ table }) => zoneAt(table, prefix).acks === acks);
    });
    if (best === undefined || best.wrong.length === 0) continue;
    const kind = changes.length > 0 && !changes.some(mayHaveApplied) ? "refusal" : "setting";
    const asked = changes.map(({ way, prefix, outcome }) => `${way} ${prefix} (${outcome})`);
    yield { kind, atMs, text: `after ${asked.join(" and ")}, ${best.wrong.join("; ")}` };
  }
}

/** Whether a change was not refused. */
export function mayHaveApplied({ outcome }: Change): boolean {
  return outcome === "ok" || outcome === "UNKNOWN";
}

/** Returns the tables that may have been in force during a round. */
export function tablesDuring({ before, after, changes }: Round): readonly Table[] {
  const open = changes.filter(mayHaveApplied);
  const between = open.length > 1 ? open.flatMap((change) => applied(before, change)) : [];
  return [before, ...between, after];
}

/** Returns the tables that the changes can leave, in any order. */
function outcomesOf(table: Table, changes: readonly Change[]): readonly Table[] {
  if (changes.length === 0) return [table];
  return changes.flatMap((first) => {
    const rest = changes.filter((change) => change !== first);
    return [
      ...(first.outcome === "ok" ? [] : [table]),
      ...(mayHaveApplied(first) ? applied(table, first) : []),
    ].flatMap((next) => outcomesOf(next, rest));
  });
}

/** Returns the tables that one change can leave. A setting that is absent may have any value. */
function applied(table: Table, change: Change): readonly Table[] {
  const { prefix } = change;
  const zone = zoneAt(table, prefix);
  const moved = (home: string): readonly Table[] => {
    const own = tableWith(table, prefix, { ...mirroredAfter(zone, home), ...homeIn(home), home });
    // A zone that returns to its template's home may lose its entry, if that changes no setting.
    const without = tableWith(table, prefix);
    const isAlike = differences(zoneAt(own, prefix), zoneAt(without, prefix)).length === 0;
    return isAlike ? [own, without] : [own];
  };
  switch (change.way) {
    case "put": {
      const next = { ...zone, ...change.settings };
      if (next.home === "") next.home = "global";
      // Only a move lays `acks` to rest, or wakes them.
      if ((next.consistency === "strict") !== (zone.consistency === "strict")) delete next.acks;
      const isListed = table.some((it) => it.prefix === prefix);
      if (!keepsMirrors(zone, change.settings, isListed)) delete next.replicate;
      return [tableWith(table, prefix, { ...next, ...change.settings, home: next.home ?? "" })];
    }
    case "remove":
      return [tableWith(table, prefix)];
    case "write":
      return [tableWith(table, prefix, change.entry && policyOf(change.entry))];
    case "move":
      return moved(change.to);
    case "takeover":
      return writerRegions.filter((region) => region !== change.lost).flatMap(moved);
    case "restore":
      return [table];
  }
}

/** The default of `replicate` depends on the owner, and only the same owner inherits the list. */
function keepsMirrors(zone: ZoneSettings, settings: ZoneChange, isListed: boolean): boolean {
  const { consistency, home = zone.home } = settings;
  if (consistency === undefined) return true;
  const { replicate, ...unset } = zone;
  const isSameOwner =
    consistency === zone.consistency && (home || "global") === (zone.home ?? "global");
  return replicate !== policyOf(unset).replicate && (isListed || isSameOwner);
}

/** An old home joins the named mirrors of a zone with `acks`, if one of those succeeds it. */
function mirroredAfter(zone: ZoneSettings, to: string): ZoneSettings {
  const { acks = "async", replicate, home = "" } = zone;
  if (acks === "async" || typeof replicate !== "object" || !writerRegions.includes(home))
    return zone;
  return replicate.includes(to) ? { ...zone, replicate: [...new Set([...replicate, home])] } : zone;
}

/** `acks` has no effect in a group, but must be in force again when the zone moves to a region. */
function withDormantAcks(zone: ZoneSettings, model: Table): ZoneSettings {
  const { acks } = model.find(({ prefix }) => prefix === zone.prefix) ?? {};
  return acks === undefined ? zone : { acks, ...zone };
}

function differences(wanted: ZoneSettings, found: ZoneSettings): readonly string[] {
  return (Object.keys(found) as (keyof ZoneSettings)[]).flatMap((key) => {
    const [is, due] = [JSON.stringify(found[key]), JSON.stringify(wanted[key])];
    return key === "prefix" || !(key in wanted) || is === due ? [] : `${key} ${is}, not ${due}`;
  });
}

/** A restore may bring back old settings, but takes away no protection. */
function weakenings(old: ZoneSettings, found: ZoneSettings): readonly string[] {
  const acksOf = ({ acks }: ZoneSettings): number => (acks === "all" ? 2 : Number(acks) || 0);
  const isWeaker = {
    acks: found.consistency !== "strict" && acksOf(found) < acksOf(old),
    residency: writerRegions.some((region) => permits(found, region) && !permits(old, region)),
    outside: old.outside === "refused" && found.outside !== "refused",
    edge: old.edge === "none" && found.edge !== "none",
  };
  return Object.entries(isWeaker).flatMap(([key, is]) => (is ? `a weaker setting of ${key}` : []));
}
