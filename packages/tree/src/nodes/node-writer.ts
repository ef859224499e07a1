import { mergeLate, shownValue, unfitData, unfitWrite, wholeNumber } from "@meridian/merge";
import {
  accessPath,
  isUncovered,
  type Ownership,
  parentOf,
  quotasPath,
  quote,
  validatePathIn,
  type Zone,
} from "@meridian/zones";
import { refuseByRules, refuseWrite } from "../access/access-check.ts";
import { refuseRevoker, revocationsPath } from "../access/revocations.ts";
import { verbFor } from "../access/access-table.ts";
import {
  type Bounds,
  boundsOf,
  exceedsFirstBounds,
  firstBounds,
  pathWithDigits,
} from "../bounds.ts";
import type { AccessOperation, Command, NodeOperation } from "../command.ts";
import { type AccessList, permission, permits } from "./access-list.ts";
import { otherShares, sumOf } from "./addition.ts";
import type { Draft } from "./draft.ts";
import type { Failure } from "../failure.ts";
import { invariant } from "../invariant.ts";
import { recordAt, refusalFor } from "../records/records.ts";
import { isClaim, refuseSuccessor } from "../recipes/recipe-rules.ts";
import type { Stat } from "./stat.ts";
import type { State } from "../state.ts";
import { storesPath } from "../stores/store-table.ts";
import { isZookeeperRecord, recordsOf } from "../authority/move-records.ts";
import { cversionAfter, sequenceStartLimit } from "./sequence-numbers.ts";
import { Znode } from "./znode.ts";

/**
 * Maximum total path size of the ancestors that one command may create. It grows with the square of
 * the depth: a path of 8 KiB and 4,000 components takes 16 MiB. No command within `firstBounds`
 * reaches this limit.
 */
const ancestorBytesMax = 64 * 1024 * 1024;

/** Logs of earlier releases hold writes that `refuseRecordWrite` refuses, and these failed. */
const persistentTables: readonly string[] = [quotasPath, accessPath, revocationsPath, storesPath];

/** Maximum number of prefixes listed in a message. */
const listedMax = 10;

/** The outcome of a successful write to one node. */
export interface Written {
  readonly path: string;
  readonly stat: Stat | undefined;
  /** For an addition, the counter's new value. */
  readonly value?: number;
}

type Create = Extract<NodeOperation, { kind: "create" }>;

/** The session and identities behind a write. */
type Issuer = Pick<
  Command,
  | "session"
  | "owner"
  | "identities"
  | "hasFirstBounds"
  | "hasUnboundedSums"
  | "hasUnguardedAncestors"
  | "parsesIpv6"
  | "hidesRecords"
  | "lacksRecipeRules"
>;

/* oxlint-disable complexity -- every write passes here, so each test saves it a call */
/**
 * Applies one write in this cluster's own zones, following ZooKeeper's rules, or returns the
 * refusal.
 */
export function writeNode(
  state: State,
  draft: Draft,
  issuer: Issuer,
  operation: NodeOperation | AccessOperation,
): Written | Failure {
  const { kind, path } = operation;
  const node = state.nodes.get(path);
  // The path of an existing node is valid. Skipping the check speeds up the common case.
  const fault =
    node === undefined
      ? validatePathIn(kind === "create" ? pathWithDigits(operation) : path, boundsOf(issuer).path)
      : undefined;
  if (fault !== undefined) return { code: "BAD_PATH", message: fault };
  const ownership = state.zones.ownership(path);
  const refusal =
    refuseOwnership(state, path, ownership) ??
    (state.rules && refuseWrite(state.rules, issuer, operation, node)) ??
    state.stores.writeGuard?.refuseWrite(issuer, operation, node) ??
    refuseRevoker(issuer.identities, kind, path);
  if (refusal !== undefined) return refusal;
  if (kind === "create") return create(state, draft, issuer, operation, ownership);
  if (node === undefined) return { code: "NO_NODE", message: `there is no node ${quote(path)}` };
  const denied = refuseChange(issuer, operation, node);
  if (denied !== undefined) return denied;
  if (kind === "check") return { path, stat: node.stat() };
  const shared = ownership.cluster === undefined ? ownership.zone : undefined;
  if (kind === "delete") return remove(state, draft, issuer, node, shared);
  if (kind === "set-acl") return setAccess(draft, node, operation.acl, shared);
  return set(state, draft, issuer, node, operation, shared);
}
/* oxlint-enable complexity */

/**
 * Applies an addition as a create of the counter's node, or as a set of it. The caller learns the
 * value, so it must also be allowed to read the node, and the shares of other regions.
 */
export function addToNode(
  state: State,
  draft: Draft,
  issuer: Issuer,
  operation: Create,
): Written | Failure {
  const { path } = operation;
  const node = state.nodes.get(path);
  const others = otherShares(state, path, issuer.identities ?? []);
  if ("code" in others) return others;
  for (const each of node === undefined ? others : [node, ...others]) {
    const read = writeNode(state, draft, issuer, { kind: "check", path: each.path, version: -1 });
    if ("code" in read) return read;
  }
  const sum = sumOf(operation, node, others);
  if ("code" in sum) return sum;
  const change = { kind: "set", path, data: sum.data, version: -1 } as const;
  const written = writeNode(state, draft, issuer, node === undefined ? operation : change);
  return "code" in written ? written : { ...written, value: sum.value };
}

/**
 * Like `refuseForeign`. This function and `refuseChange` are small, so that V8 inlines the checks
 * that most writes pass.
 */
function refuseOwnership(state: State, path: string, ownership: Ownership): Failure | undefined {
  const isOwn =
    ownership.cluster === state.cluster && !state.zones.isMoving && !state.stores.hasClosed;
  return isOwn && !isUncovered(ownership) ? undefined : refuseForeign(state, path, ownership);
}

/** Returns a refusal if the access control list or a condition rules out the write. */
function refuseChange(
  issuer: Issuer,
  operation: Exclude<NodeOperation, { kind: "create" }> | AccessOperation,
  node: Znode,
): Failure | undefined {
  const { kind, version } = operation;
  const guarded = kind === "delete" ? node.parent : node;
  return (
    (guarded?.acl && refuseIssuer(issuer, guarded, neededPermission[kind])) ??
    ("created" in operation ? refuseSuccessor(issuer, operation, node) : undefined) ??
    (version === -1 ? undefined : refuseVersion(operation, node))
  );
}

/** Permissions that a write needs on the node or, for a create or delete, on its parent. */
export const neededPermission: Readonly<Record<(NodeOperation | AccessOperation)["kind"], number>> =
  {
    create: permission.create,
    set: permission.write,
    delete: permission.delete,
    check: permission.read,
    "set-acl": permission.admin,
  };

/** Returns a refusal if a node's access control list denies the write, otherwise undefined. */
export function refuseIssuer(
  { identities = [], parsesIpv6 = false }: Issuer,
  node: Znode | undefined,
  wanted: number,
): Failure | undefined {
  if (node?.acl === undefined || permits(node.acl, wanted, identities, parsesIpv6))
    return undefined;
  const message = `the access control list of ${quote(node.path)} does not permit this operation`;
  return { code: "PERMISSION_DENIED", message };
}

function refuseVersion(
  { kind, path, version }: Exclude<NodeOperation, { kind: "create" }> | AccessOperation,
  { version: ofData, aversion }: Znode,
): Failure | undefined {
  const present = kind === "set-acl" ? aversion : ofData;
  if (version === -1 || version === present) return undefined;
  const what = kind === "set-acl" ? "the access control list of " : "";
  const found = `expected version ${version} of ${what}${quote(path)}, found ${present}`;
  return { code: "BAD_VERSION", message: found };
}

function setAccess(
  draft: Draft,
  node: Znode,
  acl: AccessList | undefined,
  shared: Zone | undefined,
): Written | Failure {
  if (shared !== undefined) return noSharedAccess;
  draft.changeAccess(node, acl);
  return { path: node.path, stat: lastStat(draft) };
}

/** The refusal of a node that cannot begin at the version that it asks for. */
export const noVersionStart: Failure = {
  code: "UNSUPPORTED",
  message:
    "the first version must be below 2^31, and cannot be set by eventual or provisional writes",
};

const noSharedAccess: Failure = {
  code: "UNSUPPORTED",
  message: "eventual zones do not support access control lists: use a strict or regional zone",
};

/** Returns a refusal if this cluster may not write a path, otherwise undefined. */
export function refuseForeign(
  state: State,
  path: string,
  ownership: Ownership,
): Failure | undefined {
  if (isUncovered(ownership)) {
    const listed = state.zones.zones.slice(0, listedMax).map(({ prefix }) => prefix);
    const more = state.zones.zones.length > listedMax ? " and more" : "";
    const message = `${quote(path)} is not in any zone; the zones are ${listed.join(", ")}${more}`;
    return { code: "BAD_ARGUMENTS", message };
  }
  const { cluster, zone } = ownership;
  if (cluster === state.cluster) {
    return refuseClosed(state, path, zone);
  }
  if (cluster === undefined && !state.holding.isGroup) {
    if (state.mayKeep(path)) return refuseClosed(state, path, zone);
    return {
      code: "MOVED",
      message: `${zone.prefix} is not allowed in ${state.cluster}`,
      hint: "",
    };
  }
  const owner = cluster === undefined ? "a regional cluster" : `cluster ${quote(cluster)}`;
  const message = `${quote(path)} is in zone ${zone.prefix}, which is owned by ${owner}`;
  return { code: "MOVED", message: `${message}, not ${state.cluster}`, hint: cluster ?? "" };
}

/** Returns the refusal for a write in a closed range. It can be retried after the handover. */
function refuseClosed(
  { zones, stores }: State,
  path: string,
  { moving }: Zone,
): Failure | undefined {
  const message = stores.hasClosed ? stores.refuseWrite(path) : undefined;
  if (message !== undefined) return { code: "MOVED", message, hint: "" };
  if (!zones.isClosed(path)) return undefined;
  return {
    code: "MOVED",
    message: `${quote(path)} is in a zone that is moving to ${moving?.to || "a home"}`,
    hint: "",
  };
}

function create(
  state: State,
  draft: Draft,
  issuer: Issuer,
  operation: Create,
  { cluster, zone }: Ownership,
): Written | Failure {
  const { mode, data, ttlMs, parents, writtenMs = Infinity } = operation;
  const shared = cluster === undefined ? zone : undefined;
  const owner = issuer.owner ?? issuer.session;
  const refusal =
    refuseCreate(operation, owner, shared !== undefined) ??
    refuseData(state, issuer, operation.path, data) ??
    (shared === undefined ? undefined : refuseValue(state, operation.path, data, shared));
  if (refusal !== undefined) return refusal;
  const parent = findParent(state, draft, issuer, operation.path, parents, shared);
  if (!(parent instanceof Znode)) return parent;
  const denied = refuseIssuer(issuer, parent, permission.create);
  if (denied !== undefined) return denied;
  const path = mode.endsWith("sequential") ? numberedPath(operation, parent) : operation.path;
  if (typeof path !== "string") return path;
  const node = new Znode(path, draft.index, Math.min(writtenMs, draft.timeMs));
  node.data = data;
  node.mode = mode;
  node.ttlMs = ttlMs;
  if (mode.startsWith("ephemeral")) node.owner = owner;
  node.acl = operation.acl;
  startNumbers(node, operation);
  const add = insertionOf(state, issuer, operation);
  return add(state, draft, parent, node, shared) ?? { path, stat: lastStat(draft) };
}

function insertionOf({ nodes }: State, issuer: Issuer, operation: Create): typeof insert {
  if (issuer.hidesRecords === true) return insertRecord;
  const isSpared = !nodes.quotas.isEmpty && issuer.lacksRecipeRules !== true && isClaim(operation);
  return isSpared ? insertClaim : insert;
}

function insertClaim(state: State, draft: Draft, parent: Znode, node: Znode): Failure | undefined {
  const refusal = refusePlace(state, parent, node);
  if (refusal === undefined) draft.create(node);
  return refusal;
}

/** Adds a migration's record as a blank node, which its parent does not count, and then sets it. */
function insertRecord(
  state: State,
  draft: Draft,
  parent: Znode,
  node: Znode,
  shared: Zone | undefined,
): Failure | undefined {
  const isRecord = shared === undefined && node.isPlain && isZookeeperRecord(node);
  if (!isRecord) return insert(state, draft, parent, node, shared);
  const refusal = refuseInsert(state, parent, node);
  if (refusal !== undefined) return refusal;
  const blank = Znode.blank(node.path);
  draft.create(blank);
  draft.set(blank, node.data, draft.timeMs);
  return undefined;
}

function startNumbers(node: Znode, { sequenceStart, versionStart }: Create): void {
  if (versionStart !== undefined) node.version = versionStart;
  if (sequenceStart === undefined) return;
  node.nextSequence = sequenceStart;
  node.cversion = cversionAfter(0, sequenceStart);
}

/**
 * The path of a sequential node. If its number has more than ten digits, it is checked against the
 * limits that its create request satisfied.
 */
function numberedPath(operation: Create, parent: Znode): string | Failure {
  const path = operation.path + String(parent.nextSequence).padStart(10, "0");
  if (path.length <= operation.path.length + 10) return path;
  const bounds = boundsOf({ hasFirstBounds: !exceedsFirstBounds(operation) });
  const message = validatePathIn(path, bounds.path);
  return message === undefined ? path : { code: "BAD_PATH", message };
}

function insert(
  state: State,
  draft: Draft,
  parent: Znode,
  node: Znode,
  shared: Zone | undefined,
): Failure | undefined {
  const refusal = refuseInsert(state, parent, node);
  if (refusal !== undefined) return refusal;
  if (shared !== undefined) state.eventual.stampNew(node, draft, shared);
  draft.create(node);
  return undefined;
}

function refuseInsert(state: State, parent: Znode, node: Znode): Failure | undefined {
  const { quotas } = state.nodes;
  return (
    refusePlace(state, parent, node) ??
    (quotas.isEmpty ? undefined : quotas.refuseNode(node.path, parent, node.dataLength))
  );
}

function refusePlace(state: State, parent: Znode, node: Znode): Failure | undefined {
  if (state.nodes.get(node.path) !== undefined) {
    return { code: "NODE_EXISTS", message: `${quote(node.path)} already exists` };
  }
  if (parent.owner !== undefined) {
    const message = `${quote(parent.path)} is ephemeral and cannot have children`;
    return { code: "NO_CHILDREN_FOR_EPHEMERALS", message };
  }
  if (!Number.isSafeInteger(parent.nextSequence + 1)) {
    const message = `the sequence counter of ${quote(parent.path)} is exhausted`;
    return { code: "TOO_LARGE", message };
  }
  return undefined;
}

/** Finds the parent of a path. If `parents` is set, creates it and its missing ancestors. */
function findParent(
  state: State,
  draft: Draft,
  issuer: Issuer,
  child: string,
  parents: boolean,
  shared: Zone | undefined,
): Znode | Failure {
  const parent = state.nodes.parentOf(child);
  if (parent !== undefined) return parent;
  if (!parents) {
    return { code: "NO_NODE", message: `the parent ${quote(parentOf(child))} does not exist` };
  }
  return createAncestors(state, draft, child, (above, made) => {
    const { path } = made;
    const refusal =
      state.rules &&
      refuseByRules(state.rules, issuer.identities ?? [], verbFor(path, "create"), path);
    const denied =
      issuer.hasUnguardedAncestors === true
        ? undefined
        : refuseIssuer(issuer, above, permission.create);
    return refusal ?? denied ?? insert(state, draft, above, made, shared);
  });
}

/**
 * Passes a new node for each missing ancestor of a path to `add`, from the top down. Returns the
 * parent of the path, or the first refusal.
 */
export function createAncestors(
  { nodes }: State,
  draft: Draft,
  child: string,
  add: (above: Znode, made: Znode) => Failure | undefined,
): Znode | Failure {
  const missing = nodes.missingAbove(child);
  for (const path of missing) draft.ancestorBytes += path.length;
  if (draft.ancestorBytes > ancestorBytesMax) {
    const most =
      "the paths of the ancestors that a write creates " +
      `may total at most ${ancestorBytesMax} bytes`;
    return {
      code: "TOO_LARGE",
      message: `${most}: create the ancestors of ${quote(child)} in steps`,
    };
  }
  let above = nodes.parentOf(missing[0] ?? child);
  invariant(above !== undefined, "a founded tree has a root");
  for (const path of missing) {
    const made = new Znode(path, draft.index, draft.timeMs);
    const refusal = add(above, made);
    if (refusal !== undefined) return refusal;
    above = made;
  }
  return above;
}

function refuseCreate(
  { path, mode, ttlMs, acl, sequenceStart, versionStart }: Create,
  session: number,
  isEventual: boolean,
): Failure | undefined {
  if (isEventual && acl !== undefined) return noSharedAccess;
  if (isEventual && mode !== "persistent") {
    const message = `eventual zones do not support ${mode} nodes: use a strict or regional zone`;
    return { code: "UNSUPPORTED", message };
  }
  if (mode.startsWith("ephemeral") && session === 0) {
    return { code: "BAD_ARGUMENTS", message: "an ephemeral node requires a session" };
  }
  if (mode !== "persistent" && persistentTables.includes(path)) {
    return { code: "BAD_ARGUMENTS", message: `${quote(path)} must be a persistent node` };
  }
  if (sequenceStart !== undefined) {
    // A container that appears to have had children would be deleted immediately.
    if (isEventual || mode === "container" || sequenceStart >= sequenceStartLimit) {
      const message =
        "the first sequence number must be below 2^30, and cannot be " +
        "set for containers or in eventual zones";
      return { code: "UNSUPPORTED", message };
    }
  }
  if (mode.startsWith("ttl") !== ttlMs > 0) {
    const message =
      "ttl nodes require a time to live above 0, and other nodes " +
      `cannot have one: found ${mode}, ${ttlMs} ms`;
    return { code: "BAD_ARGUMENTS", message };
  }
  return versionStart === undefined ? undefined : refuseVersionStart(versionStart, isEventual);
}

function refuseVersionStart(version: number, isEventual: boolean): Failure | undefined {
  return isEventual || version >= 2 ** 31 ? noVersionStart : undefined;
}

/** Returns a refusal if the data is too large for a node, otherwise undefined. */
export function refuseSizeOfData(
  { byteLength }: Uint8Array,
  { dataBytesMax }: Bounds,
): Failure | undefined {
  if (byteLength <= dataBytesMax) return undefined;
  return {
    code: "TOO_LARGE",
    message: `data must not exceed ${dataBytesMax} bytes, found ${byteLength}`,
  };
}

/** Checks the data's size and, for nodes that configure the cluster, its content. */
function refuseData(
  state: State,
  issuer: Issuer,
  path: string,
  data: Uint8Array,
): Failure | undefined {
  const record = recordAt(path);
  if (record === undefined && data.byteLength <= firstBounds.dataBytesMax) return undefined;
  const tooLarge = refuseSizeOfData(data, boundsOf(issuer));
  if (tooLarge !== undefined || record?.path !== path) return tooLarge;
  const fault = record.faultOf?.(data, issuer.identities ?? [], state);
  return fault === undefined ? undefined : refusalFor(fault);
}

function set(
  state: State,
  draft: Draft,
  issuer: Issuer,
  node: Znode,
  operation: Extract<NodeOperation, { kind: "set" }>,
  shared: Zone | undefined,
): Written | Failure {
  const { path } = node;
  const { writtenMs = Infinity, base } = operation;
  let { data } = operation;
  if (base !== undefined) {
    const merged = rebased(state, issuer, node, base, data);
    if ("code" in merged) return merged;
    ({ data } = merged);
  }
  const { quotas } = state.nodes;
  const growth = data.byteLength - node.dataLength;
  const refusal =
    refuseData(state, issuer, path, data) ??
    (shared === undefined ? undefined : refuseValue(state, path, data, shared)) ??
    (quotas.isEmpty ? undefined : quotas.refuseGrowth(node, growth));
  if (refusal !== undefined) return refusal;
  const timeMs = Math.min(writtenMs, draft.timeMs);
  if (shared === undefined) draft.set(node, data, timeMs);
  else setShared(state, draft, node, data, { timeMs, shared });
  return { path, stat: lastStat(draft) };
}

/** Rebases a counter or set write that was based on older data onto the current value. */
function rebased(
  state: State,
  { hasUnboundedSums = false }: Issuer,
  node: Znode,
  base: Uint8Array,
  own: Uint8Array,
): { readonly data: Uint8Array } | Failure {
  const { conflict } = state.zones.ownership(node.path).zone;
  const late = { base, own, ownMs: 0, other: node.data, otherMs: 0 };
  const merged =
    conflict === "counter" || conflict === "set" ? mergeLate(conflict, late) : undefined;
  if (merged === undefined) {
    const message = `${quote(node.path)} is not the counter or set that the write expects`;
    return { code: "BAD_ARGUMENTS", message };
  }
  if (conflict === "set" || hasUnboundedSums || wholeNumber(merged.data) !== undefined)
    return merged;
  return { code: "TOO_LARGE", message: "the sum is beyond the range of a counter" };
}

/** Sets a node in an eventual zone. */
function setShared(
  state: State,
  draft: Draft,
  node: Znode,
  data: Uint8Array,
  { timeMs, shared }: { readonly timeMs: number; readonly shared: Zone },
): void {
  if (shared.conflict !== "lww") {
    const merged = state.eventual.write(node, data, draft, shared);
    draft.change(node, shownValue(shared, merged), () => {
      node.count(draft.index, draft.timeMs);
      state.eventual.keep(node, merged, draft);
    });
    return;
  }
  draft.change(node, data, () => {
    node.count(draft.index, timeMs);
    state.eventual.stampChange(node, draft);
  });
}

/** Returns a refusal if the data is invalid under the zone's conflict policy. */
function refuseValue(
  { cluster, nodes }: State,
  path: string,
  data: Uint8Array,
  { prefix, conflict }: Zone,
): Failure | undefined {
  if (conflict === "lww") return undefined;
  const fault =
    unfitData(conflict, data) ?? unfitWrite(conflict, nodes.get(path)?.merged, cluster, data);
  if (fault === undefined) return undefined;
  const message = `${quote(path)} is in ${prefix}, whose policy is ${conflict}: ${fault}`;
  return { code: "BAD_ARGUMENTS", message };
}

function remove(
  state: State,
  draft: Draft,
  { hidesRecords = false }: Issuer,
  node: Znode,
  shared: Zone | undefined,
): Written | Failure {
  const { path, numChildren } = node;
  if (state.fixed.has(path)) {
    const message = `${quote(path)} belongs to the zone table and cannot be deleted`;
    return { code: "BAD_ARGUMENTS", message };
  }
  if (numChildren > 0) {
    const records = hidesRecords && shared === undefined ? recordsOf(node) : [];
    const leaves = records.filter((it) => it.numChildren === 0 && !state.fixed.has(it.path));
    if (leaves.length < numChildren)
      return { code: "NOT_EMPTY", message: `${quote(path)} has ${numChildren} children` };
    for (const record of leaves) draft.delete(record);
  }
  if (shared !== undefined) state.eventual.deleteLocal(node, draft, shared);
  else draft.delete(node);
  return { path, stat: undefined };
}

/**
 * Returns the Stat from the last change, since rebuilding it would cost as much as the write
 * itself.
 */
function lastStat(draft: Draft): Stat | undefined {
  return draft.changes.at(-1)?.stat;
}
