import type { Quota, QuotaUsage } from "@meridian/admin";

import { channelOpener } from "../connection/certificates.ts";
import { findPlatform } from "../connection/whereabouts.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { askTopology, directoryOf, knownNodes } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { noteWildcard } from "../output/wildcard.ts";
import type { DataOptions } from "./options.ts";
import { withMeridian } from "./session.ts";

const head = ["PATH", "NODES", "OF", "BYTES", "OF", "OWNER"];

/** `meridian quota ls`: lists quotas and usage. Exits with code 8 if a cluster is unreachable. */
export async function list(path: string | undefined, options: DataOptions): Promise<ExitCode> {
  const { region } = findPlatform(options);
  const [{ quotaUsages }, openChannel] = await Promise.all([
    import("@meridian/admin"),
    channelOpener(),
  ]);
  const found = await quotaUsages(await knownNodes(options), { openChannel, region });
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

/** `meridian quota set`: sets a subtree's quota, replacing any previous one. */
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
  const { putQuota } = await import("@meridian/admin");
  await withMeridian(options, async (meridian) => {
    const quotas = await putQuota(meridian, { path, nodesMax, bytesMax });
    await tell(path, quotas, options);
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
    await tell(path, await removeQuota(meridian, path), options);
  });
  return exitCodes.ok;
}

/** Names the zones below each quota that it does not cover: groups count only their own zones. */
async function noteUncovered(quotas: readonly Quota[], options: DataOptions): Promise<void> {
  if (quotas.length === 0) return;
  const { isInGroup, ownerOf } = await import("@meridian/client/rules");
  const directory = await directoryOf(await askTopology(options));
  for (const { path } of quotas) {
    const own = directory.zones.policyOf(path);
    const apart = directory.zones.zonesBelow(path, directory.regions).filter((zone) => {
      if (own.consistency !== "strict" && !isInGroup(zone)) return false;
      return ownerOf(zone, directory) !== ownerOf(own, directory);
    });
    for (const prefix of new Set(apart.map((zone) => zone.prefix))) {
      note(
        `the quota on ${path} does not cover ${prefix}, which has another home: give it its own`,
      );
    }
  }
}

async function tell(
  path: string,
  quotas: readonly Quota[],
  { output }: DataOptions,
): Promise<void> {
  if (output === "json") await printJson({ path, quotas });
}

function jsonOf({ nodesMax, bytesMax, ...usage }: QuotaUsage): object {
  return { ...usage, nodesMax: nodesMax ?? null, bytesMax: bytesMax ?? null };
}

function rowOf(usage: QuotaUsage): readonly unknown[] {
  const { path, nodes, nodesMax = "any", bytes, bytesMax = "any", owner, isCounting } = usage;
  const who = owner === "" ? "each region" : owner;
  return [path, nodes, nodesMax, bytes, bytesMax, isCounting ? `${who} (counting)` : who];
}
