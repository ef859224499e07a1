import { setTimeout as sleep } from "node:timers/promises";

import type { Quota, QuotaUsage } from "@meridian/admin";

import { channelOpener } from "../connection/certificates.ts";
import { findPlatform } from "../connection/whereabouts.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { askTopology, directoryOf, knownNodes, lookAtFleet } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { noteWildcard } from "../output/wildcard.ts";
import type { DataOptions } from "./options.ts";
import { withMeridian } from "./session.ts";
import { noteOldTables } from "../fleet/old-tables.ts";

const head = ["PATH", "NODES", "OF", "BYTES", "OF", "OWNER"];
/** How long `quota set` waits for its quota to bind, unless `--timeout` is given. */
const bindingMs = 10_000;
const pollMs = 100;

/** `meridian quota ls`: lists quotas and usage. Exits with code 8 if a cluster is unreachable. */
export async function list(path: string | undefined, options: DataOptions): Promise<ExitCode> {
  const { region } = findPlatform(options);
  const [{ quotaUsages }, openChannel] = await Promise.all([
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
  await noteUncovered(quotas, options);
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
  const { putQuota, quotas: read } = await import("@meridian/admin");
  await withMeridian(options, async (meridian) => {
    const quota = { path, nodesMax, bytesMax };
    const before = (await read(meridian)).find((it) => it.path === path);
    const quotas = await putQuota(meridian, quota);
    for (const unit of ["nodes", "bytes"] as const) {
      const lifted = bounds[unit] === undefined ? before?.[`${unit}Max`] : undefined;
      if (lifted) note(`${path} is no longer limited to ${lifted} ${unit}: name both bounds`);
    }
    const notEnforcedBy = await awaitBinding(quota, options);
    if (options.output === "json") await printJson({ path, quotas, notEnforcedBy });
    for (const cluster of notEnforcedBy) {
      note(`${cluster} may not enforce the quota on ${path} yet: check \`meridian quota ls\``);
    }
  });
  await noteUncovered([{ path }], options);
  return exitCodes.ok;
}

/** Implements `meridian quota rm`. */
export async function remove(path: string, options: DataOptions): Promise<ExitCode> {
  const { quotas: read, removeQuota } = await import("@meridian/admin");
  await withMeridian(options, async (meridian) => {
    const known = await read(meridian);
    if (known.every((quota) => quota.path !== path)) {
      const others = known.length === 0 ? "none" : known.map((quota) => quota.path).join(", ");
      const message = `no quota is set on ${path}; existing quotas: ${others}`;
      throw new CommandError(exitCodes.noNode, "NO_NODE", message);
    }
    const quotas = await removeQuota(meridian, path);
    if (options.output === "json") await printJson({ path, quotas });
  });
  return exitCodes.ok;
}

/** Waits until a quota binds. Returns the clusters that have not confirmed that in time. */
export async function awaitBinding(quota: Quota, options: DataOptions): Promise<readonly string[]> {
  const { notEnforcing } = await import("@meridian/admin");
  const { originsOf } = await import("@meridian/client/rules");
  const [nodes, openChannel] = await Promise.all([knownNodes(options), channelOpener()]);
  const directory = await directoryOf(await askTopology(options));
  const asking = { openChannel, region: findPlatform(options).region };
  const untilMs = performance.now() + (options.timeout ?? bindingMs);
  const awaitAll = async (clusters: readonly string[]): Promise<readonly string[]> => {
    const late = await notEnforcing(nodes, quota, clusters, asking);
    if (late.length === 0 || performance.now() >= untilMs) return late;
    return await awaitAll(await sleep(pollMs, late));
  };
  return await awaitAll(originsOf(directory.zones.policyOf(quota.path), directory));
}

/** Names the zones below each quota that other clusters write, where its count is not exact. */
async function noteUncovered(quotas: readonly Quota[], options: DataOptions): Promise<void> {
  if (quotas.length === 0) return;
  const { originsOf } = await import("@meridian/client/rules");
  const directory = await directoryOf(await askTopology(options));
  for (const { path } of quotas) {
    const own = directory.zones.policyOf(path);
    const apart = directory.zones.zonesBelow(path, directory.regions).filter((zone) => {
      return originsOf(zone, directory).join() !== originsOf(own, directory).join();
    });
    for (const prefix of new Set(apart.map((zone) => zone.prefix))) {
      note(
        `the quota on ${path} does not cover ${prefix}, which has another home: give it its own`,
      );
    }
  }
}

function jsonOf({ nodesMax, bytesMax, ...usage }: QuotaUsage): object {
  return { ...usage, nodesMax: nodesMax ?? null, bytesMax: bytesMax ?? null };
}

function rowOf(usage: QuotaUsage): readonly unknown[] {
  const { path, nodes, nodesMax = "any", bytes, bytesMax = "any", owner, isCounting } = usage;
  const who = owner === "" ? "each region" : owner;
  return [path, nodes, nodesMax, bytes, bytesMax, isCounting ? `${who} (counting)` : who];
}
