import type { QuotaUsage } from "@meridian/admin";
import type { Meridian } from "@meridian/client";
import type { Snapshot, SourceNode } from "@meridian/connectors";
import { diagnose, hasCode } from "@meridian/input";
import {
  dataBytesMax,
  isWithin,
  migrationRecordPath,
  parentOf,
  validatePath,
} from "@meridian/tree";

import { admitSecrets, type Move, readSource, recordFor, refuseUnfitMove } from "./move.ts";
import { type Omission, omissionsOf } from "./omissions.ts";
import { recordNameRefusal } from "./record.ts";
import { digestOf, TargetCopy } from "./target-copy.ts";

/** A node that cannot be copied, and why. */
export interface RejectedNode {
  readonly path: string;
  readonly reason: string;
}

/** The result of surveying a source before migration. */
export interface Survey {
  readonly nodes: number;
  readonly bytes: number;
  readonly ofSessions: number;
  readonly withAccessLists: number;
  readonly misfits: readonly RejectedNode[];
  readonly omissions: readonly Omission[];
  /** What the migration adds to the usage of a quota that covers the target. */
  readonly growth: Pick<QuotaUsage, "nodes" | "bytes">;
  /** Expected downtime, from the last write to the source to the end of the cutover. */
  readonly pauseMs: number;
}

/** Heap that a server needs per node, excluding its data. */
const nodeBytes = 400;
/** Minimum cutover downtime: the quiet period plus overhead, excluding reading the source. */
const pauseMsMin = 5_000;
/** About the size of a migration's record, without the source's address. */
const recordBytes = 200;
const obstacleCodes = ["CONFLICT", "PERMISSION_DENIED", "RESIDENCY_DENIED", "QUOTA_EXCEEDED"];

/**
 * Reads the whole source and finds the nodes that cannot be copied. Writes nothing. With
 * `isBackend`, the region maintains the target, so its ACLs are already set.
 */
export async function survey(
  meridian: Meridian,
  move: Move,
  isBackend: boolean = false,
): Promise<Survey> {
  const startedMs = performance.now();
  const snapshot = await readSource(move);
  const { nodes } = snapshot;
  const pauseMs = pauseMsMin + performance.now() - startedMs;
  const obstacles = isBackend ? [] : await obstaclesTo(meridian, move, snapshot);
  await using target = await TargetCopy.watch(meridian, move.to, !isBackend);
  const lasting = nodes.filter(({ ephemeral }) => ephemeral !== true);
  const misfits = lasting.flatMap(({ path, data, refusal }): readonly RejectedNode[] => {
    const present = target.nodes.get(path)?.digest;
    const reason =
      validatePath(path) ??
      (path === migrationRecordPath(move.to) ? `it ${recordNameRefusal}` : undefined) ??
      (refusal && `it ${refusal}`) ??
      (data.byteLength > dataBytesMax
        ? `it is ${data.byteLength} bytes; the limit is ${dataBytesMax}`
        : present !== undefined && present !== digestOf(data)
          ? "a different znode exists at this path; use --overwrite to replace it"
          : undefined);
    return reason === undefined ? [] : [{ path, reason }];
  });
  return {
    nodes: lasting.length,
    bytes: lasting.reduce((sum, { data }) => sum + data.byteLength, 0),
    ofSessions: nodes.length - lasting.length,
    withAccessLists: lasting.filter(({ access }) => access !== undefined).length,
    misfits: [...obstacles, ...misfits],
    omissions: omissionsOf(move.address, snapshot),
    growth: isBackend ? { nodes: 0, bytes: 0 } : await growthOf(meridian, move, lasting, target),
    pauseMs: Math.round(pauseMs),
  };
}

/** Counts as a quota does: paths and values, with the parents of keys and the record. */
async function growthOf(
  meridian: Meridian,
  { address, to }: Move,
  nodes: readonly SourceNode[],
  target: TargetCopy,
): Promise<Survey["growth"]> {
  const created = new Set<string>();
  let bytes = 0;
  const add = (path: string, dataBytes: number): void => {
    bytes += dataBytes;
    for (let at = path; isWithin(at, to) && at !== "/"; at = parentOf(at)) {
      if (target.nodes.has(at) || created.has(at)) return;
      created.add(at);
      bytes += Buffer.byteLength(at);
    }
  };
  for (const { path, data } of nodes) {
    const present = target.nodes.get(path)?.digest;
    if (present === undefined || present !== digestOf(data)) add(path, data.byteLength);
  }
  const record = migrationRecordPath(to);
  if (!(await meridian.exists(record)).exists) add(record, recordBytes + address.length);
  return { nodes: created.size, bytes };
}

/** Takes the first steps of a cutover without their writes, and returns what refuses them. */
async function obstaclesTo(
  meridian: Meridian,
  move: Move,
  snapshot: Snapshot,
): Promise<readonly RejectedNode[]> {
  try {
    const stored = await recordFor(meridian, move);
    await tryRecordWrite(meridian, migrationRecordPath(move.to), stored !== undefined);
    await refuseUnfitMove(meridian, move, snapshot);
    await admitSecrets(meridian, move, snapshot.nodes);
    return [];
  } catch (error) {
    if (!obstacleCodes.some((code) => hasCode(error, code))) throw error;
    return [{ path: move.to, reason: diagnose(error).message }];
  }
}

/** Lets the servers judge a write of the record, in a multi that no release can apply. */
async function tryRecordWrite(meridian: Meridian, path: string, exists: boolean): Promise<void> {
  const write = exists
    ? ({ kind: "set", path, data: "" } as const)
    : ({ kind: "create", path, parents: true } as const);
  // No znode has two versions.
  const checks = [0, 1].map((version) => ({ kind: "check", path, version }) as const);
  await meridian.multi([write, ...checks]).catch((error: unknown) => {
    if (!hasCode(error, "BAD_VERSION")) throw error;
  });
}

/** Reports a quota that covers the target and that the migration would exceed. */
export function overQuota(
  { path, nodesMax = Infinity, bytesMax = Infinity, nodes, bytes }: QuotaUsage,
  plan: Survey & { readonly to: string },
): readonly RejectedNode[] {
  const isAbove = isWithin(plan.to, path);
  const nodesLeft = nodesMax - nodes;
  const bytesLeft = bytesMax - bytes;
  if (!isAbove || (plan.growth.nodes <= nodesLeft && plan.growth.bytes <= bytesLeft)) return [];
  const left = [`${nodesLeft} znodes`, `${bytesLeft} bytes`].filter((it) => !it.startsWith("Inf"));
  return [{ path, reason: `its quota has space for ${left.join(" and ")}` }];
}

/** Returns what the copy adds to each server's tree. The heap counts twice, for its garbage. */
export function memoryOf({
  bytes,
  nodes,
}: Survey): Readonly<Record<"bytes" | "heapBytes", number>> {
  return { bytes: bytes + 2 * nodes * nodeBytes, heapBytes: nodes * nodeBytes };
}
