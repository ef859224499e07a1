import { costTexts } from "@meridian/serving";
import {
  addGrowth,
  type Command,
  type Cost,
  type Growth,
  heapOfChanges,
  noGrowth,
  type Operation,
  type Tree,
} from "@meridian/tree";
import { heapsInMemory } from "../health/capacity.ts";
import type { MemoryBounds } from "./memory-bounds.ts";
import type { Charge, UnderWay } from "./under-way.ts";

/** The operation that is logged in place of one that costs too much. */
export type CostRefusal = Extract<Operation, { kind: "refuse" }>;

/** An amount of heap for commands that delete no range, and for any commands. */
export interface Credit {
  readonly bytes: number;
  readonly bytesWithRanges: number;
}

/** How far the tree may exceed a bound: by a share of it, or by some bytes if that is more. */
interface Slack {
  readonly share: number;
  readonly bytes: number;
}

const mebibyte = 1024 * 1024;
/** The part of `commandBytes` that is left beside a full tree, so that deletes go on. */
const spareShare = 0.4;
/** The znodes that one command may change while others wait. They take a second or two. */
const znodesMax = 100_000;
/** The heap that a deleted key takes, if its path has up to 128 characters. */
const deletionBytes = heapOfChanges({ znodes: 1, pathLength: 128 });
/** A write that adds more memory than this must fit within the bounds. */
const largeBytes = 4 * mebibyte;
const noSlack: Slack = { share: 0, bytes: 0 };
/** Smaller writes stop here at the latest. The alarms stop them earlier, but arrive late. */
const clientSlack: Slack = { share: 0.2, bytes: 4 * mebibyte };
/** What is already committed elsewhere stops last. Two such trees still fit into the heap. */
const copySlack: Slack = { share: 0.25, bytes: 8 * mebibyte };

/**
 * Judges commands by the memory that the smallest member has left, beside the tree and the commands
 * under way. It holds only until the tree changes.
 */
export class Room {
  /** The heap that one command may take. */
  readonly commandBytes: number;
  readonly #tree: Tree;
  readonly #bounds: MemoryBounds;
  readonly #underWay: UnderWay;
  readonly #footprint: Growth;
  /** The keys that one command may delete, whatever the heap holds. */
  readonly #deletedMax: number;

  constructor(tree: Tree, bounds: MemoryBounds, underWay: UnderWay) {
    this.#tree = tree;
    this.#bounds = bounds;
    this.#underWay = underWay;
    this.#footprint = tree.footprint;
    // A longer pause would cost the other stores their leases.
    this.#deletedMax = tree.stores.served.size > 1 ? znodesMax : Infinity;
    const leftBytes = bounds.commandBytes - this.#footprint.heapBytes - underWay.growth.heapBytes;
    this.commandBytes = Math.max(spareShare * bounds.commandBytes, leftBytes);
  }

  /** What the next commands may take in all, so that none of them could be refused. */
  get credit(): Credit {
    const { nodeCount, costs } = this.#tree;
    const { growth, znodes } = this.#underWay;
    const spareBytes = (this.#ownedMax - znodes) * deletionBytes;
    const growthBytes = this.#leftAfter(noGrowth, noSlack) / heapsInMemory;
    const bytes = Math.min(growthBytes, spareBytes - costs.ownedCount * deletionBytes);
    // No range can be too large while one command could delete the whole tree.
    const treeBytes = nodeCount * deletionBytes + this.#footprint.heapBytes + growth.heapBytes;
    return { bytes, bytesWithRanges: Math.min(bytes, spareBytes - treeBytes) };
  }

  /** Refuses a command that is too large to apply in one step, or that leads to such a command. */
  refuseSize({ operation }: Command, cost: Cost, { gains }: Charge): CostRefusal | undefined {
    const { costs } = this.#tree;
    if (cost.znodes > znodesMax || cost.commandBytes > this.commandBytes) {
      const fitting = Math.floor((cost.znodes * this.commandBytes) / cost.commandBytes);
      const message = costTexts.write(Math.min(znodesMax, fitting), cost.znodes);
      return { kind: "refuse", code: "TOO_LARGE", message };
    }
    const leftBytes = this.commandBytes - cost.commandBytes;
    const keysMax = Math.min(this.#deletedMax, Math.floor(leftBytes / deletionBytes));
    const deleted = costs.deletedBy(operation, keysMax, () => this.#underWay.paths());
    const deletedBytes = heapOfChanges(deleted);
    if (deleted.znodes > keysMax || deletedBytes > leftBytes) {
      const fitting = Math.floor((deleted.znodes * leftBytes) / deletedBytes);
      const message = costTexts.range(Math.min(keysMax, fitting));
      return { kind: "refuse", code: "TOO_LARGE", message };
    }
    for (const [session, gain] of gains) {
      if (costs.ownedBy(session) + this.#underWay.gainOf(session) + gain > this.#ownedMax)
        return { kind: "refuse", code: "QUOTA_EXCEEDED", message: costTexts.owner(this.#ownedMax) };
    }
    return undefined;
  }

  /** Refuses a client's write that would add more to the tree than fits. */
  refuseGrowth({ operation }: Command, cost: Cost): CostRefusal | undefined {
    if (this.#leftAfter(cost.growth, noSlack) >= 0) return undefined;
    const growth = this.#tree.costs.growthOf(operation);
    const bytes = heapsInMemory * growth.heapBytes + growth.dataBytes - growth.storedBytes;
    if (this.#takes(growth, bytes > largeBytes ? noSlack : clientSlack)) return undefined;
    const message =
      `the smallest member of ${this.#tree.cluster} has no memory left ` +
      "for what this write adds; deletes still work";
    return { kind: "refuse", message };
  }

  /** Whether the tree can take changes that another cluster or a backend has committed. */
  takesCopy({ operation }: Command, cost: Cost): boolean {
    if (this.#leftAfter(cost.growth, copySlack) >= 0) return true;
    return this.#takes(this.#tree.costs.growthOf(operation), copySlack);
  }

  /** A session's znodes end in a command that cannot be refused. By then the tree may be full. */
  get #ownedMax(): number {
    const spareBytes = spareShare * this.#bounds.commandBytes;
    return Math.min(this.#deletedMax, Math.floor(spareBytes / deletionBytes));
  }

  #takes(growth: Growth, slack: Slack): boolean {
    const bytes = heapsInMemory * growth.heapBytes + growth.dataBytes;
    const isGrowth = growth.heapBytes > 0 || bytes > 0 || bytes - growth.storedBytes > 0;
    return !isGrowth || this.#leftAfter(growth, slack) >= 0;
  }

  /** The memory that is left under the tightest bound. See `measure`. */
  #leftAfter(growth: Growth, slack: Slack): number {
    const tree = addGrowth(addGrowth(this.#footprint, this.#underWay.growth), growth);
    const heapBytes = heapsInMemory * tree.heapBytes;
    const bounds = this.#bounds;
    return Math.min(
      withSlack(heapsInMemory * bounds.heapBytes, slack) - heapBytes,
      withSlack(bounds.heldBytes, slack) - (heapBytes + tree.dataBytes - tree.storedBytes),
      withSlack(bounds.treeBytes, slack) - (heapBytes + tree.dataBytes),
    );
  }
}

function withSlack(boundBytes: number, { share, bytes }: Slack): number {
  return Math.max(boundBytes * (1 + share), boundBytes + bytes);
}
