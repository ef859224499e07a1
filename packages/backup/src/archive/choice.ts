import type { BackupStore } from "../store/store.ts";
import type { Manifest } from "./format.ts";
import { beginsMs, hasTransaction, type Moment } from "./reader.ts";

/**
 * Picks the backup whose coverage comes closest to `timeMs`. On a tie, the older backup wins if a
 * time was given, because it is certain to cover that time. Otherwise the newer backup wins,
 * because it has fewer changes to replay.
 */
export function latestOf(
  manifests: readonly Manifest[],
  timeMs: number = Infinity,
): Manifest | undefined {
  const reachMs = ({ untilMs }: Manifest): number => Math.min(untilMs, timeMs);
  const order = timeMs === Infinity ? manifests : manifests.toReversed();
  return order.toSorted((a, b) => reachMs(a) - reachMs(b)).at(-1);
}

/**
 * Key of a backup's series: its region and path. Within a series, later backups supersede earlier
 * ones.
 */
export function seriesOf({ path, region = "" }: Pick<Manifest, "path" | "region">): string {
  return `${region}:${path}`;
}

/**
 * Picks the backup from which to restore `moment`, within the series that has the latest backup.
 * Interrupted backups are a last resort. Returns undefined if no backup is old enough.
 *
 * @param manifests Manifests in the order that `listBackups` returns.
 */
export async function backupFor(
  store: BackupStore,
  manifests: readonly Manifest[],
  moment: Moment,
): Promise<Manifest | undefined> {
  const reaching = manifests.filter(
    (each) => typeof moment === "string" || beginsMs(each) <= moment,
  );
  // Include backups with lost manifests, so the caller fails rather than restoring older state.
  const usable = reaching.filter(({ isWhole, lost }) => isWhole || lost !== undefined);
  const candidates = usable.length > 0 ? usable : reaching;
  const last = candidates.at(-1);
  const choice = candidates.filter((each) => last && seriesOf(each) === seriesOf(last));
  if (typeof moment === "number") return latestOf(choice, moment);
  if (choice.length > 1) {
    for (const each of choice.toReversed()) {
      if (await hasTransaction(store, each, moment)) return each;
    }
  }
  return latestOf(choice);
}
