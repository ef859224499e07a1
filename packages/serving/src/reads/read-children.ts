import { joinPath, type Ownership, type Stat, type Tree } from "@meridian/tree";
import {
  type Encodable,
  ErrorCode,
  type IChildren,
  type INode,
  type IResponse,
} from "@meridian/wire";
import { hiddenBy, mayHide, type Reader, refuseHidden, shownData } from "../access/visibility.ts";
import { encodeStat } from "../codec/change-codec.ts";
import { encodeRefusal } from "../refusal.ts";
import type { LaterParts } from "./respond.ts";

/** Maximum number of names in a page of children, and the approximate limit on their size. */
export const childrenMax = 10_000;
const childrenBytesMax = 2 * 1024 * 1024;

/** Approximate size limits for one part of a full listing, and for all parts together. */
const partBytes = 32 * 1024;
const wholeBytesMax = 64 * 1024 * 1024;

/** Where a list takes its names from: the tree, unless other clusters own some of the children. */
export type NameSource = Pick<Tree, "children" | "childNames">;

/**
 * The parts of the response to an `isWhole` request. All reflect the state at the time of the call.
 */
export function readWholeChildren(
  tree: Tree,
  reader: Reader,
  path: string,
  source: NameSource = tree,
): LaterParts {
  const stat = tree.stat(path);
  if (stat === undefined) return [noNode(path)].values();
  return partsOf(visibleNames(tree, reader, path, source), stat);
}

/** The current names of a znode's children, except those hidden by access rules. */
export function visibleNames(
  tree: Tree,
  reader: Reader,
  path: string,
  source: NameSource,
): Iterable<string> {
  const names = source.childNames(path);
  const rules = rulesBelow(tree, reader, path);
  if (rules === undefined) return names;
  return {
    *[Symbol.iterator]() {
      for (const name of names) {
        if (rules.reaches(reader.identities, "read", joinPath(path, name))) yield name;
      }
    },
  };
}

function* partsOf(all: Iterable<string>, stat: Stat): LaterParts {
  let names: string[] = [];
  let bytes = 0;
  let sentBytes = 0;
  let numChildren = 0;
  for (const name of all) {
    if (bytes >= partBytes) {
      yield { children: { names, more: true } };
      sentBytes = sentBytes + bytes;
      names = [];
      bytes = 0;
    }
    if (sentBytes > wholeBytesMax) {
      const message = `the list of children exceeds ${wholeBytesMax} bytes`;
      yield { error: encodeRefusal({ code: "TOO_LARGE", message }) };
      return undefined;
    }
    names.push(name);
    bytes += 4 + name.length;
    numChildren += 1;
  }
  yield { children: { names, stat: encodeStat({ ...stat, numChildren }) } };
  return undefined;
}

/**
 * A page of a znode's children. A child hidden by access rules is omitted, unless it has a readable
 * descendant. Other hidden children are marked, and have what `exists` would return.
 */
export function readChildren(
  tree: Tree,
  reader: Reader,
  request: IChildren,
  source: NameSource,
): Encodable<IResponse> {
  return request.queue ? readQueue(tree, reader, request) : readPage(tree, reader, request, source);
}

/** The contenders for a lock. They have the lock's home, so this tree has them all. */
function readQueue(tree: Tree, reader: Reader, request: IChildren): Encodable<IResponse> {
  const { path } = request;
  // A queue without its hidden contenders would look free.
  const hidden = refuseHidden(tree, reader, "stat", { path });
  if (hidden !== undefined) return { error: encodeRefusal(hidden) };
  const stat = tree.stat(path);
  const names = excerptFor(tree, request);
  if (stat === undefined || names === undefined) return readPage(tree, reader, request, tree);
  const above = tree.ownership(path);
  const children = names.map((name) => readChild(tree, reader, request, name, above));
  return { children: { children, stat: encodeStat(stat) } };
}

/** The few names that answer a request for a place in a queue, if one page can have them all. */
export function excerptFor(tree: Tree, request: IChildren): readonly string[] | undefined {
  const { path, queue, after, limit, withData } = request;
  if (queue === undefined || after !== "" || withData) return undefined;
  const names = tree.queues.excerpt(path, queue.namePrefix);
  return names && names.length <= (limit || childrenMax) ? names : undefined;
}

function readPage(
  tree: Tree,
  reader: Reader,
  request: IChildren,
  source: NameSource,
): Encodable<IResponse> {
  const { path, onlyLeaves } = request;
  const stat = tree.stat(path);
  if (stat === undefined) return noNode(path);
  const rules = rulesBelow(tree, reader, path);
  const isListed = filterOf(tree, reader, request, rules);
  const limit = limitOf(request);
  const children: Encodable<INode>[] = [];
  const above = tree.ownership(path);
  let { after } = request;
  let bytes = 0;
  let more = true;
  // An empty page would look like the end of the list, so continue with the next page.
  while (more && children.length === 0) {
    const page = source.children(path, { after, limit, onlyLeaves }) ?? { names: [], more: false };
    if (page.more && page.names.length === 0) return tooManyHidden;
    for (const name of page.names) {
      if (bytes > childrenBytesMax) break;
      after = name;
      if (isListed?.(joinPath(path, name)) === false) continue;
      const child = readChild(tree, reader, request, name, above);
      children.push(child);
      bytes += bytesOf(child);
    }
    more = page.more || after !== (page.names.at(-1) ?? after);
  }
  const isUnion = isWholeUnion(tree, source, request, more);
  const shown = rules === undefined && !isUnion ? stat : { ...stat, numChildren: children.length };
  return { children: { children, stat: encodeStat(shown), more } };
}

function limitOf({ limit }: IChildren): number {
  return Math.min(limit === 0 ? childrenMax : limit, childrenMax);
}

/** Whether a page has all children, also those that only other clusters have and count. */
function isWholeUnion(
  tree: Tree,
  source: NameSource,
  { after, onlyLeaves }: IChildren,
  more: boolean,
): boolean {
  return source !== tree && after === "" && !more && !onlyLeaves;
}

/** Tells which children a page has, unless it has all. No rules hide a part of a queue. */
function filterOf(
  tree: Tree,
  { identities }: Reader,
  { queue }: IChildren,
  rules: Tree["rules"],
): ((path: string) => boolean) | undefined {
  if (rules !== undefined) return (path) => rules.reaches(identities, "read", path);
  return queue && ((path) => tree.queues.contends(path));
}

/** The rules that may hide children. One that permits reading the parent covers every child. */
function rulesBelow({ rules }: Tree, { identities }: Reader, path: string): Tree["rules"] {
  return rules?.permits(identities, "read", path) ? undefined : rules;
}

const tooManyHidden = {
  error: encodeRefusal({
    code: "TOO_LARGE",
    message: "access rules hide too many children that have another home: use a regional list",
  }),
};

function bytesOf({ path = "", stat, data }: Encodable<INode>): number {
  return 16 + 3 * path.length + (stat === undefined ? 0 : 128) + (data?.byteLength ?? 0);
}

/** A child with the requested fields, limited to those that `reader` may see. */
function readChild(
  tree: Tree,
  reader: Reader,
  { path: parent, withStats, withData }: IChildren,
  name: string,
  above: Ownership,
): Encodable<INode> {
  if (!withStats && !withData) return { path: name };
  const path = joinPath(parent, name);
  const aspect = withData ? "data" : "stat";
  const cause = mayHide(tree) ? hiddenBy(tree, reader, aspect, { path }) : undefined;
  const child =
    cause === undefined || cause === "acl" || cause === "secret" ? tree.stat(path) : undefined;
  if (child === undefined) return unreadChild(name, cause);
  const stat = encodeStat(child);
  if (cause !== undefined) return { path: name, stat, withheld: ErrorCode.PERMISSION_DENIED };
  const data = withData ? tree.read(path)?.data : undefined;
  const shown = data ? { path: name, stat, data: shownData(path, data) } : { path: name, stat };
  // The SDK of 0.6.0 skips a child without a Stat, so the placeholder stays.
  return needsOwnRead(tree, above, path) ? { ...shown, withheld: ErrorCode.MOVED } : shown;
}

/** A child that is hidden for a `cause`, or else one that only another cluster has. */
function unreadChild(name: string, cause: ReturnType<typeof hiddenBy>): Encodable<INode> {
  if (cause === undefined) return { path: name, stat: {}, withheld: ErrorCode.MOVED };
  const withheld = cause === "residency" ? ErrorCode.RESIDENCY_DENIED : ErrorCode.PERMISSION_DENIED;
  return { path: name, withheld };
}

/**
 * Whether a child begins a zone for which a read of its parent proves nothing. The tree may have a
 * blank node in its place, or a copy that is older than the read's level and token allow.
 */
function needsOwnRead(tree: Tree, above: Ownership, path: string): boolean {
  const { zone, cluster, residency } = tree.ownership(path);
  if (zone === above.zone) return false;
  const ownsBoth = cluster === tree.cluster && above.cluster === cluster;
  return !ownsBoth || (residency ?? zone.edge ?? zone.moving) !== undefined;
}

/** The response for a znode that does not exist. */
export function noNode(path: string): Encodable<IResponse> {
  return { error: encodeRefusal({ code: "NO_NODE", message: `there is no node ${path}` }) };
}
