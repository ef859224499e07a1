import type { Space } from "@meridian/storage";
import type { Footprint } from "@meridian/tree";
import type { IGrowthBound } from "@meridian/wire";

/** The tree sizes at which a member refuses writes that add data. */
export interface MemoryBudget {
  /** Limit for the tree's nodes and sessions. */
  readonly heapBytes: number;
  /** Limit for nodes and sessions, counted twice to allow for garbage, plus the data. */
  readonly totalBytes: number;
}

/**
 * Scarcity levels for a resource. `low` raises a warning, `full` refuses client writes that add
 * data, and `exhausted` also stops new locks and pauses mirroring from other regions.
 */
const levels = ["ample", "low", "full", "exhausted"] as const;

/** One of `levels`. */
export type Level = (typeof levels)[number];

/** A member's free disk space and memory. */
export interface Capacity {
  readonly disk: Level;
  readonly memory: Level;
  /** Size of the tree as a fraction of its budget. */
  readonly memoryShare: number;
  /** Bytes of data that the tree's budget still has room for. */
  readonly memoryRoomBytes: number;
  /**
   * Maximum number of bytes that may still be in flight from writes admitted before a level change.
   */
  readonly underWayBytesMax: number;
}

/** The capacity of a member that has not been measured yet. */
export const ampleCapacity: Capacity = {
  disk: "ample",
  memory: "ample",
  memoryShare: 0,
  memoryRoomBytes: Infinity,
  underWayBytesMax: Infinity,
};

/** The usage fractions at which a resource is low, full and exhausted. */
const diskMarks = [0.5, 1, 1.5];
const memoryMarks = [0.75, 1, 1.125];
/**
 * A level is cleared only below this fraction of its threshold, so that it does not flap with every
 * write.
 */
const hysteresis = 0.98;
/**
 * Worst-case heap bytes per written byte, reached by writes that create empty nodes with short
 * names.
 */
const heapPerWrittenByte = 16;
const underWayBytesMin = 64 * 1024;
/** A disk needs room for the next snapshot, and for a quarter as much log until that is due. */
const snapshotsOnDisk = 1.25;
/** The heap counts twice towards a tree's memory, to allow for garbage. */
const heapsInMemory = 2;

/**
 * Measures a tree against its member's resources. Deleting data frees disk space only through a new
 * snapshot, which is written alongside the previous one. A disk therefore counts as full while it
 * still has room for that snapshot, for the log until the snapshot is due, and for the reserve.
 */
export function measure(
  { heapBytes, dataBytes, snapshotBytes }: Footprint,
  space: Space | undefined,
  budget: MemoryBudget,
  before: Capacity,
): Capacity {
  const { roomBytes = Infinity, reserveBytes = 0 } = space ?? {};
  const diskShare = (reserveBytes + snapshotsOnDisk * snapshotBytes) / roomBytes;
  const totalShare = (heapsInMemory * heapBytes + dataBytes) / budget.totalBytes;
  const memoryShare = Math.max(heapBytes / budget.heapBytes, totalShare);
  const heapLeft = (1.5 - memoryShare) * Math.min(budget.heapBytes, budget.totalBytes / 2);
  const underWayBytes = Math.min(roomBytes / 8, heapLeft / heapPerWrittenByte);
  return {
    disk: levelOf(diskShare, diskMarks, before.disk),
    memory: levelOf(memoryShare, memoryMarks, before.memory),
    memoryShare,
    memoryRoomBytes: Math.max(0, Math.floor((1 - memoryShare) * budget.totalBytes)),
    underWayBytesMax: Math.max(underWayBytesMin, underWayBytes),
  };
}

/** Lists the bounds that `measure` enforces, and how a tree of `znodes` grows towards each. */
export function growthBounds(
  { heapBytes, dataBytes, snapshotBytes }: Footprint,
  znodes: number,
  space: Space | undefined,
  budget: MemoryBudget,
): readonly IGrowthBound[] {
  const { roomBytes = Infinity, reserveBytes = 0 } = space ?? {};
  const treeBytes = heapsInMemory * heapBytes + dataBytes;
  const bounds = [
    ["tree", 0, treeBytes, 1, budget.totalBytes],
    ["heap", 0, heapBytes, 0, budget.heapBytes],
    ["disk", reserveBytes, snapshotsOnDisk * snapshotBytes, snapshotsOnDisk, roomBytes],
  ] as const;
  return bounds.flatMap(([resource, fixedBytes, bytes, bytesPerDataByte, maxBytes]) => {
    if (maxBytes === Infinity) return [];
    const bytesPerZnode = (bytes - bytesPerDataByte * dataBytes) / Math.max(1, znodes);
    return [{ resource, usedBytes: fixedBytes + bytes, maxBytes, bytesPerZnode, bytesPerDataByte }];
  });
}

function levelOf(share: number, marks: readonly number[], before: Level): Level {
  const reached = levels.indexOf(before);
  const passed = marks.filter((mark, at) => share >= (at < reached ? hysteresis * mark : mark));
  return levels[passed.length] ?? "exhausted";
}
