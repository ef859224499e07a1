import { Holding, isInGroup, type Zone } from "@meridian/tree";
import { copiedHint, type IWatch, templateHint, WatchKind } from "@meridian/wire";
import { beginsBelow, zonesPath } from "@meridian/zones";
import type { Clock } from "../clock.ts";
import { refuseUncopied } from "../reads/missing-copy.ts";
import { templateRoots } from "../reads/template-children.ts";
import type { Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";
import { isRecursive, type WatchSubject } from "./watch-events.ts";

/** How long after the copy of a range a watcher may still be served from before it, elsewhere. */
const freshCopyMs = 10_000;

/** Redirects a watcher if this node would miss events, because it does not store their zone. */
export function refuseUnheard(
  { place, tree }: Pick<ServingNode, "place" | "tree">,
  {
    path,
    kind,
    isUnresumable,
  }: Pick<WatchSubject, "path" | "kind"> & { readonly isUnresumable?: boolean },
): Refusal | undefined {
  const { holding } = tree;
  if (!holding.isGroup && !holding.isSelective) return undefined;
  const { cluster: owner = "", zone: own } = tree.ownership(path);
  // The SDK expects the global tier to omit the zones that have always been the regions'.
  const counts = (zone: Zone): boolean => {
    if (owner !== tree.ownership(zonesPath).cluster) return true;
    return (
      isUnresumable || isInGroup(own) || isInGroup(zone) || tree.isGroup(zone.moved?.from ?? "")
    );
  };
  const gapsOf = (holder: Holding) =>
    (isRecursive(kind) ? gapsBelow(holder, path) : []).filter(counts);
  const paths = [path, ...(hasChildEvents(kind) ? templateRoots(tree, path) : [])];
  const hears = (holder: Holding): boolean =>
    paths.every((it) => holder.has(it)) && gapsOf(holder).length === 0;
  if (hears(holding)) return undefined;
  const hearing = [owner, ...tree.regions].filter((cluster) => {
    return hears(new Holding(holding.zones, { cluster, isGroup: tree.isGroup(cluster) }));
  });
  const [first] = hearing;
  if (first === undefined) {
    const remedy = "watch each zone, or mirror them with `replicate`";
    const message = `no cluster stores both ${path} and the zones below it: ${remedy}`;
    return { code: "UNSUPPORTED", message };
  }
  const hint = first !== owner && hearing.length === tree.regions.length ? "" : first;
  const where = hint === "" ? "on a regional node" : `in ${hint}`;
  const message = `${place.node} does not receive all changes to ${path}: watch it ${where}`;
  return { code: "MOVED", message, hint };
}

function hasChildEvents(kind: number): boolean {
  return kind === WatchKind.CHILD || kind === WatchKind.PERSISTENT;
}

/**
 * Ends an SDK's watch that knows no cluster but this group, and would miss a template's children.
 * The SDK follows the hint to a region.
 */
export function refuseStranded(
  { tree }: Pick<ServingNode, "tree">,
  { path, kind, from, isUnresumable }: IWatch,
): Refusal | undefined {
  if (!tree.holding.isGroup || !hasChildEvents(kind) || isUnresumable) return undefined;
  const template = templateRoots(tree, path).find((it) => !tree.holding.has(it));
  if (template === undefined || !tree.holding.has(path)) return undefined;
  if (from.some(({ cluster }) => !tree.isGroup(cluster))) return undefined;
  const remedy = "watch at the level regional";
  const message = `${tree.cluster} does not receive the children in ${template}: ${remedy}`;
  return { code: "UNSUPPORTED", message, hint: templateHint };
}

/** Like `refuseUnheard`, but a new watch that can go elsewhere also needs the zones' data here. */
export function refuseOpening(member: ServingNode, watch: IWatch): Refusal | undefined {
  const refusal = refuseUnheard(member, watch);
  if (refusal !== undefined || watch.isUnresumable) return refusal;
  return refuseUncopied(member, [watch.path], isRecursive(watch.kind));
}

/** Lets a watcher that resumes from before a fresh copy try the clusters that have the history. */
export function elsewhereFirst(
  refusal: Refusal,
  { member: { tree, place }, clock }: { readonly member: ServingNode; readonly clock: Clock },
  { path, kind, isUnresumable }: IWatch,
): Refusal {
  const isFresh = tree.ranges.lacks.hasGapAfter(
    path,
    isRecursive(kind),
    clock.wallMs() - freshCopyMs,
  );
  if (refusal.code !== "COMPACTED" || isUnresumable || !isFresh) return refusal;
  if (tree.ownership(path).cluster === place.cluster) return refusal;
  return { code: "STALE", message: `${place.node} has only just copied ${path}`, hint: copiedHint };
}

/** Sends a strict watcher back to its routing once the zone is eventual, and has no one history. */
export function refuseUnordered(
  { tree }: Pick<ServingNode, "tree">,
  { path }: Pick<WatchSubject, "path">,
): Refusal | undefined {
  if (tree.ownership(path).cluster !== undefined) return undefined;
  return {
    code: "MOVED",
    message: `${path} is in an eventual zone: watch it at the regional level`,
  };
}

/** The zones below a path that a cluster does not store. */
export function gapsBelow(holding: Holding, path: string): readonly Zone[] {
  const above = path === "/" ? [] : path.slice(1).split("/");
  return holding.zones.zones.filter(({ prefix }) => {
    return beginsBelow(prefix.slice(1).split("/"), above) && !holding.has(prefix);
  });
}
