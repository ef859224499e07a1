import { isSuper } from "@meridian/tree";
import { CallerAccount, type CallerLimits } from "./caller-account.ts";

/**
 * Limits by identity, such as `user:ci` or `group:batch`; `default` applies to all other callers.
 */
export type CallerLimitsTable = Readonly<Record<string, CallerLimits>>;

/** Number of accounts above which idle accounts are evicted. */
const accountsMax = 10_000;

/** The accounts of all callers that are subject to limits on a node. */
export class CallerAccounts {
  readonly #table: CallerLimitsTable;
  readonly #nowMs: () => number;
  readonly #accounts = new Map<string, CallerAccount>();

  constructor(table: CallerLimitsTable, nowMs: () => number) {
    this.#table = table;
    this.#nowMs = nowMs;
  }

  /**
   * The account shared by all of a caller's streams. Undefined for callers without limits, such as
   * the platform's own nodes. `address` is a host:port, and identifies callers without an identity.
   */
  of(identities: readonly string[], address: string): CallerAccount | undefined {
    if (isSuper(identities)) return undefined;
    const name = callerName(identities, address);
    const named = [...identities, name].find((identity) => identity in this.#table) ?? "default";
    const limits = this.#table[named];
    if (limits === undefined) return undefined;
    const known = this.#accounts.get(name);
    if (known !== undefined) return known;
    if (this.#accounts.size >= accountsMax) this.#forgetIdle();
    const account = new CallerAccount(name, limits, this.#nowMs);
    this.#accounts.set(name, account);
    return account;
  }

  #forgetIdle(): void {
    for (const [name, account] of this.#accounts) if (account.isIdle) this.#accounts.delete(name);
  }
}

/** Names a caller by its authenticated identity, or else by the host part of its address. */
export function callerName(identities: readonly string[], address: string): string {
  return identities.find(isProved) ?? `ip:${address.replace(/:\d+$/, "")}`;
}

/**
 * Whether an identity is verified rather than self-chosen. Any client can make up a digest
 * identity.
 */
function isProved(identity: string): boolean {
  return /^(?:meridian|user|etcd):/.test(identity);
}
