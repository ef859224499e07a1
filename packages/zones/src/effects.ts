import type { ConflictPolicy } from "@meridian/merge";
import type { AckSettings, EdgeSettings, ResidencySettings, ZoneSettings } from "./settings.ts";

/** Describes the effects of a zone change on its clients, one sentence each. */
export function effectsOf(
  before: ZoneSettings | undefined,
  after: ZoneSettings | undefined,
): readonly string[] {
  if (after === undefined)
    return ["No zone covers these paths any more, so they cannot be written."];
  return [
    ...effectOnWriters(before, after),
    ...effectOnConflicts(before, after),
    ...effectOfResidency(before, after),
    ...effectOfCuts(before, after),
    ...effectOnReads(before, after),
    ...effectsOfAcks(before ?? {}, after),
    ...effectOfEdge(before ?? {}, after),
  ];
}

/** The effect that every move of a zone's home has on ZooKeeper's clients. */
export const effectOnZxids: string =
  "Unless the zone is a store, its zxids at a ZooKeeper door may fall: " +
  "use sequence numbers as fencing tokens there.";

/** A zone's conflict policy, or undefined if it cannot have conflicts. */
export function conflictOf(zone: ZoneSettings | undefined): ConflictPolicy | undefined {
  const { consistency, degraded, conflict = "lww" } = zone ?? {};
  return consistency === "eventual" || degraded === "provisional" ? conflict : undefined;
}

/** For each conflict policy, a clause that describes what readers see. */
const outcomes: Readonly<Record<ConflictPolicy, string>> = {
  lww: "the latest value wins",
  fww: "the first value wins",
  "region-priority": "the region listed first in the zone wins",
  siblings: "all values are kept until a client replaces them",
  application: "all values are kept until the application merges them",
  counter: "their increments are summed",
  set: "all added elements are kept",
  map: "their fields are merged, and the latest value of each field wins",
};

/** Describes which cluster accepts the writes of a zone. */
function writersOf({ consistency, home = "" }: ZoneSettings): string {
  if (consistency === "strict" && home !== "")
    return `Group ${home} accepts and orders all writes.`;
  if (consistency === "strict") return "The global tier accepts and orders all writes.";
  if (consistency === "eventual")
    return "Every region accepts writes and replicates them to the others.";
  const owner = home === "{region}" ? "The region in the path" : home;
  return `${owner} accepts all writes; other regions have read-only mirrors.`;
}

function effectOnWriters(before: ZoneSettings | undefined, after: ZoneSettings): readonly string[] {
  const isOwnedAlike = (before?.home ?? "") === (after.home ?? "");
  return before?.consistency === after.consistency && isOwnedAlike ? [] : [writersOf(after)];
}

function effectOnConflicts(
  before: ZoneSettings | undefined,
  after: ZoneSettings,
): readonly string[] {
  const old = conflictOf(before);
  const now = conflictOf(after);
  if (now === undefined || old === now) return [];
  const effect = `When several regions write to a znode concurrently, ${outcomes[now]}.`;
  if (after.consistency !== "eventual" || (old ?? "lww") === now) return [effect];
  const exchange = "Regions exchange the zone's data again; reads are not interrupted.";
  const parts = "Replicated sets and maps that were written under `lww` can be used only under it.";
  return old === "lww" ? [effect, parts, exchange] : [effect, exchange];
}

function effectOfCuts(before: ZoneSettings | undefined, after: ZoneSettings): readonly string[] {
  if (after.degraded !== "provisional" || before?.degraded === "provisional") return [];
  return [
    "A region that is cut off accepts provisional writes, which are settled when it reconnects.",
  ];
}

function effectOnReads(before: ZoneSettings | undefined, after: ZoneSettings): readonly string[] {
  const [wasLocal, isLocal] = [before, after].map((zone) => zone?.strictReads === "local");
  if (wasLocal === isLocal) return [];
  return isLocal
    ? ["Regions serve strict reads from their mirrors, and writes wait for those regions."]
    : ["Strict reads go to the owner, and writes no longer wait for the regions."];
}

/** Describes the effect of a new restriction on data that is already stored elsewhere. */
function effectOfResidency(
  before: ResidencySettings | undefined,
  after: ResidencySettings,
): readonly string[] {
  const old = before?.residency;
  const now = after.residency;
  if (String(old) === String(now)) return [];
  if (now === undefined || now === "all") return ["All regions may mirror the data again."];
  const where = now.join(", ");
  return [
    `The data is restricted to ${where}; other regions purge their mirrors, including from disk.` +
      " Witnesses of a former home keep their logs.",
  ];
}

/** Describes the effects of a change to the acknowledgement settings. */
function effectsOfAcks(
  { acks: old = "async" }: AckSettings,
  { acks: now = "async", consistency }: ZoneSettings,
): readonly string[] {
  if (old === now) return [];
  if (consistency === "strict") {
    return ["The `acks` setting ends: a move back to a region restores it."];
  }
  if (now === "async") {
    return [
      "Writes no longer wait for other regions: losing a region loses its most recent writes.",
    ];
  }
  const who = now === "all" ? "all other regions have" : `${now} other ${regionsHave(now)}`;
  return [
    `A write is acknowledged once ${who} persisted it, which adds a cross-region round trip.`,
  ];
}

function regionsHave(count: number): string {
  return count === 1 ? "region has" : "regions have";
}

/** Describes the effects of a change to the edge policy. */
function effectOfEdge(
  { edge: old = "mirror" }: EdgeSettings,
  { edge: now = "mirror" }: EdgeSettings,
): readonly string[] {
  if (old === now) return [];
  if (now === "mirror") return ["Edges mirror all of the data."];
  if (now === "on-demand") return ["Edges cache only the data that their clients read."];
  return ["Edges store none of the data: their clients are served by regional nodes."];
}
