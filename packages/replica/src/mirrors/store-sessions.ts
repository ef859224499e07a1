import type { Clock, OtherClusters } from "@meridian/serving";
import type { Session, Tree } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";

/** The member on which `StoreSessions` runs. */
export interface KeepingMember {
  readonly tree: Tree;
  readonly others: Pick<OtherClusters, "execute">;
  /** Resets the timeout of one of this cluster's sessions. */
  touch(session: number): void;
  /** Forgets when a session that the tree no longer has was last heard. */
  forgetSession(session: number): void;
}

interface Options {
  readonly member: KeepingMember;
  readonly clock: Clock;
}

/** Maximum number of sessions per request, and of requests at once. */
const sessionsMax = 500;
const requestsMax = 8;
/** Interval of the renewals. The minimum session timeout is 2 s. */
const periodMs = 250;
/** The new home refuses the sessions until it has heard of the move. */
const retryMs = 25;
/** Time after a move in which no session expires. It covers a lagging member of the old home. */
const graceMs = 3_000;

/** A store that is moving, or has just stopped. */
interface Passing {
  /** The move for which the new home has taken the sessions. */
  sentFor: string | undefined;
  sendAtMs: number;
  untilMs: number;
  sessions: readonly Session[];
}

/**
 * Takes the sessions of a moving store to its new home. Runs on the leaders of both homes.
 *
 * While the store is sealed, no session begins or ends, and no renewal is confirmed. Both leaders
 * renew the sessions instead, since either may be the home afterwards. A lease with a checkpoint
 * has been silent for long, and goes on from there.
 */
export class StoreSessions {
  readonly #options: Options;
  readonly #stores = new Map<string, Passing>();
  #renewedAtMs = -Infinity;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Call this often; it is cheap if no zone is moving. */
  look(): void {
    const { member, clock } = this.#options;
    const { holding, stores } = member.tree;
    if (!holding.zones.isMoving && this.#stores.size === 0) return;
    const nowMs = clock.nowMs();
    for (const { prefix, moving } of holding.zones.zones) {
      const passage = moving?.isStore === true ? stores.passageOf(prefix) : "settled";
      if (moving === undefined || passage === "settled" || passage === "away") continue;
      const fresh = { sentFor: undefined, sendAtMs: 0, untilMs: 0, sessions: [] };
      const passing = this.#stores.get(prefix) ?? fresh;
      this.#stores.set(prefix, passing);
      passing.untilMs = nowMs + graceMs;
      const isDue = passing.sentFor !== moving.id && nowMs >= passing.sendAtMs;
      if (passage === "leaving" && isDue) void this.#send(prefix, moving, passing);
    }
    if (nowMs - this.#renewedAtMs < periodMs) return;
    this.#renewedAtMs = nowMs;
    for (const [root, passing] of this.#stores) this.#renew(root, passing, nowMs);
  }

  #renew(root: string, passing: Passing, nowMs: number): void {
    const { member } = this.#options;
    // A store may return with these sessions, whose silence then counts from their arrival.
    for (const { id } of passing.sessions) if (!member.tree.session(id)) member.forgetSession(id);
    passing.sessions = member.tree.stores.sessionsOf(root);
    for (const { id, silentMs } of passing.sessions) if (silentMs === 0) member.touch(id);
    if (nowMs > passing.untilMs) this.#stores.delete(root);
  }

  async #send(
    store: string,
    { to, id }: { readonly to: string; readonly id: string },
    passing: Passing,
  ): Promise<void> {
    const { member, clock } = this.#options;
    passing.sendAtMs = Infinity;
    passing.sessions = member.tree.stores.sessionsOf(store);
    const left = passing.sessions.map(({ id: sessionId, secret, timeoutMs, silentMs }) => {
      return { sessionId, secret, timeoutMs, silentMs, store };
    });
    const sendSome = async (): Promise<void> => {
      while (left.length > 0) {
        const keepSessions = { sessions: left.splice(-sessionsMax), open: true };
        // oxlint-disable-next-line no-await-in-loop -- other loops send meanwhile
        await member.others.execute(to, { keepSessions });
      }
    };
    try {
      await Promise.all(Array.from({ length: requestsMax }, sendSome));
      passing.sentFor = id;
    } catch (error) {
      // A move whose sessions do not arrive is taken back, and reports that.
      if (!(error instanceof MeridianError)) throw error;
      left.length = 0;
      clock.after(retryMs, () => this.#stores.get(store) === passing && this.look());
    }
    passing.sendAtMs = clock.nowMs() + retryMs / 2;
  }
}
