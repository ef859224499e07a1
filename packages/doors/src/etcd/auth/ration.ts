import type { CallerAccount, CallerAccounts } from "@meridian/serving";
import type {
  KeyValue,
  RequestOperation,
  ResponseOperation,
  TxnRequest,
} from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import type { Caller, StreamHandler, UnaryHandler } from "../server/call.ts";

/** The cost of a request against per-identity limits. */
interface Use {
  readonly operations: number;
  readonly bytes: number;
}

/**
 * Enforces the node's per-caller limits on etcd clients. A caller over its limit gets etcd's "too
 * many requests" error.
 */
export class Ration {
  readonly #accounts: CallerAccounts | undefined;
  readonly #identitiesOf: (caller: Caller) => readonly string[];

  /** `accounts` is shared with the node's other APIs, or undefined if there are no limits. */
  constructor(
    accounts: CallerAccounts | undefined,
    identitiesOf: (caller: Caller) => readonly string[],
  ) {
    this.#accounts = accounts;
    this.#identitiesOf = identitiesOf;
  }

  /** The account of a caller; undefined: it has no limits. */
  accountOf(caller: Caller): CallerAccount | undefined {
    return this.#accounts?.of(this.#identitiesOf(caller), caller.address);
  }

  /** Wraps a unary handler to enforce the caller's rate limits. */
  unary(handler: UnaryHandler): UnaryHandler {
    if (this.#accounts === undefined) return handler;
    return async (request, caller) => {
      const account = this.accountOf(caller);
      const { operations, bytes } = useOf(request);
      if (account?.use(operations, bytes) !== undefined) throw refusal("tooManyRequests");
      const answer = await handler(request, caller);
      account?.received(answeredBytes(answer as Answer));
      return answer;
    };
  }

  /** Wraps a stream handler to enforce the caller's stream limit. */
  stream(handler: StreamHandler): StreamHandler {
    if (this.#accounts === undefined) return handler;
    return (call) => {
      const { caller } = call;
      const account = this.accountOf(caller);
      const use = { watchCount: 0 };
      if (account?.enter(use) !== undefined) return call.end(refusal("tooManyRequests"));
      caller.signal.addEventListener("abort", () => account?.leave(use), { once: true });
      handler(call);
    };
  }
}

/** The cost of a request. A transaction costs its larger branch, since only one runs. */
function useOf(request: Partial<TxnRequest> & { readonly value?: Uint8Array }): Use {
  const { success, failure, value } = request;
  if (success === undefined || failure === undefined) {
    return { operations: 1, bytes: value?.byteLength ?? 0 };
  }
  const [one, other] = [usedBy(success), usedBy(failure)];
  return {
    operations: Math.max(1, one.operations, other.operations),
    bytes: Math.max(one.bytes, other.bytes),
  };
}

function usedBy(branch: readonly RequestOperation[]): Use {
  let [operations, bytes] = [0, 0];
  for (const { request_put: put, request_txn: txn } of branch) {
    const use = useOf(txn ?? put ?? {});
    operations += use.operations;
    bytes += use.bytes;
  }
  return { operations, bytes };
}

/** The response fields that carry values. */
interface Answer {
  readonly kvs?: readonly KeyValue[];
  readonly prev_kv?: KeyValue | undefined;
  readonly prev_kvs?: readonly KeyValue[];
  readonly responses?: readonly ResponseOperation[];
}

function answeredBytes({ kvs = [], prev_kv: before, prev_kvs = [], responses = [] }: Answer) {
  let bytes = before?.value.byteLength ?? 0;
  for (const list of [kvs, prev_kvs]) for (const { value } of list) bytes += value.byteLength;
  for (const response of responses) {
    for (const part of Object.values(response)) bytes += answeredBytes(part as Answer);
  }
  return bytes;
}
