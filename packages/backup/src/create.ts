import type { Meridian } from "@meridian/client";
import { hasCode } from "@meridian/input";
import { LocationError } from "./agent/location-error.ts";
import type { Manifest } from "./archive/format.ts";
import { BehindError, Recording, type RecordingOptions } from "./recording.ts";
import type { BackupStore } from "./store/store.ts";

/** Options for `createBackup`. */
export interface CreateOptions extends RecordingOptions {
  /** Whether to keep recording changes after the snapshot, until `signal` aborts. */
  readonly follow: boolean;
  /** Called when a new backup has replaced the current one. */
  readonly onRenewed?: (manifest: Manifest) => void;
  /** Called when a renewal fails. The old backup continues, and the renewal is retried. */
  readonly onRenewalFailed?: (error: Error) => void;
  /**
   * Called when a backup cannot continue and a new one must start, which leaves a gap in coverage.
   * The new one starts once the result resolves, so that the caller can back off.
   */
  readonly onGap?: (error: Error) => unknown;
}

/**
 * How long the old and new backups overlap after the new snapshot. Every moment is then covered by
 * one of them, even if this machine's clock differs from the platform's by this much.
 */
const overlapMs = 10_000;
/** Delay before a failed renewal is retried, capped at `renewMs`. */
const retryMs = 600_000;
/** The first such delay while the running backup lacks a zone. It doubles up to `retryMs`. */
const firstRetryMs = 5_000;
/** Maximum number of snapshot attempts without `follow`. */
const attemptsMax = 3;

/**
 * Backs up a subtree as seen from one region, including that region's mirrors of other clusters.
 * Returns the manifest of the latest usable backup.
 * @throws {MeridianError} PERMISSION_DENIED unless the caller may read every node.
 */
export async function createBackup(
  meridian: Pick<Meridian, "changes">,
  store: BackupStore,
  options: CreateOptions,
): Promise<Manifest> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await record(meridian, store, options);
    } catch (error) {
      const isLast = !options.follow && attempt === attemptsMax;
      if (!(error instanceof BehindError) || isLast) throw error;
      await options.onGap?.(error);
      if (options.signal?.aborted === true) throw error;
    }
  }
}

/** Records one backup or, with `follow`, a continuous series of backups. */
async function record(
  meridian: Pick<Meridian, "changes">,
  store: BackupStore,
  options: CreateOptions,
): Promise<Manifest> {
  const { follow, renewMs = Infinity, nowMs } = options;
  const begin = (incarnations = options.incarnations): Recording =>
    new Recording(meridian, store, { ...options, incarnations });
  let current = begin();
  let dueMs = follow ? nowMs() + renewMs : -Infinity;
  let improveMs = -Infinity;
  let delayMs = firstRetryMs;
  const isDue = (): boolean =>
    current.wholeMs < Infinity &&
    (nowMs() >= dueMs || (current.isImprovable && nowMs() >= improveMs));
  try {
    while ((await current.until(isDue)) && follow) {
      const next = begin(current.manifest.incarnations);
      if (await succeed(current, next, options)) {
        const former = current;
        current = next;
        options.onRenewed?.(next.manifest);
        await former.finish();
        dueMs = nowMs() + renewMs;
        improveMs = -Infinity;
        delayMs = firstRetryMs;
      } else {
        dueMs = nowMs() + Math.min(renewMs, retryMs);
        improveMs = nowMs() + delayMs;
        delayMs *= 2;
      }
    }
    return await current.finish(follow ? "stopped" : undefined);
  } catch (error) {
    // A snapshot that was cut short is useless, and scheduled runs or retries would pile them up.
    const isCut = hasCode(error, "PERMISSION_DENIED") || hasCode(error, "DEADLINE");
    if (follow || isCut || error instanceof BehindError) await abandon(current, error);
    throw error;
  } finally {
    await current.close();
  }
}

/**
 * Records both backups until `renewal` can take over, and returns whether it can. If it fails, it
 * is discarded and `current` continues.
 */
async function succeed(
  current: Recording,
  renewal: Recording,
  { nowMs, onRenewalFailed }: CreateOptions,
): Promise<boolean> {
  let isReady = false;
  const preparing = renewal
    .until(() => nowMs() - renewal.wholeMs >= overlapMs)
    .catch(async (error: unknown) => {
      // Do not wait: in a full location, the current backup needs the space.
      await abandon(renewal, error);
      throw error;
    })
    .finally(() => {
      isReady = true;
    });
  const [prepared, continued] = await Promise.allSettled([
    preparing,
    current.until(() => isReady && current.hasReached(renewal)),
  ]);
  if (continued.status === "rejected") {
    if (prepared.status === "fulfilled") await abandon(renewal, continued.reason);
    throw continued.reason;
  }
  if (prepared.status === "rejected") onRenewalFailed?.(prepared.reason as Error);
  // Delete an interrupted backup, or a restore would mistake it for the latest state.
  else if (renewal.wholeMs === Infinity) await renewal.discard();
  return prepared.status === "fulfilled" && renewal.wholeMs < Infinity;
}

/**
 * Ends a recording after a failure: finishes a whole backup, and deletes an incomplete one. If the
 * location refuses that too, the caller reports the first failure, and a prune deletes the rest.
 */
async function abandon(recording: Recording, error: unknown): Promise<void> {
  const { isWhole } = recording.manifest;
  await Promise.allSettled([isWhole ? recording.finish(causeOf(error)) : recording.discard()]);
}

/** The value of `Manifest.endedBy` for a failure. */
function causeOf(error: unknown): string {
  if (error instanceof BehindError) return "behind";
  if (error instanceof LocationError) return "location";
  return hasCode(error, "FORKED") ? "forked" : "stopped";
}
