import type { ZoneChange, ZoneSettings } from "@meridian/client";
import { type Draw, drawReplicate } from "../groups/shape.ts";
import { writerRegions } from "../writers/stage.ts";
import type { Table, Intent } from "./history.ts";
import type { Layout } from "./layout.ts";
import { homeIn, policyOf, zoneAt } from "./policy.ts";

/** Draws the changes of a round. Most are plausible, but the platform must refuse some. */
export function drawIntents(draw: Draw, layout: Layout, table: Table): readonly Intent[] {
  const prefix = draw(layout.prefixes);
  const { home = "", prefix: own } = zoneAt(table, prefix);
  const rivals = draw([false, false, true]) ? [drawIntent(draw, layout, table)] : [];
  if (
    layout.hasFaults &&
    writerRegions.includes(home) &&
    own === prefix &&
    draw([false, false, true])
  ) {
    return [{ way: "takeover", prefix, lost: home }, ...rivals];
  }
  if (draw([...Array(16).keys()]) === 0) return [{ way: "restore", prefix: "/" }];
  return [drawIntent(draw, layout, table), ...rivals];
}

function drawIntent(draw: Draw, { prefixes, clusters }: Layout, table: Table): Intent {
  const prefix = draw(prefixes);
  const zone = policyOf(zoneAt(table, prefix));
  const isListed = table.some((it) => it.prefix === prefix);
  const isMovable = zone.prefix === prefix && clusters.includes(zone.home ?? "");
  const way = draw([
    ...(["put", "put", "put", "put", "write"] as const),
    ...(isListed ? (["remove"] as const) : []),
    ...(isMovable ? (["move", "move", "move"] as const) : []),
  ]);
  if (way === "move") return { way, prefix, to: draw(clusters.filter((it) => it !== zone.home)) };
  if (way === "remove") {
    return draw([false, false, true])
      ? { way: "write", prefix, entry: undefined }
      : { way, prefix };
  }
  const settings = drawSettings(draw, { ...zone, prefix }, clusters);
  if (way === "put") return { way, prefix, settings };
  // A tool that keeps the table in a file knows the policy, and nothing of the placement.
  const { residency = "all", home = "", ...rest } = policyOf({ ...zone, ...settings, prefix });
  const entry = { ...rest, ...(home && homeIn(home)), ...(residency !== "all" && { residency }) };
  return { way, prefix, entry };
}

function drawSettings(draw: Draw, zone: ZoneSettings, clusters: readonly string[]): ZoneChange {
  const { prefix, consistency, home = draw(writerRegions) } = zone;
  const other = draw(writerRegions);
  // The global tier is in us-east.
  const sites = home === "global" ? ["us-east"] : consistency === "strict" ? writerRegions : [home];
  const residency = draw([sites, [...new Set([...sites, other])], [other]]);
  const owner = homeIn(draw(prefix.includes("{region}") ? ["{region}", other] : clusters));
  const conflict = draw<ZoneChange>([
    { conflict: draw(["lww", "counter"]) },
    { conflict: draw(["lww", "fww", "siblings", "application", "counter", "set", "map"]) },
    { conflict: "region-priority", priority: writerRegions },
  ]);
  const promise: ZoneChange =
    consistency === "strict"
      ? { ...homeIn(home), degraded: draw(["refuse", "provisional"]) }
      : draw([{ acks: draw(["async", 1, "all"]) }, { acks: 1, acksShort: draw(["fail", "wait"]) }]);
  return draw<ZoneChange>([
    {},
    owner,
    draw([owner, { ...homeIn(other), residency: [other] }]),
    { consistency: "eventual", ...draw([{}, conflict, conflict]) },
    { residency },
    draw([{ residency: "all" }, { residency, outside: draw(["routed", "refused"]) }]),
    { replicate: drawReplicate(draw) },
    { edge: draw(["mirror", "on-demand", "none"]) },
    promise,
  ]);
}
