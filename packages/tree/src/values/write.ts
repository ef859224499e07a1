import { quote, validatePathIn } from "@meridian/zones";
import { isSuper } from "../access/access-rules.ts";
import { type Bounds, boundsOf } from "../bounds.ts";
import type { Command, Operation } from "../command.ts";
import type { Draft } from "../nodes/draft.ts";
import { type Failure, failed } from "../failure.ts";
import { visitKeys } from "../keys/key-walk.ts";
import { createAncestors, refuseForeign, refuseSizeOfData } from "../nodes/node-writer.ts";
import type { Applied } from "../result.ts";
import { type State, unchanged } from "../state.ts";
import { Znode } from "../nodes/znode.ts";
import { askForLastWrite } from "../zones/last-writes.ts";
import { chooseSteps, type Chosen } from "./branches.ts";
import { clearedMax, type ValueOperation } from "./operation.ts";
import { takeCensus, visitValues } from "./span.ts";
import { hasValue, modeOf } from "./value.ts";
import { refuseStep } from "./value-access.ts";

type Put = Extract<ValueOperation, { kind: "put" }>;
type Values = Extract<Operation, { kind: "values" }>;

/** Applies the steps of a key-value write atomically. */
export function writeValues(state: State, index: number, command: Command, write: Values): Applied {
  // A range delete can fail only before it changes anything, and its undo log would be large.
  const isOneDelete = write.operations.length === 1 && write.operations[0]?.kind === "clear-keys";
  const draft = state.draft(index, command.timeMs, !isOneDelete);
  const tried = tryValues(state, draft, command, write);
  if ("code" in tried) {
    draft.rollBack();
    return unchanged(index, failed(tried));
  }
  const { passed } = tried;
  if (write.notedZone) askForLastWrite(state, write.notedZone);
  return state.finishOwn(draft, passed.length === 0 ? undefined : { kind: "done", passed });
}

/** Applies the steps of a key-value write to a draft, stopping at the first failure. */
export function tryValues(
  state: State,
  draft: Draft,
  command: Command,
  { operations, isForCaller = false, storeId }: Values,
): Chosen | Failure {
  const { identities = [] } = command;
  if (!isForCaller && state.rules !== undefined && !isSuper(identities)) {
    const message = "no access rule permits key-value writes from this node: upgrade the node";
    return { code: "PERMISSION_DENIED", message };
  }
  const gone = state.stores.refuseDoor(storeId);
  if (gone !== undefined) return { code: "MOVED", message: gone, hint: "" };
  const closed = state.stores.hasClosed ? refuseClosedStore(state, operations) : undefined;
  if (closed !== undefined) return closed;
  const chosen = chooseSteps(state, operations);
  if ("code" in chosen) return chosen;
  for (const step of chosen.steps) {
    const denial = isForCaller ? refuseStep(state, identities, step) : undefined;
    const failure = denial ?? apply(state, draft, step, boundsOf(command));
    if (failure !== undefined) return failure;
  }
  return chosen;
}

/** A comparison, or a delete that finds nothing, would also describe a store that is not whole. */
function refuseClosedStore(
  { stores }: State,
  steps: readonly ValueOperation[],
): Failure | undefined {
  for (const step of steps) {
    const below = "spans" in step ? step.spans[0]?.parent : undefined;
    const path = "path" in step ? step.path : "root" in step ? step.root : below;
    const message = path && stores.refuseWrite(path);
    if (message) return { code: "MOVED", message, hint: "" };
  }
  return undefined;
}

/** Deletes a node's value. The node stays as a container if other nodes are below it. */
export function clearValue(state: State, draft: Draft, node: Znode): void {
  if (node.numChildren === 0 && !state.fixed.has(node.path)) draft.delete(node);
  else draft.vacate(node, state.fixed.has(node.path) ? "persistent" : "container");
}

function apply(
  state: State,
  draft: Draft,
  operation: Chosen["steps"][number],
  bounds: Bounds,
): Failure | undefined {
  switch (operation.kind) {
    case "abort":
      return { code: "BAD_VERSION", message: "the comparisons chose a branch that is not valid" };
    case "put":
      return put(state, draft, operation, bounds);
    case "clear": {
      const node = valueAt(state, operation.path);
      const refusal = node && refuseUnowned(state, operation.path);
      if (refusal === undefined && node !== undefined) clearValue(state, draft, node);
      return refusal;
    }
    case "clear-keys":
      return clearKeys(state, draft, operation);
    case "clear-spans": {
      const going = clearable(state, clearedMax, (visit) =>
        visitValues(state.nodes, operation.spans, visit),
      );
      if (!Array.isArray(going)) return going;
      // Descendants are cleared first, so that their ancestors can be removed completely.
      for (const node of going.toReversed()) clearValue(state, draft, node);
      return undefined;
    }
    case "expect": {
      const { path, mzxid } = operation;
      const found = valueAt(state, path)?.mzxid ?? 0;
      if (found === mzxid) return undefined;
      const message = `expected the value of ${quote(path)} to have mzxid ${mzxid}, found ${found}`;
      return { code: "BAD_VERSION", message };
    }
    case "expect-spans": {
      const { count, newest } = takeCensus(state.nodes, operation.spans);
      const { census } = operation;
      if (count === census.count && newest === census.newest) return undefined;
      return {
        code: "BAD_VERSION",
        message: "values in a range have changed since they were read",
      };
    }
  }
}

/** Deletes values in key order, which is the order in which watchers expect the events. */
function clearKeys(
  state: State,
  draft: Draft,
  { root, range }: Extract<ValueOperation, { kind: "clear-keys" }>,
): Failure | undefined {
  const going = clearable(state, Infinity, (visit) => {
    visitKeys(state.nodes, root, range, (_key, node) => visit(node));
  });
  if (!Array.isArray(going)) return going;
  const parents = going.filter(({ numChildren }) => numChildren > 0);
  for (const node of going) clearValue(state, draft, node);
  for (const node of parents.toReversed()) {
    if (node.numChildren === 0 && !state.fixed.has(node.path)) draft.delete(node);
  }
  return undefined;
}

/** Returns the first values that `walk` visits, counting only those that this cluster owns. */
function clearable(
  state: State,
  countMax: number,
  walk: (visit: (node: Znode) => boolean) => void,
): Znode[] | Failure {
  const going: Znode[] = [];
  let refusal: Failure | undefined;
  walk((node) => {
    if (state.tends(node.path)) going.push(node);
    else if (state.owns(node.path)) refusal = refuseUnowned(state, node.path);
    return refusal === undefined && going.length < countMax;
  });
  return refusal ?? going;
}

function put(state: State, draft: Draft, operation: Put, bounds: Bounds): Failure | undefined {
  const { path } = operation;
  const node = state.nodes.get(path);
  const value = node !== undefined && hasValue(node) ? node : undefined;
  const refusedOwner = refuseOwner(state, operation.owner ?? 0);
  if (refusedOwner !== undefined) return refusedOwner;
  const data = operation.data ?? value?.data;
  const owner = operation.owner ?? (value && (value.owner ?? 0));
  if (data === undefined || owner === undefined) {
    return { code: "NO_NODE", message: `${quote(path)} has no value` };
  }
  const refusal = refusePut(state, path, node, data, bounds);
  if (refusal !== undefined) return refusal;
  if (node === undefined) return create(state, draft, path, { data, owner });
  draft.put(node, { data, owner, isNew: value === undefined });
  return undefined;
}

function refuseOwner(state: State, owner: number): Failure | undefined {
  if (owner === 0 || state.sessions.get(owner) !== undefined) return undefined;
  return { code: "SESSION_EXPIRED", message: `session ${owner} has ended or never existed` };
}

function create(
  state: State,
  draft: Draft,
  path: string,
  { data, owner }: { readonly data: Uint8Array; readonly owner: number },
): Failure | undefined {
  const parent = containerAbove(state, draft, path);
  if (!(parent instanceof Znode)) return parent;
  const made = new Znode(path, draft.index, draft.timeMs);
  made.data = data;
  made.mode = modeOf(data, owner);
  if (owner !== 0) made.owner = owner;
  return insert(state, draft, parent, made);
}

function refusePut(
  state: State,
  path: string,
  node: Znode | undefined,
  data: Uint8Array,
  bounds: Bounds,
): Failure | undefined {
  const fault = node === undefined ? validatePathIn(path, bounds.path) : undefined;
  if (fault !== undefined) return { code: "BAD_PATH", message: fault };
  const refusal = refuseUnowned(state, path) ?? refuseSizeOfData(data, bounds);
  if (refusal !== undefined || node === undefined || state.nodes.quotas.isEmpty) return refusal;
  return state.nodes.quotas.refuseGrowth(node, data.byteLength - node.dataLength);
}

function refuseUnowned(state: State, path: string): Failure | undefined {
  const ownership = state.zones.ownership(path);
  if (ownership.cluster === undefined) {
    const message = `${quote(path)} is in an eventual zone, which does not accept key-value writes`;
    return { code: "UNSUPPORTED", message };
  }
  return refuseForeign(state, path, ownership);
}

/** Returns the parent of a path, creating it and any missing ancestors as containers. */
function containerAbove(state: State, draft: Draft, child: string): Znode | Failure {
  return createAncestors(state, draft, child, (above, made) => {
    made.mode = "container";
    return insert(state, draft, above, made);
  });
}

function insert(state: State, draft: Draft, parent: Znode, node: Znode): Failure | undefined {
  const { quotas } = state.nodes;
  const refusal = quotas.isEmpty
    ? undefined
    : quotas.refuseNode(node.path, parent, node.dataLength);
  if (refusal === undefined) draft.create(node);
  return refusal;
}

function valueAt(state: State, path: string): Znode | undefined {
  const node = state.nodes.get(path);
  return node !== undefined && hasValue(node) ? node : undefined;
}
