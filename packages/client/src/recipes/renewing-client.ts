import { closed } from "../connection/request-error.ts";
import type { RecipeContext, RenewingSessions } from "./recipe-context.ts";
import { hasCode, mayPass } from "./waiting/retry.ts";

/** A client that only recipes use. */
export interface OwnClient {
  readonly context: RecipeContext;
  close(): Promise<void>;
}

/**
 * A second client over the same connections, created on first use, whose sessions are renewed
 * automatically. Recipes that recreate their nodes after a session ends use it, so that the
 * caller's sessions, which hold its locks, are never replaced silently.
 */
export class RenewingClient implements RenewingSessions {
  readonly #make: () => OwnClient;
  #made: OwnClient | undefined;
  #isClosed = false;

  constructor(make: () => OwnClient) {
    this.#make = make;
  }

  /**
   * The recipe context of the second client.
   * @throws {MeridianError} SESSION_EXPIRED when the first client was closed before the second was
   * created, because nothing would ever close it.
   */
  get context(): RecipeContext {
    if (this.#made !== undefined) return this.#made.context;
    if (this.#isClosed) throw closed();
    const made = this.#make();
    this.#made = made;
    const { client, runtime, pipelines } = made.context;
    client.onSession(({ state, cluster }) => {
      if (state !== "expired" || this.#isClosed) return;
      // Defer this, so that recipes with nodes in the session are first notified that it ended.
      runtime.defer(() => {
        if (!this.#isClosed) pipelines.session(cluster).renew();
      });
    });
    return made.context;
  }

  /**
   * Whether a retry of the step may succeed. Session expiry is retryable, because this client
   * renews its sessions.
   */
  isPassing(error: unknown): boolean {
    return mayPass(error) || (hasCode(error, "SESSION_EXPIRED") && !this.#isClosed);
  }

  /** Ends the second client's sessions. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#made?.close();
  }
}
