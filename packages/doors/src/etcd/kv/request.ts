import type { ValueOperation } from "@meridian/tree";
import { keyOf } from "../protocol/key-bytes.ts";
import { bigintOf } from "../protocol/integers.ts";
import type { PutRequest, TxnRequest } from "../protocol/messages.ts";
import { moved, refusal } from "../protocol/status.ts";
import type { Store } from "../store/store.ts";

type Put = Extract<ValueOperation, { kind: "put" }>;

/** The leases referenced by the puts in either branch of a transaction. */
export function leasesOf({ success, failure }: Pick<TxnRequest, "success" | "failure">): bigint[] {
  return [...success, ...failure].flatMap(({ request_put: put, request_txn: txn }) => {
    return txn ? leasesOf(txn) : [bigintOf(put?.lease)].filter((id) => id !== 0n);
  });
}

/**
 * Converts a put request to a tree operation.
 * @throws {EtcdError} if its lease is unknown.
 */
export function putOf(store: Store, request: PutRequest): Put {
  const id = bigintOf(request.lease);
  const owner = id === 0n ? 0 : store.lease(id)?.session.id;
  if (owner === undefined) throw store.hasLeft ? moved() : refusal("leaseNotFound");
  return {
    kind: "put",
    path: store.pathOf(keyOf(request.key)),
    data: request.ignore_value === true ? undefined : request.value,
    owner: request.ignore_lease === true ? undefined : owner,
  };
}
