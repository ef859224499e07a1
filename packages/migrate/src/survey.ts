import type { QuotaUsage } from "@meridian/admin";
import type { Meridian } from "@meridian/client";
import type { Snapshot } from "@meridian/connectors";
import { diagnose, hasCode } from "@meridian/input";
import { dataBytesMax, isWithin, validatePath } from "@meridian/tree";

import { type Move, readSource, recordFor } from "./move.ts";
import { type Omission, omissionsOf } from "./omissions.ts";
import { refusePartial } from "./partial-source.ts";
import { recordPath } from "./record.ts";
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
  /** Expected downtime, from the last write to the source to the end of the cutover. */
  readonly pauseMs: number;
}

/** Heap that a server needs per node, excluding its data. */
const nodeBytes = 400;
/** Minimum cutover downtime: the quiet period plus overhead, excluding reading the source. */
const pauseMsMin = 5_000;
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
    pauseMs: Math.round(pauseMs),
  };
}

/** Takes the first steps of a cutover without their writes, and returns what refuses them. */
async function obstaclesTo(
  meridian: Meridian,
  move: Move,
  snapshot: Snapshot,
): Promise<readonly RejectedNode[]> {
  try {
    const stored = await recordFor(meridian, move);
    await tryRecordWrite(meridian, recordPath(move.to), stored !== undefined);
    refusePartial(snapshot, move.to, "a cutover would be refused");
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
  if (!isAbove || (plan.nodes <= nodesLeft && plan.bytes <= bytesLeft)) return [];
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
