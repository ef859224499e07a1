import { isWithin } from "@meridian/tree";
import { beginsMs } from "../archive/reader.ts";
import { type Fork, historiesOf, indexOf, isOneHistory } from "./histories.ts";
import { isOnePlatform } from "./lineage.ts";
import { type Described, reachOf, type Span, staysOf, type Target } from "./spans.ts";

/** The moments `[fromMs, untilMs]`, in milliseconds since 1970. */
type Interval = Pick<Span, "fromMs" | "untilMs" | "isExact" | "isDated">;

/** The moments after `fromMs` and before `untilMs`, which no backup has. */
export interface Gap {
  readonly fromMs: number;
  readonly untilMs: number;
  /** One of the keys of `gapCauses`. */
  readonly cause: string;
}

/** To which moments a target can be restored. */
export interface Moments<Backup extends Described = Described> {
  /** Oldest first. They do not overlap. */
  readonly intervals: readonly Interval[];
  /** The gaps between the intervals and, unless the target is current, the one after them. */
  readonly gaps: readonly Gap[];
  /** The backups to read, in their given order. `spanAt` chooses among them. */
  readonly spans: readonly Span<Backup>[];
  /** The times for which the backups have two histories. No interval includes them. */
  readonly forks: readonly Fork<Backup>[];
  /** The last moment of the intervals. */
  readonly latestMs: number | undefined;
  /** The last moment that a backup can vouch for: see `Span.isDated`. */
  readonly datedMs: number | undefined;
  /** Whether the backups have the target up to their own end, give or take `lagMsMax`. */
  readonly isCurrent: boolean;
}

/** The causes of gaps, in words. The last six are those of a `Lack`. */
export const gapCauses: Readonly<Record<string, string>> = {
  unrecorded: "no backup was recording it",
  behind: "a very large transaction, or the backup fell behind",
  forked: "its cluster was restored or recovered",
  location: "the backup location was full or absent",
  stopped: "the backup was stopped",
  abandoned: "its cluster was restored or recovered",
  ambiguous: "the backups have two histories of its cluster",
  stale: "its mirror was out of date",
  resync: "its mirror was resynced",
  switch: "the store was being restored",
  moved: "it moved to another home",
  deleted: "the store was removed",
  interrupted: "a snapshot was interrupted",
  damaged: "a manifest is lost",
  archived: "a backup is archived",
  residency: "its residency excludes the backup's region",
  caller: "its residency excludes the certificate's region",
  tier: "its home has no backup here",
  group: "its home has no backup here",
  edge: "the backup was read from an edge",
  uncopied: "the backup's region had no mirror of it yet",
};

/** How far a current target may lag: the clusters' backups begin and flush independently. */
const lagMsMax = 300_000;

/**
 * Answers to which moments a zone, a store or a cluster can be restored, from the manifests of one
 * or several locations. It reads no file, so it does not see damaged data.
 */
export function momentsOf<Backup extends Described>(
  backups: readonly Backup[],
  target: Target,
): Moments<Backup> {
  const { spans, forks } = historiesOf(backups, target);
  const sound = spans
    .filter((it) => it.backup.manifest.lost === undefined && !it.isPartial && hasMoments(it))
    .flatMap((it) => outside(forks, it));
  const intervals = intervalsOf(sound);
  const latestMs = intervals.at(-1)?.untilMs;
  const near = backups.filter((it) => isNear(it, target));
  const whole = near.filter(({ manifest }) => manifest.isWhole);
  const endMs = whole.reduce((most, it) => Math.max(most, reachOf(it.manifest)), latestMs ?? 0);
  const hasStayed = sound.some(
    (it) => it.untilMs === latestMs && it.leftMs === undefined && it.endedBy !== "deleted",
  );
  const isDecided = forkAt(forks, Infinity) === undefined;
  const isCurrent = isDecided && hasStayed && (latestMs ?? -Infinity) >= endMs - lagMsMax;
  const firstMs = near.reduce((least, it) => Math.min(least, beginsMs(it.manifest)), Infinity);
  const bounds = intervals.slice(1).map(({ fromMs }, at) => {
    return { fromMs: intervals[at]?.untilMs ?? fromMs, untilMs: fromMs };
  });
  const inner = bounds.filter(({ fromMs, untilMs }) => untilMs > fromMs + 1);
  const lastMs = latestMs ?? firstMs;
  const tail = isCurrent || near.length === 0 ? [] : { fromMs: lastMs, untilMs: endMs };
  const gaps = inner.concat(tail).map((it) => {
    const gap = { fromMs: it.fromMs, untilMs: Math.max(it.fromMs, it.untilMs) };
    const isForked = forks.some((fork) => fork.fromMs <= gap.untilMs && gap.fromMs < fork.untilMs);
    return { ...gap, cause: isForked ? "ambiguous" : causeOf(gap, sound, near, target) };
  });
  const datedMs = joined(sound.filter((it) => it.isDated)).at(-1)?.untilMs;
  return { intervals, gaps, spans, forks, latestMs, datedMs, isCurrent };
}

/** The fork that leaves a moment undecided, if any. Infinity asks for the latest state. */
export function forkAt<Backup extends Described>(
  forks: readonly Fork<Backup>[],
  timeMs: number,
): Fork<Backup> | undefined {
  return forks.find(
    ({ fromMs, untilMs }) => fromMs <= timeMs && (timeMs < untilMs || untilMs === Infinity),
  );
}

function hasMoments({ fromMs, untilMs }: Span): boolean {
  return fromMs <= untilMs;
}

/** The parts of a span before and after the forks. */
function outside(forks: readonly Fork[], span: Span): readonly Span[] {
  return forks.reduce(
    (parts, fork) =>
      parts
        .flatMap((it) => [
          { ...it, untilMs: Math.min(it.untilMs, fork.fromMs - 1) },
          { ...it, fromMs: Math.max(it.fromMs, fork.untilMs) },
        ])
        .filter(({ fromMs, untilMs }) => fromMs <= untilMs),
    [span],
  );
}

/**
 * The span that has a moment or, failing that, comes closest before it. Infinity asks for the
 * latest state. Among equals, the home's own backup wins. Then the older one wins for a given
 * time, which it has even if the clocks differ, and otherwise the newer one, which is shorter.
 */
export function spanAt<Backup extends Described>(
  spans: readonly Span<Backup>[],
  timeMs: number,
): Span<Backup> | undefined {
  const reachMs = (span: Span): number => Math.min(lastStateMs(span), timeMs);
  const begun = spans.filter(
    (it) => it.fromMs <= timeMs && (timeMs === Infinity || hasMoments(it)),
  );
  const ranked = (timeMs === Infinity ? begun.toReversed() : begun).toSorted(
    (a, b) =>
      reachMs(b) - reachMs(a) ||
      Number(b.untilMs >= timeMs) - Number(a.untilMs >= timeMs) ||
      Number(b.isExact) - Number(a.isExact) ||
      Number(b.isOwn) - Number(a.isOwn),
  );
  const [first] = ranked;
  if (first === undefined || timeMs < Infinity) return first;
  const best = ranked.reduce((most, it) => (isAsGood(it, most) || succeeds(it, most) ? it : most));
  const isVouched = best !== first && first.isDated && !first.isPartial;
  return isVouched ? { ...best, untilMs: Math.max(first.untilMs, best.untilMs) } : best;
}

/**
 * Whether a span that ends earlier has at least the state of a later one, and is to be preferred.
 * A snapshot's time is only a lower bound, so it may be further in the log. And the home's own
 * backup, which knows the revisions, may have ended a moment before that of an idle mirror.
 */
function isAsGood(span: Span, later: Span): boolean {
  if (span.cutMs < Infinity || !isOneHistory(span, { ...later, home: later.home || span.home }))
    return false;
  const { savedIndexes } = span.backup.manifest;
  const saved = savedIndexes === undefined ? indexOf(span) : savedIndexes[span.home];
  const lead = (saved ?? 0) - (indexIn(later, span.home) ?? Infinity);
  if (lead > 0 && span.untilMs <= beginsMs(span.backup.manifest)) return true;
  return lead >= 0 && span.isOwn && !later.isOwn && span.untilMs >= later.untilMs - lagMsMax;
}

/**
 * Whether a span has a target under the home that followed that of an `old` span. Its mirror of the
 * new home may be older than the move. It still has every write of the old home, because a cluster
 * reports a moved zone as lacking until its copy is complete.
 */
function succeeds(span: Span, old: Span): boolean {
  const { manifest } = span.backup;
  const isAfter = (manifest.layout?.firstTableMs ?? 0) >= (old.leftMs ?? Infinity);
  const isSound = span.isDated && !span.isPartial && span.cutMs === Infinity;
  const isOther = span.home !== "" && span.home !== old.home;
  return isAfter && isSound && isOther && isOnePlatform(manifest, old.backup.manifest);
}

/** How far a span is in a home's log. A subtree's may follow another home, if that is ahead. */
function indexIn(span: Span, home: string): number | undefined {
  if (span.home === home) return indexOf(span);
  const { coveredMs, savedIndexes } = span.backup.manifest;
  return (coveredMs?.[home] ?? 0) >= lastStateMs(span) ? savedIndexes?.[home] : undefined;
}

/**
 * How late a span's last state may be. A mirror is as far as it has followed its home, and a
 * subtree's unknown home at least as far as its last change, even if other clusters lag.
 */
function lastStateMs(span: Span): number {
  const { changedMs, cutMs, untilMs, followedMs } = span;
  const { manifest } = span.backup;
  if (followedMs !== undefined) return Math.min(followedMs, cutMs - 1);
  if (changedMs === undefined || manifest.segments.at(-1)?.kind !== "changes") return untilMs;
  return Math.max(untilMs, Math.min(changedMs, cutMs - 1));
}

function intervalsOf(spans: readonly Span[]): readonly Interval[] {
  const [exact = [], others = []] = [true, false].map((isExact) =>
    joined(spans.filter((it) => it.isExact === isExact)),
  );
  const rest = others.flatMap((it) => {
    const overlaps = exact.filter((own) => own.fromMs <= it.untilMs && it.fromMs <= own.untilMs);
    const fromMs = Math.max(it.fromMs, ...overlaps.map(({ untilMs }) => untilMs + 1));
    return fromMs <= it.untilMs ? { ...it, fromMs } : [];
  });
  return [...exact, ...rest].sort((a, b) => a.fromMs - b.fromMs);
}

function joined(parts: readonly Interval[]): readonly Interval[] {
  const intervals: Interval[] = [];
  for (const { fromMs, untilMs, isExact, isDated } of parts.toSorted(
    (a, b) => a.fromMs - b.fromMs,
  )) {
    const last = intervals.at(-1);
    if (last === undefined || fromMs > last.untilMs + 1)
      intervals.push({ fromMs, untilMs, isExact, isDated });
    else if (untilMs > last.untilMs)
      intervals[intervals.length - 1] = { ...last, untilMs, isDated };
  }
  return intervals;
}

/** Whether a backup is meant to have the target. One of another subtree says nothing about it. */
function isNear({ manifest }: Described, target: Target): boolean {
  if (manifest.path === "/") return true;
  if ("store" in target) return staysOf(manifest, target).length > 0;
  return "path" in target && isWithin(target.path, manifest.path);
}

function causeOf(
  { fromMs, untilMs }: Omit<Gap, "cause">,
  spans: readonly Span[],
  backups: readonly Described[],
  target: Target,
): string {
  const before = spans.filter((it) => it.untilMs === fromMs);
  const during = backups
    .map(({ manifest }) => manifest)
    .filter((it) => beginsMs(it) <= untilMs && reachOf(it) >= fromMs);
  if (during.some(({ isArchived }) => isArchived)) return "archived";
  const [endedBy] = before.flatMap((it) => it.endedBy ?? []);
  if (endedBy !== undefined) return endedBy;
  if (before.some(({ leftMs = Infinity }) => leftMs <= untilMs)) return "moved";
  if (during.some(({ lost }) => lost !== undefined)) return "damaged";
  const isStale = before.some((it) => !it.isOwn && reachOf(it.backup.manifest) > fromMs + lagMsMax);
  if (isStale) return "stale";
  if (during.some(({ isWhole }) => !isWhole)) return "interrupted";
  // While the home's own backup pauses, it is no news that other clusters lack the zone.
  const isPaused = before.some((it) => it.backup.manifest.isPart);
  const lacks = during.flatMap((it) => staysOf(it, target).flatMap(({ lack }) => lack ?? []));
  return (isPaused ? undefined : lacks[0]?.cause) ?? "unrecorded";
}
