import { unfitData } from "@meridian/merge";
import { firstPathBounds, groupOf, parentOf, quote, validatePathIn } from "@meridian/zones";
import { refuseWrite } from "../access/access-check.ts";
import type { Command, NodeOperation, ProvisionalOperation } from "../command.ts";
import { type Failure, failed } from "../failure.ts";
import { finishHash, hashNumber, hashText, newHash } from "../nodes/hash.ts";
import { failedAt } from "../nodes/node-commands.ts";
import { neededPermission, noVersionStart, refuseIssuer } from "../nodes/node-writer.ts";
import { namesCreation } from "../recipes/recipe-rules.ts";
import { Znode } from "../nodes/znode.ts";
import type { Applied, PartResult } from "../result.ts";
import { type State, unchanged } from "../state.ts";
import { guardedBy, type Loss, lossId, type LossReason } from "../zones/journal.ts";
import {
  lastOf,
  partsOf,
  pathsWrittenBy,
  type ProvisionalNode,
  type ProvisionalWrite,
  type Settlement,
} from "./provisional-writes.ts";

const nothing = new Uint8Array(0);
const versionMax = 2 ** 31 - 1;
/**
 * First version of the range reserved for nodes with pending writes. The range ends at
 * `versionMax`.
 */
const shownMin = 2 ** 30;
/**
 * Maximum data size of a provisional write. The write and its marker must fit in one transaction at
 * the owner.
 */
const dataBytesMax = 1_000_000;

/**
 * Maximum number of parts in a provisional multi. The multi and its marker must fit in one
 * transaction at the owner.
 */
const partsMax = 100;

/** The nodes with pending writes applied, and the parts of a multi that were accepted so far. */
interface Draft {
  readonly state: State;
  readonly parts: ProvisionalWrite[];
  /** See `Command.hasMirroredParents`. */
  readonly hasMirroredParents: boolean;
}

/**
 * Accepts a write to paths owned by the global cluster, to be settled when that cluster is
 * reachable.
 */
export function writeProvisionally(
  state: State,
  index: number,
  command: Command,
  operation: ProvisionalOperation,
): Applied {
  const isMulti = operation.kind === "multi";
  const operations = isMulti ? operation.operations : [operation];
  const { hasMirroredParents = false } = command;
  const draft: Draft = { state, parts: [], hasMirroredParents };
  if (operations.length > partsMax) {
    const message =
      `a provisional multi may have at most ${partsMax} parts, ` + `found ${operations.length}`;
    return unchanged(index, failed({ code: "TOO_LARGE", message }));
  }
  for (const part of operations) {
    const failure = refuse(draft, command, part);
    if (failure !== undefined) {
      const place = draft.parts.length;
      return unchanged(index, isMulti ? failedAt(place, failure, operations) : failed(failure));
    }
    draft.parts.push(writeOf(draft, index, command, part));
  }
  const [first, ...others] = draft.parts;
  if (first === undefined) return unchanged(index);
  const { identity } = command;
  const more = { ...(others.length > 0 && { others }), ...(identity && { identity }) };
  state.provisional.add({ ...first, ...more });
  const provisional = receiptOf(state.cluster, index);
  const parts = operations.map(({ path, kind }): PartResult => {
    const after = kind === "delete" || kind === "check" ? undefined : nodeAt(draft, path);
    return { path, stat: after?.stat, code: "", outcome: "done" };
  });
  if (isMulti) return unchanged(index, { kind: "multi", parts, provisional });
  const stat = parts[0]?.stat;
  if (stat === undefined) return unchanged(index, { kind: "done", provisional });
  return unchanged(index, { kind: "node", path: first.path, stat, provisional });
}

function writeOf(
  draft: Draft,
  index: number,
  { timeMs, hasEarlierMerges = false }: Command,
  operation: NodeOperation,
): ProvisionalWrite {
  const { path, kind } = operation;
  const isConditional = kind !== "create" && operation.version !== -1 && !hasEarlierMerges;
  const parents = kind === "create" && operation.parents;
  const parentsMade = parents && !draft.hasMirroredParents ? missingAbove(draft, path) : 0;
  return {
    index,
    path,
    kind,
    data: "data" in operation ? operation.data : nothing,
    parents,
    ...(parentsMade > 0 && { parentsMade }),
    baseVersion: versionBefore(draft, path),
    base: kind === "check" && !isConditional ? nothing : (nodeAt(draft, path)?.data ?? nothing),
    ...(isConditional && { isConditional }),
    ...guardedBy(draft.state.nodes.get(path)?.acl),
    timeMs,
    state: "PENDING",
    detail: "",
  };
}

/**
 * Records the outcome of provisional writes. Values that lost go to the divergence journal, along
 * with `losses`, the values that merged writes replaced.
 */
export function settleWrites(
  state: State,
  index: number,
  settlements: readonly Settlement[],
  losses: readonly Loss[] = [],
): Applied {
  for (const loss of losses.filter(({ path }) => state.mayKeep(path))) {
    const write = state.provisional.latest(loss.path);
    state.journal.add({ ...loss, ...guardOf(state, write ?? loss) });
  }
  for (const { index: settled, state: fate, detail, lostToMs } of settlements) {
    const write = state.provisional.settle(settled, fate, detail);
    if (write !== undefined && partsOf(write).some(({ path }) => !state.mayKeep(path))) {
      // The zone was restricted while the write was pending, so only its outcome may be kept here.
      state.provisional.hide((path) => !state.mayKeep(path));
      state.residueIndex = index;
      continue;
    }
    const isLost = write !== undefined && fate !== "COMMITTED" && fate !== "MERGED";
    const reason: LossReason = fate === "REJECTED" ? "refused by the owner" : "provisional";
    for (const part of isLost ? journaledOf(state, write) : []) {
      const { path, kind, data, timeMs } = part;
      state.journal.add({
        ...guardOf(state, part),
        ...(kind === "delete" && { isDeletion: true }),
        id: lossId(path, state.cluster, settled),
        path,
        data,
        stamp: { ms: timeMs, counter: 0, region: state.cluster },
        reason,
        lostTo: { ms: lostToMs, counter: 0, region: groupOf(state.zones.ownership(path).zone) },
      });
    }
  }
  return unchanged(index);
}

/** The ACL of a write's node, or the one that it had if the owner has deleted it meanwhile. */
function guardOf(
  { nodes }: State,
  { path, access }: Loss | ProvisionalWrite,
): Pick<Loss, "access"> {
  return guardedBy(nodes.get(path)?.acl ?? access?.entries);
}

/** Returns the parts of a write that are journaled if the write loses. */
function journaledOf({ eventual }: State, write: ProvisionalWrite): readonly ProvisionalWrite[] {
  return partsOf(write).filter(({ kind }) => {
    return kind !== "check" && !(kind === "delete" && eventual.hasEarlierMerges);
  });
}

/** Returns the ID with which a client queries the outcome of a provisional write. */
export function receiptOf(cluster: string, index: number): string {
  return `${cluster}-${index}`;
}

/**
 * Returns a node with the pending provisional writes applied, or undefined if there are none or
 * they delete the node.
 */
export function provisionalNode(state: State, path: string): ProvisionalNode | undefined {
  const write = state.provisional.latest(path);
  return write === undefined ? undefined : leftBy(state, write);
}

/** A node with a pending write applied, or undefined if the write deletes it. */
function leftBy(state: State, write: ProvisionalWrite): ProvisionalNode | undefined {
  if (write.kind === "delete") return undefined;
  const { index, path, data, timeMs } = write;
  const known = (state.nodes.get(path) ?? new Znode(path, index, timeMs)).stat();
  const version = versionShown(state.cluster, index);
  const dataLength = data.byteLength;
  const stat = { ...known, mzxid: index, mtimeMs: timeMs, version, dataLength };
  return { data, stat };
}

/**
 * Returns the version to report for a node with a pending write. The owner may since have assigned
 * the next version to another write, so this version comes from a separate range. A client that
 * read the provisional data therefore cannot overwrite the other write without having seen it.
 */
function versionShown(cluster: string, index: number): number {
  const hash = newHash();
  hashText(hash, cluster);
  hashNumber(hash, index);
  finishHash(hash);
  return shownMin + ((hash.low >>> 0) % shownMin);
}

/** Version that the owner's node will have once all pending writes are applied as requested. */
function versionBefore({ state, parts }: Draft, path: string): number {
  const write = lastOf(parts, path) ?? state.provisional.latest(path);
  if (write === undefined) return state.nodes.get(path)?.version ?? -1;
  if (write.kind === "delete") return -1;
  return write.baseVersion === versionMax ? 0 : write.baseVersion + 1;
}

/**
 * Returns a node as clients in this region see it: the mirror with the pending provisional writes
 * applied.
 */
function nodeAt({ state, parts }: Draft, path: string): ProvisionalNode | undefined {
  const write = lastOf(parts, path) ?? state.provisional.latest(path);
  if (write !== undefined) return leftBy(state, write);
  const node = state.nodes.get(path);
  return node === undefined ? undefined : { data: node.data, stat: node.stat() };
}

/** The number of a path's ancestors that clients in this region do not see. */
function missingAbove(draft: Draft, path: string): number {
  let count = 0;
  for (let above = parentOf(path); above !== "/"; above = parentOf(above)) {
    if (nodeAt(draft, above) !== undefined) break;
    count += 1;
  }
  return count;
}

/** Whether a node has children, with the pending writes applied. */
function hasChildren(draft: Draft, path: string, { stat }: ProvisionalNode): boolean {
  if (draft.hasMirroredParents) return stat.numChildren > 0;
  const { nodes, provisional } = draft.state;
  const drafted = draft.parts.flatMap(pathsWrittenBy).filter((it) => parentOf(it) === path);
  let untouched = stat.numChildren;
  for (const child of new Set([...provisional.childrenOf(path), ...drafted])) {
    if (nodeAt(draft, child) !== undefined) return true;
    if (nodes.get(child) !== undefined) untouched -= 1;
  }
  return untouched > 0;
}

function refuse(draft: Draft, issuer: Command, operation: NodeOperation): Failure | undefined {
  const { state } = draft;
  const { path, kind } = operation;
  // This region cannot check whether the owner accepts longer paths.
  const fault = validatePathIn(path, firstPathBounds);
  if (fault !== undefined) return { code: "BAD_PATH", message: fault };
  // This decision is final, because the owner receives the write from this region, not from its
  // client.
  const refusal =
    refuseZone(state, path) ??
    refuseAccess(state, issuer, operation) ??
    refuseGuard(issuer, operation);
  if (refusal !== undefined) return refusal;
  if (!state.provisional.hasRoom) {
    const message =
      `${state.provisional.pendingCount} provisional writes are ` +
      "already waiting for the global tier";
    return { code: "QUOTA_EXCEEDED", message };
  }
  if (kind === "create") return refuseCreate(draft, operation);
  const node = nodeAt(draft, path);
  if (node === undefined) return { code: "NO_NODE", message: `there is no node ${quote(path)}` };
  const { version } = operation;
  if (version !== -1 && version !== node.stat.version) {
    const found = `expected version ${version} of ${quote(path)}, found ${node.stat.version}`;
    return { code: "BAD_VERSION", message: found };
  }
  if (kind === "check") return undefined;
  if (kind === "delete") {
    if (!hasChildren(draft, path, node) && !state.fixed.has(path)) return undefined;
    return { code: "NOT_EMPTY", message: `${quote(path)} has children, or belongs to a zone` };
  }
  return refuseData(draft, path, operation.data);
}

function refuseAccess(
  state: State,
  issuer: Command,
  operation: NodeOperation,
): Failure | undefined {
  const { rules, nodes } = state;
  const byRules = rules && refuseWrite(rules, issuer, operation, nodes.get(operation.path));
  return byRules ?? refuseByList(state, issuer, operation);
}

/**
 * Returns a refusal if the write is denied by the node's access control list or, for a create or
 * delete, by its parent's.
 */
function refuseByList(
  { nodes }: State,
  issuer: Command,
  { path, kind }: NodeOperation,
): Failure | undefined {
  const isOfParent = kind === "create" || kind === "delete";
  let guard = isOfParent ? parentOf(path) : path;
  while (isOfParent && guard !== "/" && nodes.get(guard) === undefined) guard = parentOf(guard);
  return refuseIssuer(issuer, nodes.get(guard), neededPermission[kind]);
}

/** The owner may have given the path to another node, which a settlement could not tell. */
function refuseGuard({ lacksRecipeRules }: Command, operation: NodeOperation): Failure | undefined {
  if (lacksRecipeRules === true || !namesCreation(operation)) return undefined;
  const message = `only its home can tell whether ${quote(operation.path)} is still the same node`;
  return { code: "UNSUPPORTED", message };
}

function refuseZone(state: State, path: string): Failure | undefined {
  const { zone } = state.zones.ownership(path);
  const { prefix, conflict, degraded } = zone;
  if (!state.mayKeep(path)) {
    const message = `data of ${prefix} is not allowed in ${state.region}`;
    return { code: "RESIDENCY_DENIED", message };
  }
  if (zone.consistency !== "strict" || degraded !== "provisional" || !state.holding.has(path)) {
    const message = `${quote(path)} is in ${prefix}, which does not accept provisional writes`;
    return { code: "UNSUPPORTED", message };
  }
  if (conflict !== "fww") return undefined;
  const message =
    `the first write wins in ${prefix}, ` +
    "and a partitioned region cannot determine which write was first";
  return { code: "UNSUPPORTED", message };
}

function refuseCreate(
  draft: Draft,
  { path, mode, data, parents, acl, versionStart }: Extract<NodeOperation, { kind: "create" }>,
): Failure | undefined {
  if (versionStart !== undefined) return noVersionStart;
  if (acl !== undefined) {
    const message = "access control lists cannot be set while the region is cut off";
    return { code: "UNSUPPORTED", message };
  }
  if (mode !== "persistent") {
    const message =
      `${mode} nodes cannot be created while ` + "the region is cut off from the global tier";
    return { code: "UNSUPPORTED", message };
  }
  if (nodeAt(draft, path) !== undefined) {
    return { code: "NODE_EXISTS", message: `${quote(path)} already exists` };
  }
  const parent = parentOf(path);
  if (!parents && nodeAt(draft, parent) === undefined) {
    return { code: "NO_NODE", message: `the parent ${quote(parent)} does not exist` };
  }
  return refuseData(draft, path, data);
}

function refuseData({ state, parts }: Draft, path: string, data: Uint8Array): Failure | undefined {
  const bytes = parts.reduce((sum, part) => sum + part.data.byteLength, data.byteLength);
  if (bytes > dataBytesMax) {
    const message = `a provisional write must not exceed ${dataBytesMax} bytes, found ${bytes}`;
    return { code: "TOO_LARGE", message };
  }
  const { conflict } = state.zones.ownership(path).zone;
  const fault = unfitData(conflict, data);
  return fault === undefined ? undefined : { code: "BAD_ARGUMENTS", message: fault };
}
