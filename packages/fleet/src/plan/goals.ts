import { durationText } from "@meridian/input";

import type { RegionLoss, ZoneLoss } from "./region-loss.ts";

/** Recovery point and recovery time objectives for the loss of a region. */
export interface Goals {
  /** Maximum window of lost acknowledged writes, in milliseconds. Unlimited if undefined. */
  readonly maxLoss?: number | undefined;
  /** Maximum write downtime, in milliseconds. Unlimited if undefined. */
  readonly maxDowntime?: number | undefined;
}

/** Describes the goals that a region's loss would violate, one sentence each. */
export function brokenGoals({ region, zones }: RegionLoss, goals: Goals): readonly string[] {
  const { maxLoss = Infinity, maxDowntime = Infinity } = goals;
  return zones.flatMap((zone) => [
    ...(zone.downtimeMs > maxDowntime
      ? [`without ${region}, ${zone.prefix} ${stopText(zone)}`]
      : []),
    ...(zone.lossMs > maxLoss
      ? [`without ${region}, ${zone.prefix} may lose ${lossText(zone)}`]
      : []),
  ]);
}

function stopText(zone: ZoneLoss): string {
  if (zone.remedy !== "" || zone.advice !== "" || zone.downtimeMs < Infinity) {
    return `cannot accept writes ${pauseText(zone)}`;
  }
  return zone.now === "bad" ? "accepts no writes even now" : "is not known to accept writes";
}

/** Describes a zone's write downtime. */
export function pauseText({ downtimeMs, now, remedy, advice }: ZoneLoss): string {
  if (remedy === "" && advice === "") {
    if (now === "unknown") return "not known";
    if (now === "bad") return "stopped already";
  }
  if (downtimeMs === 0) return "no pause";
  return downtimeMs === Infinity ? "until repaired" : `for up to ${durationText(downtimeMs)}`;
}

/** Describes which of a zone's acknowledged writes may be lost. */
export function lossText({ loss, lossMs }: ZoneLoss): string {
  if (loss === "none") return "nothing";
  if (loss === "all") return "everything";
  return lossMs === Infinity ? "the most recent writes" : `the last ${durationText(lossMs)}`;
}
