import type { QuotaUsage } from "@meridian/admin";
import type { SourceOptions } from "@meridian/connectors/address";
import { leastMemory } from "@meridian/fleet/growth";
import { counted } from "@meridian/input";
import { memoryOf, moveOf, overQuota, type Survey, survey } from "@meridian/migrate";
import { wholeBackendOf } from "@meridian/migrate/backends";

import { channelOpener } from "../connection/certificates.ts";
import { accessTo } from "../connection/fleet-access.ts";
import { findPlatform } from "../connection/whereabouts.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { knownNodes } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { StatusLine } from "./status-line.ts";

/** Options for `meridian migrate plan`. */
export interface PlanOptions extends DataOptions, SourceOptions {}

/**
 * Approximate time for which writes pause while a region takes over as the authority from its
 * backend.
 */
const handOverMs = 1_000;

/** `meridian migrate plan`: reports sizes, nodes that cannot be copied and expected downtime. */
export async function plan(
  address: string,
  path: string | undefined,
  options: PlanOptions,
): Promise<ExitCode> {
  using line = new StatusLine(options.output === "text" && process.stderr.isTTY);
  const [found, quotas] = await Promise.all([
    withMeridian(options, async (meridian) => {
      const backend = await wholeBackendOf(meridian, { address, path }, accessTo(options));
      const move = moveOf(meridian, address, backend?.root ?? path, options, line.showRead);
      const counts = await survey(meridian, move, backend !== undefined);
      const surveyed = { to: move.to, ...counts, backendOf: backend?.region };
      if (backend === undefined) return surveyed;
      const { root, state, reason, kept } = backend;
      const unknown = { path: root, reason: `has not been compared: ${reason || state}` };
      return {
        ...surveyed,
        misfits: state === "connected" ? kept : [unknown],
        pauseMs: handOverMs,
      };
    }),
    quotasOf(options),
  ]);
  const { bytes, heapBytes } = memoryOf(found);
  const memory = await leastMemory(accessTo(options), options.region, heapBytes / (bytes || 1));
  line.clear();
  // A backend's nodes are already in the region, so they need no more memory.
  const isThere = found.backendOf !== undefined;
  const exceeded = isThere ? [] : quotas.flatMap((quota) => overQuota(quota, found));
  const misfits = [...found.misfits, ...exceeded];
  const needed = isThere ? 0 : bytes;
  if (options.output === "json") {
    const room = { neededBytes: needed, freeBytes: memory?.freeBytes, node: memory?.node };
    await printJson({ from: address, ...found, growth: undefined, misfits, memory: room });
  } else {
    const { pauseMs } = found;
    const free = memory && `; ${memory.node} has ${megabytes(memory.freeBytes)} free`;
    const rows = [
      ...rowsOf(found),
      ["memory", `${megabytes(needed)} on each server${free ?? "; how much is free is not known"}`],
      ["pause", `writes pause for about ${Math.ceil(pauseMs / 1_000)} s at the cutover`],
      ["incompatible", counted(misfits.length, "znode")],
    ];
    await print(rows.map(([name = "", text]) => `${name.padEnd(14)}${text}\n`).join(""));
    const lines = misfits.map((each) => [each.path, each.reason]);
    if (lines.length > 0) await print(`\n${table(["PATH", "WHY"], lines)}`);
    found.omissions.forEach(({ message }) => note(message));
  }
  const fits = misfits.length === 0 && needed < (memory?.freeBytes ?? Infinity);
  return fits ? exitCodes.ok : exitCodes.partial;
}

/** Returns table rows that describe what will happen to the source's nodes. */
function rowsOf(found: Survey & { to: string; backendOf: string | undefined }): string[][] {
  const { to, nodes, bytes, ofSessions, withAccessLists, backendOf } = found;
  const size = `${counted(nodes, "znode")} with ${megabytes(bytes)}`;
  const owned = counted(ofSessions, "ephemeral znode");
  const guarded = counted(withAccessLists, "znode");
  if (backendOf !== undefined) {
    return [
      ["backend", `${size}, already kept in sync by ${backendOf} at ${to}`],
      ["in use", `${owned}; their owners must move to a door before the cutover`],
      ["access lists", `on ${guarded}`],
    ];
  }
  return [
    ["to copy", `${size}, into ${to}`],
    ["to skip", `${owned}; their owners must recreate them`],
    ["access lists", `on ${guarded}, set at the cutover`],
  ];
}

async function quotasOf(options: PlanOptions): Promise<readonly QuotaUsage[]> {
  const { region } = findPlatform(options);
  const [{ quotaUsages }, openChannel] = await Promise.all([
    import("@meridian/admin"),
    channelOpener(),
  ]);
  return (await quotaUsages(await knownNodes(options), { openChannel, region })).quotas;
}

function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(1)} MB`;
}
