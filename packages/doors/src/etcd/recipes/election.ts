import { bytesOf, keyOf } from "../protocol/key-bytes.ts";
import type { EtcdCalls } from "../calls/calls.ts";
import type { EtcdCall } from "../calls/meaning.ts";
import type { KeyValueService } from "../kv/kv.ts";
import { type Int64, numberOf } from "../protocol/integers.ts";
import { EtcdError, StatusCode } from "../protocol/status.ts";
import { admitted, type StreamCall } from "../server/call.ts";
import type { Store } from "../store/store.ts";
import { LeaderObserver } from "./observer.ts";
import { TurnQueue } from "./turn-queue.ts";

interface LeaderKey {
  readonly name: Uint8Array;
  readonly key: Uint8Array;
  readonly rev?: Int64;
  readonly lease?: Int64;
}

interface ProclaimRequest {
  readonly leader?: LeaderKey | null;
  readonly value: Uint8Array;
}

const noLeader = (): EtcdError => new EtcdError(StatusCode.UNKNOWN, "election: no leader");
const notLeader = (): EtcdError => new EtcdError(StatusCode.UNKNOWN, "election: not leader");

/** etcd's `Election` service. `withTurns` adds `Campaign`. */
export class ElectionService {
  readonly #store: Store;
  readonly #kv: KeyValueService;
  readonly #calls: EtcdCalls;

  constructor(store: Store, kv: KeyValueService, calls: EtcdCalls) {
    this.#store = store;
    this.#kv = kv;
    this.#calls = calls;
  }

  async proclaim({ leader, value }: ProclaimRequest, call: EtcdCall): Promise<object> {
    if (!leader)
      throw new EtcdError(StatusCode.INVALID_ARGUMENT, '"leader" field must be provided');
    const { name, key, rev, lease } = leader;
    const answer = await this.#queue(name, call).write(key, rev, value, lease);
    if (!answer.succeeded) throw notLeader();
    return { header: answer.header };
  }

  async leader({ name }: { readonly name: Uint8Array }, call: EtcdCall): Promise<object> {
    await this.#store.catchUpWith(() => [{ from: `${keyOf(name)}/`, to: `${keyOf(name)}0` }]);
    return await admitted(call.request.caller, 0, () => {
      const first = this.#queue(name, call).first();
      if (first === undefined) throw noLeader();
      return { header: this.#store.header(), kv: this.#store.keyValue(first.key, first.value) };
    });
  }

  async resign(
    { leader }: { readonly leader?: LeaderKey | null },
    call: EtcdCall,
  ): Promise<object> {
    if (!leader)
      throw new EtcdError(StatusCode.INVALID_ARGUMENT, '"leader" field must be provided');
    const { header } = await this.#queue(leader.name, call).leave(leader.key, numberOf(leader.rev));
    return { header };
  }

  /** Streams each new leader and each proclaimed value. */
  observe(call: StreamCall<{ readonly name: Uint8Array }, object>): void {
    const closed = new AbortController();
    let observer: LeaderObserver | undefined;
    call.listen({
      onMessage: ({ name }) => {
        if (observer !== undefined) return;
        try {
          observer = this.#observerOf(name, call);
          observer.run(closed.signal).catch((error: unknown) => call.end(error as Error));
        } catch (error) {
          call.end(error as Error);
        }
      },
      onEnd: () => undefined,
      onDrain: () => observer?.onDrain(),
      onClose: () => {
        closed.abort();
        observer?.onDrain();
      },
    });
  }

  #observerOf(name: Uint8Array, call: StreamCall<unknown, object>): LeaderObserver {
    const calls = this.#calls;
    const asked = calls.serve("v3electionpb.Election/Observe", { name }, call.caller, (it) => it);
    return new LeaderObserver(this.#store, this.#queue(name, asked), call, calls.permitOf(asked));
  }

  #queue(name: Uint8Array, call: EtcdCall): TurnQueue {
    return new TurnQueue(this.#store, this.#kv, bytesOf(keyOf(name)), call).ordered();
  }
}
