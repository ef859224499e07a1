import {
  batchesOf,
  type Difference,
  differences,
  type NodeOperation,
  type Operation,
  type ValueOperation,
} from "@meridian/tree";
import type { BackendChange, BackendNode, NativeOwner } from "../backend.ts";
import type { OwnNodes } from "../own-nodes.ts";

/** A backend node to import into the tree, or a path to delete from it. */
export type Imported = Difference<BackendNode>;

/** How `portionsOf` splits a change. */
export interface Portioning {
  readonly nodesMax?: number;
  /** Whether the tree needs no write for an item. */
  readonly isSame?: (item: Imported) => boolean;
  /** Whether an unowned node keeps its place in the order of creation, as owned nodes do. */
  readonly isOrdered?: (node: BackendNode) => boolean;
}

/** The commands that import a batch of nodes. */
export interface ImportCommands {
  /** Open the sessions of the nodes' owners in the backend. A multi has at most one. */
  readonly openings: readonly Extract<Operation, { kind: "open-session" }>[];
  readonly write: Operation;
  /** ACL changes, which cannot be part of the write. */
  readonly access: readonly Operation[];
}

/**
 * Maximum size of the change imported by one command. Each node counts a few extra bytes for
 * encoding overhead.
 */
const bytesMax = 1024 * 1024;
const nodeBytes = 32;
/** A log entry, less room for the command's other fields. That is above etcd's request limit. */
const wholeBytesMax = (2048 - 64) * 1024;

/**
 * Sorts a change and splits it into commands. Ordered nodes come last, with each creation in its
 * own command, so that doors show the backend's order. Lock queues depend on it.
 */
export function portionsOf(
  change: { readonly gone: readonly string[]; readonly nodes: readonly BackendNode[] },
  { nodesMax = Infinity, isSame = () => false, isOrdered }: Portioning,
): Imported[][] {
  const rankOf = (node: BackendNode | undefined): number => {
    if (node === undefined || !(nativeOf(node) ?? isOrdered?.(node))) return -1;
    // A node whose Stat is hidden must not precede its parent.
    return node.unreadable !== undefined && node.created === 0 ? Number.MAX_VALUE : node.created;
  };
  return batchesOf(differences(change, isSame, rankOf), {
    countMax: nodesMax,
    bytesMax,
    bytesOf: ({ path, node }) => nodeBytes + Buffer.byteLength(path) + (node?.data.length ?? 0),
    isApart: ({ node: earlier }, { node: later }) => {
      if (rankOf(earlier) < 0) return false;
      return nativeOf(earlier)?.id !== nativeOf(later)?.id || rankOf(earlier) !== rankOf(later);
    },
  });
}

/**
 * Returns one transaction of a key-value backend as a single portion, so that readers never see a
 * part of it. Returns undefined if the change merges several, or might not fit into a log entry.
 */
export function wholeOf(change: BackendChange): Imported[][] | undefined {
  if (change.revision === 0 || change.nodes.some((it) => it.revision !== change.revision))
    return undefined;
  const portions = batchesOf(
    differences(change, () => false),
    {
      countMax: Infinity,
      bytesMax: wholeBytesMax,
      // A written node is named a second time, with its version.
      bytesOf: ({ path, node }) =>
        (node ? 2 : 1) * (nodeBytes + Buffer.byteLength(path)) + (node?.data.length ?? 0),
    },
  );
  return portions.length === 1 ? portions : undefined;
}

/**
 * Builds the commands that import a batch of nodes. With `isGuarded`, the write fails if one of the
 * nodes changes in the tree first.
 */
export function commandsOf(
  own: OwnNodes,
  portion: readonly Imported[],
  isGuarded: boolean,
): ImportCommands {
  const owners = portion.flatMap(({ node }) => nativeOf(node) ?? []);
  const byOwner = new Map(owners.map((owner) => [owner.id, own.openingOf(owner)]));
  const openings = [...byOwner.values()];
  if (!own.backend.isTree) {
    const expected = (isGuarded ? portion : []).map(({ path }): ValueOperation => {
      return { kind: "expect", path, mzxid: own.at(path)?.stat.mzxid ?? 0 };
    });
    const steps = portion.flatMap((item) => {
      return stepsOf(item, byOwner.get(nativeOf(item.node)?.id ?? "")?.session);
    });
    const write = { kind: "values", operations: [...expected, ...steps] } as const;
    return { openings, write, access: portion.flatMap((item) => accessOf(own, item)) };
  }
  const deleted = new Set(portion.flatMap(({ path, node }) => (node === undefined ? [path] : [])));
  const operations = portion.flatMap((item) => partsOf(own, item, deleted, isGuarded));
  // A create already includes its ACL.
  const staying = portion.filter(({ path }) => !deleted.has(path) && own.at(path) !== undefined);
  const access = staying.flatMap((item) => accessOf(own, item));
  return { openings, write: { kind: "multi", operations, isWhole: true }, access };
}

function accessOf(own: OwnNodes, { path, node }: Imported): readonly Operation[] {
  if (node === undefined || own.hasAccessOf(node)) return [];
  return [{ kind: "set-acl", path, acl: node.access, version: -1 }];
}

function stepsOf({ path, node }: Imported, session: number | undefined): ValueOperation[] {
  if (node === undefined) return [{ kind: "clear", path }];
  const owner = node.owner === undefined ? 0 : node.owner === "meridian" ? undefined : session;
  return node.isAccessOnly === true ? [] : [{ kind: "put", path, data: node.data, owner }];
}

function partsOf(
  own: OwnNodes,
  { path, node }: Imported,
  deleted: ReadonlySet<string>,
  isGuarded: boolean,
): readonly NodeOperation[] {
  const present = own.at(path);
  const version = isGuarded ? (present?.stat.version ?? -1) : -1;
  const deletion = present === undefined ? [] : [{ kind: "delete", path, version } as const];
  if (node === undefined) return deletion;
  const { data, access } = node;
  const stays = present !== undefined && !deleted.has(path);
  if (stays && node.isAccessOnly === true) return [];
  if (stays && own.hasOwnerOf(present, node)) return [{ kind: "set", path, data, version }];
  const mode = node.owner === undefined ? "persistent" : "ephemeral";
  const creation = { kind: "create", path, data, mode, ttlMs: 0, parents: true } as const;
  return [...(stays ? deletion : []), { ...creation, ...(access && { acl: access }) }];
}

function nativeOf(node: BackendNode | undefined): NativeOwner | undefined {
  return typeof node?.owner === "object" ? node.owner : undefined;
}
