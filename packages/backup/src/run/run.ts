import { setTimeout as sleep } from "node:timers/promises";

import type { FleetStatus } from "@meridian/admin";
import type { Meridian } from "@meridian/client";
import { durationText, hasCode } from "@meridian/input";
import type { Lack, Manifest } from "../archive/format.ts";
import { createBackup } from "../create.ts";
import { lackInWords, lacksOf, uncovered } from "../lacks.ts";
import type { BackupStore } from "../store/store.ts";
import { OldMirrors } from "./old-mirrors.ts";
import { Restarts } from "./restarts.ts";

/** What to back up, and how to reach the platform. */
export interface BackupRun {
  readonly path: string;
  /** Backs up only this cluster's part. By default, all that the client's region holds. */
  readonly cluster: string | undefined;
  /** The region that the operator has named, if any. */
  readonly region?: string | undefined;
  readonly follow?: boolean;
  /** With `follow`, the interval between snapshots in milliseconds. */
  readonly renew?: number;
  /** Without `follow`, the longest silence of the cluster in milliseconds. */
  readonly timeout?: number | undefined;
  readonly signal: AbortSignal;
  readonly store: BackupStore;
  readonly look: () => Promise<FleetStatus>;
  readonly withClient: (work: (client: Meridian) => Promise<Manifest>) => Promise<Manifest>;
  readonly storesBelow: (client: Meridian, path: string) => Promise<Manifest["stores"]>;
  readonly note: (text: string) => void;
}

/** A finished backup and the zones that are missing from it. */
export interface FinishedBackup {
  readonly manifest: Manifest;
  readonly lacks: readonly Lack[];
}

/** Default interval between the snapshots of a continuous backup. */
const renewMsDefault = 86_400_000;
/** A silent cluster is reported after longer than an election takes, and then once a period. */
const silence = { firstMs: 5_000, periodMs: 60_000 };

/** Takes a backup. With `follow`, it starts anew when its cluster was restored or recovered. */
export async function runBackup(run: BackupRun, first: FleetStatus): Promise<FinishedBackup> {
  const { cluster, signal, note } = run;
  const restarts = new Restarts({
    nowMs: () => performance.now(),
    pause: (forMs) => sleep(forMs, true, { signal }).catch(() => false),
    note: (text) => note(cluster === undefined ? text : `${cluster}: ${text}`),
  });
  for (let fleet = first; ; fleet = await run.look()) {
    try {
      return await createOne(run, fleet, restarts);
    } catch (error) {
      if (run.follow !== true || !hasCode(error, "FORKED")) throw error;
      await restarts.after("the cluster has abandoned its history");
      if (signal.aborted) throw error;
    }
  }
}

/** Backs up the caller's region, or one cluster's part, and reports what is missing. */
async function createOne(
  run: BackupRun,
  fleet: FleetStatus,
  restarts: Restarts,
): Promise<FinishedBackup> {
  const { clusters } = fleet;
  const {
    path,
    cluster,
    store,
    signal,
    note,
    follow = false,
    renew: renewMs = renewMsDefault,
  } = run;
  const say = onceEach(cluster === undefined ? "" : `${cluster}: `, note);
  const sayLacks = (manifest: Manifest, all: readonly Lack[]): readonly Lack[] => {
    // A group that was added after this command started has no part.
    const unknown = all.filter(({ cause, home }) => cause === "group" && !(home in clusters));
    const lacks = [...new Set([...uncovered(manifest, all), ...unknown])];
    const region = run.region ?? manifest.region;
    for (const lack of lacks) say(`${manifest.id} lacks ${lackInWords(lack, region)}`);
    return lacks;
  };
  const manifest = await run.withClient(async (meridian) => {
    const region = cluster ?? meridian.region;
    // Unless it is one cluster's part, the backup has the global tier's data too.
    const sources = [clusters[region], clusters[cluster ?? "global"]];
    const mirrors = cluster === undefined ? new OldMirrors(region, note) : undefined;
    mirrors?.begin(fleet);
    return await createBackup(meridian, store, {
      path,
      region,
      cluster,
      isPart: cluster === undefined ? undefined : true,
      // A continuous backup receives any missing changes once a leader is elected.
      isLeaderless: !follow && sources.some((it) => it?.leader === "") ? true : undefined,
      incarnations: Object.fromEntries(
        Object.values(clusters).map(({ name, incarnation }) => [name, incarnation]),
      ),
      findStores: path === "/" ? undefined : () => run.storesBelow(meridian, path),
      follow,
      renewMs,
      signal,
      nowMs: () => Date.now(),
      onProgress: (made) => {
        if (!made.isWhole || !follow) return;
        const state =
          sayLacks(made, made.lacks ?? []).length === 0 ? "is complete" : "contains all other data";
        say(`${made.id} ${state}; recording changes until interrupted`);
      },
      onRenewalFailed: ({ message }) =>
        note(`cannot take a new snapshot; continuing the current backup: ${message}`),
      onAges: (ages) => mirrors?.take(ages),
      onGap: ({ message }) => restarts.after(message),
      silenceMsMax: follow ? undefined : run.timeout,
      onSilence: (silentMs) => noteSilence(region, silentMs, note),
    });
  });
  if (!manifest.isWhole) say("interrupted during the snapshot: the backup is incomplete");
  else if (manifest.lacks === undefined && path !== "/") {
    say("the node runs an older release that does not report omitted zones");
  }
  return { manifest, lacks: sayLacks(manifest, await lacksOf(store, manifest)) };
}

function noteSilence(cluster: string, silentMs: number, note: BackupRun["note"]): void {
  if (silentMs !== silence.firstMs && silentMs % silence.periodMs !== 0) return;
  note(`${cluster} has not responded for ${durationText(silentMs)}; still trying`);
}

/** Returns a function that prints a note, unless it repeats one of the last 1,000 notes. */
function onceEach(prefix: string, note: BackupRun["note"]): (text: string) => void {
  const said = new Set<string>();
  return (text) => {
    if (!said.has(text)) note(prefix + text);
    if (said.size >= 1_000) said.clear();
    said.add(text);
  };
}
