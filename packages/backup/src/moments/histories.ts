import { globalCluster } from "@meridian/tree";
import type { Manifest } from "../archive/format.ts";
import { beginsMs } from "../archive/reader.ts";
import { eraIn, incarnationOf, isOnePlatform, mayBeRehearsal, platformOf } from "./lineage.ts";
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
 * The same holds if eu's backups have ended, unless something shows that the restore was real.
 */
export interface Fork<Backup extends Described = Described> {
  readonly cluster: string;
  readonly fromMs: number;
  /** When a third history replaced both; otherwise Infinity. */
  readonly untilMs: number;
  /** The two histories, the earlier incarnation first, each with its backups of those moments. */
  readonly histories: readonly { readonly incarnation: number; readonly backups: Backup[] }[];
  /** Set if the earlier history has ended: the later backup, whose location lacks its restore. */
  readonly unrecorded?: Backup;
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
  const manifests = backups.map(({ manifest }) => manifest);
  const forks = [...forksAmong(spans, later, manifests), ...twinsAmong(later)];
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
function begunBy({ isOwn, fromMs, untilMs, followedMs = untilMs }: Span): number {
  return isOwn ? fromMs : followedMs;
}

function forksAmong<Backup extends Described>(
  spans: readonly Span<Backup>[],
  later: readonly Span<Backup>[],
  all: readonly Manifest[],
): readonly Fork<Backup>[] {
  const forks = new Map<string, Fork<Backup>>();
  for (const next of later.toSorted((a, b) => begunBy(a) - begunBy(b))) {
    const keyOf = (incarnation: number): string =>
      JSON.stringify([next.home, incarnation, incarnationIn(next)]);
    const isDoubted = (it: Span): boolean =>
      succeeds(next, it) && mayBeRehearsal(next.backup.manifest, it.backup.manifest, all);
    const rivals = spans.filter(
      (it) => !forks.has(keyOf(incarnationIn(it))) && (outlives(it, next) || isDoubted(it)),
    );
    for (const incarnation of new Set(rivals.map(incarnationIn))) {
      const old = rivals.filter((it) => incarnationIn(it) === incarnation);
      const own = later.filter((it) => isOneHistory(it, next));
      const histories = [old, own].map((it) => historyOf(it));
      const fromMs = old.some(isDoubted) ? next.fromMs : begunBy(next);
      const times = { fromMs, untilMs: replacedAt(next, old, later) };
      const cause = old.some((it) => outlives(it, next)) ? {} : { unrecorded: next.backup };
      forks.set(keyOf(incarnation), { cluster: next.home, ...times, histories, ...cause });
    }
  }
  return [...forks.values()];
}

/** The forks of two restores that did not know of each other, and so began the same incarnation. */
function twinsAmong<Backup extends Described>(
  later: readonly Span<Backup>[],
): readonly Fork<Backup>[] {
  const eraOf = ({ backup, home }: Span): number | undefined => eraIn(backup.manifest, home);
  const known = later.filter((it) => eraOf(it) !== undefined);
  const lines = new Map(known.map((it) => [`${it.home} ${eraOf(it)}`, it]));
  const all = [...lines.values()];
  return all.flatMap((one, at) =>
    all.slice(at + 1).flatMap((other) => {
      if (!isOneHistory(one, other)) return [];
      const sides = [one, other].map((side) =>
        known.filter((it) => isOneHistory(it, side) && eraOf(it) === eraOf(side)),
      );
      const both = sides.flat();
      const fromMs = both.reduce((least, it) => Math.min(least, it.fromMs), Infinity);
      const histories = sides.map((it) => historyOf(it));
      return { cluster: one.home, fromMs, untilMs: replacedAt(one, both, later), histories };
    }),
  );
}

/** When a third history replaced that of `next`, after its `rivals` had ended. */
function replacedAt(next: Span, rivals: readonly Span[], later: readonly Span[]): number {
  const lastMs = rivals.reduce((most, it) => Math.max(most, it.untilMs), 0);
  const thirds = later.filter((it) => begunBy(it) >= lastMs);
  return abandonedAt(next, thirds);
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

function historyOf<Backup extends Described>(
  spans: readonly Span<Backup>[],
): Fork<Backup>["histories"][number] {
  const backups = [...new Set(spans.map(({ backup }) => backup))];
  return { incarnation: Math.max(...spans.map(incarnationIn)), backups };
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
