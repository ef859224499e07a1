import { depths, every, HeldOutput } from "@meridian/serving";
import type { Header } from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import { Backlog } from "../server/backlog.ts";
import type { StreamCall } from "../server/call.ts";
import type { Store } from "../store/store.ts";

/** The memory of a held message. Its events are the history's. */
const heldBytes = 512;
/** A fraction of the shortest TTL. */
const renewalMs = 500;

/** Resolves when a store's answers may leave. A revision reveals every write of its zone. */
export function settledIn({ pipeline, tree, root }: Store): Promise<unknown> | undefined {
  const { prefix, strictReads } = tree.ownership(root).zone;
  return pipeline.settlement.wait([[strictReads === "local" ? prefix : root, depths.subtree]]);
}

/** Renews a lease for as long as an answer with its TTL may wait, so that the TTL is true. */
export function renewUntilSettled(store: Store, session: number): void {
  const wait = store.pipeline.settlement.isPending ? settledIn(store) : undefined;
  if (wait === undefined) return;
  const renew = (): void => store.tree.session(session) && store.node.touch(session);
  const stopTimer = every(store.clock, renewalMs, renew);
  void wait.then(() => (stopTimer(), renew()));
}

/**
 * Delays the messages of a stream while the store has unsettled writes. A held message reports a
 * full buffer, so its sender goes on from the history. A lease's renewal must not arrive late: it
 * waits only for the message before it, and takes its header.
 */
export function settledStream(
  store: Store,
  call: StreamCall<never, unknown>,
): StreamCall<never, unknown> {
  const { settlement } = store.pipeline;
  let onDrain: (() => void) | undefined;
  let held: HeldOutput | undefined;
  let backlog: Backlog | undefined;
  const refuse = (): void => call.end(refusal("tooManyRequests"));
  let header: Header | undefined;
  let hasRoom = true;
  const drain = (): void => {
    if (hasRoom && held?.isHolding !== true && !call.caller.signal.aborted) onDrain?.();
  };
  const send = (message: { readonly header?: Header; readonly TTL?: number }): boolean => {
    const wait = settlement.isPending ? settledIn(store) : undefined;
    const isHolding = held?.isHolding === true;
    if (wait === undefined && !isHolding) {
      ({ header } = message);
      return (hasRoom = call.send(message));
    }
    held ??= new HeldOutput(drain);
    const isRenewal = Boolean(message.TTL) && (isHolding || header !== undefined);
    if (!isRenewal) held.until(wait);
    // Replies to a stream's requests ignore a full buffer.
    backlog ??= new Backlog(call.caller.flow, "output", refuse);
    if (!backlog.add(heldBytes)) {
      refuse();
      return false;
    }
    held.add(1, () => {
      backlog?.remove(heldBytes);
      if (!isRenewal) ({ header } = message);
      hasRoom = call.send(isRenewal ? { ...message, header } : message);
    });
    return hasRoom && !held.isHolding;
  };
  return {
    caller: call.caller,
    send,
    end: (error) => (held === undefined ? call.end(error) : held.add(0, () => call.end(error))),
    listen(listener) {
      onDrain = () => listener.onDrain?.();
      call.listen({
        onMessage: listener.onMessage.bind(listener),
        onEnd: () => listener.onEnd(),
        onClose: () => listener.onClose(),
        onDrain: () => ((hasRoom = true), drain()),
      });
    },
  };
}
