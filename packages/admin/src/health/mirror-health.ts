import type { IStatusResponse } from "@meridian/wire";

import { isGroup } from "../cluster-status.ts";
import type { FleetStatus } from "../fleet-status.ts";
import type { ClusterHealth } from "./cluster-health.ts";
import type { Judgement } from "./finding.ts";
import { ownMirrors } from "./own-health.ts";

/** A cluster's copy of another cluster. */
export interface MirrorHealth extends Judgement {
  /** The region or group that holds the copy. */
  readonly region: string;
  readonly origin: string;
  /** Upper bound on the copy's age, or undefined if it is not known. */
  readonly ageMs: number | undefined;
  /** Whether a new copy is in progress. */
  readonly isCopying: boolean;
  /** Entries that the copy lacks, or undefined if the region or the origin's leader is silent. */
  readonly behind: number | undefined;
}

/** Judges each cluster's copies of the clusters that it follows. */
export function mirrorHealths(
  clusters: readonly ClusterHealth[],
  fleet: FleetStatus,
): readonly MirrorHealth[] {
  return clusters.flatMap((holder): readonly MirrorHealth[] => {
    const { name: region } = holder;
    const status = speakerOf(holder, fleet);
    if (status === undefined) {
      const followsAll = !isGroup(fleet.clusters[region]);
      const origins = clusters.filter(
        ({ name }) => name !== region && (followsAll || name === "global"),
      );
      return origins.map(({ name: origin }) => {
        const reason = `${region} is not responding: its mirror of ${origin} is of unknown age`;
        const figures = { ageMs: undefined, behind: undefined, isCopying: false };
        return { region, origin, ...figures, verdict: "unknown", reason };
      });
    }
    return ownMirrors(status, region).map((mirror) => {
      const copy = status.mirrors.find(({ origin }) => origin === mirror.origin);
      const source = fleet.clusters[mirror.origin];
      const isLed = clusters.some(({ name, leader }) => name === mirror.origin && leader !== "");
      const isComparable =
        isLed && source !== undefined && copy?.incarnation === source.incarnation;
      const behind = isComparable ? Math.max(0, source.commitIndex - copy.index) : undefined;
      return { region, behind, ...mirror };
    });
  });
}

/** The status that speaks for a cluster: its leader's, or that of the member furthest ahead. */
export function speakerOf(
  { name, leader }: ClusterHealth,
  { nodes, clusters }: FleetStatus,
): IStatusResponse | undefined {
  const members = (clusters[name]?.members ?? []).filter(({ isReachable }) => isReachable);
  const [ahead] = members.toSorted((a, b) => b.appliedIndex - a.appliedIndex);
  return nodes.find(({ node }) => node === (leader || ahead?.node))?.status;
}
