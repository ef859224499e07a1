import type { Guard } from "../auth/guard.ts";
import type { EtcdCall } from "../calls/meaning.ts";
import type { KeyValueService } from "../kv/kv.ts";
import type { LeaseService } from "../lease/lease.ts";
import { type Int64, numberOf } from "../protocol/integers.ts";
import type { Store } from "../store/store.ts";
import { TurnQueue } from "./turn-queue.ts";

/** etcd's default TTL for locks and campaigns without a lease. */
const ttlSeconds = 60;

interface LockRequest {
  readonly name: Uint8Array;
  readonly lease?: Int64;
}

/** etcd's `Lock` service, which runs the lock recipe on the server. */
export class LockService {
  readonly #store: Store;
  readonly #kv: KeyValueService;
  readonly #leases: LeaseService;
  readonly #guard: Guard;

  constructor(store: Store, kv: KeyValueService, leases: LeaseService, guard: Guard) {
    this.#guard = guard;
    this.#store = store;
    this.#kv = kv;
    this.#leases = leases;
  }

  async lock(request: LockRequest, call: EtcdCall): Promise<object> {
    const queue = new TurnQueue(this.#store, this.#kv, request.name, call);
    const lease = await leaseFor(this.#leases, request.lease, call);
    await queue.takeTurn(lease, new Uint8Array(0), this.#guard);
    return { header: this.#store.header(), key: queue.keyFor(lease) };
  }

  async unlock({ key }: { readonly key: Uint8Array }, call: EtcdCall): Promise<object> {
    const { header } = await this.#kv.deleteRange({ key, range_end: new Uint8Array(0) }, call);
    return { header };
  }
}

/** The lease specified in a request, or a new lease if none is specified. */
export async function leaseFor(
  leases: LeaseService,
  wanted: Int64 | undefined,
  call: EtcdCall,
): Promise<Int64> {
  if (wanted !== undefined && numberOf(wanted) !== 0) return wanted;
  const { ID } = await leases.grant({ TTL: ttlSeconds }, call);
  return ID;
}
