import { isOfRevision, isOneKey, type ValueOperation } from "@meridian/tree";
import { numberOf } from "../protocol/integers.ts";
import type { Compare, RequestOperation, TxnRequest } from "../protocol/messages.ts";
import { EtcdError } from "../protocol/status.ts";
import { visitNow } from "../store/present-keys.ts";
import type { Store } from "../store/store.ts";
import { testOf } from "./compare.ts";
import { deletionOf } from "./deletion.ts";
import { rangeOfRequest } from "./range.ts";
import { putOf } from "./request.ts";
import { rangesOf } from "./txn.ts";

/**
 * A transaction with all its branches, for the tree to decide when it applies the entry. Undefined
 * if the tree cannot: keys have another home, or compared revisions came from one.
 */
export function loggedSteps(store: Store, request: TxnRequest): ValueOperation[] | undefined {
  const { zones } = store.moved;
  if (!zones.isEmpty && rangesOf(request).some((it) => zones.meeting(it).length > 0)) {
    return undefined;
  }
  const steps = stepsOf(store, request);
  return steps.some((step) => isOfForeignRevisions(store, step)) ? undefined : steps;
}

function stepsOf(store: Store, request: TxnRequest): ValueOperation[] {
  const success = branchOf(store, request.success);
  const failure = branchOf(store, request.failure);
  return [
    ...request.compare.map((compare) => comparisonOf(store, compare)),
    { kind: "branch", successSteps: success.length, failureSteps: failure.length },
    ...success,
    ...failure,
  ];
}

function comparisonOf(store: Store, compare: Compare): ValueOperation {
  const range = rangeOfRequest(compare);
  const test = testOf(compare);
  if (isOneKey(range)) return { kind: "compare", path: store.pathOf(range.from), test };
  return { kind: "compare-keys", root: store.root, range, test };
}

function branchOf(store: Store, operations: readonly RequestOperation[]): ValueOperation[] {
  return operations.flatMap((operation): readonly ValueOperation[] => {
    const { request_range: read, request_put: put, request_delete_range: remove } = operation;
    if (operation.request_txn) return stepsOf(store, operation.request_txn);
    try {
      if (read) store.revisions.check(numberOf(read.revision));
      if (put) return [putOf(store, put)];
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      // An unknown lease or revision is an error only in the branch that is taken. If the tree
      // takes this one, the next draft reports the error.
      return [{ kind: "abort" }];
    }
    return remove ? [deletionOf(store, rangeOfRequest(remove))] : [];
  });
}

function isOfForeignRevisions(store: Store, step: ValueOperation): boolean {
  if (!("test" in step) || !isOfRevision(step.test)) return false;
  if (store.moved.zones.hasForeignIndexes) return true;
  if ("path" in step) return store.tree.stat(step.path)?.revisions !== undefined;
  let isFound = false;
  visitNow(store, step.range, (_, value) => !(isFound = value().stat.revisions !== undefined));
  return isFound;
}
