import type { FleetStatus } from "@meridian/admin";
import type { Meridian } from "@meridian/client";
import { durationText } from "@meridian/input";
import { eraOf, MeridianError } from "@meridian/wire";
import type { Lack, Manifest } from "../archive/format.ts";
import { createBackup, type CreateOptions } from "../create.ts";
import { lackInWords, uncovered } from "../lacks.ts";
import { homesOf } from "../moments/survey.ts";
import type { BackupStore } from "../store/store.ts";
import { OldMirrors } from "./old-mirrors.ts";
import type { Part } from "./parts.ts";
import { type BackupWorld, type FinishedBackup, onceEach } from "./world.ts";

/** The source and the destination of one part. */
export interface PartSource {
  readonly part: Part;
  readonly fleet: FleetStatus;
  readonly client: Meridian;
  readonly store: BackupStore;
}

/** The options that differ between a single backup and the agent's. */
type PartOptions = Omit<CreateOptions, "nowMs" | "region" | "cluster" | "isPart">;

/** A silent cluster is reported after longer than an election takes, and then once a period. */
const silence = { firstMs: 5_000, periodMs: 60_000 };

/** Backs up the client's region, or one cluster's part, and tells the operator what is missing. */
export async function backUpPart(
  world: BackupWorld,
  { part, fleet, client, store }: PartSource,
  options: PartOptions,
): Promise<FinishedBackup> {
  const { clusters } = fleet;
  const { cluster } = part;
  const { path, follow } = options;
  const say = onceEach(noteOf(world, part));
  const sayLacks = (manifest: Manifest, all: readonly Lack[]): readonly Lack[] => {
    // A group that was added after a single backup started has no part.
    const unknown = all.filter(({ cause, home }) => cause === "group" && !(home in clusters));
    const lacks = [...new Set([...uncovered(manifest, all), ...(follow ? [] : unknown)])];
    const region = part.region ?? manifest.region;
    for (const lack of lacks) say(`${manifest.id} lacks ${lackInWords(lack, region)}`);
    return lacks;
  };
  const region = cluster ?? client.region;
  const mirrors = follow && cluster === undefined ? new OldMirrors(region, world.note) : undefined;
  const manifest = await createBackup(client, store, {
    ...options,
    ...originOf(fleet, region, cluster, follow),
    homes: path === "/" ? undefined : fleet.zones && homesOf(fleet.zones),
    findStores: path === "/" ? undefined : () => world.storesBelow(client, path),
    findSurroundings: path === "/" ? undefined : (it) => world.surroundingsOf(client, path, it),
    nowMs: steadyClock(world),
    random: () => world.runtime.random(),
    onProgress: (made) => {
      options.onProgress?.(made);
      if (!made.isWhole || !follow) return;
      const isComplete = sayLacks(made, made.lacks ?? []).length === 0;
      const state = isComplete ? "is complete" : "contains all other data";
      say(`${made.id} ${state}; recording changes until interrupted`);
    },
    onAges: (ages) => {
      options.onAges?.(ages);
      mirrors?.take(ages);
    },
    onSilence: (silentMs) => {
      options.onSilence?.(silentMs);
      if (silentMs !== silence.firstMs && silentMs % silence.periodMs !== 0) return;
      world.note(`${region} has not responded for ${durationText(silentMs)}; still trying`);
    },
  });
  if (!manifest.isWhole) say("interrupted during the snapshot: the backup is incomplete");
  return { manifest, lacks: sayLacks(manifest, manifest.lacks ?? []) };
}

/** Returns a function for notes that names a part's cluster. */
export function noteOf(world: BackupWorld, { cluster }: Part): (text: string) => void {
  return (text) => world.note(cluster === undefined ? text : `${cluster}: ${text}`);
}

/** Returns NO_NODE if a path does not exist, since a typo would produce an empty backup. */
export async function missingPath(
  client: Meridian,
  path: string,
): Promise<MeridianError | undefined> {
  // Try an eventual read first, because it does not need a leader.
  if (path === "/" || (await client.exists(path, { consistency: "eventual" })).exists) return;
  if ((await client.exists(path)).exists) return;
  return new MeridianError("NO_NODE", `there is no node ${path}`);
}

/** What a manifest says of where its data came from. */
function originOf(
  { clusters, nodes }: FleetStatus,
  region: string,
  cluster: string | undefined,
  follow: boolean,
): Partial<CreateOptions> {
  // Unless it is one cluster's part, the backup has the global tier's data too.
  const sources = [clusters[region], clusters[cluster ?? "global"]];
  return {
    region,
    cluster,
    isPart: cluster === undefined ? undefined : true,
    // A continuous backup receives any missing changes once a leader is elected.
    isLeaderless: !follow && sources.some((it) => it?.leader === "") ? true : undefined,
    platform: nodes.find(({ status }) => status?.platform)?.status?.platform,
    incarnations: Object.fromEntries(
      Object.values(clusters).map(({ name, incarnation }) => [name, incarnation]),
    ),
    running: Object.fromEntries(
      Object.values(clusters).flatMap(({ name, leader, incarnation, term, commitIndex: index }) =>
        leader === "" ? [] : [[name, { incarnation, era: eraOf(term), index }]],
      ),
    ),
  };
}

/** This machine's time without its jumps, which would stall flushes and renewals. */
function steadyClock(world: BackupWorld): () => number {
  const originMs = world.wallMs() - world.runtime.nowMs();
  return () => Math.floor(originMs + world.runtime.nowMs());
}
