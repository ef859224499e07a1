import {
  invariant,
  isWrite,
  largeMessageBytes,
  type Retry,
  type Watchdog,
} from "@meridian/transport";
import type { Jumps } from "@meridian/tree";
import {
  type Encodable,
  type IError,
  type IHello,
  type IReadResult,
  type IRequest,
  type IResponse,
  type IServerFrame,
  type IWatchEvents,
  type IWelcome,
  MeridianError,
} from "@meridian/wire";
import { retryOf, type Runtime } from "../runtime.ts";
import { nameOf, type NodeStream, type Settle, type Visitor } from "./access.ts";
import type { SessionNode, Dialer } from "./clusters.ts";

/** Callbacks for a session's events in one cluster. */
export interface StreamEvents {
  /** Called when the session is open and requests may be submitted. */
  welcome(welcome: IWelcome): void;
  /** Called with the watch events that arrive between two responses, in order. */
  events(events: readonly IWatchEvents[]): void;
  /** Called before delayed requests are resent, which renews the session. */
  retrying?(): void;
  /**
   * Called when the stream has ended, with the reason if there is one. No further events follow.
   */
  ended(reason: IError | undefined): void;
  /**
   * Called on an internal error in the door. The stream has ended; other sessions are unaffected.
   */
  failed(error: unknown): void;
}

/** Options for opening a stream. */
export interface StreamOptions extends Runtime {
  readonly dial: Dialer;
  /** Timeout for a welcome or the end of the session, or undefined for no timeout. */
  readonly responseTimeoutMs: number | undefined;
  readonly visitor: Visitor;
  readonly hello: Encodable<IHello>;
  /** Returns ids that are unique within the client's connection. */
  readonly nextId: () => number;
  /** Whether another member may take the stream over. Its watches would be lost. */
  readonly mayResume?: (() => boolean) | undefined;
  /** Whether the stream begins on a connection of its own. See `Dialer`. */
  readonly isAlone?: boolean;
}

/** A member that has been sent the hello. What it says counts only while the state names it. */
interface Member {
  readonly node: SessionNode;
  /** Ends the round of hellos, so that no other member is tried. */
  readonly stay: () => void;
  /** Lets the round go on with the next member. Has no effect after `stay`. */
  readonly pass: () => void;
  stream?: NodeStream;
  watchdog?: Watchdog | undefined;
}

/**
 * Where a stream stands. It goes from `seeking` by way of `greeting` to `attached`, and back to
 * `seeking` when it leaves its member. It can close in any state, and then stays closed.
 */
type State =
  | { readonly kind: "seeking" | "closed"; readonly member?: undefined }
  | { readonly kind: "greeting" | "attached"; readonly member: Member };

/** The goodbye of a session. It outlasts a change of member. */
interface Ending {
  /** Until when another member may be asked to end the session. */
  readonly byMs: number;
  /** Whether the client has gone, so that only the confirmation is awaited. */
  readonly isClientGone: boolean;
}

interface Open {
  readonly request: Encodable<IRequest>;
  readonly settle: Settle;
  /** The sequence number of the latest write up to this request. */
  readonly writesBefore: number;
  isAnswered: boolean;
  /** The results so far of a multi read that arrives in parts. */
  results?: readonly IReadResult[];
}

/**
 * The gap in sequence numbers between consecutive streams of a session. The node may not have
 * applied all writes from the old stream yet, and writes on the new stream must not be mistaken for
 * retries.
 */
const sequenceGap = 2 ** 20;
const silent = new MeridianError("NOT_LEADER", "no member of the cluster is responding");

/**
 * A session's stream to one cluster. It numbers requests, batches each turn's requests into one
 * frame, and matches responses to requests. Requests rejected due to overload are retried in order.
 * Where permitted, it goes on at another member: the log recognizes the writes that it sends again.
 */
export class ClusterStream {
  /** The cluster's welcome message; undefined until the session is open. */
  welcome: IWelcome | undefined;
  /** The cluster's zxid jumps, complete at least up to the latest response. */
  jumps: Jumps = [];
  /** The index of the entry that ended the session; 0 if it is not known. */
  endIndex = 0;
  readonly #options: StreamOptions;
  #events: StreamEvents;
  #state: State = { kind: "seeking" };
  #ending: Ending | undefined;
  /** Why the latest member did not open the session. */
  #refusal: IError | undefined = silent.toWire();
  /** The member that this round of hellos has last left without waiting for its answer. */
  #unawaited: SessionNode | undefined;
  /** The member that was greeted last. */
  #latest: SessionNode | undefined;
  readonly #open = new Map<number, Open>();
  /** Unanswered writes, oldest first. */
  readonly #writes: Open[] = [];
  #unsent: Encodable<IRequest>[] = [];
  /** Requests that were rejected due to overload. */
  #refused: Encodable<IRequest>[] = [];
  /** The next attempts: to send those requests, to find a member, and to follow the leader. */
  readonly #next: Readonly<Record<"send" | "attach" | "follow", Retry>>;
  /** How many of the visitor's identities have been sent to the node. */
  #identities = 0;
  #lastSequence = 0;
  #isAlone: boolean;
  /** Whether a long response has arrived in part. */
  #isInParts = false;
  /** The leader that the member has named last. */
  #leader = "";
  /** The moves towards that leader so far. */
  #moves = 0;

  constructor(options: StreamOptions, events: StreamEvents) {
    this.#options = options;
    this.#events = events;
    this.#isAlone = options.isAlone ?? false;
    const follow = retryOf(options, "move");
    this.#next = { send: retryOf(options), attach: retryOf(options), follow };
    this.#attach(options.hello, options.clock.nowMs());
  }

  /** Whether the cluster has a member that answers, with or without a leader. */
  get isReachable(): boolean {
    return this.#latest !== undefined && this.#latest.isClusterReachable?.() !== false;
  }

  /** Queues a request and takes ownership of it. `flush` sends it. */
  submit(request: Encodable<IRequest>, settle: Settle): void {
    const id = request.id ?? this.#options.nextId();
    const sequence = isWrite(request) ? (this.#lastSequence += 1) : 0;
    const open = {
      request: Object.assign({}, request, { id, sequence }),
      settle,
      writesBefore: this.#lastSequence,
      isAnswered: false,
    };
    this.#open.set(id, open);
    if (sequence > 0) this.#writes.push(open);
    this.#unsent.push(open.request);
  }

  /**
   * Sends the queued requests, and any identities that the visitor has authenticated since the last
   * frame.
   */
  flush(): void {
    const { identities = [] } = this.#options.visitor;
    const visitor = identities.length === this.#identities ? undefined : { identities };
    if (this.#unsent.length === 0 && visitor === undefined) return;
    const { kind, member } = this.#state;
    if (kind !== "attached") return;
    const isHeavy = !this.#isAlone && this.#options.mayResume && isLarge(this.#unsent);
    if (isHeavy && this.#mayResume) {
      this.#isAlone = true;
      return this.#resume();
    }
    const requests = this.#unsent;
    this.#unsent = [];
    this.#identities = identities.length;
    const acknowledged = (this.#writes[0]?.request.sequence ?? this.#lastSequence + 1) - 1;
    member.stream?.send({ requests, acknowledged, visitor });
    this.#checkWay(member);
  }

  /** Schedules the checks of the way to a remote member. */
  #checkWay({ node, watchdog }: Member): void {
    if (node.isRoundabout === undefined) return;
    if (this.#open.size > 0) watchdog?.expect();
    // The best member may have been unfit when the session chose, as it is during an election.
    if (this.#writes.length > 0 && !this.#next.follow.isPending) this.#followLater(false);
  }

  /** Reports that the client has read everything that was sent to it. */
  drained(): void {
    this.#state.member?.stream?.drained?.();
  }

  /** Ends the session, not just the stream. `ended` is called afterwards. */
  goodbye(): void {
    this.#ending ??= this.#endingOf(false);
    this.flush();
    const { kind, member } = this.#state;
    if (kind !== "attached") return;
    if (member.node.isRoundabout !== undefined) member.watchdog?.expect();
    member.stream?.send({ goodbye: true });
  }

  /** Ends the session, and calls `done` on completion or timeout. No further events follow. */
  leave(done: () => void): void {
    if (this.#state.kind === "closed" || this.welcome === undefined) {
      this.close();
      return done();
    }
    const nothing = (): void => undefined;
    this.#open.clear();
    this.#events = { welcome: nothing, events: nothing, failed: done, ended: done };
    this.#ending = this.#endingOf(true);
    this.#state.member?.watchdog?.expect();
    this.goodbye();
  }

  /** Closes the stream without calling `ended`. The session remains until it expires. */
  close(): void {
    if (this.#state.kind === "closed") return;
    this.#state.member?.stay();
    for (const retry of Object.values(this.#next)) retry.cancel();
    this.#become({ kind: "closed" });
  }

  /** Changes the state, and lets go of a member that the new state does not name. */
  #become(next: State): void {
    const { kind, member } = this.#state;
    invariant(kind !== "closed", "a closed stream stays closed");
    invariant(next.kind !== "attached" || next.member === member, "only a greeted member attaches");
    this.#state = next;
    if (member === undefined || member === next.member) return;
    member.watchdog?.stop();
    member.stream?.close();
    member.pass();
  }

  #endingOf(isClientGone: boolean): Ending {
    const byMs = this.#options.clock.nowMs() + (this.welcome?.timeoutMs ?? 0) / 3;
    return { byMs: this.#ending?.byMs ?? byMs, isClientGone };
  }

  /** Offers a hello to the members, round after round. The first round began at `sinceMs`. */
  #attach(hello: Encodable<IHello>, sinceMs: number): void {
    if (this.#state.kind === "closed") return;
    this.#unawaited = undefined;
    this.#options
      .dial((node, signal) => this.#greet(node, hello, signal), this.#isAlone)
      .catch((error: unknown) => {
        if (!(error instanceof MeridianError)) this.#fail(error);
        else if (this.#options.clock.nowMs() - sinceMs >= this.#patienceMs)
          this.#end(this.#refusal);
        else this.#next.attach.later(() => this.#attach(hello, sinceMs));
      });
  }

  /**
   * The time within which another round may begin. A new stream normally gets one round, so that
   * its client can try another door. But a member that the door has left during an election has
   * refused nothing. Unless the door is cut off, it then goes on while a client waits in silence.
   */
  get #patienceMs(): number {
    const timeoutMs = this.welcome?.timeoutMs ?? this.#options.hello.timeoutMs ?? 0;
    if (this.#unawaited?.isClusterReachable?.() === true) return (2 * timeoutMs) / 3;
    return this.welcome === undefined ? 0 : timeoutMs / 3;
  }

  /** A read that is sent again must not see a later write of the session. */
  get #mayResume(): boolean {
    const { mayResume, clock } = this.#options;
    if (mayResume === undefined || this.#isInParts) return false;
    if (this.#ending !== undefined) return clock.nowMs() < this.#ending.byMs;
    const read = [...this.#open.values()].find(({ request }) => !request.sequence && !request.ping);
    const isOvertaken = read !== undefined && read.writesBefore < this.#lastSequence;
    return !isOvertaken && mayResume();
  }

  /**
   * Leaves the member for the best one. The stream keeps its number, so a later connection of the
   * client keeps the session.
   */
  #resume(): void {
    invariant(this.#state.kind === "attached", "only an attached stream changes its member");
    invariant(this.welcome !== undefined, "an attached stream has been welcomed");
    const { attachment } = this.welcome;
    this.#become({ kind: "seeking" });
    this.#refused = [];
    this.#unsent = [...this.#open.values()].map(({ request }) => request);
    const hello = { ...this.#options.hello, create: false, takesOver: false, attachment };
    this.#attach(hello, this.#options.clock.nowMs());
  }

  /** Sends the hello to a member. Rejects if another member may give a better answer. */
  #greet(node: SessionNode, hello: Encodable<IHello>, signal?: AbortSignal): Promise<void> {
    const { visitor } = this.#options;
    return new Promise((stay, pass) => {
      if (this.#state.kind === "closed" || this.#state.kind === "attached") return stay();
      const member: Member = { node, stay, pass: () => pass(silent) };
      this.#become({ kind: "greeting", member });
      this.#latest = node;
      const leave = (): void => {
        if (this.#state.member === member) this.#unawaited = node;
        this.#lose(member, silent.toWire());
      };
      signal?.addEventListener("abort", leave);
      const handler = {
        onFrame: (frame: IServerFrame) => {
          if (this.#state.member === member) this.#take(member, frame);
        },
        onPart: () => member.watchdog?.heard(),
        onClose: (error: Error | undefined) => this.#lose(member, reasonOf(error)),
      };
      member.watchdog = this.#attend(node, leave);
      member.watchdog?.expect();
      member.stream = node.session(handler, visitor);
      this.#identities = visitor.identities?.length ?? 0;
      member.stream.send({ hello });
    });
  }

  /** Handles the end of the stream to a member. */
  #lose(member: Member, reason: IError | undefined): void {
    if (this.#state.member !== member) return;
    if (isFinal(reason)) return this.#end(reason);
    this.#refusal = reason;
    if (this.#state.kind === "greeting") return this.#become({ kind: "seeking" });
    // Sending the same reads again would keep the member overloaded, and the client waiting.
    if (nameOf(reason) !== "OVERLOADED" && this.#mayResume) this.#resume();
    else this.#end(reason);
  }

  #attend(node: SessionNode, onSilent: () => void): Watchdog | undefined {
    const { responseTimeoutMs = Infinity, hello } = this.#options;
    if (node.isRoundabout === undefined && responseTimeoutMs === Infinity) return undefined;
    const isAttached = (): boolean => this.#state.kind === "attached";
    const limitMs = () =>
      isAttached() && !this.#ending?.isClientGone ? Infinity : responseTimeoutMs;
    let oldest: { readonly open: Open; readonly seenAtMs: number } | undefined;
    const waitedMs = (): number => {
      const [open] = this.#open.values();
      const nowMs = this.#options.clock.nowMs();
      if (open !== oldest?.open) oldest = open && { open, seenAtMs: nowMs };
      return oldest === undefined ? -1 : nowMs - oldest.seenAtMs;
    };
    const isCostly = (): boolean => isAttached() && !this.#mayResume;
    // A client pings after a third of its timeout, and disconnects after two.
    const answerWithinMs = () => (this.welcome?.timeoutMs || hello.timeoutMs || Infinity) / 3;
    return node.attend?.({ limitMs, waitedMs, isCostly, answerWithinMs, onSilent });
  }

  #take(member: Member, frame: IServerFrame): void {
    try {
      this.#onFrame(member, frame);
      const isFar = member.node.isRoundabout !== undefined;
      const owes = this.#open.size > 0 || this.#ending !== undefined;
      if (this.#state.kind === "attached" && !this.#ending?.isClientGone)
        member.watchdog?.heard(isFar && owes);
      if (member.stream?.drained === undefined) this.#options.visitor.onForwarded?.();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    this.close();
    this.#events.failed(error);
  }

  #onFrame(member: Member, frame: IServerFrame): void {
    const { welcome, responses, events, farewell, endIndex, jumps, leader } = frame;
    if (leader !== "") this.#onLeader(leader);
    if (jumps.length > 0) this.jumps = jumps;
    if (welcome !== undefined) this.#onWelcome(member, welcome);
    let next = 0;
    let between: IWatchEvents[] = [];
    for (const told of events) {
      const end = responses.length - told.laterResponses;
      if (next < end && between.length > 0) {
        this.#tell(between);
        between = [];
      }
      for (; next < end; next += 1) this.#answer(responses[next]);
      between.push(told);
    }
    if (between.length > 0) this.#tell(between);
    for (; next < responses.length; next += 1) this.#answer(responses[next]);
    if (farewell === undefined) return;
    this.endIndex = endIndex;
    this.#lose(member, farewell);
  }

  #onWelcome(member: Member, welcome: IWelcome): void {
    this.#next.attach.reset();
    member.stay();
    const isResumed = this.welcome !== undefined;
    this.#become({ kind: "attached", member });
    this.welcome = welcome;
    this.#leader = welcome.leader;
    this.jumps = welcome.jumps;
    if (isResumed) return this.#ending === undefined ? this.flush() : this.goodbye();
    this.#lastSequence = welcome.appliedSequence + sequenceGap;
    this.#events.welcome(welcome);
  }

  #onLeader(leader: string): void {
    this.#leader = leader;
    this.#moves = 0;
    this.#followLater(true);
  }

  /** Schedules a move: from a follower for a new leader, or else if there is a shorter way. */
  #followLater(isNewLeader: boolean): void {
    if (!this.#options.mayResume) return;
    // Only a move lengthens the delay, and a look that finds no reason for one does not.
    this.#next.follow.attempts = this.#moves;
    this.#next.follow.later(() => {
      const { kind, member } = this.#state;
      if (kind !== "attached" || !this.#mayResume) return;
      const isLeftBehind = isNewLeader && this.#leader !== this.welcome?.node;
      if (!isLeftBehind && member.node.isRoundabout?.(this.#leader) !== true) return;
      this.#moves += 1;
      this.#resume();
    });
  }

  #tell(events: readonly IWatchEvents[]): void {
    if (this.#state.kind !== "closed") this.#events.events(events);
  }

  #answer(response: IResponse | undefined): void {
    if (response === undefined || this.#state.kind !== "attached") return;
    const open = this.#open.get(response.id);
    if (open === undefined) return;
    const { error, children, reads } = response;
    if (nameOf(error) === "OVERLOADED" && error?.hint !== "watchesMax") {
      return this.#again(open.request, error?.retryAfterMs ?? 0);
    }
    this.#isInParts = (children ?? reads)?.more === true;
    if (reads === undefined) return this.#settle(open, response);
    open.results = [...(open.results ?? []), ...reads.parts];
    if (!reads.more) this.#settle(open, { ...response, reads: { ...reads, parts: open.results } });
  }

  #settle(open: Open, response: IResponse): void {
    if (!this.#isInParts) this.#open.delete(response.id);
    open.isAnswered = true;
    // Do not retain the data of an idle client's last write in memory.
    while (this.#writes[0]?.isAnswered === true) this.#writes.shift();
    open.settle(response);
  }

  /** Schedules a retry. Rejected requests are resent together, to preserve their order. */
  #again(request: Encodable<IRequest>, afterMs: number): void {
    this.#refused.push(request);
    const { send } = this.#next;
    if (send.isPending) return;
    send.reset();
    send.later(() => {
      this.#events.retrying?.();
      const refused = this.#refused.toSorted((a, b) => (a.id ?? 0) - (b.id ?? 0));
      this.#refused = [];
      this.#unsent = [...refused, ...this.#unsent];
      this.flush();
    }, afterMs);
  }

  #end(reason: IError | undefined): void {
    if (this.#state.kind === "closed") return;
    this.close();
    this.#events.ended(reason);
  }
}

function isLarge(requests: readonly Encodable<IRequest>[]): boolean {
  const parts = requests.flatMap((request) => request.multi?.operations ?? [request]);
  const sizes = parts.map(({ set, create }) => (set ?? create)?.data?.byteLength ?? 0);
  return sizes.reduce((sum, bytes) => sum + bytes, 0) >= largeMessageBytes;
}

/** Whether an error means that the session has ended, or never belonged to this client. */
export function isRefused(reason: IError | undefined): boolean {
  const code = nameOf(reason);
  return code === "SESSION_EXPIRED" || code === "BAD_ARGUMENTS" || code === "PERMISSION_DENIED";
}

/** Whether every member of the cluster would refuse a hello for the same reason. */
export function isFinal(reason: IError | undefined): boolean {
  return isRefused(reason) || nameOf(reason) === "SESSION_MOVED";
}

/** Converts a stream's error to a close reason; undefined if the stream ended cleanly. */
function reasonOf(error: Error | undefined): IError | undefined {
  if (error === undefined) return undefined;
  return (
    error instanceof MeridianError ? error : new MeridianError("UNKNOWN", error.message)
  ).toWire();
}
