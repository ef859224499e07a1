import type { FleetStatus } from "@meridian/admin";
import { InputError } from "@meridian/input";
import { MeridianError } from "@meridian/wire";
import type { Manifest } from "../archive/format.ts";
import {
  backUpPart,
  missingPath,
  noteOf,
  type PartSource,
  warnOfPlainText,
} from "./part-backup.ts";
import { refuseOtherHistory } from "./other-history.ts";
import { clustersOf, holdsData, type Part, partsOf } from "./parts.ts";
import { Reporter } from "./reporter.ts";
import { Restarts } from "./restarts.ts";
import { isForeign, savedZones } from "./saved-zones.ts";
import {
  type BackupOptions,
  type BackupWorld,
  type FinishedBackup,
  type PartResult,
  pause,
} from "./world.ts";

/**
 * Takes a single backup of each part. A part that fails does not stop the others.
 * @throws {InputError} if `onlyRegion` has no voter.
 */
export async function backUpOnce(
  world: BackupWorld,
  options: BackupOptions,
  fleet: FleetStatus,
): Promise<readonly PartResult[]> {
  const parts = partsOf(fleet.nodes, options, world.region);
  if (parts.length === 0)
    throw new InputError(
      `no cluster has a voter in ${options.onlyRegion}; see \`meridian status\``,
    );
  warnOfPlainText(world, options, fleet);
  return await Promise.all(
    parts.map(async (part) => {
      const { cluster } = part;
      try {
        return { cluster, made: await backUp(world, options, fleet, part) };
      } catch (error) {
        return { cluster, error };
      }
    }),
  );
}

async function backUp(
  world: BackupWorld,
  { path, silenceMsMax, reportMs, signal }: BackupOptions,
  fleet: FleetStatus,
  part: Part,
): Promise<FinishedBackup> {
  const { cluster, region } = part;
  const responding = fleet.nodes.filter((it) => holdsData(it) && it.status !== undefined);
  if (cluster !== undefined && !responding.some((it) => it.cluster === cluster))
    throw new MeridianError("REGION_UNAVAILABLE", "none of its nodes is responding");
  await using client = await world.connect({ region, endpoints: world.endpoints, signal });
  const missing = await missingPath(client, path);
  if (missing !== undefined) throw missing;
  const store = await world.locate(cluster);
  const writer = { store, source: cluster ?? client.region, note: noteOf(world, part), signal };
  await refuseOtherHistory(world, fleet, writer);
  const restarts = new Restarts({
    nowMs: () => world.runtime.nowMs(),
    pause: (forMs) => pause(world, forMs, signal),
    note: noteOf(world, part),
  });
  const onGap = ({ message }: Error) => restarts.after(message);
  const options = { path, follow: false, silenceMsMax, signal, onGap };
  const source = { part, fleet, client, store };
  const made = await backUpPart(world, source, options);
  if (reportMs !== undefined && made.manifest.isWhole)
    await report(world, source, made.manifest, reportMs);
  return made;
}

/** Tells the clusters of a scheduled backup, whose successor is due within `periodMs`. */
async function report(
  world: BackupWorld,
  { part, fleet, store }: PartSource,
  manifest: Manifest,
  periodMs: number,
): Promise<void> {
  const { path, region: source = "" } = manifest;
  const reporter = new Reporter(world, periodMs, () => Promise.resolve(fleet));
  const topology = { nodes: fleet.nodes, zones: fleet.zones ?? [] };
  const holdings = { manifests: [manifest], path, source, topology };
  await Promise.all(
    clustersOf(part, fleet.nodes).map(async (cluster) => {
      if (isForeign(holdings, cluster)) return;
      await reporter.send({ ...part, cluster }, (incarnation) => {
        const zones = savedZones(holdings, cluster, incarnation);
        return { location: store.location, path, fault: "", zones };
      });
    }),
  );
}
