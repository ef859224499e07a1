import {
  type Command,
  type Operation,
  requestKeptMs,
  type Session,
  type Tree,
} from "@meridian/tree";
import type { Clock } from "@meridian/serving";
import { sameMs } from "../leader-contact/cluster-time.ts";
import type { SessionLiveness } from "./session-liveness.ts";

/** Maximum number of nodes that one command reaps. */
const reapsMax = 500;
/** Maximum number of sessions that one command ends. */
const expiredMax = 500;
/**
 * Maximum number of sessions checked in one run, which takes about a millisecond. The next run
 * continues with the rest.
 */
const lookedAtMax = 10_000;

/** The dependencies of `ExpiryProposer`. */
export interface ExpiryProposerOptions {
  readonly tree: () => Tree;
  readonly liveness: Pick<SessionLiveness, "overdue" | "checkpoints" | "checkpointsApplied">;
  readonly clock: Clock;
  /** Returns the current term if this member is the leader and may propose, otherwise undefined. */
  readonly term: () => number | undefined;
  /** Proposes a command and returns its index; undefined if that is not possible now. */
  readonly propose: (command: Command) => number | undefined;
}

/**
 * Proposes expirations on the leader: timed-out and ousted sessions, TTL nodes, empty containers,
 * and work that earlier commands deferred. The work is proposed in batches, each after the previous
 * one is applied, so other commands can run in between. Even ten thousand sessions that expire
 * together therefore do not delay other writes.
 */
export class ExpiryProposer {
  readonly #options: ExpiryProposerOptions;
  /** The position of the session scan, and the tree that it scans. */
  #round: IterableIterator<Session> | undefined;
  #tree: Tree | undefined;
  /** Index and term of the newest proposal. */
  #index = 0;
  #term = 0;
  /** Whether the last batch was full, in which case more work may be pending. */
  #isFull = false;
  /** Whether the pending batch has checkpoints. */
  #hasCheckpoints = false;

  constructor(options: ExpiryProposerOptions) {
    this.#options = options;
  }

  /** Proposes the expirations that are due, unless the previous batch is still pending. */
  run(): void {
    const { tree: treeNow, clock, propose, term: termNow } = this.#options;
    const tree = treeNow();
    const term = termNow();
    // Proposals from an earlier term may never be applied.
    if (term === undefined || (term === this.#term && this.#index > tree.appliedIndex)) return;
    this.#term = term;
    this.#isFull = false;
    const timeMs = Math.floor(clock.wallMs());
    for (const operation of this.#due(tree, term, timeMs)) {
      const command = { session: 0, sequence: 0, acknowledged: 0, timeMs, operation };
      this.#index = propose(command) ?? this.#index;
    }
  }

  /**
   * Records that entries up to `index` were applied. After a full batch, schedules the next one.
   */
  applied(index: number): void {
    if (index < this.#index) return;
    if (this.#hasCheckpoints) this.#options.liveness.checkpointsApplied();
    this.#hasCheckpoints = false;
    if (!this.#isFull) return;
    this.#isFull = false;
    this.#options.clock.defer(() => this.run());
  }

  #due(tree: Tree, term: number, timeMs: number): readonly Operation[] {
    const { liveness, clock } = this.#options;
    const some = [...this.#some(tree)];
    const overdue = liveness.overdue(some, clock.nowMs(), expiredMax);
    const ousted = some.filter(({ isOusted }) => isOusted).map(({ id }) => id);
    const sessions = [...new Set([...ousted, ...overdue])].slice(0, expiredMax);
    const checkpoints = liveness.checkpoints(some, clock.nowMs(), lookedAtMax);
    const leases = [...checkpoints].map(([session, silentMs]) => ({ session, silentMs }));
    this.#hasCheckpoints = leases.length > 0;
    // The modification time may have been recorded by another member, whose clock may be behind.
    const paths = tree.dueReaps(timeMs - sameMs, reapsMax);
    // While writes with request ids keep coming, they make the tree forget the earlier ones.
    const reaps = paths.length > 0 || tree.isBehind || tree.requests.isDue(timeMs - requestKeptMs);
    this.#isFull = sessions.length === expiredMax || paths.length === reapsMax || tree.isBehind;
    return [
      ...(sessions.length > 0
        ? [{ kind: "expire-sessions", sessions, term, isWhole: true } as const]
        : []),
      ...(leases.length > 0 ? [{ kind: "checkpoint-leases", leases } as const] : []),
      ...(reaps ? [{ kind: "reap", paths } as const] : []),
    ];
  }

  /**
   * Yields the sessions to check next, which is all of them unless there are too many for one run.
   */
  *#some(tree: Tree): Generator<Session, undefined> {
    if (this.#tree !== tree) this.#round = undefined;
    this.#tree = tree;
    const looks = Math.min(lookedAtMax, tree.sessionCount);
    for (let looked = 0; looked < looks; looked += 1) {
      let next = this.#round?.next();
      if (next?.value === undefined) {
        this.#round = tree.sessions();
        next = this.#round.next();
      }
      if (next.done !== true) yield next.value;
    }
    return undefined;
  }
}
