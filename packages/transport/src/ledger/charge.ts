import { checkInvariant } from "../invariant.ts";
import {
  type Account,
  type Pool,
  type Revocable,
  revokeLargest,
  type Tally,
  yieldFactor,
} from "./pool.ts";
import type { Holding, Payer, Resource, StoreCaps } from "./resources.ts";

/** What a ledger needs of its node. */
export interface LedgerHost {
  nowMs(): number;
  /** Runs a callback after the current one has returned. */
  defer(callback: () => void): void;
  /** The name and caps of the store at a root, if it has a record. Every charge calls this. */
  storeAt?(root: string): (StoreCaps & { readonly name: string }) | undefined;
}

/** A holding in a ledger's pool. */
export class Charge implements Holding, Revocable {
  size = 0;
  readonly #host: LedgerHost;
  readonly #pool: Pool;
  readonly resource: Resource;
  readonly #payer: () => Payer;
  readonly #onRevoked: (() => void) | undefined;
  #count = 0;
  #account: Account | undefined;
  #state: "open" | "revoked" | "released" = "open";

  constructor(
    { host, pool }: { readonly host: LedgerHost; readonly pool: Pool },
    payer: () => Payer,
    resource: Resource,
    onRevoked: (() => void) | undefined,
  ) {
    this.#host = host;
    this.#pool = pool;
    this.#payer = payer;
    this.resource = resource;
    this.#onRevoked = onRevoked;
  }

  take(size: number, count: number = 1): boolean {
    const hasRoom = this.hasRoom(size, count);
    if (hasRoom) this.#change(size, count);
    else if (this.#state === "open") this.countRefusal();
    return hasRoom;
  }

  give(size: number, count: number = 1): void {
    if (this.#state === "open") this.#change(-size, -count);
  }

  hasRoom(size: number, count: number = 1): boolean {
    if (this.#state !== "open") return false;
    const account = this.#own();
    if (this.resource === "watches") this.#noteSize(account);
    while (this.#isCapped(0, count)) {
      const sizeMin = yieldFactor * (account.size + size);
      if (!this.#displace(size) && !revokeLargest(account.store, sizeMin, this.resource))
        return false;
    }
    while (!this.#pool.makeRoom(account, size)) if (!this.#displace(size)) return false;
    return true;
  }

  /** Like `take`, for a pool that may be overdrawn. See `Pool.lends`. */
  borrow(size: number, isSmall: boolean): boolean {
    const pool = this.#pool;
    const account = this.#own();
    const hasRoom =
      !this.#isCapped(0, 1) && (pool.fits(account, size) || pool.lends(account, isSmall));
    if (hasRoom) this.#change(size, 1);
    else this.countRefusal();
    return hasRoom;
  }

  /** Whether `more` fits without revoking anything. */
  fits(more: number): boolean {
    return !this.#isCapped(this.size, 0) && this.#pool.fits(this.#own(), more);
  }

  /** Like `set`, but revokes nothing. */
  overdraw(size: number): void {
    if (this.#state === "open") this.#change(size - this.size, Number(size > 0) - this.#count);
  }

  set(size: number): void {
    const more = size - this.size;
    if (more === 0 || this.#state !== "open") return;
    this.overdraw(size);
    if (more < 0) return;
    const account = this.#own();
    while (this.size > 0 && (this.#isCapped(size, 0) || !this.#pool.makeRoom(account, 0))) {
      if (!revokeLargest(account.store, 0)) return;
    }
  }

  release(): void {
    if (this.size > 0 || this.#count > 0) this.#change(-this.size, -this.#count);
    this.#state = "released";
  }

  /** Exempts the holding from being revoked for others, or ends that. */
  spare(isSpared: boolean): void {
    if (this.size === 0 || this.#onRevoked === undefined) return;
    const account = this.#own();
    account.doomed = undefined;
    if (isSpared) account.revocable.delete(this);
    else account.revocable.add(this);
  }

  revoke(): void {
    this.countRefusal();
    this.release();
    this.#state = "revoked";
    this.#host.defer(() => {
      if (this.#state === "revoked") this.#onRevoked?.();
    });
  }

  refusal(): string {
    const { store, caller } = this.#payer();
    const name = store === "" ? caller : `store ${this.#host.storeAt?.(store)?.name ?? store}`;
    return this.#isCapped(0, 1)
      ? `${name} has reached its cap on ${this.resource}: use fewer, or see \`meridian store set\``
      : `${name} has used up its share of this node for ${this.resource}: ` +
          "slow down, or look for a leak";
  }

  #noteSize(account: Account): void {
    const tally = this.#tally();
    if (this.#onRevoked !== undefined && this.size > (tally.top?.holding.size ?? 0))
      tally.top = { holding: this, account };
  }

  /**
   * Revokes a much larger holding of watches, unless its caller is the smaller one. A ZooKeeper
   * client sets its watch again after each event, and a leak on its host would take that place.
   */
  #displace(more: number): boolean {
    const { top } = this.#tally();
    if (top === undefined || top.account.size < this.#own().size) return false;
    if (top.holding.size <= yieldFactor * (this.size + more)) return false;
    top.holding.revoke();
    return true;
  }

  #isCapped(ownSize: number, moreCount: number): boolean {
    const { store } = this.#own();
    const caps = store.root === "" ? undefined : this.#host.storeAt?.(store.root);
    if (caps === undefined) return false;
    if (this.#pool.isCapped(store.size - ownSize, caps)) return true;
    const countMax = countMaxOf(caps, this.resource);
    return countMax < Infinity && this.#tally().count + moreCount > countMax;
  }

  #own(): Account {
    if (this.#account?.isForgotten !== false) this.#account = this.#pool.accountOf(this.#payer());
    return this.#account;
  }

  #tally(): Tally {
    const { tallies } = this.#own().store;
    const known = tallies.get(this.resource);
    if (known !== undefined) return known;
    const tally = { count: 0, size: 0, refused: 0, refusedAtMs: -Infinity, refusedCaller: "" };
    tallies.set(this.resource, tally);
    return tally;
  }

  #change(size: number, count: number): void {
    const account = this.#own();
    const tally = this.#tally();
    this.size += size;
    this.#count += count;
    checkInvariant(this.size >= 0, "a holding returns no more than it took");
    tally.size += size;
    tally.count += count;
    account.size += size;
    account.store.size += size;
    this.#pool.size += size;
    if (this.#onRevoked === undefined) return;
    if (this.size === 0 && tally.top?.holding === this) tally.top = undefined;
    if (this.size === 0) account.revocable.delete(this);
    else if (this.size === size) account.revocable.add(this);
    // The list would keep the streams of a leak that has ended in memory.
    if (account.doomed && account.doomed.length > account.revocable.size)
      account.doomed = undefined;
  }

  /** Records a refusal that the holder has decided itself. */
  countRefusal(): void {
    const tally = this.#tally();
    tally.refused += 1;
    tally.refusedAtMs = this.#host.nowMs();
    tally.refusedCaller = this.#own().name;
  }
}

/** The number of items of a resource that a store's caps allow. */
export function countMaxOf(caps: StoreCaps | undefined, resource: Resource): number {
  if (resource === "watches") return caps?.watchesMax ?? Infinity;
  return resource === "connections" ? (caps?.connectionsMax ?? Infinity) : Infinity;
}
