import { type Encodable, type IZone, WatchKind } from "@meridian/wire";
import { type Zone, type ZonePolicy, ZoneTable } from "@meridian/zones";

/** The zone table of a topology response. A later release may have written it. */
export class ReportedZones extends ZoneTable {
  constructor(zones: readonly Encodable<IZone>[]) {
    super(zones.map(decodeZone));
  }

  /** The zones below a path whose writes a watch of a `WatchKind` reports. */
  zonesWatched(path: string, kind: number, regions: readonly string[]): readonly ZonePolicy[] {
    if (kind === WatchKind.DATA || kind === WatchKind.EXISTS) return [];
    const isShallow = kind === WatchKind.CHILD || kind === WatchKind.PERSISTENT;
    return isShallow ? this.templatesBelow(path, regions) : this.zonesBelow(path, regions);
  }
}

/** Reads the settings that routing depends on. Unlike `parseZones`, it refuses nothing. */
function decodeZone(zone: Encodable<IZone>): Zone {
  const { prefix = "/", home = "", conflict = "lww", priority = [], residency = [] } = zone;
  return {
    prefix,
    consistency: consistencyOf(zone.consistency),
    home,
    conflict: conflict as Zone["conflict"],
    replicate: replicationOf(zone.replicate),
    ...(priority.length > 0 && { priority }),
    ...(residency.length > 0 && { residency }),
    ...optionsOf(zone),
    ...movesOf(zone),
  };
}

/** Parses a consistency name. An unknown name counts as the strongest level. */
function consistencyOf(word: string | undefined): Zone["consistency"] {
  return word === "regional" || word === "eventual" ? word : "strict";
}

function replicationOf(words: readonly string[] = []): Zone["replicate"] {
  if (words.length === 0 || words.includes("all")) return "all";
  return words.includes("none") ? "none" : words;
}

function optionsOf({
  outside,
  degraded,
  acks,
  edge,
  strictReads,
}: Encodable<IZone>): Partial<Zone> {
  return {
    ...(outside === "refused" && { outside }),
    ...(degraded === "provisional" && { degraded }),
    ...(acks === "all" && { acks }),
    ...(Number(acks) > 0 && { acks: Number(acks) }),
    ...((edge === "none" || edge === "on-demand") && { edge }),
    ...(strictReads === "local" && { strictReads }),
  };
}

function movesOf({ moving, moved, fence = 0, copiedBy = [] }: Encodable<IZone>): Partial<Zone> {
  return {
    ...(moving && { moving: { to: moving.to ?? "", id: moving.id ?? "" } }),
    ...(moved && { moved: movedOf(moved) }),
    ...(fence > 0 && { fence }),
    ...(copiedBy.length > 0 && { copiedBy }),
  };
}

function movedOf(moved: NonNullable<Encodable<IZone>["moved"]>): NonNullable<Zone["moved"]> {
  const { from = "", incarnation = 0, index = 0, since = 0, fence = 0, isLost = false } = moved;
  return { from, incarnation, index, since, fence, isLost };
}
