import { type Clock, encodeCommand, type OfferedWrite, type WriteOutcome } from "@meridian/serving";
import {
  type Lacking,
  lossId,
  type Operation,
  type Result,
  type Tree,
  type ValueOperation,
} from "@meridian/tree";
import type { BackendNode } from "./backend.ts";
import type { OwnNode } from "./own-nodes.ts";

/** A backend node to import into this cluster. */
export interface Adopted {
  readonly path: string;
  /** The node's data, or undefined if it was deleted in the backend. */
  readonly data: Uint8Array | undefined;
  /** The local node at the time of the comparison. */
  readonly own: OwnNode | undefined;
}

/** The cluster that imports backend nodes. */
export interface AdoptingCluster {
  readonly clock: Clock;
  readonly random: () => number;
  readonly submit: (write: OfferedWrite) => boolean;
  /** What some member of the cluster cannot read yet. */
  readonly lacking: () => Lacking;
}

type Failure = Extract<Result, { kind: "failed" }>;

/** Maximum nodes per command. `bytesMax` limits their size. */
const nodesMax = 100;
const bytesMax = 256 * 1024;
const deadlineMs = 10_000;
/** Imports run as a superuser, because the backend has already authorized the writes. */
const identities = ["super:backend"];

/**
 * Imports backend nodes into this cluster's log, without overwriting client writes made since the
 * comparison. Calls `refused` for each node that the tree rejects.
 * @throws {Error} if this node is no longer the leader.
 */
export async function adopt(
  cluster: AdoptingCluster,
  nodes: readonly Adopted[],
  refused: (path: string, reason: string) => void,
): Promise<void> {
  const portions = portionsOf(nodes);
  // The batches enter the log in submission order.
  const failures = await Promise.all(portions.map((portion) => write(cluster, portion)));
  for (const [place, failure] of failures.entries()) {
    const portion = portions[place] ?? [];
    if (failure === undefined) continue;
    // One node in the batch is invalid or was written concurrently. Retry them one by one.
    for (const node of portion) {
      const own = portion.length === 1 ? failure : await write(cluster, [node]);
      if (own !== undefined && !outdated.has(own.code)) refused(node.path, own.message);
    }
  }
}

/** Errors caused by concurrent client writes, which are then sent to the backend. */
const outdated: ReadonlySet<string> = new Set(["BAD_VERSION", "NO_NODE"]);

function portionsOf(nodes: readonly Adopted[]): Adopted[][] {
  const portions: Adopted[][] = [];
  let bytes = 0;
  for (const node of nodes) {
    const size = node.path.length + (node.data?.byteLength ?? 0);
    const last = portions.at(-1);
    const isFull = last === undefined || last.length === nodesMax || bytes + size > bytesMax;
    if (isFull || isBare(last[0]) !== isBare(node)) {
      portions.push([node]);
      bytes = size;
    } else {
      last.push(node);
      bytes += size;
    }
  }
  return portions;
}

/**
 * Whether this deletes a node without a value, which a key-value write treats as already absent.
 */
function isBare(node: Adopted | undefined): boolean {
  return node?.data === undefined && node?.own !== undefined && node.own.data === undefined;
}

function operationOf(nodes: readonly Adopted[]): Operation {
  if (isBare(nodes[0])) {
    const operations = nodes.map(({ path, own }) => {
      return { kind: "delete", path, version: own?.version ?? -1 } as const;
    });
    return { kind: "multi", operations, isWhole: true };
  }
  const expected = nodes.map(({ path, own }): ValueOperation => {
    return { kind: "expect", path, mzxid: own?.data === undefined ? 0 : own.mzxid };
  });
  const changes = nodes.map(({ path, data, own }): ValueOperation => {
    if (data === undefined) return { kind: "clear", path };
    // An existing value keeps its owner.
    return { kind: "put", path, data, owner: own?.data === undefined ? 0 : undefined };
  });
  return { kind: "values", operations: [...expected, ...changes] };
}

function write(cluster: AdoptingCluster, nodes: readonly Adopted[]): Promise<Failure | undefined> {
  return propose(cluster, operationOf(nodes));
}

/** Records in the conflict journal the backend values that concurrent local writes overwrite. */
export async function recordLosses(
  cluster: AdoptingCluster & { readonly cluster: string; readonly tree: Tree },
  nodes: readonly BackendNode[],
): Promise<void> {
  const { cluster: region, tree, clock } = cluster;
  const ms = Math.floor(clock.wallMs());
  for (const { path, data, revision } of nodes) {
    const id = lossId(path, region, revision);
    const lostTo = { ms: tree.stat(path)?.mtimeMs ?? ms, counter: 0, region };
    const stamp = { ms, counter: 0, region };
    const loss = { id, path, data, stamp, reason: "later write", lostTo } as const;
    await propose(cluster, { kind: "settle", settlements: [], losses: [loss] });
  }
}

async function propose(
  { clock, random, submit, lacking }: AdoptingCluster,
  operation: Operation,
): Promise<Failure | undefined> {
  // The sequence number distinguishes pending writes that have no session.
  const sequence = 1 + Math.floor(random() * 2 ** 52);
  const bytes = encodeCommand(
    {
      session: 0,
      sequence,
      acknowledged: 0,
      timeMs: Math.floor(clock.wallMs()),
      identities,
      operation,
    },
    lacking(),
  );
  const outcome = await new Promise<WriteOutcome>((done) => {
    const deadlineAtMs = clock.nowMs() + deadlineMs;
    const offered = { session: 0, sequence, bytes, deadlineAtMs, repeatable: false, done };
    if (!submit(offered)) done({ kind: "unavailable" });
  });
  if (outcome.kind !== "applied") throw new Error("the region takes no writes now");
  const { result } = outcome.applied;
  return result.kind === "failed" ? result : undefined;
}
