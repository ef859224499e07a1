import { isInGroup, type Ownership } from "@meridian/tree";
import { Consistency } from "@meridian/wire";
import type { Place } from "../serving-node.ts";
import type { Refusal } from "../refusal.ts";
import { isHeldAt } from "../residency.ts";

/** How a node serves a read. */
export type ReadPlan =
  | {
      readonly kind: "serve";
      /** Whether the read waits for a read index first. */
      readonly barrier: boolean;
      /** The consistency reported in the response. */
      readonly delivered: Consistency;
      /** The cluster whose data age is reported as the response's staleness. */
      readonly ageOf: string;
      /**
       * Whether the path is in an eventual zone, so that the response reflects writes from all
       * regions.
       */
      readonly eventual: boolean;
    }
  | { readonly kind: "refuse"; readonly refusal: Refusal };

/**
 * Decides how a node serves a read of a path, or which cluster should serve it. The node either
 * provides the requested consistency, returns staler data along with its age, or refuses. The
 * response names the level that was delivered. That is never `quorum`, which a router gathers.
 */
export function planRead(place: Place, ownership: Ownership, asked: number): ReadPlan {
  const { cluster } = ownership;
  if (cluster === place.cluster && place.tier !== "edge") return planOwn(place, asked);
  if (cluster === undefined) return planEventual(place, ownership, asked);
  if (!isHeldAt(place, ownership)) return moved(place, cluster);
  const mirrored = isMirroredAt(place, ownership);
  if (mirrored && asked === Consistency.EVENTUAL) {
    return serve(false, Consistency.EVENTUAL, cluster, false);
  }
  if (mirrored && asked === Consistency.REGIONAL && place.tier === "regional") {
    return serve(false, Consistency.REGIONAL, cluster, false);
  }
  const to = place.tier === "edge" && asked === Consistency.REGIONAL ? place.cluster : cluster;
  return moved(place, to);
}

/** Whether a node's copy of another cluster's zone serves reads. */
function isMirroredAt({ tier, cluster }: Place, { zone }: Ownership): boolean {
  const { replicate } = zone;
  if (tier === "global" || replicate === "none") return false;
  return replicate === "all" || !isInGroup(zone) || replicate.includes(cluster);
}

/** Plans a read of a group's copy of the system tables, which only the platform's nodes read. */
export function planTableRead(cluster: string): ReadPlan {
  return serve(false, Consistency.EVENTUAL, cluster, false);
}

/** Plans a strict read of a mirror that has a lease. Another member may have confirmed a write. */
export function planLeasedRead(owner: string): ReadPlan {
  return serve(true, Consistency.STRICT, owner, false);
}

function planOwn(place: Place, asked: number): ReadPlan {
  if (asked === Consistency.REGIONAL || asked === Consistency.EVENTUAL) {
    return serve(false, asked, place.cluster, false);
  }
  return serve(true, Consistency.STRICT, place.cluster, false);
}

function planEventual(place: Place, ownership: Ownership, asked: number): ReadPlan {
  if (asked === Consistency.STRICT) {
    return refuse({
      code: "UNSUPPORTED",
      message:
        "strict reads are not supported in an eventual zone: use quorum, regional or eventual",
    });
  }
  if (asked === Consistency.QUORUM) {
    const message = "a session stream reads from one region: use a unary call for a quorum read";
    return refuse({ code: "UNSUPPORTED", message });
  }
  if (place.tier === "global" || !isHeldAt(place, ownership)) return moved(place, "");
  if (asked === Consistency.EVENTUAL || asked === Consistency.UNSPECIFIED) {
    return serve(false, Consistency.EVENTUAL, place.cluster, true);
  }
  if (place.tier === "edge") return moved(place, place.cluster);
  return serve(true, Consistency.REGIONAL, place.cluster, true);
}

function serve(
  barrier: boolean,
  delivered: Consistency,
  ageOf: string,
  eventual: boolean,
): ReadPlan {
  return { kind: "serve", barrier, delivered, ageOf, eventual };
}

function refuse(refusal: Refusal): ReadPlan {
  return { kind: "refuse", refusal };
}

/** Redirects a reader to another cluster, or to any region if `cluster` is "". */
export function moved(place: Place, cluster: string): ReadPlan {
  const owner = cluster === "" ? "a regional cluster" : `cluster ${cluster}`;
  return refuse({
    code: "MOVED",
    message:
      `${place.node} cannot serve this read at the requested consistency: ` + `send it to ${owner}`,
    hint: cluster,
  });
}
