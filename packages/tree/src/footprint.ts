import type { NodeStore } from "./nodes/node-store.ts";
import { heapBytesPerStored } from "./nodes/stored-value.ts";
import type { SessionUse } from "./sessions/session-table.ts";
import type { Incoming } from "./stores/incoming.ts";

/**
 * Estimates of a tree's memory and disk usage. They depend only on its content, so all members
 * agree.
 */
export interface Footprint {
  /**
   * Estimated size of the nodes, paths, access control lists, registers and sessions, which are on
   * the JavaScript heap.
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
  readonly eventual: { readonly tombstoneBytes: number };
  readonly sessions: Readonly<SessionUse>;
  readonly requests: { readonly bytes: number };
  readonly identities: { readonly bytes: number };
  readonly stores: { readonly incoming: ReadonlyMap<string, Incoming> };
}

/** Estimates a tree's memory and disk usage, in constant time. */
export function footprintOf({
  nodes,
  eventual,
  sessions,
  requests,
  identities,
  stores,
}: Measured): Footprint {
  const remembered = requests.bytes + identities.bytes;
  const { size, pathLength, accessBytes } = nodes;
  let { dataBytes } = nodes;
  let nodeBytes = heapOfZnodes({ znodes: size, pathLength }) + accessBytes;
  let storedBytes = nodes.stored.bytes;
  nodeBytes += nodes.stored.count * heapBytesPerStored;
  const registerBytes = nodes.registerBytes + eventual.tombstoneBytes;
  nodeBytes += registerBytes;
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
      size * snapshotBytesPerNode +
      pathLength +
      dataBytes +
      (accessBytes + registerBytes + remembered) / 4,
  };
}

/** The heap of some sessions or leases, with their cached responses. */
export function heapOfSessions({ size, answerBytes }: Readonly<SessionUse>): number {
  return size * heapBytesPerSession + answerBytes;
}

/** The heap of some znodes, without their access control lists. */
export function heapOfZnodes(count: { znodes: number; pathLength: number }): number {
  return count.znodes * heapBytesPerNode + 2 * count.pathLength;
}
