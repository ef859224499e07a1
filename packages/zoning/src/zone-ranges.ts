import type { IRangeSize } from "@meridian/wire";
import {
  type ChangedRange,
  concernsData,
  parseZones,
  planChange,
  regionTemplate,
  type ZoneSettings,
} from "@meridian/zones";

/** A subtree that a zone change concerns, without the zones below its root. */
export interface ZoneRange {
  /** The root of the subtree. */
  readonly path: string;
  /** The owner before the change, or "" in an eventual zone. */
  readonly from: string;
  /** The owner after the change, or "" in an eventual zone. */
  readonly to: string;
  /** The clusters that start to store the range. */
  readonly gaining: readonly string[];
  /** The clusters that stop storing the range. */
  readonly losing: readonly string[];
  /** Its znodes, and the bytes of their values. Absent if no cluster has measured them. */
  readonly size?: { readonly nodes: number; readonly bytes: number };
}

/** Plans the step between two tables. The servers judge a table that this client cannot parse. */
export function changedRanges(
  before: readonly ZoneSettings[],
  after: readonly ZoneSettings[],
  regions: readonly string[],
): readonly ChangedRange[] {
  const [old, now] = [before, after].map((zones) => parseZones(JSON.stringify(zones)));
  return typeof old === "object" && typeof now === "object" ? planChange(old, now, regions) : [];
}

/** The ranges whose data a step concerns, each with the size of its largest copy. */
export function measuredRanges(
  ranges: readonly ChangedRange[],
  sizes: readonly IRangeSize[],
): readonly ZoneRange[] {
  return ranges.filter(concernsData).flatMap(({ path, before, after, gaining, losing }) => {
    const [most] = sizes.filter((it) => it.path === path).sort((a, b) => b.nodes - a.nodes);
    if (path.includes(regionTemplate) && !most?.nodes) return [];
    const size = most && { size: { nodes: most.nodes, bytes: most.bytes } };
    return { path, from: before.cluster ?? "", to: after.cluster ?? "", gaining, losing, ...size };
  });
}
