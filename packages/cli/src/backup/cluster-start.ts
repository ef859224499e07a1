import {
  alternativeTo,
  ArchivedError,
  type Backup,
  type BackupStore,
  type Choice,
  missedInWords,
  type Moment,
  replacementInWords,
  type Start,
  startOf,
  zonesOf,
  zoneStates,
} from "@meridian/backup";
import { OperatorError } from "@meridian/input";
import { globalCluster } from "@meridian/tree";
import { shell } from "@meridian/zones";

import { usageError } from "../failure/command-error.ts";
import { failureOf } from "../failure/report.ts";
import { readLocations } from "./locations.ts";
import { backupsIn, noBackup, regionMark } from "./source.ts";

/** A cluster that starts empty, and where it looks for its backup. */
interface StartRequest {
  /** The value of `--restore`. */
  readonly to: string;
  readonly key: string | undefined;
  /** The cluster's own location. */
  readonly store: BackupStore;
  readonly cluster: string;
  readonly moment: Moment;
  /** The clusters whose locations do not count. */
  readonly without: readonly string[];
  readonly warn: (text: string) => void;
}

/** How long another cluster's location may delay a start by each request. */
const silenceMs = 10_000;
/** How far a running backup may trail another one: locations are flushed and read in turn. */
const runningLagMs = 60_000;

/**
 * Chooses the backup from which a cluster starts, in its own location. With `regionMark`, it reads
 * the manifests of the other locations too, as `backup ls` does.
 * @throws {OperatorError} INCOMPLETE if another location has a later state of one of its zones, or
 * cannot be read.
 */
export async function chooseStart(
  request: StartRequest,
): Promise<Choice & { readonly alternative: () => Promise<string> }> {
  const { to, store, cluster, moment, warn } = request;
  const { location } = store;
  const own = await backupsIn(store);
  const { backups, unseen } = await backupsBeside(request, own);
  const all = [...own, ...backups];
  all.sort((a, b) => a.manifest.startedMs - b.manifest.startedMs);
  const states = zoneStates(all, typeof moment === "number" ? moment : Infinity);
  const { choice, later, missed } = await startOf(cluster, own, states, moment);
  const catchUp = shell`\`meridian backup restore --to ${to} --path ZONE\``;
  const [best] = missed;
  if (best !== undefined) {
    const mirror = shell`start ${cluster} with --restore ${best.store.location}`;
    const older = choice ? shell`with --restore ${location}` : "empty";
    const remedy =
      `Unless that backup has a zone that must stay out of ${cluster}, ${mirror}. ` +
      `Otherwise start it ${older}, and run ${catchUp}`;
    throw new OperatorError("INCOMPLETE", `${missedInWords(missed, choice, location)}. ${remedy}`);
  }
  if (choice === undefined) throw noStart(own, location);
  // No other location can have more than the moment that was asked for.
  const isExact = typeof moment === "string" || choice.atMs >= moment;
  if (unseen.length > 0 && !isExact) throw unseenLocations(to, unseen);
  const { manifest } = choice;
  const alternative = () => alternativeTo(choice, all, { cluster });
  if (!manifest.isWhole) throw usageError(`${manifest.id} is incomplete: it was interrupted`);
  if (manifest.lost !== undefined) {
    const advice = "start with an empty data directory and use `meridian backup restore --partial`";
    const remedies = `${advice}${await alternative()}`;
    throw usageError(`${manifest.id}/manifest.json is ${manifest.lost}: ${remedies}`);
  }
  if (later.length > 0)
    warn(`${missedInWords(later, choice, location)}; to get that state, run ${catchUp}`);
  if (choice.replaced) warn(replacementInWords(choice.replaced));
  return { ...choice, alternative };
}

/** Says for which clusters `server --restore` would refuse the locations that `to` stands for. */
export async function refusedStarts(
  backups: readonly Backup[],
  places: ReadonlyMap<string, BackupStore>,
  to: string,
): Promise<readonly { readonly cluster: string; readonly reason: string }[]> {
  if (!to.includes(regionMark)) return [];
  const states = zoneStates(backups);
  const refused = [];
  for (const cluster of new Set(zonesOf(backups).flatMap(({ home }) => home || []))) {
    const store = places.get(cluster);
    const own = backups.filter((it) => it.store === store);
    const what = await startOf(cluster, own, states).then(
      (start) => obstacleOf(start, to.replaceAll(regionMark, cluster)),
      (error: unknown) => {
        if (error instanceof ArchivedError) return error.message;
        throw error;
      },
    );
    if (what === undefined) continue;
    refused.push({ cluster, reason: `\`server --restore\` refuses ${cluster}: ${what}` });
  }
  return refused;
}

/** Why a cluster cannot start from its own location, if there is a reason. */
function obstacleOf({ choice, missed }: Start, location: string): string | undefined {
  const isRunning = (choice?.manifest.openUntilMs ?? 0) > Date.now();
  const fromMs = choice && isRunning ? choice.atMs + runningLagMs : -Infinity;
  if (choice !== undefined && !missed.some(({ atMs }) => atMs > fromMs)) return undefined;
  // A mirror of unknown age is never known to be later.
  return missedInWords(missed, choice, location) || `${location} has no backup of it`;
}

/** The backups in the other clusters' locations, and the regions whose locations are not seen. */
async function backupsBeside(
  { to, key, cluster, without, warn }: StartRequest,
  own: readonly Backup[],
): Promise<{ readonly backups: readonly Backup[]; readonly unseen: readonly string[] }> {
  if (!to.includes(regionMark)) return { backups: [], unseen: [] };
  const except = [cluster, ...without];
  const { incarnations = {}, layout } = own.at(-1)?.manifest ?? {};
  const known = Object.keys(incarnations).filter((other) => !except.includes(other));
  // Only a region mirrors other clusters, and a removed one is not backed up.
  const mayMirror = (other: string): boolean =>
    other !== globalCluster && layout?.nonRegions.includes(other) !== true;
  try {
    const options = { to, key, timeout: silenceMs, except };
    const { backups, places, unread } = await readLocations(options, known, warn);
    const absent = known.filter((other) => !places.has(other));
    const unseen = new Set([...absent, ...unread.map((it) => it.cluster)]);
    return { backups, unseen: [...unseen].filter(mayMirror) };
  } catch (error) {
    warn(`the other locations cannot be read: ${failureOf(error).message}`);
    return { backups: [], unseen: known.filter(mayMirror) };
  }
}

/** A residency or a key may keep a node from a location, but only the operator knows that. */
function unseenLocations(to: string, clusters: readonly string[]): OperatorError {
  const locations = clusters.map((cluster) => to.replaceAll(regionMark, cluster)).join(", ");
  const flags = clusters.map((cluster) => shell`--without ${cluster}`).join(" ");
  const message =
    `this node can read no backups in ${locations}, which may have a later state. ` +
    `Give it access, or add ${flags} to start from its own location's state`;
  return new OperatorError("INCOMPLETE", message);
}

function noStart(own: readonly Backup[], location: string): Error {
  const ofAll = own.filter(({ manifest }) => manifest.path === "/");
  if (own.length === 0 || ofAll.length > 0) return noBackup(ofAll, location);
  const advice = "start with an empty data directory and use `meridian backup restore`";
  return usageError(`${location} contains only subtree backups: ${advice}`);
}
