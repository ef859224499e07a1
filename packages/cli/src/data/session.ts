import type { Meridian } from "@meridian/client";
import { hasCode } from "@meridian/input";
import type { ClientTls } from "@meridian/transport";

import { commandCredentials } from "../connection/certificates.ts";
import { claimsAdmin } from "../connection/admin-claim.ts";
import { livingPlace } from "../connection/living-region.ts";
import { refusedBy } from "../connection/refused.ts";
import { findPlatform } from "../connection/whereabouts.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { lookAtFleet, searchMs } from "../fleet/fleet.ts";
import { note } from "../output/print.ts";
import type { DataOptions } from "./options.ts";

/** Delay before the command reports what it is waiting for. */
const noticeDelayMs = 2_000;
/**
 * After this long, an address that refuses connections is assumed to be mistyped. A node started
 * just before the command will be listening by then, even on a busy machine.
 */
const refusedMsMax = 5_000;

/** Options for a command's client. */
export interface SessionOptions extends DataOptions {
  /**
   * Session timeout, after which other clients may take over a failed client's locks and
   * leadership.
   */
  readonly sessionTimeoutMs?: number;
  /** A limit of the whole wait, which may shorten the time for connecting. */
  readonly waitMs?: number | undefined;
  /** Certificates to use instead of the command's own. */
  readonly tls?: ClientTls;
}

/** Connects, runs `work` and closes the client. */
export async function withMeridian<T>(
  options: SessionOptions,
  work: (meridian: Meridian) => Promise<T>,
): Promise<T> {
  await using meridian = await openMeridian(options);
  return await work(meridian);
}

/** Connects a client, which the caller closes. `signal` ends the attempt. */
export async function openMeridian(
  options: SessionOptions,
  signal?: AbortSignal,
): Promise<Meridian> {
  const { region, endpoints } = await livingPlace(findPlatform(options));
  const { connect } = await import("@meridian/client");
  const noticeTimer = setTimeout(() => void tellWaiting(endpoints), noticeDelayMs);
  const hopeless = new AbortController();
  const check = setTimeout(() => void giveUpIfRefused(endpoints, hopeless), refusedMsMax);
  // An explicit timeout means the caller wants to wait, for example for a platform to start.
  if (options.timeout !== undefined) clearTimeout(check);
  // Even `lock --wait 0` waits for a platform that is starting.
  const connectMs = Math.max(refusedMsMax, searchMs({ timeout: options.waitMs }));
  const giveUp = (): void => hopeless.abort(signal?.reason);
  if (signal?.aborted === true) giveUp();
  signal?.addEventListener("abort", giveUp);
  return await connect({
    endpoints,
    region: region === "" ? undefined : region,
    token: options.token,
    deadlineMs: options.timeout,
    strictDeadlineMs: options.timeout,
    connectDeadlineMs: options.timeout ?? connectMs,
    sessionTimeoutMs: options.sessionTimeoutMs,
    signal: hopeless.signal,
    ...commandCredentials(),
    claimsAdmin: claimsAdmin(),
    ...(options.tls && { tls: options.tls }),
  }).finally(() => {
    clearTimeout(noticeTimer);
    clearTimeout(check);
    signal?.removeEventListener("abort", giveUp);
  });
}

/** Like `withMeridian`, for work that is normally fast. Prints a notice if the response is slow. */
export function withAnswer<T>(
  options: DataOptions,
  work: (meridian: Meridian) => Promise<T>,
): Promise<T> {
  return withMeridian(options, async (meridian) => {
    let isWaiting = true;
    const noticeTimer = setTimeout(() => {
      void whyUnanswered(options).then((why) => isWaiting && note(`${why}; still trying`));
    }, noticeDelayMs);
    try {
      return await work(meridian);
    } finally {
      isWaiting = false;
      clearTimeout(noticeTimer);
    }
  });
}

/** Names the clusters without a known leader. An election and a lost quorum look alike here. */
async function whyUnanswered(options: DataOptions): Promise<string> {
  const { clusters } = await lookAtFleet(options).catch(() => ({ clusters: {} }));
  const leaderless = Object.values(clusters)
    .filter(({ leader }) => leader === "")
    .map(({ name, members }) => {
      const responding = members.filter(({ isReachable }) => isReachable).length;
      if (responding === 0) return `${name}: no member has responded`;
      return `${name}: no leader, ${responding} of ${members.length} members responding`;
    });
  return leaderless.join("; ") || "no response yet";
}

async function giveUpIfRefused(
  endpoints: readonly string[],
  hopeless: AbortController,
): Promise<void> {
  const reason = await refusedBy(endpoints);
  if (reason === undefined) return;
  const message = `${reason}; is the platform running? Use --timeout 30s to wait for it`;
  hopeless.abort(new CommandError(exitCodes.unavailable, "REGION_UNAVAILABLE", message));
}

/** Reports that the command is still trying to connect, with the reason if known. */
async function tellWaiting(endpoints: readonly string[]): Promise<void> {
  const reason = await refusedBy(endpoints);
  if (reason !== undefined) return note(`${reason}; still trying`);
  const [first, ...others] = endpoints;
  const more = others.length === 0 ? "" : ` or ${others.length} more`;
  note(`no response yet from ${first}${more}; still trying`);
}

/**
 * Keeps an ephemeral node alive until the command is interrupted. Rejects if the owning session
 * expires first.
 */
export async function untilInterrupted(
  meridian: Meridian,
  interrupted: Promise<unknown>,
  session: number,
): Promise<void> {
  note("the znode will exist until this command is interrupted (Ctrl-C)");
  const ended = new Promise<never>((_, reject) => {
    meridian.onSession(({ sessionId, state }) => {
      if (sessionId !== session || state !== "expired") return;
      const message = "the session ended and the znode was deleted";
      reject(new CommandError(exitCodes.failure, "SESSION_EXPIRED", message));
    });
  });
  await Promise.race([interrupted, ended]);
}

/**
 * Awaits a read and makes its errors more specific. A consistency level that the zone cannot
 * provide (such as a strict read of data that no cluster owns) becomes a consistency error, rather
 * than an unsupported-feature error. If the owner of strict data is unreachable, the error suggests
 * a regional read.
 */
export async function reading<T>(consistency: string | undefined, read: Promise<T>): Promise<T> {
  try {
    return await read;
  } catch (error) {
    if (hasCode(error, "GLOBAL_UNAVAILABLE")) {
      const { exitCode, code, message: why, retryable } = failureOf(error);
      const message = `${why}; use --consistency regional to read this region's mirror, if any`;
      throw new CommandError(exitCode, code, message, { cause: error, retryable });
    }
    if (consistency === undefined || !hasCode(error, "UNSUPPORTED")) throw error;
    const { message } = failureOf(error);
    throw new CommandError(exitCodes.consistency, "UNSUPPORTED", message, { cause: error });
  }
}
