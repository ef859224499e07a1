import { invariant } from "@meridian/transport";
import type { Attached, Operation, Session } from "@meridian/tree";
import type { Refusal } from "../refusal.ts";
import type { WriteOutcome } from "../writes/offered-write.ts";

/** A stream that holds or previously held a session. */
export interface Holding {
  readonly session: number;
  /**
   * The client's sequence number for this stream within its session; 0 if the client does not
   * number its streams.
   */
  attachment: number;
  /** Whether this node numbers the stream, because its client cannot. */
  readonly takesOver: boolean;
  /** Whether the session was opened for this stream, so that no other stream can hold it. */
  readonly isFirst: boolean;
  farewell(refusal: Refusal): void;
}

/** The dependencies of `SessionHolders`. */
export interface HolderOptions {
  /** Generates a random number that identifies a log entry. */
  readonly drawNumber: () => number;
  /** Submits a command to the log. It is not sent, or sent again, once `isDropped` holds. */
  readonly submit: (
    operation: Operation,
    done: (outcome: WriteOutcome) => void,
    isDropped: () => boolean,
  ) => void;
  /** Returns the refusal to send when the log is not accepting commands. */
  readonly noLeader: () => Refusal;
}

interface Holder<Stream> {
  readonly stream: Stream;
  /** Ticket of the log entry that announces this stream to all members. */
  readonly ticket: number;
  /** Whether that entry has yet to be applied. */
  isPending: boolean;
}

/**
 * Tracks the streams on this node that hold a session. A session has at most one stream, on one
 * node. A stream that takes over a session writes a log entry, which informs every member and ends
 * the stream that previously held the session.
 */
export class SessionHolders<Stream extends Holding> {
  readonly #options: HolderOptions;
  readonly #holders = new Map<number, Holder<Stream>>();

  constructor(options: HolderOptions) {
    this.#options = options;
  }

  get(session: number): Stream | undefined {
    return this.#holders.get(session)?.stream;
  }

  /**
   * Attaches a session to a stream and ends its previous stream, on this node or another. If a
   * later stream of the same client holds the session, ends this stream instead and returns false.
   * `onKnown` runs once the stream is recorded in the log.
   *
   * A stream that takes over gets the next number. If this node lags, the log may already hold that
   * number or a higher one. The node then applies that entry before its own, which ends the stream
   * before `onKnown`, so no two streams write under one number.
   */
  take(stream: Stream, known: Session, onKnown?: () => void): boolean {
    const { session, isFirst } = stream;
    const older = this.get(session);
    invariant(known.id === session, "a stream attaches to the session that it requested");
    invariant(older !== stream, "a stream attaches to its session only once");
    const newest = Math.max(older?.attachment ?? 0, known.attachment);
    // The first stream has number 1, which the log records only with that stream's first write.
    if (stream.takesOver && !isFirst) {
      stream.attachment = Math.max(stream.attachment, newest + 1, 2);
    }
    const { attachment } = stream;
    if (attachment < newest) {
      stream.farewell(movedFrom(stream, newest));
      return false;
    }
    const ticket = this.#options.drawNumber();
    this.#holders.set(session, { stream, ticket, isPending: !isFirst });
    older?.farewell(movedFrom(older, attachment));
    if (isFirst) onKnown?.();
    else this.#tell(stream, { kind: "attach-session", session, attachment, ticket }, onKnown);
    return true;
  }

  /** Releases a stream that has ended. */
  forget(stream: Stream): void {
    if (this.get(stream.session) === stream) this.#holders.delete(stream.session);
  }

  /**
   * Handles an applied entry that records which stream holds a session.
   *
   * A door keeps its stream's number when it leaves one member for the next, so the log can have
   * both attempts under one number. The later entry holds the session. That does not apply to a
   * number that this node has chosen, which another connection of the client may have too.
   */
  onAttached({ session, attachment, ticket }: Attached): void {
    const holder = this.#holders.get(session);
    if (holder === undefined) return;
    if (holder.ticket === ticket) {
      holder.isPending = false;
      return;
    }
    const { stream, isPending } = holder;
    // An entry without a ticket is a write from this stream.
    const isHarmless = ticket === 0 || (isPending && !stream.takesOver);
    if (stream.attachment > attachment || (stream.attachment === attachment && isHarmless)) return;
    stream.farewell(movedFrom(stream, attachment));
  }

  /** Announces to all members that a stream now holds its session. */
  #tell(stream: Stream, operation: Operation, onKnown?: () => void): void {
    const { submit, noLeader } = this.#options;
    // The entry of a stream that has ended would take the session from its successor.
    const hasEnded = (): boolean => this.get(stream.session) !== stream;
    const done = (outcome: WriteOutcome): void => {
      if (hasEnded()) return;
      if (outcome.kind !== "applied") return stream.farewell(noLeader());
      const { result } = outcome.applied;
      if (result.kind === "failed") stream.farewell(result);
      else onKnown?.();
    };
    submit(operation, done, hasEnded);
  }
}

/**
 * The reason why a stream loses its session. If the client numbers its streams, a newer one exists
 * and this one ends permanently. Otherwise the node cannot know which stream the client still uses,
 * so the client may reconnect.
 */
function movedFrom({ session, attachment }: Holding, to: number): Refusal {
  const code = to > attachment ? "SESSION_MOVED" : "NOT_LEADER";
  return { code, message: `session ${session} moved to another stream, on this node or another` };
}
