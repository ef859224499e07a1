import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";

import type { MemoryBudget } from "@meridian/replica";

import type { NodeConfig } from "../config/node-config.ts";
import { cgroupLimitBytes } from "./cgroup-limit.ts";
import { oldSpaceBytesOf } from "./old-space.ts";

const mebibyte = 1024 * 1024;
/** Memory that a node uses in addition to its tree: code, history and buffers. */
const baseHeapBytes = 32 * mebibyte;
const baseBytes = 192 * mebibyte;
/**
 * The fraction of memory available to the tree. A member holds two trees while it installs a
 * snapshot, and the garbage collector needs headroom.
 */
const treeShare = 0.4;

/** The fraction of the heap for large answers. One further answer may take four times as much. */
const answerShare = 0.1;
/** The fraction for sessions, streams, watches and waiting calls. */
const heldShare = 0.25;
/** The fraction for open requests, and that for unread output. Most of both is outside the heap. */
const bufferShare = 0.1;
/**
 * The fraction for the tree and the changes of the command that is being applied. Other requests
 * wait beside it, and V8 gives up on a heap that stays four fifths full.
 */
const commandShare = 0.5;

/** The memory available to this process: the limit of its cgroups, or else the machine's total. */
export function memoryLimitBytes(): number {
  return Math.min(reportedBytes(), cgroupLimitBytes());
}

/** Returns the tree sizes at which this node rejects writes that add data. */
export function memoryBudgetOf({ limits }: NodeConfig): MemoryBudget {
  const beyond = (base: number, limit: number) => Math.max(limit - base, limit / 4);
  const commandBytes = Math.floor(commandShare * beyond(baseHeapBytes, usableBytes()));
  if (limits.treeBytes !== undefined)
    return { heapBytes: Infinity, totalBytes: limits.treeBytes, countsStored: true, commandBytes };
  return {
    heapBytes: treeShare * beyond(baseHeapBytes, oldSpaceBytes()),
    totalBytes: treeShare * beyond(baseBytes, memoryLimitBytes()),
    commandBytes,
  };
}

/** The memory that the clients of this node share. See `AdmissionLimits`. */
export function clientBudgets(): Record<`${"answer" | "held" | "buffer"}Bytes`, number> {
  const bytes = usableBytes();
  return {
    answerBytes: Math.floor(answerShare * bytes),
    heldBytes: Math.floor(heldShare * bytes),
    bufferBytes: Math.floor(bufferShare * bytes),
  };
}

function usableBytes(): number {
  return Math.min(oldSpaceBytes(), memoryLimitBytes());
}

function oldSpaceBytes(): number {
  const flags = [process.env["NODE_OPTIONS"] ?? "", ...process.execArgv].join(" ");
  const { heap_size_limit: heapBytes } = getHeapStatistics();
  return oldSpaceBytesOf(flags, { heapBytes, memoryBytes: reportedBytes() });
}

/** The memory that Node.js knows of, which is not bounded by the cgroups above its own. */
function reportedBytes(): number {
  // Without a limit, Node.js reports either 0 or more than the physical memory.
  return Math.min(process.constrainedMemory() || Infinity, totalmem());
}
