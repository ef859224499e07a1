import { hasValueIn, type Change, type Tree } from "@meridian/tree";
import type { Backend, BackendNode, BackendWrite } from "./backend.ts";

/** A local node, in the form that is compared with a backend. */
export interface OwnNode {
  readonly path: string;
  /** The node's value, or undefined if it only holds children. */
  readonly data: Uint8Array | undefined;
  /** Index of its last change. */
  readonly mzxid: number;
  readonly version: number;
}

/** Children that are read at a time. */
const pageMax = 500;

/** The local node at `path`, or undefined if the backend should have none. */
export function ownNode(tree: Tree, backend: Backend, path: string): OwnNode | undefined {
  const value = tree.values.get(path);
  const stat = value?.stat ?? (backend.hasFolders ? tree.stat(path) : undefined);
  if (stat === undefined) return undefined;
  return { path, data: value?.data, mzxid: stat.mzxid, version: stat.version };
}

/** Data of a node as the backend would have it. */
export function dataOf({ data }: OwnNode): Uint8Array {
  return data ?? new Uint8Array(0);
}

/** Whether a node's data exceeds the backend's size limit. */
export function isTooLong({ dataBytesMax }: Backend, own: OwnNode | undefined): boolean {
  return own?.data !== undefined && own.data.byteLength > dataBytesMax;
}

/** Whether both nodes have the same data, or both are missing. */
export function isSame(own: OwnNode | undefined, theirs: BackendNode | undefined): boolean {
  if (own === undefined || theirs === undefined) return own === theirs;
  return Buffer.compare(dataOf(own), theirs.data) === 0;
}

/** The write that makes the backend match the local node. */
export function writeOf(path: string, own: OwnNode | undefined): BackendWrite {
  if (own === undefined) return { kind: "delete", path };
  const { data } = own;
  return data === undefined ? { kind: "folder", path } : { kind: "put", path, data };
}

/** Whether a change must be sent to the backend. */
export function concerns(backend: Backend, change: Change): boolean {
  // A node that loses its value is reported as "changed".
  const isSeen = backend.hasFolders || change.kind === "changed" || hasValueIn(change);
  return isSeen && backend.holds(change.path);
}

/** Paths of all nodes that the backend should have, parents first. */
export function* ownPaths(tree: () => Tree, backend: Backend): Generator<string, undefined> {
  const waiting = [backend.root];
  for (let parent = waiting.pop(); parent !== undefined; parent = waiting.pop()) {
    let from = "";
    for (;;) {
      const listed = tree().values.list(parent, from, pageMax);
      for (const { name, value, hasChildren } of listed) {
        const path = parent === "/" ? `/${name}` : `${parent}/${name}`;
        if (hasChildren) waiting.push(path);
        if ((value !== undefined || backend.hasFolders) && backend.holds(path)) yield path;
      }
      const last = listed.at(-1);
      if (last === undefined || listed.length < pageMax) break;
      // The first name after the last one.
      from = `${last.name}\0`;
    }
  }
  return undefined;
}
