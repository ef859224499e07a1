import { tablesPath } from "@meridian/zones";
import type { Operation } from "../command.ts";
import { type Footprint, heapOfZnodes } from "../footprint.ts";
import { heapBytesOf } from "../nodes/access-list.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import { heapOfRegisterWith } from "../nodes/weight.ts";
import type { State } from "../state.ts";
import { compactionRecords } from "../values/versioned-roots.ts";
import { countAncestors, type Touch, touchesOf } from "./touches.ts";

/** What commands add to a tree's footprint. A negative number means that they free space. */
export type Growth = Pick<Footprint, "heapBytes" | "dataBytes" | "storedBytes">;

/** The growth of a command that changes nothing. */
export const noGrowth: Growth = { heapBytes: 0, dataBytes: 0, storedBytes: 0 };

/** The size of a znode. An absent one has none. */
interface Size {
  readonly dataLength: number;
  /** The heap of its access control list, and that of its register. */
  readonly accessBytes: number;
  readonly registerBytes?: number;
}

/** Maximum size of the path, data and access control list of a lock's or an election's node. */
const lockBytesMax = 1024;

/** Adds `more` to `growth` or, with a `sign` of -1, subtracts it. */
export function addGrowth(growth: Growth, more: Growth, sign: 1 | -1 = 1): Growth {
  return {
    heapBytes: growth.heapBytes + sign * more.heapBytes,
    dataBytes: growth.dataBytes + sign * more.dataBytes,
    storedBytes: growth.storedBytes + sign * more.storedBytes,
  };
}

/**
 * What an operation would add to the tree as it is now, less what it frees. System tables and the
 * records of a compaction do not count, nor locks if `exceptLocks`.
 */
export function growthOf(state: State, operation: Operation, exceptLocks: boolean): Growth {
  const { nodes } = state;
  // What one branch frees does not pay for what another branch adds.
  const hasBranches =
    operation.kind === "values" && operation.operations.some(({ kind }) => kind === "branch");
  const sizes = new Map<string, Size | undefined>();
  const orphans: string[] = [];
  let growth = noGrowth;
  for (const touch of touchesOf(operation, 0)) {
    if (isOfPlatform(nodes, touch) || (exceptLocks && isOfLock(nodes, touch))) continue;
    const { path, isSequential = false } = touch;
    const known = sizes.has(path) ? sizes.get(path) : sizeAt(state, path);
    const before = isSequential ? undefined : known;
    const after = sizeAfter(state, touch, before);
    if (!isSequential && !hasBranches) sizes.set(path, after);
    if (before === undefined && touch.makesAncestors === true) orphans.push(path);
    const own = addGrowth(footprintAt(state, path, after), footprintAt(state, path, before), -1);
    growth = addGrowth(growth, hasBranches ? gainsOf(own) : own);
  }
  const ancestors = countAncestors(orphans, (path) => nodes.nearest(path)?.path.length ?? 0);
  return addGrowth(growth, { ...noGrowth, heapBytes: heapOfZnodes(ancestors) });
}

/** The footprint of a znode of a size. */
export function footprintAt(state: State, path: string, size: Size | undefined): Growth {
  if (size === undefined) return noGrowth;
  const { valueStore, storedBytesMin } = state.nodes;
  const { dataLength, accessBytes, registerBytes = 0 } = size;
  const isLarge = valueStore !== undefined && dataLength >= storedBytesMin;
  const isStored = isLarge && state.zones.ownership(path).cluster !== undefined;
  return {
    heapBytes: heapOfZnodes({ znodes: 1, pathLength: path.length }) + accessBytes + registerBytes,
    dataBytes: dataLength,
    storedBytes: isStored ? dataLength : 0,
  };
}

/** Estimates the heap of the register that a znode with this data has. Only eventual zones do. */
export function registerBytesAt({ zones }: State, path: string, data: Uint8Array): number {
  const { cluster, zone } = zones.ownership(path);
  return cluster === undefined ? heapOfRegisterWith(data, zone.conflict) : 0;
}

function sizeAt(state: State, path: string): Size | undefined {
  const node = state.nodes.get(path);
  if (node === undefined) return undefined;
  const registerBytes = node.stamp === undefined ? 0 : registerBytesAt(state, path, node.data);
  return { dataLength: node.dataLength, accessBytes: heapBytesOf(node.acl), registerBytes };
}

function sizeAfter(state: State, touch: Touch, before: Size | undefined): Size | undefined {
  const { path, effect, data } = touch;
  if (effect === "remove") {
    // A key with keys below it loses only its value.
    const stays = before !== undefined && (state.nodes.get(path)?.numChildren ?? 0) > 0;
    return stays ? { ...before, dataLength: 0 } : undefined;
  }
  if (effect === (before === undefined ? "update" : "create")) return before;
  const kept = before ?? { dataLength: 0, accessBytes: 0 };
  const accessBytes = touch.accessBytes ?? kept.accessBytes;
  if (data === undefined) return { ...kept, accessBytes };
  return {
    dataLength: data.byteLength,
    accessBytes,
    registerBytes: registerBytesAt(state, path, data),
  };
}

function gainsOf({ heapBytes, dataBytes, storedBytes }: Growth): Growth {
  const gain = Math.max(0, dataBytes);
  return {
    heapBytes: Math.max(0, heapBytes),
    dataBytes: gain,
    storedBytes: Math.min(gain, Math.max(0, storedBytes)),
  };
}

/** Whether a part writes a small node that ends with its session, or a container for such nodes. */
function isOfLock(nodes: NodeStore, touch: Touch): boolean {
  const { path, effect, data, accessBytes = 0 } = touch;
  if (effect === "remove" || path.length + (data?.byteLength ?? 0) + accessBytes > lockBytesMax)
    return false;
  if (effect === "create") return touch.isTransient === true;
  return (touch.owner ?? nodes.get(path)?.owner ?? 0) !== 0;
}

/** Whether a part writes a system table, or a small record of a compaction, which frees space. */
function isOfPlatform(nodes: NodeStore, { path, effect, data }: Touch): boolean {
  if (path.startsWith(`${tablesPath}/`)) return true;
  if (effect !== "put" || (data?.byteLength ?? 0) > lockBytesMax) return false;
  const root = nodes.versioned.rootOf(path);
  return compactionRecords.some((name) => path === `${root}/${name}`);
}
