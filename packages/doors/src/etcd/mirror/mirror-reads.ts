import { isOfRevision } from "@meridian/tree";
import { testOf } from "../kv/compare.ts";
import { numberOf } from "../protocol/integers.ts";
import type { RangeRequest, TxnRequest } from "../protocol/messages.ts";

/** etcd's sort targets CREATE and MOD. */
const byRevision = new Set<number | undefined>([2, 3]);

/**
 * Whether a mirror can serve a unary call: a read that depends on no revision. It must be
 * serializable, unless the mirror has a lease.
 */
export function isForMirror(path: string, message: object, isLeased: boolean = false): boolean {
  if (path === "/etcdserverpb.KV/Range") return isPlainRange(message as RangeRequest, isLeased);
  return path === "/etcdserverpb.KV/Txn" && isPlainTxn(message as TxnRequest, isLeased);
}

function isPlainRange(request: RangeRequest, isLeased: boolean): boolean {
  if (!(isLeased || request.serializable === true) || byRevision.has(request.sort_target))
    return false;
  const { min_mod_revision, max_mod_revision, min_create_revision, max_create_revision } = request;
  const bounds = [min_mod_revision, max_mod_revision, min_create_revision, max_create_revision];
  return [request.revision, ...bounds].every((it) => numberOf(it) === 0);
}

function isPlainTxn({ compare, success, failure }: TxnRequest, isLeased: boolean): boolean {
  const operations = [...success, ...failure];
  if (!operations.every(({ request_range: range }) => range && isPlainRange(range, isLeased)))
    return false;
  const tests = compare.map((it) => testOf(it));
  return operations.length > 0 && !tests.some((it) => isOfRevision(it) || it.target === "lease");
}
