import type { Manifest } from "./archive/format.ts";
import { type Damage, verifyBackup } from "./archive/reader.ts";
import { completed } from "./earlier/completion.ts";
import { openForks } from "./moments/forks.ts";
import type { Fork } from "./moments/histories.ts";
import { lineOf, replaces } from "./moments/lineage.ts";
import { momentsOf, spanAt } from "./moments/moments.ts";
import { type Described, reachOf, type Span, type Target } from "./moments/spans.ts";
import { zonesOf } from "./moments/zones.ts";
import { ifArchived } from "./store/archived-error.ts";
import type { BackupStore } from "./store/store.ts";

/** Retention rules. If both are set, a backup is pruned only when both allow it. */
export interface PruneRules {
  /** Number of complete backups to keep of each zone, for each path that is backed up. */
  readonly keep?: number | undefined;
  /** Prunes only backups that ended before this time, in milliseconds since 1970. */
  readonly endedBeforeMs?: number | undefined;
  readonly nowMs: number;
  /** The backups in the other clusters' locations, which may have a zone that has moved out. */
  readonly elsewhere?: readonly Described[] | undefined;
}

/** The backups that a prune would delete, and the damage found while planning it. */
export interface PrunePlan {
  /** The backups to delete, oldest first. */
  readonly going: readonly Manifest[];
  /** Damaged files in backups that would otherwise have counted toward the number to keep. */
  readonly damages: readonly Damage[];
  /** While the location has a fork, all its backups are kept. */
  readonly forks: readonly Fork[];
  /** The backups that stay only because they are the last of a history that was replaced. */
  readonly spared: readonly Manifest[];
}

/**
 * Chooses the backups to delete from one location, after verifying those that will be kept. A
 * damaged backup counts as incomplete, so an earlier one is kept in its place. An archived one
 * cannot be verified, and counts as intact.
 */
export async function planPrune(
  store: BackupStore,
  stored: readonly Manifest[],
  rules: PruneRules,
): Promise<PrunePlan> {
  const manifests: Manifest[] = [];
  for (const each of stored) manifests.push(await completed(store, each));
  const forks = forksIn(manifests);
  const found = new Map<string, readonly Damage[]>();
  for (;;) {
    const judged = manifests.map((each) => {
      return (found.get(each.id)?.length ?? 0) > 0 ? { ...each, isWhole: false } : each;
    });
    const going = prunable(judged, rules);
    const shrinking = new Set(going.filter((it) => it.isDeleted !== true).map(({ path }) => path));
    const unread = judged.filter((each) => {
      const isKept = each.isWhole && !going.includes(each);
      return isKept && shrinking.has(each.path) && !found.has(each.id);
    });
    if (unread.length === 0) {
      const spared = forks.length > 0 ? [] : freeAndSpared(judged, rules).spared;
      return { going, damages: [...found.values()].flat(), forks, spared };
    }
    for (const each of unread)
      found.set(each.id, await verifyBackup(store, each).catch(ifArchived([])));
  }
}

/**
 * Lists the backups of one location that can be deleted, oldest first. These are always kept:
 * - those from which the latest state of a zone, a store or a cluster would be restored;
 * - those that ended after the latest complete backup of their path;
 * - all, while the location has two histories of a cluster, since either may be the true one;
 * - what the rules would keep of a replaced history alone, since its successor may be a rehearsal;
 * - the last backup that shows a restore to be real;
 * - backups in progress;
 * - backups whose manifest is lost or archived, because their path is unknown;
 * - the last backup that records a cluster's highest incarnation, since a restore must start a
 *   higher one.
 */
export function prunable(manifests: readonly Manifest[], rules: PruneRules): readonly Manifest[] {
  const deleted = manifests.filter(({ isDeleted }) => isDeleted === true);
  if (forksIn(manifests).length > 0) return deleted;
  const there = manifests.filter(({ isDeleted }) => isDeleted !== true);
  const { free } = freeAndSpared(there, rules);
  const going = new Set(free.map(({ id }) => id));
  const known = new Map<string, number>();
  const knowsMore = ({ incarnations = {} }: Manifest): boolean => {
    const news = Object.entries(incarnations).filter(([name, at]) => at > (known.get(name) ?? 1));
    for (const [name, incarnation] of news) known.set(name, incarnation);
    return news.length > 0;
  };
  for (const manifest of there) if (!going.has(manifest.id)) knowsMore(manifest);
  for (const manifest of free) if (knowsMore(manifest)) going.delete(manifest.id);
  const kept = there.filter(({ id }) => !going.has(id));
  if (forksIn(kept).length > 0) {
    const proof = free.find((it) => forksIn([...kept, it]).length === 0);
    if (proof === undefined) return deleted;
    going.delete(proof.id);
  }
  return [...deleted, ...there.filter(({ id }) => going.has(id))];
}

/** Splits the backups that the rules give up by whether their own history can do without them. */
function freeAndSpared(
  manifests: readonly Manifest[],
  rules: PruneRules,
): Record<"free" | "spared", readonly Manifest[]> {
  const there = manifests.filter(({ isDeleted }) => isDeleted !== true);
  const expendableOf = (some: readonly Manifest[]): readonly Manifest[] =>
    [...new Set(some.map(({ path }) => path))].flatMap((path) =>
      expendable(
        some.filter((each) => each.path === path),
        rules,
      ),
    );
  const lasts = [...new Map(there.map((it) => [lineOf(it), it])).values()];
  const ended = there.filter((it) => it.isWhole && lasts.some((last) => replaces(last, it)));
  const needed = new Set(ended);
  for (const line of new Set(ended.map(lineOf)))
    for (const each of expendableOf(ended.filter((it) => lineOf(it) === line))) needed.delete(each);
  const all = expendableOf(there);
  return { free: all.filter((it) => !needed.has(it)), spared: all.filter((it) => needed.has(it)) };
}

function forksIn(manifests: readonly Manifest[]): readonly Fork[] {
  return openForks(manifests.map((manifest) => ({ manifest })));
}

/** Returns the backups of one path that the retention rules allow to be deleted, newest first. */
function expendable(manifests: readonly Manifest[], rules: PruneRules): readonly Manifest[] {
  const { endedBeforeMs = Infinity, nowMs } = rules;
  const sound = manifests.filter((each) => each.isWhole && each.lost === undefined);
  const backups = sound.map((manifest) => ({ manifest }));
  const regions = new Set(sound.flatMap(({ region }) => region ?? []));
  const targets = [...zonesOf(backups), ...Array.from(regions, (cluster) => ({ cluster }))];
  const kept = new Set(
    targets.flatMap((it) => promised(backups, "path" in it ? { path: it.path } : it, rules)),
  );
  const lastMs = sound.reduce((most, each) => Math.max(most, endMs(each)), -Infinity);
  const last = sound.findLast((each) => endMs(each) === lastMs);
  return manifests
    .filter((each) => {
      const isOpen = (each.openUntilMs ?? 0) > nowMs;
      const isOld = endMs(each) <= lastMs && endMs(each) < endedBeforeMs;
      const isKnown = each.lost === undefined && each.isArchived !== true;
      return isOld && each !== last && !kept.has(each) && !isOpen && isKnown;
    })
    .sort((a, b) => endMs(b) - endMs(a));
}

/** The backups that have a target's latest states: the best ones, and the best of its home. */
function promised(
  backups: readonly Described[],
  target: Target,
  { keep = 1, elsewhere = [] }: PruneRules,
): readonly Manifest[] {
  const { spans } = momentsOf(backups, target);
  const latest = spanAt(spans, Infinity);
  if (latest === undefined) return [];
  if (latest.leftMs === undefined && !isExcluded(backups, latest, target)) {
    const own = spans.filter(({ isOwn, leftMs }) => isOwn && leftMs === undefined);
    return [...latestOf(spans, keep), ...latestOf(own, keep)];
  }
  // The target has left this location. Its last state stays until another location has a later one.
  if (isExcluded(backups, latest, target)) return [];
  const { datedMs = 0 } = momentsOf(elsewhere, target);
  return datedMs > latest.untilMs ? [] : [latest.backup.manifest];
}

/** Whether a new residency keeps the target out of the region of its latest backup. */
function isExcluded(backups: readonly Described[], latest: Span, target: Target): boolean {
  const { region } = latest.backup.manifest;
  if (!("path" in target) || latest.isOwn) return false;
  return backups.some(({ manifest }) => {
    const isLater = manifest.region === region && reachOf(manifest) >= latest.untilMs;
    const lacks = isLater ? (manifest.lacks ?? []) : [];
    return lacks.some(({ path, cause }) => cause === "residency" && path === target.path);
  });
}

/** The backup that a restore would choose, the one that it would choose without that, and so on. */
function latestOf(spans: readonly Span[], count: number): readonly Manifest[] {
  const chosen: Manifest[] = [];
  let rest = spans;
  while (chosen.length < Math.max(count, 1)) {
    const backup = spanAt(rest, Infinity)?.backup;
    if (backup === undefined) break;
    chosen.push(backup.manifest);
    rest = rest.filter((it) => it.backup !== backup);
  }
  return chosen;
}

/** The time up to which a backup was written. */
function endMs(manifest: Manifest): number {
  return Math.max(reachOf(manifest), manifest.openUntilMs ?? 0);
}
