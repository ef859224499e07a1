import type { FleetStatus } from "@meridian/admin";
import type { BackupStore } from "../store/store.ts";
import type { Catalog } from "./catalog.ts";
import type { Faults } from "./faults.ts";
import type { NodeList } from "./node-list.ts";
import { clustersOf, type Part } from "./parts.ts";
import { encryptionOf } from "./plain-text.ts";
import { reasonOf } from "./refusal.ts";
import { Reporter, reportMsDefault } from "./reporter.ts";
import { isForeign, savedZones } from "./saved-zones.ts";
import { type AgentOptions, type BackupWorld, pause } from "./world.ts";

/** What the reports are about. */
export interface Subject {
  readonly part: Part;
  readonly store: BackupStore;
  /** The cluster from which the backup is read. */
  readonly source: string;
  /** Changes when the agent begins anew, after which the last report may be wrong. */
  readonly epoch: number;
}

/** What the reports of a part are made from. */
interface ReportContext {
  readonly world: BackupWorld;
  readonly options: AgentOptions;
  readonly list: NodeList;
  readonly catalog: Catalog;
  readonly faults: Faults;
  /** Returns undefined while there is nothing to report, or another agent reports. */
  readonly subject: () => Subject | undefined;
  /** Called with a file of the running backup that is missing or damaged. */
  readonly onLoss: (file: string) => void;
  /** Called with the status of the nodes that precedes each report. */
  readonly onLook: (fleet: FleetStatus) => void;
}

const tickMs = 1_000;
/** How long a report waits for the location's listing, before it uses the last one. */
const listingMsMax = 5_000;

/** Reports how far a part can be restored, and its faults, until the signal aborts. */
export async function reportRegularly(context: ReportContext, signal: AbortSignal): Promise<void> {
  const { world, options, list, catalog, faults } = context;
  const { path, reportMs = reportMsDefault } = options;
  const reporter = new Reporter(world, reportMs, async (cluster) => {
    const fleet = await list.look(cluster);
    context.onLook(fleet);
    return fleet;
  });
  const encryption = encryptionOf(options);
  const sending = new Set<Promise<unknown>>();
  // A new snapshot is news only if it lacks other zones, so that renewals cost no log entry.
  const newsOf = ({ epoch }: Subject): string =>
    JSON.stringify([epoch, faults.worst !== "", catalog.latest?.lacks?.map((it) => it.path)]);
  for (; !signal.aborted; await pause(world, tickMs, signal)) {
    const before = context.subject();
    if (before === undefined) continue;
    const clusters = clustersOf(before.part, list.nodes);
    const due = clusters.filter((cluster) => reporter.isDue(cluster, newsOf(before)));
    if (due.length === 0) continue;
    await readLocation(context, before.store, signal);
    const subject = context.subject();
    if (subject === undefined || signal.aborted) continue;
    const { part, store, source } = subject;
    const holdings = { manifests: catalog.manifests, path, source, topology: list.topology };
    for (const cluster of due) {
      if (isForeign(holdings, cluster)) {
        reporter.skip(cluster, newsOf(subject));
        continue;
      }
      const contentFor = (incarnation: number) => {
        const zones = savedZones(holdings, cluster, incarnation);
        return { location: store.location, path, fault: faults.worst, zones, encryption };
      };
      const sent = reporter.send({ ...part, cluster }, contentFor, newsOf(subject));
      sending.add(sent);
      void sent.then(() => sending.delete(sent));
    }
  }
  await reporter.close();
  await Promise.all(sending);
}

async function readLocation(
  { world, catalog, faults, onLoss }: ReportContext,
  store: BackupStore,
  signal: AbortSignal,
): Promise<void> {
  const over = new AbortController();
  const end = (): void => over.abort();
  signal.addEventListener("abort", end);
  void (async () => {
    try {
      const missing = await catalog.refresh(store);
      faults.clear("listing");
      if (missing !== undefined) onLoss(missing);
    } catch (error) {
      const text = `cannot list the backups: ${reasonOf(error)}`;
      if (faults.worst === "") faults.raise("listing", text);
    }
    end();
  })();
  await pause(world, listingMsMax, over.signal);
  signal.removeEventListener("abort", end);
}
