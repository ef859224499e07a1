import { type BackendPut, type BackendTransaction, RefusedNodesError } from "@meridian/backends";
import { type Access, errorCode, isNullDataMark } from "@meridian/doors/zookeeper-protocol";

import { type KnownNode, type KnownNodes, loggedBytes } from "./known-nodes.ts";
import { notes, parentOf, type ZookeeperPaths } from "./paths.ts";
import { aclText } from "./reader.ts";
import type { MultiPart } from "./records.ts";

/** The state from which a transaction is built. */
export interface ZookeeperState {
  readonly paths: ZookeeperPaths;
  readonly known: KnownNodes;
}

/** An operation of a multi, with the Meridian path that it applies to. */
export type PlacedPart = MultiPart & { readonly of: string };

/** Characters that ZooKeeper rejects in a path. */
const forbidden = /[\p{Cc}\u{e000}-\u{f8ff}\u{fff0}-\u{10ffff}]/u;
/** Maximum multi size. ZooKeeper drops the connection of a request of 1 MiB by default. */
const bytesMax = 1_048_000;
/** Upper bound for the encoding of an operation, without its contents. */
const partBytes = 64;
/** Upper bound for the encoding of an ACL entry, without its contents. */
const entryBytes = 12;
/**
 * Maximum size of the paths that the leader's session owns. ZooKeeper logs the end of a session as
 * one record with all its paths. If that exceeds the size of a request, servers may fail to read
 * their own logs, and never start again (ZOOKEEPER-4306).
 */
const ownedBytesMax = 900_000;
const data = new Uint8Array(0);

/**
 * Errors that concern a single node, with their descriptions. A concurrent write can cause them.
 */
export const refusals: ReadonlyMap<number, string> = new Map([
  [
    errorCode.noAuth,
    "is not writable in ZooKeeper: set the backend's `auth` to a user with write permission",
  ],
  [errorCode.noChildrenForEphemerals, "has an ephemeral parent in ZooKeeper"],
  [errorCode.badArguments, "has a path that ZooKeeper rejects"],
  [errorCode.invalidAcl, "has an ACL that ZooKeeper rejects"],
  [errorCode.quotaExceeded, "exceeds a ZooKeeper quota"],
  [errorCode.noNode, "or its parent is missing in ZooKeeper"],
  [errorCode.nodeExists, "exists in ZooKeeper, and cannot be read"],
  [errorCode.notEmpty, "has children in ZooKeeper"],
  [errorCode.badVersion, "has a version in ZooKeeper that cannot be read"],
]);

/**
 * Builds the parts of the multi for a transaction. ZooKeeper itself checks that a parent exists,
 * and that a deleted node has no children.
 * @throws {RefusedNodesError} if ZooKeeper cannot accept the transaction.
 */
export function partsOf(
  state: ZookeeperState,
  { writes, unchanged = [] }: BackendTransaction,
  note: MultiPart,
): readonly PlacedPart[] {
  const puts = writes.filter((write) => write.kind === "put");
  const invalid = puts.map(({ path }) => path).filter((path) => forbidden.test(path));
  if (invalid.length > 0) {
    throw new RefusedNodesError(invalid, "has a character in its path that ZooKeeper forbids");
  }
  const deleted = writes.filter(({ kind }) => kind === "delete").map(({ path }) => path);
  const parts = [
    ...unchanged.flatMap((path) => checkOf(state, path)),
    ...deleted.sort((a, b) => depthOf(b) - depthOf(a)).flatMap((path) => deletionOf(state, path)),
    // The sort is stable, so sequential nodes are numbered in the order of their writes.
    ...puts.sort((a, b) => depthOf(a.path) - depthOf(b.path)).flatMap((put) => putOf(state, put)),
  ];
  refuseOwning(state.known, parts);
  const bytes = parts.reduce((sum, part) => sum + sizeOf(part), sizeOf(note));
  if (bytes <= bytesMax) return parts;
  const reason = `is part of a transaction of ${bytes} bytes; ZooKeeper's limit is ${bytesMax}`;
  throw new RefusedNodesError([...new Set(parts.map(({ of }) => of))], reason, "TOO_LARGE");
}

/** Refuses new ephemeral nodes beyond `ownedBytesMax`. */
function refuseOwning(known: KnownNodes, parts: readonly PlacedPart[]): void {
  let bytes = known.ownedBytes;
  const beyond = parts.filter((part) => {
    if (part.kind === "delete") bytes -= known.ownedAt(part.path);
    if (part.kind !== "create" || part.isEphemeral !== true) return false;
    bytes += loggedBytes(part.path) + (part.isSequential === true ? 10 : 0);
    return bytes > ownedBytesMax;
  });
  if (beyond.length === 0) return;
  const reason =
    `would take the paths of Meridian's ephemeral znodes beyond ${ownedBytesMax} bytes, ` +
    "the most that a ZooKeeper session can safely own";
  const paths = beyond.map(({ of }) => of);
  throw new RefusedNodesError(paths, reason, "TOO_LARGE");
}

function sizeOf(part: MultiPart): number {
  let bytes = partBytes + Buffer.byteLength(part.path);
  for (const { scheme, id } of (part.kind === "create" && part.acl) || []) {
    bytes += entryBytes + Buffer.byteLength(scheme + id);
  }
  return bytes + ("data" in part ? part.data.byteLength : 0);
}

/** Builds a check. A multi cannot assert that a node is absent, so this creates and deletes it. */
function checkOf({ paths, known }: ZookeeperState, of: string): readonly PlacedPart[] {
  let path = paths.there(of);
  const { version } = known.get(path) ?? {};
  if (version !== undefined) return [{ kind: "check", path, version, of }];
  while (path !== "/" && !known.has(parentOf(path))) path = parentOf(path);
  if (forbidden.test(path) || known.get(parentOf(path))?.owner !== "") return [];
  return [
    { kind: "create", path, data, of },
    { kind: "delete", path, version: -1, of },
  ];
}

function deletionOf({ paths, known }: ZookeeperState, of: string): readonly PlacedPart[] {
  const path = paths.there(of);
  const { version } = known.get(path) ?? {};
  return version === undefined ? [] : [{ kind: "delete", path, version, of }];
}

function putOf(state: ZookeeperState, put: BackendPut): readonly PlacedPart[] {
  const { paths, known } = state;
  const { path: of, owner, unnumbered } = put;
  const present = unnumbered === undefined ? known.get(paths.there(of)) : undefined;
  const isEphemeral = typeof owner === "object";
  const wanted = isEphemeral ? known.owner : "";
  const stays = owner === "native" || (present?.owner === wanted && put.isRecreated !== true);
  if (present !== undefined && stays) {
    const version = put.isBlind === true ? -1 : present.version;
    return [{ kind: "set", path: paths.there(of), data: put.data, version, of }];
  }
  if (owner === "native") return [];
  const acl = aclOf(put);
  // A sequential node's name prefix may be empty, which leaves a trailing slash.
  const path =
    unnumbered === undefined
      ? paths.there(of)
      : paths.there(of).slice(0, unnumbered.length - of.length);
  const mode = { isEphemeral, isSequential: unnumbered !== undefined };
  // A node's owner cannot be changed, so recreate the node.
  const deletion = present === undefined ? [] : deletionOf(state, of);
  return [...deletion, { kind: "create", path, data: put.data, acl, ...mode, of }];
}

/**
 * Returns the ACLs that a transaction sets. Those of `existing` nodes are set outside its multi.
 */
export function aclsOf(
  { paths, known }: ZookeeperState,
  { writes, copiesAccess }: BackendTransaction,
): readonly { of: string; acl: readonly Access[] | undefined; existing: KnownNode | undefined }[] {
  return writes.flatMap((write) => {
    if (write.kind !== "put") return [];
    const acl = aclOf(write);
    const existing = write.isRecreated === true ? undefined : known.get(paths.there(write.path));
    const isCopied = copiesAccess === true && (existing?.acl ?? aclText(acl)) !== aclText(acl);
    return (existing === undefined ? acl !== undefined : isCopied)
      ? [{ of: write.path, acl, existing }]
      : [];
  });
}

/**
 * Builds a multi that changes nothing, and fails if an ACL denies the backend's user read access.
 */
export function probeOf(acl: readonly Access[]): readonly MultiPart[] {
  const path = `${notes}/%!probe`;
  return [
    { kind: "create", path, data, acl },
    { kind: "check", path, version: -1 },
    { kind: "delete", path, version: -1 },
  ];
}

function aclOf({ access }: BackendPut): readonly Access[] | undefined {
  const entries = access?.filter((entry) => !isNullDataMark(entry));
  return entries?.length === 0 ? undefined : entries;
}

function depthOf(path: string): number {
  return path.split("/").length;
}
