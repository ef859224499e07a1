import { hasCode } from "@meridian/wire";
import { closed } from "../connection/request-error.ts";
import type { UnreleasedSession } from "../sessions/session.ts";
import { PathTurns } from "./waiting/path-turns.ts";
import type { RecipeContext, RenewingSessions } from "./recipe-context.ts";
import { mayPass } from "./waiting/retry.ts";

/** The shortest session timeout that servers grant by default. */
const timeoutMsMin = 2_000;

/** How long a closing client tries to delete its litter: as long as it waits in an outage. */
const sweepMs = 1_000;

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
  readonly turns: PathTurns = new PathTurns();
  readonly #timeoutMs: number;
  readonly #make: (timeoutMs: number) => OwnClient;
  /** The clients with shorter sessions, by timeout. */
  readonly #shorter = new Map<number, RenewingClient>();
  #made: OwnClient | undefined;
  #isClosed = false;

  /** `make` creates a client with the given session timeout. */
  constructor(timeoutMs: number, make: (timeoutMs: number) => OwnClient) {
    this.#timeoutMs = timeoutMs;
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
    const made = this.#make(this.#timeoutMs);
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

  /**
   * A client like this one, whose sessions time out after at most `timeoutMs`. That is rounded up
   * to whole seconds, so that few clients serve all callers.
   */
  expiringWithin(timeoutMs: number): RenewingClient {
    const roundedMs = Math.max(timeoutMsMin, Math.ceil(timeoutMs / 1_000) * 1_000);
    if (roundedMs >= this.#timeoutMs || this.#isClosed) return this;
    return this.#shorter.getOrInsertComputed(
      roundedMs,
      () => new RenewingClient(roundedMs, this.#make),
    );
  }

  /**
   * Ends all sessions, and deletes the `litter`: znodes that would stay until they expire.
   * Returns the sessions that may still own nodes.
   */
  async close(litter: readonly string[] = []): Promise<readonly UnreleasedSession[]> {
    this.#isClosed = true;
    const swept = litter.length === 0 ? undefined : this.#sweep(litter);
    const shorter = [...this.#shorter.values()].map((client) => client.close());
    await this.#made?.close();
    const report = await this.#made?.context.scope.closed;
    await swept;
    return [...(report?.unreleased ?? []), ...(await Promise.all(shorter)).flat()];
  }

  /** The deletions have a client of their own, since this one must stop all its work at once. */
  async #sweep(litter: readonly string[]): Promise<void> {
    const last = this.#make(this.#timeoutMs);
    const { client } = last.context;
    await Promise.allSettled(litter.map((path) => client.delete(path, { deadlineMs: sweepMs })));
    await last.close();
  }
}
