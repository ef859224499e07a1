import { globalCluster } from "./ownership.ts";
import type {
  AckSettings,
  EdgeSettings,
  ResidencySettings,
  ZoneChange,
  ZoneSettings,
} from "./settings.ts";

/**
 * Applies a change to a zone. Inherited settings that belong to another consistency level are
 * dropped. Settings given in the change are kept, so that the error can name any that are
 * incompatible.
 */
export function settingsOf(
  prefix: string,
  own: ZoneSettings | undefined,
  above: ZoneSettings | undefined,
  change: ZoneChange,
): ZoneSettings {
  const consistency = change.consistency ?? own?.consistency ?? impliedBy(change, above);
  const residency = residencyOf(own, above, change);
  const kept = { residency: undefined, outside: undefined, ...residency };
  const inherited = own === undefined && above?.consistency === consistency ? above : undefined;
  const known = own ?? policyFrom(inherited, change);
  const settings: Record<string, unknown> = { ...known, ...change, ...kept, prefix, consistency };
  const same = own?.consistency === consistency ? own : inherited;
  Object.assign(settings, placeOf(same, change));
  if (settings["conflict"] !== "region-priority") settings["priority"] = change.priority;
  if (consistency !== "strict") settings["degraded"] = change.degraded;
  Object.assign(settings, strictReadsAfter({ ...known, ...change }));
  delete settings["acks"];
  delete settings["acksShort"];
  delete settings["edge"];
  Object.assign(settings, acksAfter(consistency ?? "strict", own ?? above, change));
  Object.assign(settings, edgeAfter(own, above, change));
  Object.assign(settings, movesOf(own, settings["home"]));
  Object.assign(settings, swapAfter(consistency, own ?? above, change));
  // Drop the undefined settings.
  return JSON.parse(JSON.stringify(settings)) as ZoneSettings;
}

/** Leaves the default out, so that equal policies have equal entries. */
function strictReadsAfter({ strictReads }: ZoneChange): object {
  return { strictReads: strictReads === "owner" ? undefined : strictReads };
}

/** A zone on its way to other regions stays on it, unless the change names a residency. */
function swapAfter(
  consistency: string | undefined,
  known: ZoneSettings | undefined,
  change: ZoneChange,
): object {
  const nextResidency =
    change.residency === undefined ? known?.nextResidency : change.nextResidency;
  if (consistency === "eventual" || nextResidency === undefined) return { nextResidency };
  return { residency: nextResidency, nextResidency: undefined };
}

/** The policies that a new zone takes from one with the same owner. Defaults are left out. */
function policyFrom(
  above: ZoneSettings | undefined,
  { home = above?.home }: ZoneChange,
): ZoneChange {
  if (above === undefined || !isSameOwner(home, above.home)) return {};
  const { conflict = "lww", priority, degraded, replicate = "all", strictReads } = above;
  return {
    ...(conflict !== "lww" && { conflict }),
    ...(priority && { priority }),
    // Local reads need mirrors, and a zone that names its group has none by default.
    ...(strictReads && { strictReads, ...(home && { replicate }) }),
    ...(degraded === "provisional" && { degraded }),
    ...(replicate !== "all" && { replicate }),
  };
}

/** Whether two zones of one kind have the same owner. No home means the global tier. */
function isSameOwner(home: string | undefined, other: string | undefined): boolean {
  return (home || globalCluster) === (other || globalCluster);
}

/** The home of a changed zone. A part of a group's zone is stored wherever that zone is. */
function placeOf(same: ZoneSettings | undefined, change: ZoneChange): object {
  const home = change.home ?? same?.home ?? "";
  if (home === "" || home !== same?.home) return { home };
  const mirrors = same.consistency === "strict" && {
    replicate: change.replicate ?? same.replicate,
  };
  return { home, ...mirrors, copiedBy: same.copiedBy };
}

/** Returns the default consistency level for a new zone. */
function impliedBy(
  { home, conflict, degraded }: ZoneChange,
  above: ZoneSettings | undefined,
): ZoneSettings["consistency"] | undefined {
  if (home !== undefined && home !== "") return "regional";
  if (degraded === "provisional") return "strict";
  return conflict === undefined ? above?.consistency : "eventual";
}

/**
 * Returns the move records to keep when a zone changes. They are kept only if the home is
 * unchanged.
 */
function movesOf(own: ZoneSettings | undefined, home: unknown): Partial<ZoneSettings> {
  const { moving, moved } = own?.home === home ? (own ?? {}) : {};
  // A zone that was modified during a move is no longer deleted if the move is rolled back.
  const kept = moving && { ...moving, ...(moving.isNew === true && { isNew: false }) };
  return { moving: kept, moved } as Partial<ZoneSettings>;
}

/**
 * The residency of a changed zone. A new zone inherits its parent zone's restriction unless the
 * caller overrides it, so that creating a zone never exposes data.
 */
export function residencyOf(
  own: ResidencySettings | undefined,
  above: ResidencySettings | undefined,
  change: ResidencySettings,
): ResidencySettings {
  const known = own ?? above;
  const residency = change.residency ?? known?.residency;
  if (residency === undefined || residency === "all") {
    return change.outside === undefined ? {} : { outside: change.outside };
  }
  const outside = change.outside ?? known?.outside;
  return { residency, ...(outside && { outside }) };
}

/**
 * The edge policy of a changed zone. A new zone inherits its parent zone's policy unless the caller
 * overrides it, so that creating a zone never exposes data.
 */
export function edgeAfter(
  own: EdgeSettings | undefined,
  above: EdgeSettings | undefined,
  change: EdgeSettings,
): EdgeSettings {
  const edge = change.edge ?? (own ?? above)?.edge ?? "mirror";
  return edge === "mirror" ? {} : { edge };
}

/** The acknowledgement settings of a changed zone. A strict zone has none. */
function acksAfter(
  consistency: string,
  before: AckSettings | undefined,
  change: AckSettings,
): AckSettings {
  const { acks = before?.acks ?? "async", acksShort = before?.acksShort } = change;
  if (consistency === "strict" || acks === "async") return {};
  return { acks, ...(acksShort !== undefined && { acksShort }) };
}
