import type { Meridian } from "@meridian/client";
import { hasCode } from "@meridian/input";
import type { Manifest } from "./archive/format.ts";
import { BehindError, Recording, type RecordingOptions } from "./recording.ts";
import type { BackupStore } from "./store/store.ts";

/** Options for `createBackup`. */
export interface CreateOptions extends RecordingOptions {
  /** Whether to keep recording changes after the snapshot, until `signal` aborts. */
  readonly follow: boolean;
  /**
   * With `follow`, the interval after which a new backup replaces the current one. By default,
   * backups are not renewed.
   */
  readonly renewMs?: number;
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
  let hasFailed = false;
  const isDue = (): boolean =>
    current.wholeMs < Infinity && (nowMs() >= dueMs || (current.isImprovable && !hasFailed));
  try {
    while ((await current.until(isDue)) && follow) {
      const next = begin(current.manifest.incarnations);
      const hasSucceeded = await succeed(current, next, options);
      if (hasSucceeded) current = next;
      hasFailed = !hasSucceeded;
      dueMs = nowMs() + (hasSucceeded ? renewMs : Math.min(renewMs, retryMs));
    }
    return await current.finish();
  } catch (error) {
    // A backup cut short by a denial or timeout is useless, and scheduled runs would pile them up.
    const isCut = hasCode(error, "PERMISSION_DENIED") || hasCode(error, "DEADLINE");
    const isBehind = error instanceof BehindError;
    if ((isCut || isBehind) && !current.manifest.isWhole) await current.discard();
    else if (isBehind) await current.finish();
    throw error;
  } finally {
    await current.close();
  }
}

/**
 * Records both backups until `next` can take over, then finishes `current`. If `next` fails, it is
 * discarded and `current` continues. Returns whether `next` took over.
 */
async function succeed(
  current: Recording,
  next: Recording,
  { nowMs, onRenewalFailed }: CreateOptions,
): Promise<boolean> {
  let isReady = false;
  const preparing = next
    .until(() => nowMs() - next.wholeMs >= overlapMs)
    .finally(() => {
      isReady = true;
    });
  const [prepared, continued] = await Promise.allSettled([
    preparing,
    current.until(() => isReady && current.hasReached(next)),
  ]);
  if (continued.status === "rejected") {
    await (next.wholeMs < Infinity ? next.finish() : next.close());
    throw continued.reason;
  }
  if (prepared.status === "fulfilled" && next.wholeMs < Infinity) {
    await current.finish();
    return true;
  }
  // Delete the failed backup, or a restore would mistake it for the latest state.
  await next.discard();
  if (prepared.status === "rejected") onRenewalFailed?.(prepared.reason as Error);
  return false;
}
