import type { Payer, Resource, StoreCaps } from "./resources.ts";

/** How many times the free part of a pool a caller may hold. Alone, it gets 7/8 of the pool. */
const callerFactor = 7;
/** The same for a store. Alone, it gets 15/16 of the pool. */
const storeFactor = 15;
/** Only a user this many times as large yields to another, so that two do not evict each other. */
export const yieldFactor = 2;
/** The capacities up to which the small callers and sessions of a store may overdraw. */
const overdraftFactor = 7 / 4;

/** The number of a caller's holdings among which the largest is searched each time. */
const searchedMax = 256;

/** A holding that the ledger may end. */
export interface Revocable {
  readonly size: number;
  readonly resource: Resource;
  revoke(): void;
}

/** What a store holds of one resource. */
export interface Tally {
  count: number;
  size: number;
  refused: number;
  refusedAtMs: number;
  /** The caller of the latest refusal. */
  refusedCaller: string;
  /** For watches: the largest holding among those that have asked for more. */
  top?: { readonly holding: Revocable; readonly account: Account } | undefined;
}

/** What a store holds of a pool. */
export interface StoreAccount {
  readonly root: string;
  size: number;
  readonly callers: Map<string, Account>;
  readonly tallies: Map<Resource, Tally>;
  /** The number of callers at which those that hold nothing are forgotten. */
  callersMax: number;
}

/** What one caller of a store holds of a pool. */
export interface Account {
  readonly name: string;
  readonly store: StoreAccount;
  size: number;
  isForgotten: boolean;
  /** In order of arrival. */
  readonly revocable: Set<Revocable>;
  /** The next to be revoked, last first, with the sizes that they had when they were chosen. */
  doomed?: (readonly [holding: Revocable, size: number])[] | undefined;
}

/**
 * Divides one capacity of a node by the ledger's rule: a user may hold a multiple of what is still
 * free (Choudhury and Hahne, 1998). So a reserve remains, and the largest user is refused first.
 *
 * Suppose that the pool has 800, and a client of store A leaks. It is refused at 700. Store B takes
 * 87 of the remaining 100 and wants more. Then A loses holdings, until it has twice as much as B.
 */
export class Pool {
  readonly stores: Map<string, StoreAccount> = new Map();
  capacity: () => number = () => Infinity;
  size = 0;

  /** The account of a payer. It stays valid until `isForgotten` is set. */
  accountOf({ store: root, caller: name }: Payer): Account {
    let store = this.stores.get(root);
    if (store === undefined) {
      store = { root, size: 0, callers: new Map(), tallies: new Map(), callersMax: 0 };
      this.stores.set(root, store);
    }
    const known = store.callers.get(name);
    if (known !== undefined) return known;
    if (store.callers.size >= store.callersMax) forgetIdle(store);
    const account = { name, store, size: 0, isForgotten: false, revocable: new Set<Revocable>() };
    store.callers.set(name, account);
    return account;
  }

  /** Drops the account of a store, unless it holds something. */
  forget(root: string): void {
    const store = this.stores.get(root);
    if (store === undefined || [...store.tallies.values()].some((it) => it.size + it.count > 0))
      return;
    forgetIdle(store);
    this.stores.delete(root);
  }

  /** Whether the rule lets a caller hold `more`. */
  fits({ size, store }: Account, more: number): boolean {
    const free = this.capacity() - this.size - more;
    return size + more <= callerFactor * free && store.size + more <= storeFactor * free;
  }

  /** Whether a store has its percentage. One item may cross it, or a large one would never fit. */
  isCapped(size: number, caps: StoreCaps | undefined): boolean {
    return caps?.percentMax !== undefined && size >= (this.capacity() * caps.percentMax) / 100;
  }

  /**
   * Whether a user that does not fit may overdraw a pool whose holdings cannot be revoked. A store
   * may below an equal share of the pool, and a caller below an equal share of its store's.
   * `isSmall` says the same of one session of the caller.
   */
  lends(account: Account, isSmall: boolean): boolean {
    const { store } = account;
    const capacity = this.capacity();
    const share = capacity / (1 + countOthers(this.stores.values(), store));
    if (store.size < share) return true;
    if (store.size > overdraftFactor * capacity) return false;
    return isSmall || account.size < share / (1 + countOthers(store.callers.values(), account));
  }

  /** Revokes holdings of much larger users until `more` fits, and returns whether it does. */
  makeRoom(account: Account, more: number): boolean {
    const { store } = account;
    while (!this.fits(account, more)) {
      const larger = [...this.stores.values()]
        .filter(({ size }) => size > yieldFactor * (store.size + more))
        .sort((a, b) => b.size - a.size);
      const hasYielded =
        larger.some((other) => revokeLargest(other, 0)) ||
        revokeLargest(store, yieldFactor * (account.size + more));
      if (!hasYielded) return false;
    }
    return true;
  }
}

/** Revokes the largest holding of a store's largest caller above `sizeMin`, if there is one. */
export function revokeLargest(
  { callers }: StoreAccount,
  sizeMin: number,
  only?: Resource,
): boolean {
  const caller = largest(callers.values(), (it) => it.size > sizeMin && it.revocable.size > 0);
  const holding = caller && victimOf(caller, only);
  holding?.revoke();
  return holding !== undefined;
}

/**
 * Chooses a caller's holding. One event can push thousands of leaked streams over the bound, and a
 * search for each would stall the node. So of many holdings, the largest eighth is chosen at once.
 */
function victimOf(account: Account, only: Resource | undefined): Revocable | undefined {
  const { revocable, doomed = [] } = account;
  if (only !== undefined || revocable.size <= searchedMax)
    return largest(revocable, (it) => (only ?? it.resource) === it.resource);
  for (let next = doomed.pop(); next !== undefined; next = doomed.pop()) {
    const [holding, size] = next;
    if (holding.size >= size) return holding;
  }
  const bySize = Array.from(revocable, (it) => [it, it.size] as const).sort((a, b) => a[1] - b[1]);
  account.doomed = bySize.slice(-Math.ceil(bySize.length / 8));
  return account.doomed.pop()?.[0];
}

/** The largest item that passes a test. Among equals it is the last, which is likely the leak. */
export function largest<Item extends { readonly size: number }>(
  items: Iterable<Item>,
  passes: (item: Item) => boolean = () => true,
): Item | undefined {
  let found: Item | undefined;
  for (const item of items) if (item.size >= (found?.size ?? 0) && passes(item)) found = item;
  return found;
}

function countOthers(users: Iterable<{ readonly size: number }>, own: object): number {
  let count = 0;
  for (const user of users) if (user !== own && user.size > 0) count += 1;
  return count;
}

function forgetIdle(store: StoreAccount): void {
  for (const account of store.callers.values()) {
    if (account.size > 0) continue;
    account.isForgotten = true;
    store.callers.delete(account.name);
  }
  store.callersMax = 2 * store.callers.size + 256;
}
