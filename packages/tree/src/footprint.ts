import { tablesPath } from "@meridian/zones";
import type { NodeOperation, Operation } from "./command.ts";
import { heapBytesOf } from "./nodes/access-list.ts";
import type { NodeStore } from "./nodes/node-store.ts";
import { heapBytesPerStored } from "./nodes/stored-value.ts";
import type { SessionUse } from "./sessions/session-table.ts";
import type { Incoming } from "./stores/incoming.ts";
import type { ValueOperation } from "./values/operation.ts";
import { compactionRecords } from "./values/versioned-roots.ts";

/**
 * Estimates of a tree's memory and disk usage. They depend only on its content, so all members
 * agree.
 */
export interface Footprint {
  /**
   * Estimated size of the nodes, paths, access control lists and sessions, which are on the
   * JavaScript heap.
   */
  readonly heapBytes: number;
  /** Size of the nodes' data, which is outside of the heap. */
  readonly dataBytes: number;
  /** The part of `dataBytes` that is outside of memory. */
  readonly storedBytes: number;
  /** Size of a snapshot, with its stored data but without old revisions. */
  readonly snapshotBytes: number;
}

/** These constants were measured as docs/operating/sizing.md describes, and rounded up. */
export const heapBytesPerNode = 320;
/** The heap of a session or a lease. */
const heapBytesPerSession = 1_000;
/** The heap of a node of a store's next content, with its own Stat and buffer. */
export const heapBytesPerIncoming: number = 2 * heapBytesPerNode;
const snapshotBytesPerNode = 64;

/** The parts of a tree's state that take memory. */
interface Measured {
  readonly nodes: NodeStore;
  readonly sessions: Readonly<SessionUse>;
  readonly requests: { readonly bytes: number };
  readonly identities: { readonly bytes: number };
  readonly stores: { readonly incoming: ReadonlyMap<string, Incoming> };
}

/** Estimates a tree's memory and disk usage, in constant time. */
export function footprintOf({
  nodes,
  sessions,
  requests,
  identities,
  stores,
}: Measured): Footprint {
  const remembered = requests.bytes + identities.bytes;
  const { size, pathLength, accessBytes } = nodes;
  let { dataBytes } = nodes;
  let nodeBytes = size * heapBytesPerNode + 2 * pathLength + accessBytes;
  let storedBytes = nodes.stored.bytes;
  nodeBytes += nodes.stored.count * heapBytesPerStored;
  for (const { bytes, nodeCount, leases, storedBytes: stored } of stores.incoming.values()) {
    storedBytes += stored;
    dataBytes += bytes;
    nodeBytes += (nodeCount + leases.size) * heapBytesPerIncoming;
  }
  return {
    heapBytes: nodeBytes + heapOfSessions(sessions) + remembered,
    dataBytes,
    storedBytes,
    snapshotBytes:
      size * snapshotBytesPerNode + pathLength + dataBytes + (accessBytes + remembered) / 4,
  };
}

/** The heap of some sessions or leases, with their cached responses. */
export function heapOfSessions({ size, answerBytes }: Readonly<SessionUse>): number {
  return size * heapBytesPerSession + answerBytes;
}

/** Maximum size of the path, data and access control list of a lock's or an election's node. */
const lockBytesMax = 1024;

/** Whether a write would grow the tree. System tables do not count, nor locks if `exceptLocks`. */
export function isGrowth(nodes: NodeStore, operation: Operation, exceptLocks: boolean): boolean {
  if (operation.kind === "provisional") return isGrowth(nodes, operation.operation, exceptLocks);
  if (operation.kind === "set-acl") {
    return heapBytesOf(operation.acl) > heapBytesOf(nodes.get(operation.path)?.acl);
  }
  const { kind } = operation;
  const all = kind === "multi" || kind === "values" ? operation.operations : [operation];
  const parts = exceptLocks ? all.filter((part) => !isOfLock(nodes, part)) : all;
  // What one branch frees does not pay for what another branch adds.
  const hasBranches = kind === "values" && parts.some((part) => part.kind === "branch");
  if (hasBranches) return parts.some((part) => growthOf(nodes, [part]) > 0);
  return growthOf(nodes, parts) > 0;
}

/** Whether a part writes a small node that ends with its session, or a container for such nodes. */
function isOfLock(nodes: NodeStore, part: Operation | NodeOperation | ValueOperation): boolean {
  if (part.kind !== "create" && part.kind !== "set" && part.kind !== "put") return false;
  const aclBytes = part.kind === "create" ? heapBytesOf(part.acl) : 0;
  if (part.path.length + (part.data?.byteLength ?? 0) + aclBytes > lockBytesMax) return false;
  if (part.kind === "create") return part.mode.startsWith("ephemeral") || part.mode === "container";
  const owner = (part.kind === "put" ? part.owner : undefined) ?? nodes.get(part.path)?.owner;
  return (owner ?? 0) !== 0;
}

/** Whether a part writes one of the small records of a compaction, which frees space. */
function isOfCompaction(
  nodes: NodeStore,
  part: Operation | NodeOperation | ValueOperation,
): boolean {
  if (part.kind !== "put" || (part.data?.byteLength ?? 0) > lockBytesMax) return false;
  const root = nodes.versioned.rootOf(part.path);
  return compactionRecords.some((name) => part.path === `${root}/${name}`);
}

function growthOf(
  nodes: NodeStore,
  parts: readonly (Operation | NodeOperation | ValueOperation)[],
): number {
  // Count each node's freed space only once, even if several parts refer to it.
  const sizes = new Map<string, number>();
  let growth = 0;
  for (const part of parts) {
    if (!("path" in part) || part.path.startsWith(`${tablesPath}/`)) continue;
    const { path } = part;
    if (isOfCompaction(nodes, part)) continue;
    const before = sizes.get(path) ?? sizeOf(path, nodes.get(path)?.dataLength);
    const isNew = part.kind === "create" && part.mode.endsWith("sequential");
    const after = sizeAfter(part, isNew ? 0 : before);
    growth += isNew ? after : after - before;
    if (part.kind === "create" && after > 0) growth += heapBytesOf(part.acl);
    if (!isNew) sizes.set(path, after);
  }
  return growth;
}

/** Returns a node's size after a write, or 0 if the node does not exist. */
function sizeAfter(
  part: Extract<Operation | NodeOperation | ValueOperation, { path: string }>,
  before: number,
): number {
  if (part.kind === "delete" || part.kind === "clear") return 0;
  const isWritten = part.kind === "put" || part.kind === (before === 0 ? "create" : "set");
  const data = isWritten && "data" in part ? part.data : undefined;
  return data === undefined ? before : sizeOf(part.path, data.byteLength);
}

function sizeOf(path: string, dataLength: number | undefined): number {
  return dataLength === undefined ? 0 : heapBytesPerNode + path.length + dataLength;
}
