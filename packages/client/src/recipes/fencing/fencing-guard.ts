import { MeridianError } from "@meridian/wire";

/**
 * Thrown when the resource has seen a higher fencing token, so the caller is no longer the latest
 * holder.
 */
export class StaleTokenError extends MeridianError {
  readonly resource: string;
  /** The fencing token that was refused. */
  readonly token: number;
  /** The highest fencing token that the resource has seen. */
  readonly seen: number;

  constructor(resource: string, token: number, seen: number) {
    const what = `${resource} has already seen fencing token ${seen}`;
    super("BAD_VERSION", `${what}: token ${token} is stale`);
    this.resource = resource;
    this.token = token;
    this.seen = seen;
  }
}

/** Stores the highest fencing token of each resource, in memory or durably. */
export interface TokenStore {
  /** Returns the highest stored fencing token, or undefined if there is none. */
  read(resource: string): Promise<number | undefined>;
  /**
   * Resolves when the fencing token is stored. After a restart, a guard knows only the stored
   * tokens.
   */
  write(resource: string, token: number): Promise<void>;
}

/**
 * Protects a resource that only the holder of a lock may use. It refuses fencing tokens lower than
 * one it has seen, such as the token of a holder that was paused while another client acquired the
 * lock. The guard belongs to the resource, not to the lock.
 *
 * Every access must present the token, including reads that a later write depends on.
 *
 * ```ts
 * const guard = new FencingGuard();
 * await guard.run("invoices", token, () => storage.append(invoice));
 * ```
 */
export class FencingGuard {
  readonly #store: TokenStore;
  /** For each resource, the promise of the last pending access. */
  readonly #turns = new Map<string, Promise<void>>();

  /** Without `store`, the guard remembers fencing tokens only for its own lifetime. */
  constructor(store: TokenStore = new MemoryTokenStore()) {
    this.#store = store;
  }

  /**
   * Runs `use` for the holder of a fencing token. Accesses to one resource run one at a time, so no
   * higher token can arrive during `use`.
   * @throws {StaleTokenError} when the resource has seen a higher token; `use` does not run.
   * @throws {MeridianError} BAD_ARGUMENTS for a number that is not a token.
   */
  async run<T>(resource: string, token: number, use: () => T | Promise<T>): Promise<T> {
    if (!Number.isSafeInteger(token) || token < 1) {
      throw new MeridianError("BAD_ARGUMENTS", `${token} is not a fencing token`);
    }
    const before = this.#turns.get(resource);
    const { promise: turn, resolve: end } = Promise.withResolvers<void>();
    this.#turns.set(resource, turn);
    try {
      await before;
      const seen = (await this.#store.read(resource)) ?? 0;
      if (token < seen) throw new StaleTokenError(resource, token, seen);
      if (token > seen) await this.#store.write(resource, token);
      return await use();
    } finally {
      end();
      if (this.#turns.get(resource) === turn) this.#turns.delete(resource);
    }
  }

  /**
   * Checks and records a fencing token without accessing the resource.
   * @throws the same errors as `run`.
   */
  admit(resource: string, token: number): Promise<void> {
    return this.run(resource, token, () => undefined);
  }
}

/** Stores fencing tokens in memory. */
export class MemoryTokenStore implements TokenStore {
  readonly #tokens = new Map<string, number>();

  read(resource: string): Promise<number | undefined> {
    return Promise.resolve(this.#tokens.get(resource));
  }

  write(resource: string, token: number): Promise<void> {
    this.#tokens.set(resource, token);
    return Promise.resolve();
  }
}
