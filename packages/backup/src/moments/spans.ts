import { globalCluster, isWithin } from "@meridian/tree";
import type { Layout, Lifetime, Manifest } from "../archive/format.ts";
import { lastChangeMs } from "../archive/last-changes.ts";
import { beginsMs } from "../archive/reader.ts";
import { hasContent } from "../content/known-stores.ts";
import { isAlive, type Period, periodsOf, sealsOf } from "./periods.ts";

/**
 * What is to be restored: the zone that has a path, the store that has a name, or a cluster that
 * starts empty. With a store, `path` is its root in the backups that do not name their stores.
 */
export type Target =
  | { readonly path: string }
  | { readonly store: string; readonly path?: string | undefined }
  | { readonly cluster: string };

/** Anything that has the manifest of a backup. */
export interface Described {
  readonly manifest: Manifest;
}

/**
 * The moments `[fromMs, untilMs]` that one backup has of a target, under one home. A span with
 * `followedMs` may have none, and then counts only for its last state.
 */
export interface Span<Backup extends Described = Described> {
  readonly backup: Backup;
  readonly fromMs: number;
  readonly untilMs: number;
  /** False for a snapshot, whose state has every write up to its time, and maybe later ones. */
  readonly isExact: boolean;
  /** False for a snapshot that does not know its age. It then has the time at which it was read. */
  readonly isDated: boolean;
  /** Whether the target is a cluster, and the backup lacks one of its zones. */
  readonly isPartial: boolean;
  /** Whether every region writes the target. The span then has it as `home` saw it. */
  readonly isEventual: boolean;
  /** The cluster whose history the span follows; "" if that is unknown. */
  readonly home: string;
  /** If the home is unknown: the time of the target's last change in the backup, or a later one. */
  readonly changedMs?: number | undefined;
  /** If a mirror has followed its home for longer than it can vouch for: until when. */
  readonly followedMs?: number | undefined;
  /** Whether the backup was read from that cluster, and not from a mirror. */
  readonly isOwn: boolean;
  /** From this time on, a restore must not apply the backup's changes. It may be Infinity. */
  readonly cutMs: number;
  /** Why the span ends, if that is known. See `Gap.cause`. */
  readonly endedBy?: string | undefined;
  /** From this time on, the target has another home, or the backup's cluster does not hold it. */
  readonly leftMs?: number | undefined;
}

/** A period of a target in one backup, with the path that it has then. */
export interface Stay extends Period {
  readonly path: string;
  /** See `Span.isPartial`. */
  readonly isPartial?: boolean;
}

/** The periods in which a target exists within a backup's subtree, oldest first. */
export function staysOf(manifest: Manifest, target: Target): readonly Stay[] {
  if ("cluster" in target)
    return holds(manifest, target.cluster) ? [wholly(manifest, target.cluster)] : [];
  const lives = "store" in target ? livesOf(manifest, target.store, target.path) : [target];
  return lives.flatMap(({ path, ...life }: Lifetime & { readonly path: string }) => {
    if (!isWithin(path, manifest.path)) return [];
    return periodsOf(manifest, path).flatMap((period) => {
      const fromMs = Math.max(period.fromMs, life.fromMs ?? -Infinity);
      const untilMs = Math.min(period.untilMs, life.untilMs ?? Infinity);
      return fromMs < untilMs ? { ...period, path, fromMs, untilMs } : [];
    });
  });
}

/** The spans of one stay, as its backup alone tells them. `next` is the stay that follows. */
export function spansOf<Backup extends Described>(
  backup: Backup,
  stay: Stay,
  next: Stay | undefined,
): readonly Span<Backup>[] {
  const home = followedAt(backup.manifest, stay.home);
  const isOwn = home !== "" && home === sourceOf(backup.manifest);
  // A cluster's own changes arrive in order, so it has them all until the lack begins.
  const manifest = isOwn ? backup.manifest : coveringAtMost(backup.manifest, stay.coveredMs);
  const firstMs = beginsMs(manifest);
  const heardMs = coveredUntil(manifest, stay.home);
  const tableMs = tableKnownUntil(manifest, stay.home, stay.path);
  const knownMs = Math.min(heardMs, tableMs ?? firstMs);
  const isAged = hasAge(manifest, home) && tableMs !== undefined;
  // The cluster that lags most need not be the home, so it cannot date the snapshot.
  const coveredMs = stay.home === undefined ? Math.max(knownMs, firstMs) : knownMs;
  const isExact = knownMs >= firstMs && isAged;
  // Releases without `followed` asked no node for its age, and their own snapshots count as fresh.
  const isFresh = isOwn && manifest.followed === undefined && manifest.isLeaderless !== true;
  const traits = {
    isExact,
    isDated: isFresh || isAged,
    isPartial: stay.isPartial === true,
    isEventual: stay.home === "",
    ...(home === "" && { changedMs: lastChangeMs(manifest, stay.path) }),
  };
  const spanOf = (fromMs: number, { fromMs: endMs, cause }: Hole): Span<Backup> | [] => {
    const untilMs = Math.min(coveredMs, endMs - 1);
    // The snapshot of a mirror that lags shows a moment before the backup began.
    const startMs = fromMs === -Infinity ? Math.min(firstMs, coveredMs) : Math.max(firstMs, fromMs);
    const followedMs = Math.min(heardMs, endMs - 1);
    if (Math.max(untilMs, followedMs) < startMs) return [];
    const leftMs = endMs === stay.untilMs && next?.fromMs === endMs ? endMs : undefined;
    const end = {
      cutMs: endMs,
      endedBy: cause,
      leftMs,
      ...(followedMs > untilMs && { followedMs }),
    };
    return { backup, fromMs: startMs, untilMs, home, isOwn, ...traits, ...end };
  };
  const end = { fromMs: stay.untilMs, untilMs: Infinity, cause: causeOfEnd(manifest, stay, next) };
  const moves = isOwn ? unsealingsOf(manifest, stay.path) : movesOf(manifest, stay.path);
  const holes = holesOf(manifest, stay.path, home, moves).filter((it) => it.fromMs < stay.untilMs);
  let { fromMs } = stay;
  return [...holes, end].flatMap((hole) => {
    const span = spanOf(fromMs, hole);
    fromMs = Math.max(fromMs, hole.untilMs);
    return span;
  });
}

/** The time up to which a backup has every change of a home, or of all homes if it is unknown. */
export function coveredUntil(manifest: Manifest, home: string | undefined): number {
  const { coveredMs = {}, untilMs } = manifest;
  const times = Object.values(coveredMs);
  if (times.length === 0) return untilMs;
  const firstMs = beginsMs(manifest);
  const own = home === undefined ? Math.min(...times) : coveredMs[followedAt(manifest, home)];
  const beforeMs = Math.floor(own ?? firstMs);
  // A change in the millisecond of a bookmark may follow it.
  return beforeMs > firstMs ? beforeMs - 1 : beforeMs;
}

/**
 * The time up to which a backup knows that a path has kept its home, or undefined if it cannot
 * tell. Suppose a zone moves from eu to apac while us is cut off from the global tier. The mirror
 * in us goes on following eu, which no longer writes that zone. The same holds for eu itself, but
 * only once it has closed the zone, since no move ends without that.
 */
export function tableKnownUntil(
  manifest: Manifest,
  home: string | undefined,
  path: string,
): number | undefined {
  const cluster = followedAt(manifest, home);
  const mayMissMove =
    !["", globalCluster].includes(cluster) &&
    (cluster !== sourceOf(manifest) || sealsOf(manifest, path).some((it) => isAlive(it, Infinity)));
  // Releases without `followed` asked no node for the age of the global tier.
  if (!mayMissMove || manifest.followed === undefined || !knows(manifest, globalCluster))
    return Infinity;
  return hasAge(manifest, globalCluster) ? coveredUntil(manifest, globalCluster) : undefined;
}

/** The last moment that a backup has of its own cluster. An idle one is past its last change. */
export function lastMomentOf(manifest: Manifest): number {
  return Math.max(manifest.untilMs, coveredUntil(manifest, sourceOf(manifest)));
}

/** The time up to which a backup was recording. */
export function reachOf({ coveredMs = {}, untilMs }: Manifest): number {
  return Math.floor(Math.max(untilMs, ...Object.values(coveredMs)));
}

/** A manifest whose coverage has not advanced beyond an earlier one. */
function coveringAtMost(manifest: Manifest, earlier: Manifest["coveredMs"]): Manifest {
  if (earlier === undefined) return manifest;
  const times = Object.entries(manifest.coveredMs ?? {}).flatMap(([cluster, timeMs]) => {
    const mostMs = earlier[cluster];
    return mostMs === undefined ? [] : [[cluster, Math.min(timeMs, mostMs)] as const];
  });
  return { ...manifest, coveredMs: Object.fromEntries(times) };
}

/** A time `[fromMs, untilMs)` in which a backup mixes two states. */
interface Hole {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly cause: string | undefined;
}

/** A change of a zone's home, with the clusters from which a mirror must hear to follow it. */
interface Move {
  readonly atMs: number;
  readonly clusters: readonly (string | undefined)[];
}

function movesOf(manifest: Manifest, path: string): readonly Move[] {
  const periods = periodsOf(manifest, path);
  return periods.slice(1).flatMap(({ fromMs, home }, at) => {
    const former = periods[at]?.home;
    return home === former ? [] : { atMs: fromMs, clusters: [former, home, globalCluster] };
  });
}

/** A home learns from the global tier what has become of a zone that it has closed. */
function unsealingsOf(manifest: Manifest, path: string): readonly Move[] {
  return sealsOf(manifest, path).flatMap(({ untilMs }) => {
    return untilMs === undefined ? [] : { atMs: untilMs, clusters: [globalCluster] };
  });
}

/**
 * The home's resyncs are holes, and so is a resync in which a mirror skipped a move. Suppose us is
 * cut off while a zone moves from eu to apac. The mirror in us then misses eu's last writes, or
 * learns of the move late, so that it has a right state under neither home.
 */
function holesOf(
  { layout }: Manifest,
  path: string,
  home: string,
  moves: readonly Move[],
): readonly Hole[] {
  const skipsMove = ({ cluster, fromMs, untilMs }: Layout["resyncs"][number]): boolean =>
    moves.some((it) => it.clusters.includes(cluster) && fromMs <= it.atMs && it.atMs <= untilMs);
  const resyncs = (layout?.resyncs ?? [])
    .filter((it) => it.cluster === home || home === "" || skipsMove(it))
    .map(({ fromMs, untilMs }) => ({ fromMs, untilMs, cause: "resync" }));
  const switches = (layout?.switches ?? [])
    .filter((it) => isWithin(path, it.path))
    .map(({ fromMs = -Infinity, untilMs = Infinity }) => ({ fromMs, untilMs, cause: "switch" }));
  return [...resyncs, ...switches].sort((a, b) => a.fromMs - b.fromMs);
}

function causeOfEnd(manifest: Manifest, stay: Stay, next: Stay | undefined): string | undefined {
  if (stay.untilMs === Infinity) return manifest.endedBy;
  if (next?.fromMs !== stay.untilMs) return "deleted";
  // A cluster reports that it no longer stores a zone before it passes on the new zone table.
  const hasMoved = (next.lack?.home ?? next.home) !== stay.home;
  return hasMoved ? "moved" : next.lack?.cause;
}

/**
 * The cluster whose clock dates a zone. Every region writes an eventual zone, and a platform of
 * one cluster serves the zones of homes that it does not have.
 */
function followedAt(manifest: Manifest, home: string | undefined): string {
  if (home === undefined) return "";
  return knows(manifest, home) ? home : sourceOf(manifest);
}

/** The cluster that a backup was read from. A region that is only a site reads the global tier. */
export function sourceOf(manifest: Manifest): string {
  const { region = "" } = manifest;
  return !knows(manifest, region) && knows(manifest, globalCluster) ? globalCluster : region;
}

function knows(
  { coveredMs = {}, indexes = {}, incarnations = {} }: Manifest,
  cluster: string,
): boolean {
  return [coveredMs, indexes, incarnations].some((it) => Object.hasOwn(it, cluster));
}

/** Whether a backup tells how old its data of a home is. Old ones do so only by own changes. */
function hasAge(manifest: Manifest, home: string): boolean {
  const { coveredMs = {}, segments } = manifest;
  if (Object.keys(coveredMs).length > 0) return home === "" || home in coveredMs;
  return ["", sourceOf(manifest)].includes(home) && segments.some(({ kind }) => kind === "changes");
}

function livesOf(
  { path, layout, stores }: Manifest,
  name: string,
  root: string | undefined,
): readonly (Lifetime & { readonly path: string })[] {
  // The backup of a subtree does not see when a store that is being created becomes complete.
  if (stores !== undefined)
    return stores
      .filter((it) => it.name === name && hasContent(it))
      .map((it) => ({ path: it.root }));
  if (layout?.firstTableMs !== undefined) return layout.stores.filter((it) => it.name === name);
  // A backup of all whose tables are unreadable may have the store, and a restore has to say so.
  return root === undefined && path !== "/" ? [] : [{ path: root ?? "/" }];
}

/** Whether a cluster could start from a backup. Another group's part has none of its zones. */
function holds(manifest: Manifest, cluster: string): boolean {
  const { path, layout, lacks = [] } = manifest;
  const source = sourceOf(manifest);
  if (path !== "/") return false;
  if (source === cluster) return true;
  const isLacking = (root: string): boolean => periodsOf(manifest, root).at(-1)?.lack !== undefined;
  const own = (layout?.zones ?? []).filter((it) => it.home === cluster && it.untilMs === undefined);
  if (own.some((zone) => !isLacking(zone.path))) return true;
  const isTier = source === globalCluster || lacks.some(({ cause }) => cause === "tier");
  return !isTier && !lacks.some((it) => it.home === cluster && it.cause !== "residency");
}

function wholly({ lacks = [] }: Manifest, home: string): Stay {
  const isPartial = lacks.some((lack) => lack.home === home);
  return { path: "/", fromMs: -Infinity, untilMs: Infinity, home, isPartial };
}
