import { type Clock, keptAbroad, type Log } from "@meridian/serving";
import type { Session, Zone } from "@meridian/tree";
import { type KeepingMember, StoreSessions } from "./store-sessions.ts";

/** The dependencies of `SessionCopies`. */
export interface SessionKeeperOptions {
  readonly member: KeepingMember & {
    /** Time since the last message from a session's client. */
    silenceMs(session: number): number;
  };
  readonly clock: Clock;
  readonly log: Log;
}

/** Maximum number of sessions per request. */
const sessionsMax = 500;
/** Keepalive interval. The minimum session timeout is 2 s. */
const periodMs = 500;
/** Grace period after a move, during which clients can learn of it and resume their sessions. */
const graceMs = 3_000;

/** This region's sessions that have a copy in one other cluster. */
interface Abroad {
  /** The sessions of the latest move, and the end of their grace period. */
  moved: readonly Session[];
  graceUntilMs: number;
  /** Recently active guests. If one disappears, it was closed rather than expired. */
  lively: readonly Session[];
  isBusy: boolean;
}

/**
 * Keeps the copies of a cluster's sessions alive in other clusters. Runs on its leader.
 *
 * Suppose a lock moves from A to B. Its session is opened at B before B accepts writes, and kept
 * alive until its client has had time to resume it there. An etcd or ZooKeeper client connects to
 * only one cluster, so its session stays at A as a guest of B: A keeps the copy alive, and closes
 * it when the client closes the session. If a client dies, B expires the copy like any session.
 */
export class SessionCopies {
  readonly #options: SessionKeeperOptions;
  readonly #abroad = new Map<string, Abroad>();
  readonly #stores: StoreSessions;
  #zones: readonly Zone[] = [];
  #lookedAtMs = -Infinity;

  constructor(options: SessionKeeperOptions) {
    this.#options = options;
    this.#stores = new StoreSessions(options);
  }

  /** Sends the keepalives that are due. Call this often; it is cheap if no zone has moved. */
  look(): void {
    const { member, clock } = this.#options;
    this.#stores.look();
    const { tree } = member;
    const nowMs = clock.nowMs();
    if (tree.zonesInForce === this.#zones && nowMs - this.#lookedAtMs < periodMs) return;
    this.#zones = tree.zonesInForce;
    this.#lookedAtMs = nowMs;
    const moving = tree.movingSessions();
    const departed = tree.departedSessions();
    // At the new home, the old home's keepalives may not have arrived yet.
    for (const { id } of moving.get(tree.cluster) ?? []) member.touch(id);
    for (const cluster of new Set([...moving.keys(), ...departed.keys(), ...this.#abroad.keys()])) {
      if (cluster === tree.cluster) continue;
      void this.#renew(
        cluster,
        [...(moving.get(cluster) ?? [])],
        [...(departed.get(cluster) ?? [])],
      );
    }
  }

  async #renew(
    cluster: string,
    moving: readonly Session[],
    guests: readonly Session[],
  ): Promise<void> {
    const { member, clock, log } = this.#options;
    const none = { moved: [], graceUntilMs: 0, lively: [], isBusy: false };
    const abroad: Abroad = this.#abroad.get(cluster) ?? none;
    this.#abroad.set(cluster, abroad);
    const open = moving.length > 0;
    if (open) {
      abroad.moved = moving;
      abroad.graceUntilMs = clock.nowMs() + graceMs;
    }
    if (abroad.isBusy) return;
    const { moved } = abroad;
    if (clock.nowMs() > abroad.graceUntilMs) abroad.moved = [];
    const closed = abroad.lively.filter(({ id }) => member.tree.session(id) === undefined);
    abroad.lively = guests.filter(({ id, timeoutMs }) => member.silenceMs(id) < timeoutMs / 2);
    abroad.isBusy = true;
    const sent = await Promise.allSettled([
      this.#send(cluster, moved, (sessions) => ({ sessions, open })),
      this.#send(cluster, closed, (sessions) => ({ closed: sessions })),
      this.#send(cluster, guests, (sessions) => ({ sessions })),
    ]);
    abroad.isBusy = false;
    if (abroad.moved.length + guests.length === 0) this.#abroad.delete(cluster);
    const failed = sent.find((outcome) => outcome.status === "rejected");
    if (failed === undefined) return;
    const fields = { region: cluster, error: String(failed.reason) };
    log.warn(fields, "failed to renew sessions that own znodes in another region");
  }

  async #send(
    cluster: string,
    sessions: readonly Session[],
    requestOf: (kept: readonly ReturnType<typeof keptAbroad>[]) => object,
  ): Promise<void> {
    for (let from = 0; from < sessions.length; from += sessionsMax) {
      const keepSessions = requestOf(sessions.slice(from, from + sessionsMax).map(keptAbroad));
      await this.#options.member.others.execute(cluster, { keepSessions });
    }
  }
}
