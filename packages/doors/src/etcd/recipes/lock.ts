import type { Guard } from "../auth/guard.ts";
import type { EtcdCall } from "../calls/meaning.ts";
import type { KeyValueService } from "../kv/kv.ts";
import type { Store } from "../store/store.ts";
import { TurnQueue } from "./turn-queue.ts";
import type { Contender, Place } from "./turns.ts";

/** A member's part of etcd's `Lock` service: `Unlock`, and the steps of `withTurns`. */
export class LockService {
  readonly #store: Store;
  readonly #kv: KeyValueService;
  readonly #guard: Guard;

  constructor(store: Store, kv: KeyValueService, guard: Guard) {
    this.#guard = guard;
    this.#store = store;
    this.#kv = kv;
  }

  enqueue(contender: Contender, call: EtcdCall): Promise<Place> {
    return this.#queueOf(contender, call).enqueue(contender);
  }

  awaitTurn(contender: Contender, call: EtcdCall): Promise<Place> {
    return this.#queueOf(contender, call).awaitTurn(contender, this.#guard);
  }

  withdraw(contender: Contender, call: EtcdCall): Promise<object> {
    return new TurnQueue(this.#store, this.#kv, contender.name, call).withdraw(contender);
  }

  async unlock({ key }: { readonly key: Uint8Array }, call: EtcdCall): Promise<object> {
    const { header } = await this.#kv.deleteRange({ key, range_end: new Uint8Array(0) }, call);
    return { header };
  }

  #queueOf({ name }: Contender, call: EtcdCall): TurnQueue {
    return new TurnQueue(this.#store, this.#kv, name, call).ordered();
  }
}
