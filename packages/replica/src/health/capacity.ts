import type { Space } from "@meridian/storage";
import type { Footprint } from "@meridian/tree";
import type { IGrowthBound } from "@meridian/wire";

/** The tree sizes at which a member refuses writes that add data. */
export interface MemoryBudget {
  /** Limit for the tree's nodes and sessions. */
  readonly heapBytes: number;
  /** Limit for nodes and sessions, counted twice to allow for garbage, plus the data. */
  readonly totalBytes: number;
  /** Whether the data on disk counts towards `totalBytes`, as it does for `limits.treeBytes`. */
  readonly countsStored?: boolean;
  /** Heap for the tree and for the changes of one command together. Unlimited by default. */
  readonly commandBytes?: number;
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
  /** See `MemoryBudget`. */
  readonly countsStored: boolean;
  /** The data's part of what the disk could take, while that is high and the disk not full. */
  readonly lowDiskShare: number | undefined;
  /** The disk space and heap for the old revisions of all stores. */
  readonly historyRoom: { readonly bytes: number; readonly heapBytes: number };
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
  countsStored: false,
  lowDiskShare: undefined,
  historyRoom: { bytes: Infinity, heapBytes: Infinity },
  underWayBytesMax: Infinity,
};

/** The usage fractions at which a resource is low, full and exhausted. */
const diskMarks = [0.5, 1, 1.5];
const lowShare = 0.75;
const memoryMarks = [lowShare, 1, 1.125];
/**
 * A level is cleared only below this fraction of its threshold, so that it does not flap with every
 * write.
 */
const hysteresis = 0.98;
/**
 * The heap per written byte of writes that create empty nodes with short names. It slows down a
 * flood of them before the leader has to refuse any; see `Room`.
 */
const heapPerWrittenByte = 16;
const underWayBytesMin = 64 * 1024;
/** A disk needs room for the next snapshot, and for a quarter as much log until that is due. */
const snapshotsOnDisk = 1.25;
/** The heap counts twice towards a tree's memory, to allow for garbage. */
export const heapsInMemory = 2;
/** Old revisions get this much of a full disk, and this share of the tree's heap beside it. */
const history = { bytesMin: 8 * 1024 * 1024, heapShare: 1 / 8 };

/**
 * Measures a tree against its member's resources. Deleting data frees disk space only through a new
 * snapshot, which is written alongside the previous one. A disk therefore counts as full while it
 * still has room for that snapshot, for the log until the snapshot is due, and for the reserve.
 */
export function measure(
  { heapBytes, dataBytes, storedBytes, snapshotBytes }: Footprint,
  space: Space | undefined,
  budget: MemoryBudget,
  before: Capacity,
): Capacity {
  const { roomBytes = Infinity, reserveBytes = 0 } = space ?? {};
  const diskShare = (reserveBytes + snapshotsOnDisk * snapshotBytes) / roomBytes;
  const { countsStored = false } = budget;
  const heldBytes = countsStored ? dataBytes : dataBytes - storedBytes;
  const totalShare = (heapsInMemory * heapBytes + heldBytes) / budget.totalBytes;
  const spareBytes = roomBytes - reserveBytes - snapshotsOnDisk * snapshotBytes;
  const dataShare = snapshotBytes / (snapshotBytes + spareBytes / (1 + snapshotsOnDisk));
  const heapBytesMax = Math.min(budget.heapBytes, budget.totalBytes / heapsInMemory);
  const memoryShare = Math.max(heapBytes / budget.heapBytes, totalShare);
  const heapLeft = (1.5 - memoryShare) * heapBytesMax;
  const underWayBytes = Math.min(roomBytes / 8, heapLeft / heapPerWrittenByte);
  return {
    disk: levelOf(diskShare, diskMarks, before.disk),
    memory: levelOf(memoryShare, memoryMarks, before.memory),
    memoryShare,
    memoryRoomBytes: Math.max(0, Math.floor((1 - memoryShare) * budget.totalBytes)),
    countsStored,
    lowDiskShare: spareBytes > 0 && dataShare >= lowShare ? dataShare : undefined,
    historyRoom: {
      bytes: Math.max(history.bytesMin, spareBytes),
      heapBytes: history.heapShare * heapBytesMax,
    },
    underWayBytesMax: Math.max(underWayBytesMin, underWayBytes),
  };
}

/** Lists the bounds that `measure` enforces, and how a tree of `znodes` grows towards each. */
export function growthBounds(
  { heapBytes, dataBytes, storedBytes, snapshotBytes }: Footprint,
  znodes: number,
  space: Space | undefined,
  budget: MemoryBudget,
): readonly IGrowthBound[] {
  const { roomBytes = Infinity, reserveBytes = 0 } = space ?? {};
  // New data is taken to be large in the same proportion as the present data.
  const heldShare = budget.countsStored === true ? 1 : 1 - storedBytes / Math.max(1, dataBytes);
  const treeBytes = heapsInMemory * heapBytes + Math.round(heldShare * dataBytes);
  const bounds = [
    ["tree", 0, treeBytes, heldShare, budget.totalBytes],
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
