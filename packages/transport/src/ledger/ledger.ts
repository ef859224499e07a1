import { Charge, countMaxOf, type LedgerHost } from "./charge.ts";
import { largest, Pool, type StoreAccount } from "./pool.ts";
import { type Payer, type PoolName, poolOf, type Resource, type ResourceUse } from "./resources.ts";

/** A store counts as being at its limit for this long after a refusal, so that no alarm flaps. */
const refusedMs = 3_000;
/** After that, it counts until it could grow by this fraction. */
const marginShare = 1 / 16;

/** Records what each store and caller holds of a node. `Pool` has the rule. Sizes are integers. */
export class Ledger {
  readonly #host: LedgerHost;
  readonly #pools = new Map<PoolName, { readonly host: LedgerHost; readonly pool: Pool }>();

  constructor(host: LedgerHost) {
    this.#host = host;
  }

  /** Sets the capacity of a pool, which is unlimited until then. Every charge reads it. */
  provide(name: PoolName, capacity: () => number): void {
    this.#named(name).pool.capacity = capacity;
  }

  /** The part of a pool that is in use. */
  sizeOf(name: PoolName): number {
    return this.#named(name).pool.size;
  }

  /** Whether any store holds some of a resource. */
  has(resource: Resource): boolean {
    for (const { tallies } of this.#named(poolOf[resource]).pool.stores.values())
      if ((tallies.get(resource)?.size ?? 0) > 0) return true;
    return false;
  }

  /** See `Flow.hold`. `payer` is not called before the first charge. */
  hold(payer: () => Payer, resource: Resource, onRevoked?: () => void): Charge {
    return new Charge(this.#named(poolOf[resource]), payer, resource, onRevoked);
  }

  /** Drops the counters of a store that is gone, in the pools of which it holds nothing. */
  forget(root: string): void {
    for (const { pool } of this.#pools.values()) pool.forget(root);
  }

  /** A row for each resource that a store holds, or has ever been refused. */
  uses(): readonly ResourceUse[] {
    return [...this.#pools.values()].flatMap(({ pool }) => {
      return [...pool.stores.values()].flatMap((store) => this.#usesOf(pool, store));
    });
  }

  #usesOf(pool: Pool, store: StoreAccount): readonly ResourceUse[] {
    const top = largest(store.callers.values(), ({ size }) => size > 0);
    const caps = this.#host.storeAt?.(store.root);
    const margin = store.size * marginShare;
    const isFull = top && (!pool.fits(top, margin) || pool.isCapped(store.size + margin, caps));
    // Leaked watches also get a new stream refused, but only the watches are the cause.
    const cause = largest(store.tallies.values());
    const nowMs = this.#host.nowMs();
    return [...store.tallies].flatMap(([resource, tally]) => {
      const { count, size, refused, refusedAtMs } = tally;
      if (size === 0 && refused === 0) return [];
      const isAtLimit =
        count + Number(refused > 0) > countMaxOf(caps, resource) ||
        (isFull === true
          ? tally === cause && [...store.tallies.values()].some((it) => it.refused > 0)
          : nowMs - refusedAtMs < refusedMs);
      const share = size / Math.max(1, pool.capacity());
      const caller = top?.name ?? (isAtLimit ? tally.refusedCaller : "");
      return { store: store.root, resource, count, size, share, caller, refused, isAtLimit };
    });
  }

  #named(name: PoolName): { readonly host: LedgerHost; readonly pool: Pool } {
    let named = this.#pools.get(name);
    if (named === undefined)
      this.#pools.set(name, (named = { host: this.#host, pool: new Pool() }));
    return named;
  }
}
