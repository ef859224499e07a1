import { setTimeout as sleep } from "node:timers/promises";

import type { EnforcementWait, Quota, QuotaBounds, QuotaChange, QuotaUsage } from "@meridian/admin";
import type { IQuota, ISetQuotaResponse } from "@meridian/wire";

import { wireMs, withAdminOrSdk } from "../connection/admin-call.ts";
import { channelOpener } from "../connection/certificates.ts";
import { findPlatform } from "../connection/whereabouts.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { askTopology, directoryOf, knownNodes, lookAtFleet } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import type { DataOptions } from "./options.ts";
import { noteOldTables } from "../fleet/old-tables.ts";

const head = ["PATH", "NODES", "OF", "BYTES", "OF", "OWNER"];

/** `meridian quota ls`: lists quotas and usage. Exits with code 8 if a cluster is unreachable. */
export async function list(path: string | undefined, options: DataOptions): Promise<ExitCode> {
  const { region } = findPlatform(options);
  const [{ quotaUsages, uncoveredZones, unmatchedPrefix }, openChannel] = await Promise.all([
    import("@meridian/admin"),
    channelOpener(),
  ]);
  const found = await quotaUsages(await knownNodes(options), { openChannel, region });
  // With an unreachable cluster, the list is marked as partial already.
  if (found.unreachable.length === 0) await noteOldTables((await lookAtFleet(options)).nodes);
  const { unreachable } = found;
  const directory =
    found.quotas.length === 0 ? undefined : await directoryOf(await askTopology(options));
  const paths =
    path === undefined
      ? undefined
      : [path, ...(directory?.regions ?? []).map((it) => path.replace("{region}", it))];
  // The servers list a template as one quota for each region.
  const quotas = found.quotas
    .filter((quota) => paths?.includes(quota.path) ?? true)
    .map((it) => ({ ...it, unmatched: directory && unmatchedPrefix(it.path, false, directory) }));
  if (options.output === "json") await printJson({ quotas: quotas.map(jsonOf), unreachable });
  else {
    await print(table(head, quotas.map(rowOf)));
    for (const { unmatched } of quotas) if (unmatched !== undefined) note(unmatched);
    for (const cluster of unreachable) {
      note(`no member of cluster ${cluster} is responding`);
    }
  }
  if (directory !== undefined)
    for (const it of quotas)
      noteUncovered(it.path, uncoveredZones(it.path, directory, found.quotas));
  return unreachable.length === 0 ? exitCodes.ok : exitCodes.partial;
}

/** `meridian quota set`: exits with code 8 unless the whole subtree is known to be bounded. */
export async function put(
  path: string,
  bounds: { readonly nodes?: number | undefined; readonly bytes?: number | undefined },
  options: DataOptions,
): Promise<ExitCode> {
  const { nodes: nodesMax, bytes: bytesMax } = bounds;
  if (nodesMax === undefined && bytesMax === undefined) {
    throw usageError("a quota requires --nodes N, --bytes N, or both");
  }
  const { quotas, notEnforcedBy, uncovered } = await setQuota(
    { path, nodesMax, bytesMax },
    options,
  );
  if (options.output === "json")
    await printJson({ path, quotas, notEnforcedBy, ...(uncovered.length > 0 && { uncovered }) });
  for (const cluster of notEnforcedBy) {
    note(`${cluster} may not enforce the quota on ${path} yet: check \`meridian quota ls\``);
  }
  noteUncovered(path, uncovered);
  return notEnforcedBy.length + uncovered.length === 0 ? exitCodes.ok : exitCodes.partial;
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
  bounds: QuotaBounds,
  options: DataOptions,
): Promise<QuotaChange & Pick<ISetQuotaResponse, "notEnforcedBy" | "uncovered">> {
  const { path, nodesMax, bytesMax } = bounds;
  const waitMs = options.timeout === undefined ? undefined : wireMs(options.timeout);
  return withAdminOrSdk(
    options,
    async (call) => {
      const liftNodes = nodesMax === Infinity;
      const liftBytes = bytesMax === Infinity;
      const quota = {
        path,
        nodesMax: liftNodes ? 0 : nodesMax,
        bytesMax: liftBytes ? 0 : bytesMax,
      };
      const set = await call("setQuota", { quota, liftNodes, liftBytes, waitMs });
      return { ...set, before: set.before && quotaOf(set.before), quotas: set.quotas.map(quotaOf) };
    },
    async (meridian) => {
      const { awaitEntry, changeQuota, uncoveredZones } = await import("@meridian/admin");
      const wait = await enforcementWait(options);
      const change = await changeQuota(meridian, bounds, wait.directory.regions);
      const notEnforcedBy = await awaitEntry(change.quotas, path, wait);
      const uncovered = uncoveredZones(path, wait.directory, change.quotas);
      return { ...change, notEnforcedBy, uncovered };
    },
  );
}

/** Waits until a quota binds. Returns the clusters that have not confirmed that in time. */
export async function awaitBinding(quota: Quota, options: DataOptions): Promise<readonly string[]> {
  const { awaitEnforcement } = await import("@meridian/admin");
  return await awaitEnforcement(quota, await enforcementWait(options));
}

async function enforcementWait(options: DataOptions): Promise<EnforcementWait> {
  const [topology, openChannel] = await Promise.all([knownNodes(options), channelOpener()]);
  const directory = await directoryOf(await askTopology(options));
  const asking = { topology, directory, openChannel, region: findPlatform(options).region };
  return { ...asking, waitMs: options.timeout, nowMs: () => performance.now(), sleep };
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

function rowOf(usage: QuotaUsage & { readonly unmatched: string | undefined }): readonly unknown[] {
  const { path, nodes, nodesMax = "any", bytes, bytesMax = "any", owner, isCounting } = usage;
  const who = owner === "" ? "each region" : owner;
  if (usage.unmatched !== undefined)
    return [path, nodes, nodesMax, bytes, bytesMax, "(matches nothing)"];
  if (usage.lacksData) return [path, "unknown", nodesMax, "unknown", bytesMax, who];
  return [path, nodes, nodesMax, bytes, bytesMax, isCounting ? `${who} (counting)` : who];
}
