/** What manifests tell of the history that each backup belongs to. */
import type { Manifest } from "../archive/format.ts";
import { sourceOf } from "./spans.ts";

/** A restore skips 2^30 indexes beyond its backup. A recovery or a promotion skips none. */
const restoreGapMin = 2 ** 29;

/** The incarnation of a cluster whose history a backup has. */
export function incarnationOf({ followed, incarnations }: Manifest, cluster: string): number {
  return (followed?.[cluster] ?? incarnations?.[cluster]) || 1;
}

/** The era of that history, if the backup knows it. Two restores never have the same. */
export function eraIn(manifest: Manifest, cluster: string): number | undefined {
  const { incarnation, era } = manifest.running?.[cluster] ?? {};
  return incarnation === incarnationOf(manifest, cluster) ? era : undefined;
}

/** Whether two backups are of one platform. Another platform counts its numbers anew. */
export function isOnePlatform(one: Manifest, other: Manifest): boolean {
  const [a, b] = [one, other].map(platformOf);
  return a !== undefined && b !== undefined && (a === b || a === "" || b === "");
}

/** A platform's identity. It is "" in a backup of all that has none, and unknown in a subtree. */
export function platformOf({ platform, layout, path }: Manifest): string | undefined {
  return (layout?.platform ?? platform)?.trim() ?? (path === "/" ? "" : undefined);
}

/** A key that the backups of one history of one cluster share. */
export function lineOf(manifest: Manifest): string {
  const source = sourceOf(manifest);
  const history = [incarnationOf(manifest, source), eraIn(manifest, source) ?? 0];
  return JSON.stringify([platformOf(manifest), source, ...history]);
}

/** Whether `later` follows another platform than `old`, or a later history of its cluster. */
export function replaces(later: Manifest, old: Manifest): boolean {
  const [own, other] = [old, later].map(platformOf);
  if (own && other && own !== other) return later.startedMs > old.startedMs;
  const source = sourceOf(old);
  const lead = incarnationOf(later, source) - incarnationOf(old, source);
  return lead === 0 ? (eraIn(later, source) ?? 0) > (eraIn(old, source) || Infinity) : lead > 0;
}

/**
 * Whether `later` is of a restored cluster, and none of `all` the backups shows that this cluster
 * took the place of that in `old`. A rehearsal starts from a copy of the location, so it leaves no
 * record in the original, and no cluster of production runs beside it.
 */
export function mayBeRehearsal(later: Manifest, old: Manifest, all: readonly Manifest[]): boolean {
  const source = sourceOf(later);
  const from = incarnationOf(old, source);
  const to = incarnationOf(later, source);
  const isRecorded = ({ recordedIncarnation = Infinity }: Manifest) => recordedIncarnation > from;
  if (to <= from || isRecorded(later)) return false;
  const kin = all.filter((it) => it.isWhole && isOnePlatform(it, later));
  const before = kin.filter((it) => incarnationOf(it, source) === from);
  const since = kin.filter((it) => {
    const incarnation = incarnationOf(it, source);
    return it.path === "/" && sourceOf(it) === source && from < incarnation && incarnation <= to;
  });
  const isRestored = indexIn([later], source) >= indexIn(before, source) + restoreGapMin;
  return isRestored && !since.some((it) => isRecorded(it) || hasSurvivor(it, before));
}

/** Whether a cluster went on from the backups `before`, and ran beside that of a later backup. */
function hasSurvivor({ running = {} }: Manifest, before: readonly Manifest[]): boolean {
  return Object.entries(running).some(([cluster, { incarnation, index }]) => {
    const known = Math.max(0, ...before.map((it) => it.incarnations?.[cluster] ?? 0));
    return incarnation === known && index >= indexIn(before, cluster);
  });
}

function indexIn(manifests: readonly Manifest[], cluster: string): number {
  return Math.max(0, ...manifests.map(({ indexes }) => indexes?.[cluster] ?? 0));
}
