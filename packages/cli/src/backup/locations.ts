import {
  type Backup,
  type BackupStore,
  type Choice,
  findLocations,
  gapCauses,
  replacementInWords,
} from "@meridian/backup";
import { durationText } from "@meridian/input";
import { globalCluster } from "@meridian/tree";
import { shell } from "@meridian/zones";

import type { PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { note } from "../output/print.ts";
import { backupsIn, openLocation, regionMark } from "./source.ts";

/** The options that name one location, or with `regionMark` that of each cluster. */
interface LocationOptions extends PlatformChoice {
  readonly to: string;
  readonly key?: string | undefined;
  /** Time limit for a response of a location, in milliseconds. */
  readonly timeout?: number | undefined;
  /** The clusters whose locations are left out. */
  readonly except?: readonly string[];
}

/** The locations that a command has read. */
export interface Locations {
  /** By the cluster that stands for `regionMark`, or at "" without it. */
  readonly places: ReadonlyMap<string, BackupStore>;
  /** Their backups, oldest first. */
  readonly backups: readonly Backup[];
  /** The locations that could not be read. Each has been noted. */
  readonly unread: readonly Readonly<Record<"cluster" | "location" | "reason", string>>[];
}

/**
 * Reads the manifests of a location. With `regionMark`, it reads that of each cluster that it
 * finds, that is `known`, or that a manifest names. A location that fails does not stop the others.
 * @throws the error of the first location if none can be read.
 */
export async function readLocations(
  choice: LocationOptions,
  known: readonly string[] = [],
  warn: (text: string) => void = note,
): Promise<Locations> {
  const { to, key, timeout, except } = choice;
  let guessed: Promise<readonly string[]> | undefined;
  const options = {
    silenceMs: timeout,
    onUnlisted: (refusal: Error) => (guessed ??= guessClusters(choice, known, refusal, warn)),
  };
  if (!to.includes(regionMark)) {
    if (key?.includes(regionMark))
      throw usageError(`${regionMark} in --key requires ${regionMark} in the location`);
    const store = await openLocation(to, key, options);
    return { places: new Map([["", store]]), backups: await backupsIn(store), unread: [] };
  }
  const places = new Map<string, BackupStore>();
  const backups: Backup[] = [];
  const failures: { readonly cluster: string; readonly error: unknown }[] = [];
  const tried = new Set(except);
  const read = async (clusters: readonly string[]): Promise<void> => {
    for (const cluster of await findLocations(to, clusters, options)) {
      if (tried.has(cluster)) continue;
      tried.add(cluster);
      const location = to.replaceAll(regionMark, cluster);
      try {
        const store = await openLocation(location, key?.replaceAll(regionMark, cluster), options);
        backups.push(...(await backupsIn(store)));
        places.set(cluster, store);
      } catch (error) {
        failures.push({ cluster, error });
      }
    }
  };
  await read(known);
  const named = backups.flatMap(({ manifest }) => Object.keys(manifest.incarnations ?? {}));
  if (named.some((cluster) => !tried.has(cluster))) await read(named);
  if (places.size === 0 && failures[0] !== undefined) throw failures[0].error;
  const unread = failures.map((it) => ({
    cluster: it.cluster,
    location: to.replaceAll(regionMark, it.cluster),
    reason: failureOf(it.error).message,
  }));
  for (const { location, reason } of unread)
    warn(`${location} cannot be read, and may have later states: ${reason}`);
  backups.sort((a, b) => a.manifest.startedMs - b.manifest.startedMs);
  return { places, backups, unread };
}

/** The clusters to try if their folders cannot be listed: those of the platform, if it answers. */
async function guessClusters(
  choice: PlatformChoice,
  known: readonly string[],
  refusal: Error,
  warn: (text: string) => void,
): Promise<readonly string[]> {
  // The manifests of a known cluster name the others.
  if (known.length > 0) return [];
  try {
    const { lookAtFleet } = await import("../fleet/fleet.ts");
    return Object.keys((await lookAtFleet(choice)).clusters);
  } catch (error) {
    warn(`cannot ask the platform for its clusters: ${failureOf(error).message}`);
    warn(`${refusal.message}; allow that listing, or name a cluster's folder`);
    return [globalCluster];
  }
}

/**
 * Selects the backups with an id, or all without one.
 * @throws {CommandError} a usage error if there is none.
 */
export function backupsNamed(
  backups: readonly Backup[],
  id: string | undefined,
  location: string,
): readonly Backup[] {
  if (backups.length === 0) throw usageError(`no backups found in ${location}`);
  const named = backups.filter(({ manifest }) => id === undefined || manifest.id === id);
  if (named.length > 0) return named;
  const ids = backups.map(({ manifest }) => manifest.id).join(", ");
  throw usageError(`${location} has no backup ${id ?? ""}; available backups: ${ids}`);
}

/** Tells the moment and the age of what a restore is about to write, and where it comes from. */
export function noteMoment(
  what: string,
  { store, manifest, mayBeOlder, replaced }: Backup & Pick<Choice, "mayBeOlder" | "replaced">,
  atMs: number,
): void {
  const age = durationText(Math.max(1, Date.now() - atMs));
  note(`${what} as of ${new Date(atMs).toISOString()}, ${age} ago`);
  note(`from ${manifest.id} in ${store.location}`);
  if (mayBeOlder) note("the state may be older: that backup does not know its age");
  if (replaced) note(replacementInWords(replaced));
}

/**
 * Checks a restore of something that has left the backups, and so has a later state elsewhere.
 * @throws {CommandError} unless the operator has named the moment.
 */
export function checkLeft(what: string, { leftBy, asked, atMs }: Choice): void {
  if (leftBy === undefined) return;
  const cause = gapCauses[leftBy] ?? leftBy;
  const fact = `${what} has a later state that is in no backup here: ${cause}`;
  if (asked !== Infinity) return note(fact);
  const remedy =
    "Give the location that has it, or restore the older state with " +
    shell`--at ${new Date(atMs).toISOString()}`;
  throw new CommandError(exitCodes.partial, "INCOMPLETE", `${fact}. ${remedy}`);
}

/**
 * Checks a restore of the latest state, which a location that was not read may have.
 * @throws {CommandError} if there is such a location.
 */
export function checkAllRead({ unread }: Pick<Locations, "unread">): void {
  if (unread.length === 0) return;
  const message =
    `the latest state is not known without ${unread.map((it) => it.location).join(", ")}: ` +
    "mend that, or name the state with --at, or with the location of one cluster";
  throw new CommandError(exitCodes.partial, "INCOMPLETE", message);
}
