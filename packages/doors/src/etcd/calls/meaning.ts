import type { Call, Protocol, RequestCost } from "@meridian/serving";
import { errorCodeNumber } from "@meridian/wire";
import type { Key } from "@meridian/tree";
import { keyOf } from "../protocol/key-bytes.ts";
import { DeniedKeys } from "../auth/denied-keys.ts";
import type { KeyUse } from "../auth/rule-guard.ts";
import type { KeyValue, ResponseOperation, TxnRequest } from "../protocol/messages.ts";
import { type CallName, ruleOf, rules } from "../protocol/rules.ts";
import { limitOf, meridianCodeOf } from "../protocol/status.ts";
import type { Caller } from "../server/call.ts";

/** A method call, such as `KV/Put`, or one message on a stream. */
export interface EtcdRequest {
  readonly name: CallName;
  readonly message: Asked | undefined;
  readonly caller: Caller;
}

/** The response to a request, or its error. */
export type EtcdOutcome = { readonly answer: Answer | undefined } | { readonly error: unknown };

/** An etcd client's request as it passes through the node's pipeline. */
export type EtcdCall = Call<EtcdRequest, EtcdOutcome>;

/** The request fields that name or carry data. */
interface Asked extends Partial<TxnRequest> {
  readonly key?: Uint8Array;
  readonly value?: Uint8Array;
}

/** The response fields that carry data. */
export interface Answer {
  readonly header?: { readonly revision: number };
  readonly kvs?: readonly KeyValue[];
  readonly prev_kv?: KeyValue | undefined;
  readonly prev_kvs?: readonly KeyValue[];
  readonly responses?: readonly ResponseOperation[];
}

const actions: Readonly<Record<KeyUse, string>> = {
  read: "get",
  write: "set",
  erase: "delete",
  watch: "watch",
};

/** Adapts the requests of the door at `root` to the node's pipeline. */
export function etcdProtocol(
  root: string,
  pathOf: (key: Key) => string,
  indexOf: (revision: number) => number,
): Protocol<EtcdRequest, EtcdOutcome> {
  return {
    operationOf: ({ name }) => rules[name].operation ?? "other",
    costOf: ({ name, message = {} }) => (rules[name].isFree ? undefined : costOf(message)),
    bytesOf: (outcome) => ("answer" in outcome ? bytesOf(outcome.answer ?? {}) : 0),
    errorOf: (outcome) =>
      "error" in outcome ? errorCodeNumber(meridianCodeOf(outcome.error)) : undefined,
    limitOf: (outcome) => ("error" in outcome ? limitOf(outcome.error) : undefined),
    // `Store` reports the written keys, because a request does not list all of them.
    report(audit, caller, { name, message }, outcome) {
      if ("answer" in outcome) {
        const shown = outcome.answer?.header?.revision;
        const index = shown === undefined ? undefined : indexOf(shown);
        if (rules[name].isAudited) audit.wrote(caller, name, root, index);
        return;
      }
      const { error } = outcome;
      const code = meridianCodeOf(error);
      if (code !== "PERMISSION_DENIED" && code !== "UNAUTHENTICATED") return;
      const denied = error instanceof DeniedKeys ? error : undefined;
      const key = denied?.key ?? message?.key;
      const action = denied === undefined ? (rules[name].operation ?? name) : actions[denied.use];
      audit.refuse(caller, action, key === undefined ? root : pathOf(keyOf(key)));
    },
  };
}

/** Whether a request changes nothing. */
export function isRead({ name, message }: EtcdRequest): boolean {
  return ruleOf(name, message).effect === "none";
}

/** The cost of a transaction is that of its larger branch, since only one branch runs. */
function costOf({ success, failure, value }: Asked): RequestCost {
  if (success === undefined || failure === undefined) {
    return { operations: 1, bytes: value?.byteLength ?? 0 };
  }
  const one = costOfAll(success);
  const other = costOfAll(failure);
  return {
    operations: Math.max(1, one.operations, other.operations),
    bytes: Math.max(one.bytes, other.bytes),
  };
}

function costOfAll(branch: TxnRequest["success"]): RequestCost {
  const sum = { operations: 0, bytes: 0 };
  for (const { request_put: put, request_txn: txn } of branch) {
    const cost = costOf(txn ?? put ?? {});
    sum.operations += cost.operations;
    sum.bytes += cost.bytes;
  }
  return sum;
}

function bytesOf({ kvs = [], prev_kv: before, prev_kvs = [], responses = [] }: Answer): number {
  let bytes = before?.value.byteLength ?? 0;
  for (const list of [kvs, prev_kvs]) for (const { value } of list) bytes += value.byteLength;
  for (const response of responses) {
    for (const part of Object.values(response)) bytes += bytesOf(part as Answer);
  }
  return bytes;
}
