import { globalCluster } from "@meridian/tree";
import type { Manifest } from "../archive/format.ts";
import { beginsMs } from "../archive/reader.ts";
import { firstHomeOf } from "./periods.ts";
import {
  coveredUntil,
  type Described,
  type Span,
  spansOf,
  type Stay,
  staysOf,
  type Target,
} from "./spans.ts";

/**
 * The moments `[fromMs, untilMs)` for which a cluster has two histories. Suppose a copy of eu is
 * restored for a rehearsal, and backed up beside the eu that goes on. The manifests look the same
 * as if eu had been restored while its old machines were only cut off, so the operator must choose.
 */
export interface Fork<Backup extends Described = Described> {
  readonly cluster: string;
  readonly fromMs: number;
  /** When a third history replaced both; otherwise Infinity. */
  readonly untilMs: number;
  /** The two histories, the earlier incarnation first, each with its backups of those moments. */
  readonly histories: readonly { readonly incarnation: number; readonly backups: Backup[] }[];
}

/**
 * The spans that the backups have of a target, in the order of the backups, without the parts that
 * another backup shows to be outdated. A backup whose manifest is lost counts, so that a restore
 * fails on it and does not pass to an older state. The spans do not decide the moments of a fork.
 */
export function historiesOf<Backup extends Described>(
  backups: readonly Backup[],
  target: Target,
): { readonly spans: readonly Span<Backup>[]; readonly forks: readonly Fork<Backup>[] } {
  const readable = backups.filter(({ manifest }) => manifest.isWhole || manifest.lost);
  const all = readable.map((backup) => ({ backup, stays: staysOf(backup.manifest, target) }));
  const homes = all.flatMap(({ backup, stays }) =>
    stays.flatMap((it, at) => (isLackOf(stays[at - 1], it) ? [] : claimOf(backup.manifest, it))),
  );
  const distinct = [...new Map(homes.map((it) => [it.key, it])).values()];
  const spans = all.flatMap(({ backup, stays }) =>
    stays.flatMap((stay, at) => {
      if (stay.lack !== undefined) return [];
      const movedMs = movedAt(claimOf(backup.manifest, stay), distinct);
      return spansOf(backup, housed(backup.manifest, stay, distinct), stays[at + 1]).flatMap(
        (span) => {
          if (movedMs >= stay.untilMs) return span;
          return endedAt({ ...span, leftMs: movedMs }, movedMs, "moved");
        },
      );
    }),
  );
  const later = spans.filter((span) => incarnationIn(span) > 1);
  const present = spans.flatMap((span) => endedAt(span, abandonedAt(span, later), "abandoned"));
  const forks = forksAmong(spans, later);
  return { spans: present.filter((span) => !isBehindEarlier(span, present)), forks };
}

/** Whether two spans follow one history of one home, so that their indexes can be compared. */
export function isOneHistory(one: Span, other: Span): boolean {
  return isOneHome(one, other) && incarnationIn(one) === incarnationIn(other);
}

/** The highest index of its home that a span's backup has. An old one loses count in a resync. */
export function indexOf({ backup, home }: Span): number | undefined {
  const { indexes, savedIndexes, layout } = backup.manifest;
  const isResynced = layout?.resyncs.some(({ cluster }) => cluster === home) ?? false;
  return savedIndexes?.[home] ?? (isResynced ? undefined : indexes?.[home]);
}

/** The incarnation of a cluster whose history a backup has. */
export function incarnationOf({ followed, incarnations }: Manifest, cluster: string): number {
  return (followed?.[cluster] ?? incarnations?.[cluster]) || 1;
}

/** Whether two backups are of one platform. Another platform counts its numbers anew. */
export function isOnePlatform(one: Manifest, other: Manifest): boolean {
  const [a, b] = [one, other].map(platformOf);
  return a !== undefined && b !== undefined && (a === b || a === "" || b === "");
}

/** A platform's identity. It is "" in a backup of all that has none, and unknown in a subtree. */
function platformOf({ platform, layout, path }: Manifest): string | undefined {
  return (layout?.platform ?? platform)?.trim() ?? (path === "/" ? "" : undefined);
}

function isOneHome(one: Span, other: Span): boolean {
  const isSame = one.home !== "" && one.home === other.home;
  return isSame && isOnePlatform(one.backup.manifest, other.backup.manifest);
}

/** What a backup's zone table of some time says of the target's home. */
interface Claim {
  readonly key: string;
  readonly manifest: Manifest;
  readonly home: string | undefined;
  readonly tableMs: number;
  /** The incarnation of the global tier, whose restore takes the table back in time. */
  readonly incarnation: number;
}

/** Whether a stay begins only with a lack, whose time is not that of a zone table. */
function isLackOf(before: Stay | undefined, stay: Stay): boolean {
  return stay.lack !== undefined && before !== undefined && before.home === stay.home;
}

function claimOf(manifest: Manifest, { home, fromMs }: Stay): Claim {
  const tableMs = Math.max(fromMs, manifest.layout?.firstTableMs ?? 0);
  const incarnation = incarnationOf(manifest, globalCluster);
  const key = JSON.stringify([home, tableMs, incarnation, platformOf(manifest)]);
  return { key, manifest, home, tableMs, incarnation };
}

/**
 * The backup of a subtree does not see moves, so it has a home only while it is no further than
 * its snapshot. If it names none, it takes the one on which the other backups agree.
 */
function housed(manifest: Manifest, stay: Stay, claims: readonly Claim[]): Stay {
  if (stay.home !== undefined) return stay;
  const homes = [...new Set(claims.flatMap((it) => it.home ?? []))];
  const home = firstHomeOf(manifest, stay.path) ?? (homes.length === 1 ? homes[0] : undefined);
  const isSnapshot = home !== undefined && coveredUntil(manifest, home) <= beginsMs(manifest);
  return isSnapshot ? { ...stay, home } : stay;
}

/**
 * When a newer table gave the target another home. Suppose us takes a zone over while eu is cut
 * off. The backup of eu goes on with the old table, but what it records from then on is lost.
 */
function movedAt(own: Claim, claims: readonly Claim[]): number {
  if (own.home === undefined) return Infinity;
  return claims.reduce((firstMs, it) => {
    const isNewer = it.tableMs > own.tableMs && it.incarnation >= own.incarnation;
    const isOther = it.home !== undefined && it.home !== own.home;
    const counts = isNewer && isOther && isOnePlatform(it.manifest, own.manifest);
    return counts ? Math.min(firstMs, it.tableMs) : firstMs;
  }, Infinity);
}

/** By when a later incarnation of the span's home had begun. */
function abandonedAt(span: Span, spans: readonly Span[]): number {
  return spans.reduce(
    (firstMs, it) => (succeeds(it, span) ? Math.min(firstMs, begunBy(it)) : firstMs),
    Infinity,
  );
}

/** Whether a span follows a later incarnation of another span's home. */
function succeeds(later: Span, span: Span): boolean {
  return incarnationIn(later) > incarnationIn(span) && isOneHome(later, span);
}

function incarnationIn({ backup, home }: Span): number {
  return incarnationOf(backup.manifest, home);
}

/**
 * By when a span's incarnation had begun. The home's own backup has only one incarnation, but that
 * of a mirror may have passed to the later one at any time.
 */
function begunBy({ isOwn, fromMs, untilMs }: Span): number {
  return isOwn ? fromMs : untilMs;
}

function forksAmong<Backup extends Described>(
  spans: readonly Span<Backup>[],
  later: readonly Span<Backup>[],
): readonly Fork<Backup>[] {
  const forks = new Map<string, Fork<Backup>>();
  for (const next of later.toSorted((a, b) => begunBy(a) - begunBy(b))) {
    const rivals = spans.filter((it) => outlives(it, next));
    for (const incarnation of new Set(rivals.map(incarnationIn))) {
      const key = JSON.stringify([next.home, incarnation, incarnationIn(next)]);
      if (forks.has(key)) continue;
      const old = rivals.filter((it) => incarnationIn(it) === incarnation);
      const lastMs = old.reduce((most, it) => Math.max(most, it.untilMs), 0);
      const thirds = later.filter((it) => begunBy(it) >= lastMs);
      const histories = [
        { incarnation, backups: backupsOf(old) },
        {
          incarnation: incarnationIn(next),
          backups: backupsOf(later.filter((it) => isOneHistory(it, next))),
        },
      ];
      const times = { fromMs: begunBy(next), untilMs: abandonedAt(next, thirds) };
      forks.set(key, { cluster: next.home, ...times, histories });
    }
  }
  return [...forks.values()];
}

/**
 * Whether a span shows that its history went on after a later one had begun. A mirror may not have
 * heard of the later one yet, so it counts only if its own region has two histories too.
 */
function outlives(span: Span, later: Span): boolean {
  if (!span.isDated || span.untilMs <= begunBy(later) || !succeeds(later, span)) return false;
  const { manifest } = span.backup;
  const { region = "" } = manifest;
  return (
    span.isOwn || incarnationOf(later.backup.manifest, region) > incarnationOf(manifest, region)
  );
}

function backupsOf<Backup extends Described>(spans: readonly Span<Backup>[]): Backup[] {
  return [...new Set(spans.map(({ backup }) => backup))];
}

function endedAt<Backup extends Described>(
  span: Span<Backup>,
  endMs: number,
  cause: string,
): readonly Span<Backup>[] {
  if (endMs === Infinity) return [span];
  if (endMs <= span.fromMs) return [];
  const cutMs = Math.min(span.cutMs, endMs);
  if (endMs <= span.untilMs) return [{ ...span, untilMs: endMs - 1, cutMs, endedBy: cause }];
  return [{ ...span, cutMs }];
}

/** Whether a backup of unknown age has less of its home's log than one that ended before it. */
function isBehindEarlier(span: Span, spans: readonly Span[]): boolean {
  const index = indexOf(span);
  if (span.isDated || index === undefined) return false;
  return spans.some(
    (it) => it.untilMs <= span.untilMs && (indexOf(it) ?? 0) > index && isOneHistory(it, span),
  );
}
