import type { FleetStatus } from "@meridian/admin";
import { type BackupRun, type FinishedBackup, type Manifest, runBackup } from "@meridian/backup";
import type { Meridian } from "@meridian/client";
import { makeDirectory } from "@meridian/input";

import { readCertificates } from "../connection/certificates.ts";
import { findContext, readContexts } from "../context/contexts.ts";
import type { DataOptions } from "../data/options.ts";
import { type SessionOptions, withMeridian } from "../data/session.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { lookAtFleet } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { jsonOf, noteLeaderless } from "./backup.ts";
import { openLocation, regionMark } from "./source.ts";

/** Options for `backup create`. */
export interface CreateChoice extends DataOptions {
  /** The backup location. With `regionMark`, each cluster is backed up to its own location. */
  readonly to: string;
  /** File with the backup encryption key. It may contain `regionMark` if `to` does. */
  readonly key?: string | undefined;
  readonly path: string;
  readonly follow?: true;
  /** With `follow`, the interval between snapshots in milliseconds. */
  readonly renew?: number;
  /** The context whose certificate is presented to each region. It may contain `regionMark`. */
  readonly regionContext?: string;
}

/** State shared by all backups of one command. */
interface Run {
  readonly fleet: FleetStatus;
  readonly signal: AbortSignal;
}

/**
 * `meridian backup create`: takes a snapshot and, with `--follow`, records every later change.
 * Exits with code 8 if the backup is incomplete.
 */
export async function create(choice: CreateChoice): Promise<ExitCode> {
  const { to, key, path, follow, renew, regionContext, output } = choice;
  const isOfAll = to.includes(regionMark);
  const [mistyped] = /\{\s*regions?\s*\}/i.exec(to.replaceAll(regionMark, "")) ?? [];
  if (mistyped !== undefined) {
    throw usageError(`${mistyped} in --to is not a placeholder: write ${regionMark}`);
  }
  if (renew !== undefined && follow !== true) throw usageError("--renew requires --follow");
  if (isOfAll && path !== "/")
    throw usageError(`--path requires a single destination, without ${regionMark}`);
  if (!isOfAll && regionContext !== undefined) {
    throw usageError(`--region-context requires ${regionMark} in --to`);
  }
  const controller = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.once(signal, () => controller.abort());
  }
  const run = { fleet: await lookAtFleet(choice), signal: controller.signal };
  if (key === undefined && run.fleet.nodes.some(({ status }) => status?.encrypted === true)) {
    note("the nodes encrypt their data, but this backup is NOT encrypted; pass --key FILE");
  }
  if (isOfAll) return await createAll(choice, run);
  const made = await backUp(choice, run);
  if (output === "json") await printJson(madeJson(made));
  else await print(`${made.manifest.id}\n`);
  return isComplete(made) ? exitCodes.ok : exitCodes.partial;
}

/** Backs up every cluster to its own location. A failed part does not stop the others. */
async function createAll(choice: CreateChoice, run: Run): Promise<ExitCode> {
  const members = run.fleet.nodes.filter(({ role }) => role !== "edge");
  const parts = [...new Set(members.map(({ cluster }) => cluster))].map((cluster) => {
    return { cluster, own: partChoice(choice, run.fleet, cluster) };
  });
  const results = await Promise.all(
    parts.map(async ({ cluster, own }) => {
      try {
        if (choice.follow !== true) checkAnswers(run.fleet, cluster);
        return { cluster, to: own.to, made: await backUp(own, run, cluster) };
      } catch (error) {
        const { message } = failureOf(error);
        note(`the backup lacks ${cluster}: ${message}`);
        return { cluster, to: own.to, error: message };
      }
    }),
  );
  if (choice.output === "json") {
    const backups = results.map(({ made, ...rest }) => ({ ...rest, ...(made && madeJson(made)) }));
    await printJson({ backups });
  } else {
    for (const { to, made } of results) if (made) await print(`${to} ${made.manifest.id}\n`);
  }
  return results.every(({ made }) => made && isComplete(made)) ? exitCodes.ok : exitCodes.partial;
}

/**
 * Returns the options for backing up one cluster, using a caller region that is allowed to hold the
 * cluster's zones.
 */
function partChoice(
  choice: CreateChoice,
  { nodes }: FleetStatus,
  cluster: string,
): CreateChoice & SessionOptions {
  const voter = nodes.find((node) => node.cluster === cluster && node.role === "global-voter");
  const region = voter?.region ?? cluster;
  const named = (text: string): string => text.replaceAll(regionMark, cluster);
  const own = { ...choice, region, to: named(choice.to), key: choice.key && named(choice.key) };
  if (choice.regionContext === undefined) return own;
  const name = choice.regionContext.replaceAll(regionMark, region);
  const { tls } = findContext(readContexts(), name);
  if (tls?.certificate === undefined) throw usageError(`the context ${name} has no certificate`);
  return { ...own, tls: readCertificates(tls) };
}

/**
 * Checks that a cluster is reachable.
 * @throws {CommandError} with exit code 3 (unavailable) if no member of the cluster responds.
 */
function checkAnswers({ nodes }: FleetStatus, cluster: string): void {
  const holders = nodes.filter(({ role }) => role !== "edge" && role !== "witness");
  if (holders.some((node) => node.cluster === cluster && node.status !== undefined)) return;
  throw new CommandError(
    exitCodes.unavailable,
    "REGION_UNAVAILABLE",
    "none of its nodes is responding",
  );
}

/** Backs up the caller's region, or one cluster's part. */
async function backUp(
  choice: CreateChoice & SessionOptions,
  { fleet, signal }: Run,
  cluster?: string,
): Promise<FinishedBackup> {
  const store = await openLocation(choice.to, choice.key, {
    silenceMs: choice.timeout,
    persistsUntil: choice.follow && signal,
    onRetry: (reason) => note(`${reason}; retrying`),
  });
  const withClient: BackupRun["withClient"] = async (work) => {
    const manifest = await withMeridian(choice, async (meridian) => {
      await checkThere(meridian, choice);
      if (!choice.to.startsWith("s3://")) makeDirectory(choice.to);
      return await work(meridian);
    });
    noteLeaderless(manifest);
    return manifest;
  };
  const look = () => lookAtFleet(choice);
  return await runBackup(
    { ...choice, cluster, signal, store, look, withClient, storesBelow, note },
    fleet,
  );
}

/**
 * Checks that the path exists, since a typo would produce an empty backup. With `--follow` it only
 * warns, because the node may be created later.
 * @throws {CommandError} NO_NODE if the path does not exist.
 */
async function checkThere(
  meridian: Pick<Meridian, "exists">,
  { path, follow }: CreateChoice,
): Promise<void> {
  // Try an eventual read first, because it does not need a leader.
  if (path === "/" || (await meridian.exists(path, { consistency: "eventual" })).exists) return;
  if ((await meridian.exists(path)).exists) return;
  const message = `there is no node ${path}`;
  if (follow !== true) throw new CommandError(exitCodes.noNode, "NO_NODE", message);
  note(`${message} yet`);
}

function isComplete({ manifest, lacks }: FinishedBackup): boolean {
  return manifest.isWhole && lacks.length === 0;
}

function madeJson({ manifest, lacks }: FinishedBackup): object {
  return { ...jsonOf(manifest), lacks, leftOut: lacks.map(({ path }) => path) };
}

async function storesBelow(meridian: Meridian, path: string): Promise<Manifest["stores"]> {
  const { visibleStores } = await import("@meridian/migrate/restore");
  const stores = await visibleStores(meridian).catch((error: unknown) => {
    note(`the backup will not name its stores: ${failureOf(error).message}`);
    return undefined;
  });
  return stores?.filter(({ root }) => `${root}/`.startsWith(`${path}/`));
}
