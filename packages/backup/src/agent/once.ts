import type { FleetStatus } from "@meridian/admin";
import { InputError } from "@meridian/input";
import { MeridianError } from "@meridian/wire";
import type { Manifest } from "../archive/format.ts";
import { MirrorWait, writersOf } from "./mirror-wait.ts";
import { backUpPart, missingPath, noteOf, type PartSource } from "./part-backup.ts";
import { refuseOtherHistory } from "./other-history.ts";
import { clustersOf, holdsData, type Part, partsOf } from "./parts.ts";
import { encryptionOf, refusePlainText } from "./plain-text.ts";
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
 * @throws {InputError} if `onlyRegion` has no voter, or the backup would expose encrypted data.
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
  const refusal = refusePlainText(options, fleet);
  if (refusal !== undefined) throw refusal;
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
  options: BackupOptions,
  fleet: FleetStatus,
  part: Part,
): Promise<FinishedBackup> {
  const { path, silenceMsMax, reportMs, signal } = options;
  const { cluster, region } = part;
  const wait = new MirrorWait(world, writersOf(part, path, fleet), signal);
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
  const single = { path, follow: false, silenceMsMax, signal, onGap };
  const source = { part, fleet, client, store };
  const made = await wait.run(() =>
    backUpPart(world, source, { ...single, onOpened: (ages) => wait.judge(ages) }),
  );
  const { lagging } = wait;
  for (const origin of lagging) writer.note(laggingInWords(made.manifest, origin));
  if (reportMs !== undefined && made.manifest.isWhole)
    await report(world, source, made.manifest, { ...options, reportMs });
  return { ...made, lagging };
}

function laggingInWords({ id, region }: Manifest, origin: string): string {
  const cause =
    origin === region
      ? "the node that served it is out of touch with a leader; see `meridian status`"
      : `its mirror in ${region} lags; with {region} in --to, each cluster is read itself`;
  return `${id} may lack the last acknowledged writes of ${origin}: ${cause}`;
}

/** Tells the clusters of a scheduled backup, whose successor is due within `reportMs`. */
async function report(
  world: BackupWorld,
  { part, fleet, store }: PartSource,
  manifest: Manifest,
  options: BackupOptions & { readonly reportMs: number },
): Promise<void> {
  const { path, region: source = "" } = manifest;
  const reporter = new Reporter(world, options.reportMs, () => Promise.resolve(fleet));
  const topology = { nodes: fleet.nodes, zones: fleet.zones ?? [] };
  const holdings = { manifests: [manifest], path, source, topology };
  await Promise.all(
    clustersOf(part, fleet.nodes).map(async (cluster) => {
      if (isForeign(holdings, cluster)) return;
      await reporter.send({ ...part, cluster }, (incarnation) => {
        const zones = savedZones(holdings, cluster, incarnation);
        return {
          location: store.location,
          path,
          fault: "",
          zones,
          encryption: encryptionOf(options),
        };
      });
    }),
  );
}
