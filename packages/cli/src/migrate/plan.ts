import type { QuotaUsage } from "@meridian/admin";
import type { Meridian } from "@meridian/client";
import type { SourceNode } from "@meridian/connectors";
import type { SourceOptions } from "@meridian/connectors/address";
import { counted } from "@meridian/input";

import { channelOpener } from "../connection/certificates.ts";
import { findPlatform } from "../connection/whereabouts.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { knownNodes, withChannel } from "../fleet/fleet.ts";
import { print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { usageOf } from "../plan/grow.ts";
import { moveOf } from "./move-options.ts";
import { type Move, sourceEvents } from "./move.ts";
import { StatusLine } from "./status-line.ts";
import { digestOf, TargetCopy } from "./target-copy.ts";

/** Options of `meridian migrate plan`. */
export interface PlanOptions extends DataOptions, SourceOptions {}

/** A node that cannot be copied, and why. */
interface Misfit {
  readonly path: string;
  readonly reason: string;
}

/** The result of surveying a source before migration. */
interface Plan {
  readonly nodes: number;
  readonly bytes: number;
  readonly ofSessions: number;
  readonly withAccessLists: number;
  readonly misfits: readonly Misfit[];
  /** Expected downtime, from the last write at the source to the end of the cutover. */
  readonly pauseMs: number;
}

const dataBytesMax = 1 << 20;
/** Server memory overhead per node, excluding its data. */
const nodeBytes = 400;
/** Minimum cutover downtime: the quiet period plus overhead, excluding reading the source. */
const pauseMsMin = 5_000;

/** `meridian migrate plan`: reports sizes, nodes that cannot be copied and expected downtime. */
export async function plan(
  address: string,
  path: string | undefined,
  options: PlanOptions,
): Promise<ExitCode> {
  using line = new StatusLine(options.output === "text" && process.stderr.isTTY);
  const [found, quotas, memory] = await Promise.all([
    withMeridian(options, async (meridian) => {
      const move = moveOf(meridian, address, path, options, line);
      return { to: move.to, ...(await survey(meridian, move)) };
    }),
    quotasOf(options),
    leastMemory(options),
  ]);
  line.clear();
  const misfits = [...found.misfits, ...quotas.flatMap((quota) => overQuota(quota, found))];
  const needed = found.bytes + found.nodes * nodeBytes;
  if (options.output === "json") {
    const room = { neededBytes: needed, freeBytes: memory?.freeBytes, node: memory?.node };
    await printJson({ from: address, ...found, misfits, memory: room });
  } else {
    const { to, nodes, bytes, ofSessions, withAccessLists, pauseMs } = found;
    const free = memory && `; ${memory.node} has ${megabytes(memory.freeBytes)} free`;
    const rows = [
      ["copied", `${counted(nodes, "node")} with ${megabytes(bytes)}, to ${to}`],
      ["left out", `${counted(ofSessions, "node")} of sessions: their owners make them anew`],
      ["access lists", `on ${counted(withAccessLists, "node")}, set at the cutover`],
      ["memory", `${megabytes(needed)} on each server${free ?? ""}`],
      ["pause", `about ${Math.ceil(pauseMs / 1_000)} s without writes at the cutover`],
      ["does not fit", counted(misfits.length, "node")],
    ];
    await print(rows.map(([name = "", text]) => `${name.padEnd(14)}${text}\n`).join(""));
    const lines = misfits.map((each) => [each.path, each.reason]);
    if (lines.length > 0) await print(`\n${table(["PATH", "WHY"], lines)}`);
  }
  const fits = misfits.length === 0 && needed < (memory?.freeBytes ?? Infinity);
  return fits ? exitCodes.ok : exitCodes.partial;
}

async function survey(meridian: Meridian, move: Move): Promise<Plan> {
  const { validatePath } = await import("@meridian/tree");
  const startedMs = performance.now();
  const nodes = await firstState(move);
  const pauseMs = pauseMsMin + performance.now() - startedMs;
  await using target = await TargetCopy.watch(meridian, move.to);
  const lasting = nodes.filter(({ ephemeral }) => ephemeral !== true);
  const misfits = lasting.flatMap(({ path, data }): readonly Misfit[] => {
    const present = target.nodes.get(path)?.digest;
    const reason =
      validatePath(path) ??
      (data.byteLength > dataBytesMax
        ? `it has ${data.byteLength} bytes; 1 MiB is the most`
        : present !== undefined && present !== digestOf(data)
          ? "there is another node in its place: --overwrite replaces it"
          : undefined);
    return reason === undefined ? [] : [{ path, reason }];
  });
  return {
    nodes: lasting.length,
    bytes: lasting.reduce((sum, { data }) => sum + data.byteLength, 0),
    ofSessions: nodes.length - lasting.length,
    withAccessLists: lasting.filter(({ access }) => access !== undefined).length,
    misfits,
    pauseMs: Math.round(pauseMs),
  };
}

async function firstState(move: Move): Promise<readonly SourceNode[]> {
  const stop = new AbortController();
  for await (const event of sourceEvents(move, stop.signal)) {
    stop.abort();
    if (event.kind === "whole") return event.nodes;
  }
  return [];
}

async function quotasOf(options: PlanOptions): Promise<readonly QuotaUsage[]> {
  const { region } = findPlatform(options);
  const [{ quotaUsages }, openChannel] = await Promise.all([
    import("@meridian/admin"),
    channelOpener(),
  ]);
  return (await quotaUsages(await knownNodes(options), { openChannel, region })).quotas;
}

/** Reports a quota that covers the target and that the migration would exceed. */
function overQuota(
  { path, nodesMax = Infinity, bytesMax = Infinity, nodes, bytes }: QuotaUsage,
  plan: Plan & { readonly to: string },
): readonly Misfit[] {
  const isAbove = path === "/" || plan.to === path || plan.to.startsWith(`${path}/`);
  const [nodesLeft, bytesLeft] = [nodesMax - nodes, bytesMax - bytes];
  if (!isAbove || (plan.nodes <= nodesLeft && plan.bytes <= bytesLeft)) return [];
  const left = [`${nodesLeft} nodes`, `${bytesLeft} bytes`].filter((it) => !it.startsWith("Inf"));
  return [{ path, reason: `its quota has room for ${left.join(" and ")}` }];
}

/** Finds the server with the least free memory, among those that report it. */
async function leastMemory(
  options: PlanOptions,
): Promise<{ readonly node: string; readonly freeBytes: number } | undefined> {
  const { nodes = [] } = await knownNodes(options);
  const found = await Promise.all(
    nodes
      .filter(({ role, region }) => role !== "edge" && region === (options.region ?? region))
      .map(async ({ node = "", address = "" }) => {
        const usage = await withChannel(address, usageOf).catch(() => undefined);
        const last = usage?.growth.at(-1);
        if (usage === undefined || last === undefined) return [];
        return [{ node, freeBytes: usage.memoryMaxBytes - last.memoryBytes }];
      }),
  );
  return found.flat().toSorted((a, b) => a.freeBytes - b.freeBytes)[0];
}

function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(1)} MB`;
}
