import { type Clock, every } from "@meridian/serving";

/** A session that reads its node's state while its cluster has no quorum. */
export interface ReadOnlySession {
  /** Asks the cluster for a quorum, and calls `onQuorum` if it answers within `withinMs`. */
  probe(withinMs: number, onQuorum: () => void): void;
  /** Ends the connection. As in ZooKeeper, the client reconnects to write again. */
  release(): void;
}

const probeMs = 1_000;

/**
 * The read-only sessions of a door, which are released when the quorum returns. They take turns to
 * probe, so a node without a leader gets one probe a second, however many clients it has.
 */
export class ReadOnlySessions {
  readonly #sessions = new Set<ReadOnlySession>();
  #stopProbes: (() => void) | undefined;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(session: ReadOnlySession): void {
    this.#sessions.add(session);
    this.#stopProbes ??= every(this.#clock, probeMs, () => this.#probe());
  }

  delete(session: ReadOnlySession): void {
    if (!this.#sessions.delete(session) || this.#sessions.size > 0) return;
    this.#stopProbes?.();
    this.#stopProbes = undefined;
  }

  #probe(): void {
    const [next] = this.#sessions;
    if (next === undefined) return;
    this.#sessions.delete(next);
    this.#sessions.add(next);
    next.probe(probeMs, () => {
      for (const session of this.#sessions) session.release();
    });
  }
}
