import { durationText } from "@meridian/input";

import { repairOf } from "./pauses.ts";
import { type RegionLoss, windowMs, type ZoneLoss } from "./region-loss.ts";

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
    ...((zone.downtime.kind === "bounded" ? zone.downtime.ms : Infinity) > maxDowntime
      ? [`without ${region}, ${zone.prefix} ${stopText(zone)}`]
      : []),
    ...(windowMs(zone.loss) > maxLoss
      ? [`without ${region}, ${zone.prefix} may lose ${lossText(zone)}`]
      : []),
  ]);
}

function stopText(zone: ZoneLoss): string {
  if (!isDoubted(zone)) return `cannot accept writes ${pauseText(zone)}`;
  return zone.now === "bad" ? "accepts no writes even now" : "is not known to accept writes";
}

/** Whether a zone's state before the loss is all that stands against a bound on its downtime. */
function isDoubted({ downtime, pauses }: ZoneLoss): boolean {
  return downtime.kind === "unbounded" && pauses.every(({ kind }) => kind === "election");
}

/** Describes a zone's write downtime. */
export function pauseText(zone: ZoneLoss): string {
  const { downtime, now } = zone;
  if (isDoubted(zone)) return now === "bad" ? "stopped already" : "not known";
  if (downtime.kind === "unbounded") return "until repaired";
  return downtime.ms === 0 ? "no pause" : `for up to ${durationText(downtime.ms)}`;
}

/** Describes which of a zone's acknowledged writes may be lost. */
export function lossText({ loss }: ZoneLoss): string {
  if (loss.kind !== "last") return loss.kind === "none" ? "nothing" : "everything";
  return loss.ms === undefined ? "the most recent writes" : `the last ${durationText(loss.ms)}`;
}

/** The command that restores a zone's writes, and what else to do. Each text may be empty. */
export function repairText({ pauses }: ZoneLoss): Readonly<Record<"remedy" | "advice", string>> {
  const repairs = pauses.map(repairOf);
  const [remedy = ""] = repairs.flatMap(({ command }) => command ?? []);
  return { remedy, advice: repairs.flatMap(({ advice }) => advice ?? []).join("; ") };
}

/** A zone's loss in the JSON of `meridian plan lose`. A time without a bound is null. */
export type ZoneLossJson = Pick<ZoneLoss, "prefix" | "consistency" | "home" | "now"> &
  Readonly<Record<"downtimeMs" | "lossMs", number | null>> &
  Readonly<Record<"remedy" | "advice" | "loss", string>>;

/** Converts a zone's loss for JSON output. */
export function zoneLossJson(zone: ZoneLoss): ZoneLossJson {
  const { prefix, consistency, home, downtime, loss, now } = zone;
  const downtimeMs = downtime.kind === "bounded" ? downtime.ms : null;
  const lossMs = Number.isFinite(windowMs(loss)) ? windowMs(loss) : null;
  const place = { prefix, consistency, home };
  return { ...place, downtimeMs, ...repairText(zone), loss: loss.kind, lossMs, now };
}
