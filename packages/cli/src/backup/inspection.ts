import {
  type Backup,
  chooseBackup,
  findLocations,
  type Fork,
  forkInWords,
  formerStores,
  type Gap,
  gapCauses,
  lackInWords,
  lastMomentOf,
  type Moments,
  momentsOf,
  openForks,
  planRestore,
  type SavedZone,
  uncovered,
  verifyBackup,
  zonesOf,
} from "@meridian/backup";
import { counted, visible } from "@meridian/input";

import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { jsonOf, noteLeaderless, type StoreChoice } from "./backup.ts";
import { refusedStarts } from "./cluster-start.ts";
import { backupsNamed, type Locations, readLocations } from "./locations.ts";
import { regionMark } from "./source.ts";

/** A zone or a store, and the moments to which it can be restored. */
type ZoneMoments = SavedZone & Moments<Backup>;

/** `meridian backup ls`: lists the backups, and the moments that they have of each zone. */
export async function list(choice: StoreChoice): Promise<ExitCode> {
  const { to, output } = choice;
  const locations = await readLocations(choice);
  const { backups, unread } = locations;
  const obstacles = await obstaclesIn(locations, to);
  const { zones: present, elsewhere } = await judged(backups, choice);
  const former = formerStores(backups).map((it) => momentsFor(backups, it));
  const zones = [...present, ...former.filter(({ intervals }) => intervals.length > 0)];
  if (output === "json") {
    const listed = backups.map((it) => ({ ...jsonOf(it.manifest), location: it.store.location }));
    await printJson({ backups: listed, zones: zones.map(zoneJson), ...obstacles.json, unread });
  } else if (backups.length === 0) {
    const hint = `; if they were taken with ${regionMark}, give it here too`;
    note(`no backups found in ${to}${to.includes(regionMark) ? "" : hint}`);
  } else {
    await print(backupTable(backups, to.includes(regionMark)));
    if (zones.length > 0) await print(`\n${momentLines(zones)}`);
    for (const line of obstacles.lines) note(line);
    noteElsewhere(elsewhere);
  }
  return unread.length === 0 ? exitCodes.ok : exitCodes.partial;
}

/**
 * `meridian backup verify`: reads one backup, or all that a restore of the latest state would read.
 * Exits with code 8 if one is damaged or incomplete, or if a zone has left the backups. So
 * it does if a restore would refuse the locations.
 */
export async function verify(id: string | undefined, choice: StoreChoice): Promise<ExitCode> {
  const locations = await readLocations(choice);
  const { unread } = locations;
  const backups = backupsNamed(locations.backups, id, choice.to);
  const obstacles = id === undefined ? await obstaclesIn(locations, choice.to) : undefined;
  const { lines = [], forks = [] } = obstacles ?? {};
  const { zones, elsewhere } = await judged(backups, choice);
  const outdated = id === undefined ? zones.filter((it) => !it.isCurrent) : [];
  const saved = new Set(id === undefined ? zones.filter((it) => it.isCurrent).map(pathOf) : []);
  const results = [];
  for (const backup of id === undefined ? await latestOf(backups, forks, choice.to) : backups)
    results.push(await verifyOne(backup, saved, choice));
  const damages = results.flatMap((it) => it.damages);
  const lacks = results.flatMap((it) => it.lacks);
  const whole = results.every((it) => it.whole);
  if (choice.output === "json") {
    const more = { backups: results, outdated: outdated.map(zoneJson), ...obstacles?.json, unread };
    await printJson({ id: results[0]?.id, whole, damages, lacks, ...more });
  } else {
    const untold = outdated.filter((zone) => !lacks.some(({ path }) => path === zone.path));
    for (const line of [...untold.map(outdatedInWords), ...lines]) await print(`${line}\n`);
  }
  noteElsewhere(elsewhere);
  const isSound = whole && [damages, lacks, outdated, lines, unread].every((it) => it.length === 0);
  return isSound ? exitCodes.ok : exitCodes.partial;
}

/** Why a restore of the latest state would refuse the locations, although their files are sound. */
async function obstaclesIn({ backups, places }: Locations, to: string) {
  const forks = openForks(backups);
  const starts = forks.length > 0 ? [] : await refusedStarts(backups, places, to);
  const lines = [...forks.map(forkInWords), ...starts.map(({ reason }) => reason)];
  return { forks, lines, json: { forks: forks.map(forkJson), refusedStarts: starts } };
}

function forkJson({ cluster, fromMs, histories }: Fork<Backup>): object {
  const listed = histories.map(({ incarnation, backups }) => ({
    incarnation,
    backups: backups.map(({ manifest, store }) => ({ id: manifest.id, location: store.location })),
  }));
  return { cluster, from: timeText(fromMs), histories: listed };
}

/** Reads one backup. A zone that it lacks is no fault if it is `saved` in another. */
async function verifyOne(
  { store, manifest }: Backup,
  saved: ReadonlySet<string>,
  { to, output }: StoreChoice,
) {
  const { id, isWhole: whole, region, segments } = manifest;
  const damages = await verifyBackup(store, manifest);
  const lacks = uncovered(manifest, manifest.lacks ?? []).filter((it) => !saved.has(it.path));
  const faults = [
    ...damages.map(({ file, reason }) => `${file} is ${reason}`),
    ...lacks.map((lack) => `${id} lacks ${lackInWords(lack, region)}`),
    ...(whole ? [] : [`${id}: the snapshot was interrupted`]),
  ];
  const valid = `${id} is valid: ${counted(segments.length, "file")} read`;
  const place = to.includes(regionMark) ? `${region}: ` : "";
  if (output === "text")
    for (const line of faults.length === 0 ? [valid] : faults) await print(`${place}${line}\n`);
  noteLeaderless(manifest);
  return { id, location: store.location, whole, damages, lacks };
}

/**
 * The backups that a restore of all zones reads, and those from which the clusters start. With
 * forks, they are the last ones of each history.
 */
async function latestOf(
  backups: readonly Backup[],
  forks: readonly Fork<Backup>[],
  to: string,
): Promise<readonly Backup[]> {
  const rivals = forks.flatMap(({ histories }) => histories.flatMap((it) => it.backups.slice(-1)));
  if (rivals.length > 0) return [...new Set(rivals)];
  const chosen: Backup[] = [...(await planRestore(backups, "/"))];
  const isOfCluster = ({ manifest }: Backup) =>
    manifest.isPart || (to.includes(regionMark) && manifest.path === "/");
  const parts = backups.filter(isOfCluster);
  for (const [cluster = "", store] of new Map(parts.map((it) => [it.manifest.region, it.store]))) {
    const own = backups.filter((it) => it.store === store);
    const choice = await chooseBackup(own, { cluster });
    if (choice !== undefined) chosen.push(choice);
  }
  return [...new Map(chosen.map((it) => [it.manifest, it])).values()];
}

/**
 * The location of one cluster's parts answers for the zones that it holds or is home to. It also
 * answers for those that have moved out, unless their new home has a location beside it.
 */
async function judged(backups: readonly Backup[], { to, timeout }: StoreChoice) {
  const all = zonesOf(backups).map((zone) => momentsFor(backups, zone));
  const last = backups.findLast(({ manifest }) => manifest.path === "/" && manifest.isWhole);
  if (last?.manifest.isPart !== true || to.includes(regionMark))
    return { zones: all, elsewhere: [] };
  const { region = "", lacks = [] } = last.manifest;
  const missing = new Set(uncovered(last.manifest, lacks).map(pathOf));
  const gone = all.filter(({ isCurrent, spans }) => !isCurrent && spans.some((it) => it.isOwn));
  const homes = gone.flatMap(({ home }) => home || []);
  const beside = homes.length === 0 ? [] : await clustersBeside(to, region, homes, timeout);
  for (const { path, home = "" } of gone)
    if (home !== "" && !beside.includes(home)) missing.add(path);
  const isOwn = ({ path, home, isCurrent }: ZoneMoments): boolean =>
    isCurrent || home === region || missing.has(path);
  return { zones: all.filter(isOwn), elsewhere: all.filter((it) => !isOwn(it)).map(pathOf) };
}

/** The clusters with backups in a location whose name differs from `to` only in the cluster. */
async function clustersBeside(
  to: string,
  cluster: string,
  known: readonly string[],
  silenceMs: number | undefined,
): Promise<readonly string[]> {
  const at = to.lastIndexOf(cluster);
  if (at < 0) return [];
  const pattern = to.slice(0, at) + regionMark + to.slice(at + cluster.length);
  return await findLocations(pattern, known, { silenceMs }).catch((error: unknown) => {
    note(`cannot look for ${pattern}: ${failureOf(error).message}`);
    return [];
  });
}

function momentsFor(backups: readonly Backup[], zone: SavedZone): ZoneMoments {
  const { path, store } = zone;
  return { ...zone, ...momentsOf(backups, store === undefined ? { path } : { store, path }) };
}

function noteElsewhere(paths: readonly string[]): void {
  if (paths.length === 0) return;
  note(`left to the locations of other clusters: ${paths.join(", ")}`);
  note(`to check those too, give ${regionMark} in --to`);
}

function backupTable(backups: readonly Backup[], isOfAll: boolean): string {
  const rows = backups.map(({ manifest }) => {
    const { id, path, region = "-", isWhole, segments, lacks = [] } = manifest;
    const untilMs = lastMomentOf(manifest);
    const lacking = uncovered(manifest, lacks).map(pathOf);
    const state = lacking.length === 0 ? "yes" : `lacks ${lacking.join(",")}`;
    const otherwise = manifest.isArchived ? "archived" : "no";
    return [
      id,
      path,
      isWhole ? state : otherwise,
      timeText(untilMs),
      isOfAll ? region : segments.length,
    ];
  });
  return table(["BACKUP", "PATH", "WHOLE", "UNTIL", isOfAll ? "CLUSTER" : "FILES"], rows);
}

/** Zones with the same moments, as most of one home have, share a paragraph. */
function momentLines(zones: readonly ZoneMoments[]): string {
  const names = new Map<string, string[]>();
  for (const zone of zones) {
    const lines = [
      ...zone.intervals.map(({ fromMs, untilMs, isExact, isDated }) => {
        const range = `${timeText(fromMs)} to ${timeText(untilMs)}`;
        const isPoint = !isExact || fromMs === untilMs;
        return {
          fromMs,
          text: isPoint
            ? `snapshot    ${timeText(untilMs)}${isDated ? "" : " or older"}`
            : `restorable  ${range}`,
        };
      }),
      ...zone.gaps.map((gap) => ({ ...gap, text: `gap         ${causeInWords(gap)}` })),
    ].sort((a, b) => a.fromMs - b.fromMs);
    // It goes without saying that single backups have nothing between them.
    const told = lines.filter(
      (line, at) =>
        !("cause" in line && line.cause === "unrecorded" && at < lines.length - 1) ||
        zone.intervals.some(({ fromMs, untilMs, isExact }) => isExact && fromMs < untilMs),
    );
    const text = told.map((line) => `  ${line.text}\n`).join("");
    names.getOrInsert(text, []).push(nameOf(zone));
  }
  return Array.from(names, ([text, own]) => `${wrapped(own)}\n${text}`).join("");
}

function wrapped(names: readonly string[]): string {
  const lines: string[] = [];
  for (const name of names) {
    const last = lines.at(-1);
    if (last === undefined || last.length + name.length > 76) lines.push(name);
    else lines[lines.length - 1] = `${last}, ${name}`;
  }
  return lines.map(visible).join(",\n");
}

function outdatedInWords(zone: ZoneMoments): string {
  const { latestMs, gaps } = zone;
  const since = latestMs === undefined ? "" : ` after ${timeText(latestMs)}`;
  const cause = gaps.slice(-1).map((gap) => `: ${causeInWords(gap)}`);
  return `${visible(nameOf(zone))} is in no backup${since}${cause.join("")}`;
}

function zoneJson({ path, home, store, intervals, gaps, latestMs, isCurrent }: ZoneMoments) {
  const times = (it: Omit<Gap, "cause">) => ({
    from: timeText(it.fromMs),
    until: timeText(it.untilMs),
  });
  return {
    path,
    home,
    store,
    latest: latestMs === undefined ? undefined : timeText(latestMs),
    current: isCurrent,
    intervals: intervals.map((it) => ({ ...times(it), exact: it.isExact, dated: it.isDated })),
    gaps: gaps.map((it) => ({ ...times(it), cause: it.cause })),
  };
}

function causeInWords({ cause }: Gap): string {
  return gapCauses[cause] ?? cause;
}

function nameOf({ path, store }: SavedZone): string {
  return store === undefined ? path : `store ${store}`;
}

function pathOf({ path }: { readonly path: string }): string {
  return path;
}

function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
