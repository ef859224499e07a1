import { OperatorError } from "@meridian/input";
import { isWithin, parentOf, shell } from "@meridian/tree";
import type { Manifest } from "../archive/format.ts";
import {
  beginsMs,
  listBackups,
  type Moment,
  replay,
  timeOfTransaction,
} from "../archive/reader.ts";
import { completed } from "../earlier/completion.ts";
import { ArchivedError, ifArchived } from "../store/archived-error.ts";
import type { BackupStore } from "../store/store.ts";
import { forkInWords } from "./forks.ts";
import { incarnationOf, replaces } from "./lineage.ts";
import { forkAt, momentsOf, spanAt } from "./moments.ts";
import { reachOf, type Span, staysOf, type Target } from "./spans.ts";
import { zonesOf } from "./zones.ts";

/** A backup and its location. */
export interface Backup {
  readonly store: BackupStore;
  readonly manifest: Manifest;
}

/** What a restore reads. */
export interface Choice extends Backup {
  /** The moment that was asked for. */
  readonly asked: Moment;
  /** Where the replay stops. It is before `asked` if the backup mixes states after it. */
  readonly moment: Moment;
  /** The time up to which the result has every write. */
  readonly atMs: number;
  /** Set if the backup does not know its age, so that the result may be older than `atMs`. */
  readonly mayBeOlder?: boolean;
  /** For an eventual zone: the other regions whose own backups have writes that this one lacks. */
  readonly unmerged?: readonly Unmerged[];
  /** Set if the target had left the backup by the moment that was asked for: the gap's cause. */
  readonly leftBy?: string | undefined;
  /** The last backup of a history that this backup's has replaced, if the locations have one. */
  readonly replaced?: Backup | undefined;
}

/** A region's writes after a time, which only the backup in its location has. */
interface Unmerged {
  readonly region: string;
  readonly sinceMs: number;
  readonly location: string;
}

/** The lag of a healthy mirror, within which two regions' backups count as alike. */
export const mirrorLagMs = 2_000;

/** The backups of some locations, oldest first, each with its layout and what it lacks. */
export async function readBackups(stores: readonly BackupStore[]): Promise<readonly Backup[]> {
  const backups: Backup[] = [];
  for (const store of stores)
    for (const manifest of await listBackups(store))
      backups.push({ store, manifest: await completed(store, manifest) });
  return backups.sort((a, b) => a.manifest.startedMs - b.manifest.startedMs);
}

/**
 * Chooses the backup that has a target at a moment, or the last state before it. If none has the
 * target, it returns the latest one that should, so that the caller can name what is wrong with
 * it. Returns undefined if no backup that should have the target is old enough.
 * @throws {OperatorError} INCOMPLETE if the backups have two histories of that moment.
 * @throws {ArchivedError} if an archived backup may have a later state.
 */
export async function chooseBackup(
  backups: readonly Backup[],
  target: Target,
  asked: Moment = Infinity,
): Promise<Choice | undefined> {
  const { spans, forks } = momentsOf(backups, target);
  const found = typeof asked === "string" ? await withTransaction(spans, asked) : undefined;
  if (found !== undefined) return found;
  const timeMs = typeof asked === "string" ? Infinity : asked;
  const fork = forkAt(forks, timeMs);
  if (fork !== undefined) throw new OperatorError("INCOMPLETE", forkInWords(fork));
  const span = spanAt(spans, timeMs);
  const hasLeft = span?.leftMs !== undefined && span.leftMs <= timeMs;
  if (!hasLeft) refuseArchived(backups, span, timeMs);
  if (span === undefined) {
    const fitting = backups.filter(({ manifest }) =>
      "path" in target ? staysOf(manifest, target).length > 0 : manifest.path === "/",
    );
    return lastResort(fitting, asked);
  }
  const atMs = Math.min(span.untilMs, timeMs);
  const moment = typeof asked === "number" ? Math.min(asked, span.cutMs - 1) : asked;
  const leftBy = hasLeft ? causeOfLeaving(span) : undefined;
  const doubts = { mayBeOlder: !span.isDated, unmerged: unmergedIn(span, spans, timeMs), leftBy };
  const replaced = backups.findLast(
    ({ manifest }) => manifest.isWhole && replaces(span.backup.manifest, manifest),
  );
  return { ...span.backup, asked, moment, atMs, ...doubts, replaced };
}

/** Refuses the `best` readable state if an archived backup has come closer to the moment. */
function refuseArchived(backups: readonly Backup[], best: Span | undefined, timeMs: number): void {
  const reachMs = best === undefined ? -Infinity : reachOf(best.backup.manifest);
  const closer = backups.findLast(
    ({ manifest: { isArchived, startedMs, untilMs } }) =>
      isArchived && startedMs <= timeMs && Math.min(untilMs, timeMs) > reachMs,
  );
  if (closer === undefined) return;
  const { store, manifest } = closer;
  const older =
    best && shell`, or restore an older state with --at ${new Date(reachMs).toISOString()}`;
  throw new ArchivedError(`${store.location}/${manifest.id}`, manifest.untilMs, older);
}

/**
 * Names the best intact backup besides a damaged choice, as a sentence to append to a refusal. It
 * reads the candidates, and returns "" if none is intact. A restore never passes to it by itself.
 */
export async function alternativeTo(
  damaged: Choice,
  backups: readonly Backup[],
  target: Target,
): Promise<string> {
  const timeMs = typeof damaged.asked === "string" ? damaged.atMs : damaged.asked;
  let rest = momentsOf(backups, target).spans.filter(({ backup: { manifest }, isPartial }) => {
    return manifest !== damaged.manifest && manifest.lost === undefined && !isPartial;
  });
  for (let span = spanAt(rest, timeMs); span !== undefined; span = spanAt(rest, timeMs)) {
    const { backup } = span;
    rest = rest.filter((it) => it.backup !== backup);
    if (!(await isIntact(backup, timeMs).catch(ifArchived(false)))) continue;
    const atMs = Math.min(span.untilMs, timeMs);
    const isSame = atMs >= damaged.atMs && span.isDated;
    const state = isSame ? "the same moment" : `the state of ${new Date(atMs).toISOString()}`;
    return `. ${backup.manifest.id} in ${backup.store.location} is intact, and has ${state}`;
  }
  return "";
}

async function isIntact({ store, manifest }: Backup, timeMs: number): Promise<boolean> {
  for await (const { damage } of replay(store, manifest, timeMs)) if (damage) return false;
  return true;
}

/** Regions that are cut off from each other all write an eventual zone, so no backup has it all. */
function unmergedIn(chosen: Span, spans: readonly Span<Backup>[], timeMs: number): Unmerged[] {
  const others = spans.filter(
    (it) => chosen.isEventual && it.isEventual && it.home !== chosen.home,
  );
  return [...new Set(others.map(({ home }) => home))].flatMap((region) => {
    const own = spanAt(
      others.filter(({ home }) => home === region),
      timeMs,
    );
    const sinceMs = chosen.backup.manifest.coveredMs?.[region] ?? Infinity;
    if (own === undefined || Math.min(own.untilMs, timeMs) <= sinceMs + mirrorLagMs) return [];
    return { region, sinceMs, location: own.backup.store.location };
  });
}

/** A backup that had ended before its target left knows only why it ended itself. */
function causeOfLeaving({ endedBy, backup }: Span): string {
  return endedBy === undefined || endedBy === backup.manifest.endedBy ? "moved" : endedBy;
}

/** The zones of a subtree that a restore reads from one backup. */
export interface Share extends Choice {
  /** The roots of those zones, in tree order. */
  readonly roots: readonly string[];
  /** Whether a path is in one of them. */
  readonly has: (path: string) => boolean;
}

/**
 * Chooses a backup for each zone of a subtree. The first share has the root. It also has the zones
 * that no backup has any more, and reports them as lacking: their last state would undo what they
 * have gained at their new homes. A position belongs to one stream, so it gives a single share.
 */
export async function planRestore(
  backups: readonly Backup[],
  path: string,
  asked: Moment = Infinity,
): Promise<readonly Share[]> {
  const choices = new Map<string, Choice>();
  for (const root of rootsBelow(backups, path, asked)) {
    const choice = await chooseBackup(backups, { path: root }, asked);
    if (choice === undefined) continue;
    const isHeld = staysOf(choice.manifest, { path: root }).some(({ lack }) => lack === undefined);
    if (root === path || (isHeld && choice.leftBy === undefined)) choices.set(root, choice);
    if (typeof asked === "string") break;
  }
  const below = backups.filter(({ manifest }) => isWithin(manifest.path, path));
  const last = choices.size === 0 ? lastResort(below, asked) : undefined;
  return sharesOf(last === undefined ? choices : new Map([[path, last]]));
}

/** Joins the roots that are read from one backup up to one moment. */
function sharesOf(choices: ReadonlyMap<string, Choice>): readonly Share[] {
  const shares: (Choice & { readonly roots: string[] })[] = [];
  const owners = new Map<string, number>();
  for (const [root, choice] of choices) {
    const known = shares.findIndex(
      (it) => it.manifest === choice.manifest && it.moment === choice.moment,
    );
    const at = known < 0 ? shares.length : known;
    const { atMs = Infinity, roots = [], mayBeOlder = false } = shares[at] ?? {};
    roots.push(root);
    const age = {
      atMs: Math.min(atMs, choice.atMs),
      mayBeOlder: mayBeOlder || choice.mayBeOlder === true,
    };
    const unmerged = [...(shares[at]?.unmerged ?? []), ...(choice.unmerged ?? [])];
    shares[at] = { ...(shares[at] ?? choice), ...age, unmerged, roots };
    owners.set(root, at);
  }
  const ownerOf = (it: string): number =>
    owners.get(it) ?? (it === "/" ? 0 : ownerOf(parentOf(it)));
  return shares.map((share, at) => ({ ...share, has: (it) => ownerOf(it) === at }));
}

/** A path and the zones below it. A store is restored as a whole, so nothing in it counts. */
function rootsBelow(backups: readonly Backup[], path: string, asked: Moment): readonly string[] {
  const all = zonesOf(backups, typeof asked === "number" ? asked : Infinity);
  const zones = all.filter((it) => isWithin(it.path, path));
  const stores = zones.filter(({ store }) => store !== undefined);
  const outer = zones.filter(
    (zone) => !stores.some((it) => it !== zone && isWithin(zone.path, it.path)),
  );
  return [...new Set([path, ...outer.map((it) => it.path)])];
}

/** A recovered cluster may use an index again, so its later history is searched first. */
async function withTransaction(
  spans: readonly Span<Backup>[],
  position: string,
): Promise<Choice | undefined> {
  const [cluster = ""] = position.split("@");
  const ranked = [...new Set(spans.map(({ backup }) => backup))]
    .reverse()
    .sort(
      ({ manifest: a }, { manifest: b }) =>
        incarnationOf(b, cluster) - incarnationOf(a, cluster) ||
        Number(b.region === cluster) - Number(a.region === cluster),
    );
  for (const backup of ranked) {
    const atMs = await timeOfTransaction(backup.store, backup.manifest, position);
    if (atMs !== undefined) return { ...backup, asked: position, moment: position, atMs };
  }
  return undefined;
}

function lastResort(backups: readonly Backup[], asked: Moment): Choice | undefined {
  const timeMs = typeof asked === "string" ? Infinity : asked;
  const begun = backups.filter(({ manifest }) => beginsMs(manifest) <= timeMs);
  const whole = begun.filter(({ manifest }) => manifest.isWhole);
  const last = (whole.length > 0 ? whole : begun)
    .toSorted((a, b) => reachOf(a.manifest) - reachOf(b.manifest))
    .at(-1);
  return last && { ...last, asked, moment: asked, atMs: Math.min(reachOf(last.manifest), timeMs) };
}
