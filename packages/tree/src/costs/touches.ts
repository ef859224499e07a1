import type { Change } from "../change.ts";
import type { NodeOperation, Operation } from "../command.ts";
import { heapBytesOf } from "../nodes/access-list.ts";
import type { ValueOperation } from "../values/operation.ts";

/** What one part of a command may do to one znode. */
export interface Touch {
  readonly path: string;
  /** `create` needs an absent znode, `update` a present one, and `put` takes both. */
  readonly effect: "create" | "update" | "put" | "remove";
  /** The new data. If undefined, the data stays. */
  readonly data?: Uint8Array | undefined;
  /** The heap of the new access control list. If undefined, the list stays. */
  readonly accessBytes?: number;
  readonly makesAncestors?: boolean;
  /** Whether the znode gets a number, and so is new whatever has `path`. */
  readonly isSequential?: boolean;
  /** Whether the znode is deleted once its session has ended, or its last child. */
  readonly isTransient?: boolean;
  /** The session that is to own the znode, or 0 for none. If undefined, the owner stays. */
  readonly owner?: number | undefined;
}

/** The znodes that an operation of `session` names, in all its branches. Ranges are left out. */
export function touchesOf(operation: Operation, session: number): readonly Touch[] {
  if (operation.kind === "provisional") return touchesOf(operation.operation, session);
  if (operation.kind === "multi" || operation.kind === "values")
    return operation.operations.flatMap((part) => touchOf(part, session) ?? []);
  if (operation.kind === "seed-remote") return operation.nodes.map(touchOfChange);
  if (operation.kind === "apply-remote") {
    const changes = operation.transactions.flatMap((transaction) => transaction.changes);
    return [...changes, ...(operation.range?.nodes ?? [])].map(touchOfChange);
  }
  const touch = touchOf(operation, session);
  return touch === undefined ? [] : [touch];
}

function touchOf(
  part: Operation | NodeOperation | ValueOperation,
  session: number,
): Touch | undefined {
  if (!("path" in part)) return undefined;
  const { path } = part;
  switch (part.kind) {
    case "create":
      return {
        path,
        effect: "create",
        data: part.data,
        accessBytes: heapBytesOf(part.acl),
        makesAncestors: part.parents,
        isSequential: part.mode.endsWith("sequential"),
        isTransient: part.mode.startsWith("ephemeral") || part.mode === "container",
        owner: part.mode.startsWith("ephemeral") ? session : 0,
      };
    case "put": {
      const { data, owner } = part;
      return { path, effect: "put", data, makesAncestors: true, owner };
    }
    case "set":
      return { path, effect: "update", data: part.data };
    case "set-acl":
      return { path, effect: "update", accessBytes: heapBytesOf(part.acl) };
    case "delete":
    case "clear":
      return { path, effect: "remove" };
    case "check":
    case "compare":
    case "expect":
      return undefined;
  }
}

function touchOfChange({ kind, path, data, acl }: Change): Touch {
  if (kind === "deleted") return { path, effect: "remove" };
  return { path, effect: "put", data, accessBytes: heapBytesOf(acl) };
}

/** A number of znodes, and the total length of their paths. */
export interface ZnodeCount {
  znodes: number;
  pathLength: number;
}

/**
 * Counts the distinct ancestors of some paths. Those within the first `presentLength` characters of
 * a path are left out. It builds no path: those above a path of 32 KiB can have 256 MiB.
 */
export function countAncestors(
  paths: readonly string[],
  presentLength: (path: string) => number = () => 0,
): ZnodeCount {
  const count = { znodes: 0, pathLength: 0 };
  let previous = "";
  // In sorted order, a path shares the most with the one before it.
  for (const path of paths.toSorted()) {
    let shared = 0;
    while (shared < previous.length && previous[shared] === path[shared]) shared += 1;
    if (shared === previous.length) shared += 1;
    let end = path.indexOf("/", Math.max(shared, presentLength(path) + 1));
    for (; end !== -1; end = path.indexOf("/", end + 1)) {
      count.znodes += 1;
      count.pathLength += end;
    }
    previous = path;
  }
  return count;
}
