import { isWithin, parentOf } from "@meridian/tree";
import { type BackendWrite, RefusedNodesError } from "../backend.ts";
import { oversize, queueOf, sizeOf } from "../own-nodes.ts";
import { absorb, type ConnectedBackend } from "./connected-backend.ts";

/**
 * Copies the next part of the backlog to the backend, in one transaction. This is how a standby
 * receives all changes, and how the authority learns of nodes that expired in the tree.
 */
export async function writeBehind(connected: ConnectedBackend): Promise<void> {
  const { context, fenced, kept } = connected;
  const writes = nextWrites(connected);
  const paths = writes.map(({ path }) => path);
  const remove = context.backlog.remover(paths);
  try {
    const committed = await fenced.commit({ writes, copiesAccess: true }, writes.length);
    if (committed === undefined) return await absorb(connected, await fenced.sync());
    for (const path of paths) kept.forget(path);
    // Earlier changes to the same nodes were overwritten, so the nodes still count as changed.
    await absorb(connected, committed.before);
    remove();
    await raiseSequences(connected, writes);
  } catch (error) {
    if (!(error instanceof RefusedNodesError)) throw error;
    for (const path of error.paths) refuse(connected, path, error.message);
  }
}

/** The number at the end of a sequential node's name; undefined if there is none. */
export function sequenceOf(path: string): number | undefined {
  const [digits] = /\d{10}$/.exec(path) ?? [];
  return digits === undefined ? undefined : Number(digits);
}

function nextWrites({ context, own, kept }: ConnectedBackend): readonly BackendWrite[] {
  const { backend, backlog } = context;
  const writes = new Map<string, BackendWrite>();
  const queues = new Set<string>();
  let bytes = 0;
  /** Returns false if the transaction is full. */
  const add = (path: string): boolean => {
    if (writes.has(path)) return true;
    const write = own.writeOf(path);
    const parent = parentOf(path);
    if (backend.isTree && write.kind === "put" && backlog.has(parent) && !add(parent)) return false;
    const reason = oversize(backend, write);
    if (reason !== undefined) {
      backlog.delete(path);
      kept.refuse(path, reason);
      return true;
    }
    const [queue] = queueOf(backend, write);
    const isWide = 2 * (writes.size + 1) > backend.nodesMax || queues.has(queue ?? "");
    if (queue !== undefined) queues.add(queue);
    if (writes.size > 0 && (isWide || bytes + sizeOf(write) > backend.bytesMax)) return false;
    writes.set(path, write);
    bytes += sizeOf(write);
    return true;
  };
  for (const path of backlog.paths()) if (!add(path)) break;
  return [...writes.values()];
}

function refuse({ context, own, kept }: ConnectedBackend, path: string, reason: string): void {
  const { backlog } = context;
  const isAbove = (other: string): boolean => other !== path && isWithin(other, path);
  // A node is deleted only after its descendants.
  if (own.at(path) === undefined && [...backlog.paths()].some(isAbove)) return backlog.add(path);
  backlog.delete(path);
  kept.refuse(path, reason);
}

/** Prevents the backend's native clients from queueing ahead of the copied nodes. */
async function raiseSequences(
  { own: { tree, backend }, fenced }: ConnectedBackend,
  writes: readonly BackendWrite[],
): Promise<void> {
  if (!backend.isTree) return;
  const numbered = writes.filter(({ kind, path }) => {
    return kind === "put" && (sequenceOf(path) ?? Infinity) < tree.nextSequence(parentOf(path));
  });
  for (const parent of new Set(numbered.map(({ path }) => parentOf(path)))) {
    await fenced.raiseSequence(parent, tree.nextSequence(parent));
  }
}
