import { isOfRevision } from "@meridian/tree";
import { testOf } from "../kv/compare.ts";
import { numberOf } from "../protocol/integers.ts";
import type { RangeRequest, TxnRequest } from "../protocol/messages.ts";

/** etcd's sort targets CREATE and MOD. */
const byRevision = new Set<number | undefined>([2, 3]);

/** Whether a mirror can serve a unary call: a serializable read that depends on no revision. */
export function isForMirror(path: string, message: object): boolean {
  if (path === "/etcdserverpb.KV/Range") return isPlainRange(message as RangeRequest);
  return path === "/etcdserverpb.KV/Txn" && isPlainTxn(message as TxnRequest);
}

function isPlainRange(request: RangeRequest): boolean {
  if (request.serializable !== true || byRevision.has(request.sort_target)) return false;
  const { min_mod_revision, max_mod_revision, min_create_revision, max_create_revision } = request;
  const bounds = [min_mod_revision, max_mod_revision, min_create_revision, max_create_revision];
  return [request.revision, ...bounds].every((it) => numberOf(it) === 0);
}

function isPlainTxn({ compare, success, failure }: TxnRequest): boolean {
  const operations = [...success, ...failure];
  if (!operations.every(({ request_range: range }) => range && isPlainRange(range))) return false;
  const tests = compare.map((it) => testOf(it));
  return operations.length > 0 && !tests.some((it) => isOfRevision(it) || it.target === "lease");
}
