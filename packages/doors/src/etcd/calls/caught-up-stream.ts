import { refusal } from "../protocol/status.ts";
import { Backlog } from "../server/backlog.ts";
import { admitted, type StreamCall, type StreamListener } from "../server/call.ts";
import type { Store } from "../store/store.ts";

/** The memory of a request that waits, apart from its keys. */
const heldBytes = 1024;

/** The keys in the requests of streams. */
interface Keyed {
  readonly key?: Uint8Array;
  readonly range_end?: Uint8Array;
  readonly name?: Uint8Array;
  readonly create_request?: Keyed | null;
}

/**
 * Holds a stream's requests, in order, while its member leads and lacks a write that a follower may
 * have acknowledged. Suppose a client puts a key at a follower, and at once watches it at the
 * leader. Without this wait, the watch would report that put as new. They also wait until a
 * takeover has deleted the keys of the leases that it ends.
 */
export function caughtUpStream(
  store: Store,
  call: StreamCall<never, unknown>,
): StreamCall<never, unknown> {
  let last: Promise<unknown> | undefined;
  let backlog: Backlog | undefined;
  const refuse = (): void => call.end(refusal("tooManyRequests"));
  const inOrder = (request: Keyed, deliver: () => void): void => {
    const isOvertaken = store.node.isOvertaken === true;
    const isBehind = isOvertaken || store.node.tree.stores.isEndingLeases(store.root);
    if (!isBehind && last === undefined) return deliver();
    const bytes = heldBytes + keyBytesOf(request.create_request ?? request);
    backlog ??= new Backlog(call.caller.flow, "requests", refuse);
    if (!backlog.add(bytes)) return refuse();
    // On `no leader`, etcd's Go client would abandon its watches.
    const proof = isBehind && store.catchUp().catch(() => call.end(refusal("leaderChanged")));
    const own = Promise.all([last, proof])
      .then(() => admitted(call.caller, bytes, deliver))
      .catch((error: unknown) => call.end(error as Error))
      .finally(() => {
        backlog?.remove(bytes);
        if (last === own) last = undefined;
      });
    last = own;
  };
  const listen = (listener: StreamListener<never>): void => {
    let isOpen = true;
    call.listen({
      onMessage: (request) => inOrder(request, () => isOpen && listener.onMessage(request)),
      onEnd: () => (last ? inOrder({}, () => isOpen && listener.onEnd()) : listener.onEnd()),
      onDrain: () => listener.onDrain?.(),
      onClose() {
        isOpen = false;
        listener.onClose();
      },
    });
  };
  const { caller } = call;
  return { caller, listen, send: call.send.bind(call), end: call.end.bind(call) };
}

function keyBytesOf({ key, range_end: end, name }: Keyed): number {
  return (key?.byteLength ?? 0) + (end?.byteLength ?? 0) + (name?.byteLength ?? 0);
}
