import { setTimeout as sleep } from "node:timers/promises";

import type { Quota, QuotaChange, QuotaUsage } from "@meridian/admin";
import type { IQuota, ISetQuotaResponse } from "@meridian/wire";

import { wireMs, withAdminOrSdk } from "../connection/admin-call.ts";
import { channelOpener } from "../connection/certificates.ts";
import { findPlatform } from "../connection/whereabouts.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { askTopology, directoryOf, knownNodes, lookAtFleet } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { noteWildcard } from "../output/wildcard.ts";
import type { DataOptions } from "./options.ts";
import { noteOldTables } from "../fleet/old-tables.ts";

const head = ["PATH", "NODES", "OF", "BYTES", "OF", "OWNER"];

/** `meridian quota ls`: lists quotas and usage. Exits with code 8 if a cluster is unreachable. */
export async function list(path: string | undefined, options: DataOptions): Promise<ExitCode> {
  const { region } = findPlatform(options);
  const [{ quotaUsages, uncoveredZones }, openChannel] = await Promise.all([
    import("@meridian/admin"),
    channelOpener(),
  ]);
  const found = await quotaUsages(await knownNodes(options), { openChannel, region });
  // With an unreachable cluster, the list is marked as partial already.
  if (found.unreachable.length === 0) await noteOldTables((await lookAtFleet(options)).nodes);
  const { unreachable } = found;
  const quotas = found.quotas.filter((quota) => path === undefined || quota.path === path);
  if (options.output === "json") await printJson({ quotas: quotas.map(jsonOf), unreachable });
  else {
    await print(table(head, quotas.map(rowOf)));
    for (const cluster of unreachable) {
      note(`no member of cluster ${cluster} is responding`);
    }
  }
  if (quotas.length > 0) {
    const directory = await directoryOf(await askTopology(options));
    for (const it of quotas) noteUncovered(it.path, uncoveredZones(it.path, directory));
  }
  return unreachable.length === 0 ? exitCodes.ok : exitCodes.partial;
}

/** `meridian quota set`: sets a subtree's quota, replacing any previous one, and awaits it. */
export async function put(
  path: string,
  bounds: { readonly nodes?: number | undefined; readonly bytes?: number | undefined },
  options: DataOptions,
): Promise<ExitCode> {
  const { nodes: nodesMax, bytes: bytesMax } = bounds;
  if (nodesMax === undefined && bytesMax === undefined) {
    throw usageError("a quota requires --nodes N, --bytes N, or both");
  }
  noteWildcard(path);
  const quota = { path, nodesMax, bytesMax };
  const { before, quotas, notEnforcedBy, uncovered } = await setQuota(quota, options);
  for (const unit of ["nodes", "bytes"] as const) {
    const lifted = bounds[unit] === undefined ? before?.[`${unit}Max`] : undefined;
    if (lifted) note(`${path} is no longer limited to ${lifted} ${unit}: name both bounds`);
  }
  if (options.output === "json") await printJson({ path, quotas, notEnforcedBy });
  for (const cluster of notEnforcedBy) {
    note(`${cluster} may not enforce the quota on ${path} yet: check \`meridian quota ls\``);
  }
  noteUncovered(path, uncovered);
  return exitCodes.ok;
}

/** Implements `meridian quota rm`. */
export async function remove(path: string, options: DataOptions): Promise<ExitCode> {
  const quotas = await withAdminOrSdk(
    options,
    async (call) => (await call("removeQuota", { path })).quotas.map(quotaOf),
    async (meridian) => (await import("@meridian/admin")).removeKnownQuota(meridian, path),
  );
  if (options.output === "json") await printJson({ path, quotas });
  return exitCodes.ok;
}

function setQuota(
  quota: Quota,
  options: DataOptions,
): Promise<QuotaChange & Pick<ISetQuotaResponse, "notEnforcedBy" | "uncovered">> {
  const waitMs = options.timeout === undefined ? undefined : wireMs(options.timeout);
  return withAdminOrSdk(
    options,
    async (call) => {
      const set = await call("setQuota", { quota, waitMs });
      return { ...set, before: set.before && quotaOf(set.before), quotas: set.quotas.map(quotaOf) };
    },
    async (meridian) => {
      const { replaceQuota, uncoveredZones } = await import("@meridian/admin");
      const change = await replaceQuota(meridian, quota);
      const notEnforcedBy = await awaitBinding(quota, options);
      const uncovered = uncoveredZones(quota.path, await directoryOf(await askTopology(options)));
      return { ...change, notEnforcedBy, uncovered };
    },
  );
}

/** Waits until a quota binds. Returns the clusters that have not confirmed that in time. */
export async function awaitBinding(quota: Quota, options: DataOptions): Promise<readonly string[]> {
  const { awaitEnforcement } = await import("@meridian/admin");
  const [topology, openChannel] = await Promise.all([knownNodes(options), channelOpener()]);
  const directory = await directoryOf(await askTopology(options));
  const asking = { topology, directory, openChannel, region: findPlatform(options).region };
  const waiting = { waitMs: options.timeout, nowMs: () => performance.now(), sleep };
  return await awaitEnforcement(quota, { ...asking, ...waiting });
}

function noteUncovered(path: string, prefixes: readonly string[]): void {
  for (const prefix of prefixes) {
    note(`the quota on ${path} does not cover ${prefix}, which has another home: give it its own`);
  }
}

function quotaOf({ path, nodesMax, bytesMax }: IQuota): Quota {
  return { path, nodesMax: nodesMax || undefined, bytesMax: bytesMax || undefined };
}

function jsonOf({ nodesMax, bytesMax, ...usage }: QuotaUsage): object {
  return { ...usage, nodesMax: nodesMax ?? null, bytesMax: bytesMax ?? null };
}

function rowOf(usage: QuotaUsage): readonly unknown[] {
  const { path, nodes, nodesMax = "any", bytes, bytesMax = "any", owner, isCounting } = usage;
  const who = owner === "" ? "each region" : owner;
  if (usage.lacksData) return [path, "unknown", nodesMax, "unknown", bytesMax, who];
  return [path, nodes, nodesMax, bytes, bytesMax, isCounting ? `${who} (counting)` : who];
}
