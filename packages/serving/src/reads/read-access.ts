import { type AccessList, isWithin, mayHold, permission, permits, type Tree } from "@meridian/tree";
import type { Encodable, IAccessList, IEphemerals, IRequest, IResponse } from "@meridian/wire";
import { expandPrefix } from "@meridian/zones";
import { type Aspect, hiddenBy, type Reader, refuseVerb } from "../access/visibility.ts";
import { encodeStat } from "../codec/change-codec.ts";
import { encodeRefusal } from "../refusal.ts";
import { gapsBelow } from "../watches/unheard-watch.ts";

/** The part of a znode that a read returns. */
export function aspectOf({ get, exists, children, getAccess, descendants }: IRequest): Aspect {
  if (get !== undefined) return "data";
  if (exists !== undefined) return "stat";
  if (children !== undefined) return "children";
  if (getAccess !== undefined) return "acl";
  return descendants === undefined ? "position" : "count";
}

/** Encodes an ACL for transmission and storage. Undefined means that everyone has full access. */
export function encodeAccess(acl: AccessList | undefined): Encodable<IAccessList> | undefined {
  return acl === undefined ? undefined : { entries: acl };
}

/**
 * Reads a znode's ACL or its number of descendants, as requested. Returns undefined if the znode
 * does not exist.
 */
export function readAround(
  tree: Tree,
  { identities }: Reader,
  { getAccess, descendants }: IRequest,
  path: string,
): Encodable<IResponse> | undefined {
  const stat = tree.stat(path);
  if (stat === undefined) return undefined;
  if (getAccess === undefined) return readCount(tree, path, descendants?.withBound === true);
  const acl = tree.accessOf(path);
  const shown = permits(acl, permission.admin, identities) ? acl : acl?.map(withoutProof);
  return { access: { access: encodeAccess(shown), stat: encodeStat(stat) } };
}

/** Counts a znode's descendants, unless this cluster lacks some of them. */
function readCount(tree: Tree, path: string, withBound: boolean): Encodable<IResponse> {
  const gap = gapsBelow(tree.holding, path)[0]?.prefix ?? withheldBelow(tree, path);
  if (gap === undefined) {
    const bound = withBound ? tree.countBound(path) : undefined;
    return { count: { ...tree.countWithRecords(path), bound, hasBound: withBound } };
  }
  const message = `${tree.cluster} does not store ${gap}: count each zone separately`;
  return { error: encodeRefusal({ code: "UNSUPPORTED", message }) };
}

/** The root of a zone below a path that a residency keeps out of this region. */
function withheldBelow(tree: Tree, path: string): string | undefined {
  if (!tree.isRestricted || tree.holding.isGroup) return undefined;
  return tree.zonesInForce
    .flatMap(({ prefix }) => expandPrefix(prefix, tree.regions))
    .find((root) => isWithin(root, path) && !mayHold(tree.ownership(root), tree.cluster));
}

/**
 * Strips a password hash, which could be brute-forced. Only callers that may change the ACL see the
 * hash.
 */
function withoutProof(entry: AccessList[number]): AccessList[number] {
  return entry.scheme === "digest" ? { ...entry, id: `${entry.id.split(":", 1)[0]}:x` } : entry;
}

/** A session's ephemeral nodes under a path prefix, limited to those the caller may see. */
export function readEphemerals(
  tree: Tree,
  reader: Reader & { readonly session: number },
  { prefix }: IEphemerals,
): Encodable<IResponse> {
  const isShown = (path: string): boolean => {
    const cause = hiddenBy(tree, reader, "stat", { path });
    if (cause !== "rules" && cause !== "store") return cause === undefined;
    return refuseVerb(tree, reader.identities, "lock", path) === undefined;
  };
  const own = [...(tree.session(reader.session)?.ephemerals ?? [])];
  const paths = own.filter((path) => path.startsWith(prefix) && isShown(path)).toSorted();
  return { paths: { paths }, index: tree.appliedIndex };
}
