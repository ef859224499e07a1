import type { ValueOperation } from "@meridian/tree";
import { keyOf } from "../keys/key-path.ts";
import { bigintOf } from "../protocol/integers.ts";
import type { PutRequest } from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import { sessionOf } from "../store/lease-id.ts";
import type { Store } from "../store/store.ts";

type Put = Extract<ValueOperation, { kind: "put" }>;

/**
 * Rejects a compacted or future revision.
 * @throws {EtcdError}
 */
export function checkRevision(store: Store, revision: number, current: number): void {
  if (revision > current) throw refusal("futureRevision");
  if (revision > 0 && revision < store.firstRevision) throw refusal("compacted");
}

/** Converts a put request to a tree operation. */
export function putOf(store: Store, request: PutRequest): Put {
  const id = bigintOf(request.lease);
  return {
    kind: "put",
    path: store.pathOf(keyOf(request.key)),
    data: request.ignore_value === true ? undefined : request.value,
    owner: request.ignore_lease === true ? undefined : id === 0n ? 0 : sessionOf(id),
  };
}
