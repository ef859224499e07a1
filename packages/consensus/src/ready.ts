import type { Entry, HardState, NodeId, SnapshotMark } from "./log/entry.ts";
import type { Message } from "./messages/message.ts";

/**
 * The durable log, which the core reads synchronously. The driver owns the implementation and
 * appends the entries in `Ready.persist`. Modeled on etcd's `raft.Storage`.
 */
export interface Log {
  /** Lowest index in the log: 1 for a new log, `lastIndex + 1` when empty after a snapshot. */
  firstIndex(): number;
  /** Highest index in the log; `firstIndex() - 1` when empty. */
  lastIndex(): number;
  /**
   * Returns the term of the entry at `index`, or undefined outside the log. `firstIndex() - 1` is a
   * valid index.
   */
  term(index: number): number | undefined;
  /**
   * Returns the entries in `[from, to)`, limited to `bytesMax` (sum of `data.byteLength`) but
   * always at least one. The whole range must be in the log. The caller must not modify the
   * entries.
   */
  entries(from: number, to: number, bytesMax: number): readonly Entry[];
  /**
   * Like `entries`, but returns undefined if they are damaged. A leader reads in this way what it
   * needs only for a lagging member, which then waits until the driver has repaired or compacted
   * the log. A log that cannot be damaged omits this method.
   */
  intactEntries?(from: number, to: number, bytesMax: number): readonly Entry[] | undefined;
  /** The newest durable snapshot, for members that need entries below `firstIndex`. */
  snapshot(): SnapshotMark | undefined;
}

/** The result of a read request. */
export interface ReadState {
  readonly context: number;
  /**
   * The index to apply before reading. Undefined if the read was refused because there is no leader
   * or leadership was lost; the caller should retry.
   */
  readonly index: number | undefined;
}

/** Current role of a member, and related state that its driver reacts to. */
export interface SoftState {
  readonly role: "follower" | "pre-candidate" | "candidate" | "leader" | "learner";
  readonly term: number;
  readonly leader: NodeId | undefined;
  /** Whether the leader is transferring leadership and accepts no proposals. */
  readonly transferring: boolean;
  /**
   * Whether this member lost its log and has not recovered it yet. It neither votes nor campaigns.
   */
  readonly recovering: boolean;
  /** Whether a forced configuration is in effect but not yet committed. */
  readonly forced: boolean;
}

/**
 * The work produced by the inputs since the last `Ready`. The driver, in order:
 * 1. hands `send` to the transport immediately, even while the disk is busy;
 * 2. writes `persist` durably (state, snapshot reset and entries in one sync), then calls
 *    `persisted(persist.mark)` and sends `persist.send`, which must not be sent earlier;
 * 3. applies `committed` in order, then calls `applied(index)`.
 *
 * The driver may take a later `Ready` while an earlier `persist` is being written, but must write
 * them in order. After a `persist.reset`, later `committed` entries are held back until the reset
 * is durable.
 */
export interface Ready {
  readonly send: readonly Message[];
  readonly persist: Persist | undefined;
  /**
   * Entries that are durable on a quorum, though not necessarily on this member. They may be
   * applied immediately.
   */
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadState[];
  /** The new soft state, or undefined if it has not changed. */
  readonly soft: SoftState | undefined;
}

/** A batch of state that the driver must write durably. */
export interface Persist {
  /**
   * The state to write. Present if the term or vote changed, or the commit index is worth
   * recording.
   */
  readonly hardState: HardState | undefined;
  /** Entries to append. They replace any existing entries at or after the first entry's index. */
  readonly entries: readonly Entry[];
  /**
   * If set, the log is cleared and resumes after this snapshot. The reset happens before `entries`
   * are appended.
   */
  readonly reset: SnapshotMark | undefined;
  /** Messages that may be sent only after this write is durable: votes and responses to appends. */
  readonly send: readonly Message[];
  readonly mark: PersistMark;
}

/**
 * Identifies a durable write. It guards against the ABA problem when entries are rewritten while
 * the write is in progress.
 */
export interface PersistMark {
  readonly term: number;
  readonly index: number;
  readonly logTerm: number;
  /**
   * Sequence number of the write, starting at 1 in each run. A report covers all earlier writes, so
   * the driver may merge writes.
   */
  readonly sequence: number;
}
