import { type Clock, weightOfChanges, type WriteWindow } from "@meridian/serving";
import type { Reservation } from "@meridian/transport";
import { indexUpTo, shownAt } from "@meridian/tree";
import {
  Consistency,
  type Encodable,
  type IError,
  type IHello,
  type IRequest,
  type IResponse,
  type IStat,
  type IWatchEvents,
  type IWelcome,
} from "@meridian/wire";
import { nameOf, type Visitor } from "../node/access.ts";
import { isRefused } from "../node/cluster-stream.ts";
import { SessionLink, type DoorContext } from "../node/session-link.ts";
import { AnswerQueue, type Place } from "./answer-queue.ts";
import type { ClientIdentities } from "./client-identities.ts";
import { type ConnectionCharges, requestBytes } from "./connection-charges.ts";
import type { Traffic } from "./traffic.ts";
import { accepted, expired, type Greeting } from "./handshake.ts";
import type { HiddenRecords } from "./hidden-records.ts";
import { JuteError, JuteReader } from "./jute/reader.ts";
import { JuteWriter, type Packet } from "./jute/writer.ts";
import type { Received } from "./packet-reader.ts";
import { errorCode } from "./protocol/error-code.ts";
import { isClose, isPing, opcode, xid } from "./protocol/opcode.ts";
import { replyHeader, requestHeader, watchEvent } from "./protocol/record.ts";
import type { ReadOnlySession, ReadOnlySessions } from "./read-only-sessions.ts";
import type { RootedPaths } from "./rooted-paths.ts";
import { shownStat, withShownStats } from "./shown-stats.ts";
import { type Differences, shownAnswer } from "./shown-answer.ts";
import type { SystemNodes } from "./system-nodes.ts";
import { type Plan, type Reply, type Translator, Unanswerable } from "./translation/plan.ts";
import { needsQuorum, ruleOfOpcode } from "./translation/table.ts";
import { type ClientEvent, WatchBook } from "./watch-book.ts";

/** `KeeperState.SyncConnected`. */
const connected = 3;
/** How long a client waits for this node to catch up if the client has seen a later state. */
const catchUpMs = 5_000;

/** The connection that carries a session. */
export interface SessionOutlet {
  write(packet: Packet): void;
  /** Reads on, if the connection has waited for open requests. A write does so too. */
  resume(): void;
  /** Holds packets back, or sends them again. Those that are held at the end are dropped. */
  mute(isMuted: boolean): void;
  /** Time since the last packet was written. */
  silenceMs(): number;
  /** How long the client has been idle while the door was reading from it. */
  idleMs(): number;
  /** Closes the connection after flushing it. The client reconnects automatically. */
  end(reason: string): void;
  /** Ends the session after an internal error in the door. */
  fail(error: unknown): void;
}

/** The dependencies of a session. */
export interface SessionOptions {
  readonly context: DoorContext;
  readonly paths: RootedPaths;
  readonly system: SystemNodes;
  readonly hidden: HiddenRecords;
  readonly readers: ReadOnlySessions;
  readonly visitor: Visitor;
  readonly identities: ClientIdentities;
  readonly charges: ConnectionCharges;
  readonly greeting: Greeting;
  readonly outlet: SessionOutlet;
  readonly traffic: Traffic;
  /** Returns the window for the store's writes at this door, while the store has neighbours. */
  readonly window: () => WriteWindow | undefined;
}

/** A ZooKeeper client connection, backed by a session on the node. */
export class ZookeeperSession implements ReadOnlySession {
  readonly watches: WatchBook;
  /** Whether the client has asked to close the session. Its later requests are dropped. */
  isClosing = false;
  /** The latest log index that was sent to the client. */
  #lastIndex = 0;
  readonly #connect: (hello: Encodable<IHello>) => SessionLink;
  #link: SessionLink;
  /** Whether the node has no quorum, in which case the client reads the node's local state. */
  #isReadOnly = false;
  readonly #readers: ReadOnlySessions;
  readonly #clock: Clock;
  readonly #answers: AnswerQueue;
  readonly #clusters: SessionOptions["context"]["clusters"];
  readonly #greeting: Greeting;
  readonly #outlet: SessionOutlet;
  readonly #translator: Translator;
  readonly #charges: ConnectionCharges;
  #window: SessionOptions["window"];
  /** The writes that count in the window, each with the function that ends that. */
  #entered: Map<Place, (hasPassed: boolean) => void> | undefined;
  /** The size of the identities that has been charged. */
  #identityBytes = 0;
  /** The sum of `Plan.heldBytes` over the plans that are under way. */
  #planBytes = 0;
  /** Number of open pings that bypass the order of responses. */
  #pings = 0;
  #welcome: IWelcome | undefined;
  readonly #differences: Differences;
  /** Whether the session has been confirmed to the client. */
  #isAccepted = false;
  #pingedAtMs = -Infinity;
  #isFlushing = false;
  /** Packets held until the session is open, or until the `#fence` request is answered. */
  #held: (readonly [Received, Reservation | undefined])[] = [];
  #heldBytes = 0;
  /** The request that later requests must wait for. */
  #fence: Place | undefined;
  /** The pending response to the client's close request, if any. */
  #closing: { readonly place: Place; readonly xid: number } | undefined;

  constructor(options: SessionOptions) {
    const { context, paths, system, visitor, identities, greeting, outlet, traffic } = options;
    this.#readers = options.readers;
    this.#clock = context.clock;
    this.#clusters = context.clusters;
    this.#greeting = greeting;
    this.#outlet = outlet;
    this.#charges = options.charges;
    this.#window = options.window;
    this.#answers = new AnswerQueue((packet) => outlet.write(packet), traffic, context.clock);
    this.#connect = (hello) =>
      new SessionLink(context, visitor, hello, {
        welcome: (welcome) => this.#open(welcome),
        events: (events) => this.#tell(events),
        retrying: () => this.#onRetry(),
        muted: (isMuted) => outlet.mute(isMuted),
        ended: (reason) => this.#end(reason),
        failed: (error) => outlet.fail(error),
      });
    this.#link = this.#connect(greeting.hello ?? {});
    const send = (request: Encodable<IRequest>): void => {
      this.#link.submit(request, () => {});
      this.#flushSoon();
    };
    this.watches = new WatchBook(() => this.#link.nextId(), send, options.charges.watches);
    const arrivalOf = (path: string): number => context.clusters.arrivalOf(path);
    const indexOf = (zxid: number): number => indexUpTo(this.#link.jumps, zxid);
    const movedStat = (stat: IStat): IStat | undefined =>
      context.clusters.hasMovedWhole ? shownStat(this.#link.jumps, stat) : undefined;
    const { hidden } = options;
    this.#differences = { hidden, system };
    const more = { arrivalOf, indexOf, movedStat };
    this.#translator = { paths, system, watches: this.watches, identities, ...more };
  }

  /** The latest zxid that was sent to the client. */
  get lastZxid(): number {
    return shownAt(this.#link.jumps, this.#lastIndex);
  }

  /** The negotiated session parameters; undefined until the session is open. */
  get welcome(): IWelcome | undefined {
    return this.#welcome;
  }

  /** Number of outstanding requests. */
  get openRequests(): number {
    return this.#answers.size + this.#held.length + this.#pings;
  }

  /** Total size of the outstanding requests. */
  get openBytes(): number {
    return this.#answers.bytes + this.#heldBytes;
  }

  /** The memory of the outstanding requests. A packet exists also in its decoded form. */
  get heldBytes(): number {
    const { size, bytes, waitingBytes } = this.#answers;
    const open = (size + this.#held.length + this.#pings) * requestBytes;
    return open + 2 * (bytes + this.#heldBytes) + waitingBytes + this.#planBytes;
  }

  /**
   * Whether a request may start while earlier ones are open. Beyond the store's window, a write
   * waits in its socket, and not in the log ahead of the neighbours' writes.
   */
  mayPipeline(type: number | undefined): boolean {
    const { effect, runsAlone } = ruleOfOpcode(type);
    if (runsAlone) return false;
    const window = effect === "entry" ? this.#window() : undefined;
    return window === undefined || (this.#held.length === 0 && window.admits());
  }

  /** Handles a client request. Call `flush` after the last request of a turn. */
  take(request: Received, reservation: Reservation | undefined): void {
    if (this.isClosing) return reservation?.release();
    this.isClosing = request.kind === "packet" && isClose(request.bytes);
    const mayWait = isPing(request.bytes) && this.#answers.size > 0 && this.#mayAnswerLate;
    if (!mayWait) return this.#enqueue(request, reservation);
    reservation?.release();
    this.#pingOutOfTurn(0);
  }

  /**
   * Whether an answer may wait for longer than a client waits for its heartbeat: for a write to
   * settle, or for a mirror that is behind.
   */
  get #mayAnswerLate(): boolean {
    const { hasLocalReads, home, own } = this.#clusters;
    return hasLocalReads || home !== own;
  }

  flush(): void {
    this.#link.flush(true);
  }

  onZonesChanged(): void {
    this.#link.onZonesChanged();
  }

  drained(): void {
    this.#link.drained();
  }

  /**
   * Pings the node on behalf of a client whose own pings are queued behind its other input, and
   * forwards the response. A client pings after a third of its timeout, and disconnects after two
   * thirds.
   */
  keepAlive(): void {
    const { timeoutMs = 0 } = this.#welcome ?? {};
    const nowMs = this.#clock.nowMs();
    if (!this.#isAccepted || nowMs - this.#pingedAtMs < timeoutMs / 6) return;
    this.#pingedAtMs = nowMs;
    this.#pingOutOfTurn(timeoutMs / 3);
  }

  /** Pings the node, and tells a client that has by then heard nothing for `silenceMs`. */
  #pingOutOfTurn(silenceMs: number): void {
    this.#pings += 1;
    this.#link.submit({ ping: {} }, ({ error }) => {
      this.#pings -= 1;
      if (error !== undefined || this.#outlet.silenceMs() < silenceMs) return this.#outlet.resume();
      const to = new JuteWriter();
      replyHeader.write(to, { xid: xid.ping, zxid: this.lastZxid, error: 0 });
      this.#outlet.write(to.packet());
    });
    this.#link.flush();
  }

  /** Handles the loss of the connection. The session remains until it expires. */
  close(): void {
    this.#readers.delete(this);
    this.#link.close();
    for (const end of this.#entered?.values() ?? []) end(false);
    this.#entered = undefined;
    this.#window = () => undefined;
  }

  probe(withinMs: number, onQuorum: () => void): void {
    const sync = { path: this.#translator.paths.root };
    this.#link.submit({ sync, deadlineMs: withinMs }, ({ error }) => {
      if (error === undefined) onQuorum();
    });
    this.#link.flush();
  }

  release(): void {
    this.#outlet.end("quorum was restored");
  }

  #open(granted: IWelcome): void {
    const { sessionId = 0, timeoutMs = 0 } = this.#greeting.hello ?? {};
    const welcome = this.#isReadOnly ? { ...granted, sessionId, timeoutMs } : granted;
    this.#welcome = welcome;
    // The node has applied this session attachment, and therefore every zxid jump the client saw.
    const index = this.#translator.indexOf(this.#greeting.lastZxidSeen);
    if (index === 0) return this.#accept(welcome);
    const after = [{ cluster: welcome.cluster, incarnation: welcome.incarnation, index }];
    const exists = { path: this.#translator.paths.root };
    // The position orders the read, so it needs no quorum.
    const read = { exists, after, consistency: Consistency.EVENTUAL, deadlineMs: catchUpMs };
    this.#link.submit(read, ({ error }) => {
      if (error === undefined) this.#accept(welcome);
      else this.#outlet.end(`the client has seen a later zxid than this node: ${error.message}`);
    });
    this.#link.flush();
  }

  #accept(welcome: IWelcome): void {
    this.#outlet.write(accepted(this.#greeting, welcome, this.#isReadOnly));
    this.#isAccepted = true;
    this.#goOn();
  }

  /**
   * Handles a retry. Requests delayed by rate limits must not keep a dead client's session alive.
   */
  #onRetry(): void {
    const { timeoutMs = Infinity } = this.#welcome ?? {};
    if (this.#outlet.idleMs() > timeoutMs)
      this.#outlet.end("the client sent nothing within its session timeout");
    else this.keepAlive();
  }

  #goOn(): void {
    const held = this.#held;
    this.#held = [];
    this.#heldBytes = 0;
    for (const [packet, reservation] of held) this.#enqueue(packet, reservation);
    this.#link.flush();
  }

  #enqueue(request: Received, reservation: Reservation | undefined): void {
    if (this.#isAccepted && this.#fence === undefined) return this.#handle(request, reservation);
    this.#held.push([request, reservation]);
    this.#heldBytes += request.bytes.byteLength;
  }

  #handle({ kind, bytes }: Received, reservation: Reservation | undefined): void {
    const from = new JuteReader(bytes);
    const { xid: id, type } = requestHeader.read(from);
    const place = this.#answers.open(bytes.byteLength, reservation);
    if (kind === "too-long") return this.#reply(place, id, { error: errorCode.marshallingError });
    if (type === opcode.closeSession) {
      this.#closing = { place, xid: id };
      return this.#closeWhenIdle();
    }
    const rule = ruleOfOpcode(type);
    if (this.#isReadOnly && needsQuorum(rule)) {
      return this.#reply(place, id, { error: errorCode.notReadOnly });
    }
    if (rule.translate === undefined) {
      this.#reply(place, id, { error: errorCode.unimplemented });
      return this.#outlet.end(`unknown request type ${type}`);
    }
    let plan: Plan;
    try {
      plan = rule.translate(from, this.#translator);
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      return this.#reply(place, id, { error: errorCode.marshallingError });
    }
    if (!this.#admits(plan)) return this.#reply(place, id, { error: errorCode.systemError });
    const { bytes: identityBytes } = this.#translator.identities;
    if (identityBytes > this.#identityBytes) this.#charges.setIdentities(identityBytes);
    this.#identityBytes = identityBytes;
    if (plan.isFence === true) this.#fence = place;
    if (rule.effect === "entry") this.#enter(place, plan);
    this.#follow(plan, place, id);
  }

  /** Whether a multi fits. A client ignores an error when it sets its watches, and must be cut. */
  #admits({ heldBytes, isFence }: Plan): boolean {
    if (heldBytes === undefined || isFence === true) return true;
    return this.#charges.takeRequests(this.heldBytes + heldBytes);
  }

  #enter(place: Place, { requests }: Plan): void {
    const changes = requests[0]?.multi?.operations?.length ?? 1;
    const end = this.#window()?.enter(weightOfChanges(changes, place.bytes));
    if (end !== undefined) (this.#entered ??= new Map()).set(place, end);
  }

  /** Sends a plan's requests to the node, and responds to the client once all have completed. */
  #follow({ requests, reply, take, heldBytes = 0 }: Plan, place: Place, id: number): void {
    const answers: IResponse[] = [];
    let left = requests.length;
    this.#planBytes += heldBytes;
    // A request whose connection is cut here is never sent.
    if (heldBytes > 0) this.#charges.setRequests(this.heldBytes);
    const finish = (): void => {
      this.#planBytes -= heldBytes;
      const made = this.#unlessUnanswerable(() => reply(answers));
      if (made === undefined) return;
      if ("error" in made) this.#reply(place, id, made);
      else {
        for (const event of made.events ?? []) this.#answers.tell(this.#packetOf(event));
        this.#follow(made, place, id);
        this.#flushSoon();
      }
    };
    if (left === 0) return finish();
    for (const [at, request] of requests.entries()) {
      this.#link.submit(request, (given) => {
        if (this.#link.hasLeft) return this.#link.onZonesChanged();
        const show = (): IResponse => shownAnswer(this.#differences, request, given);
        const answer = this.#unlessUnanswerable(show);
        if (answer === undefined) return;
        if (take !== undefined) this.#unlessUnanswerable(() => take(answer, at));
        if (answer.children?.more === true) return;
        answers[at] = withShownStats(this.#link, request, answer);
        if (answer.index > this.#lastIndex) this.#lastIndex = answer.index;
        left -= 1;
        if (left === 0) finish();
      });
    }
  }

  /** Schedules a flush of the requests that one frame's responses have caused. */
  #flushSoon(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    queueMicrotask(() => {
      this.#isFlushing = false;
      this.#link.flush();
    });
  }

  #unlessUnanswerable<T>(translate: () => T): T | undefined {
    try {
      return translate();
    } catch (error) {
      if (!(error instanceof Unanswerable)) throw error;
      this.#outlet.end(error.message);
      return undefined;
    }
  }

  #reply(place: Place, id: number, { error, write, events = [], isWatch, reason }: Reply): void {
    const to = new JuteWriter();
    replyHeader.write(to, { xid: id, zxid: this.lastZxid, error });
    write?.(to);
    const packets = [...events.map((event) => this.#packetOf(event)), to.parts()];
    this.#entered?.get(place)?.(error === errorCode.ok);
    this.#entered?.delete(place);
    this.#answers.settle(place, packets, isWatch === true);
    if (error === errorCode.authFailed) return this.#outlet.end(reason ?? "authentication failed");
    if (this.#fence === place) {
      this.#fence = undefined;
      this.#goOn();
    }
    this.#closeWhenIdle();
  }

  #tell(told: readonly IWatchEvents[]): void {
    const isHidden = (path: string): boolean => this.#differences.hidden.has(path);
    const events = this.#unlessUnanswerable(() => this.watches.take(told, isHidden)) ?? [];
    if ("message" in events) return this.#outlet.end(`a watch has ended: ${events.message}`);
    for (const event of events) this.#answers.tell(this.#packetOf(event));
    if (this.#answers.waitingBytes > 0) this.#charges.setRequests(this.heldBytes);
  }

  #packetOf({ type, path, position }: ClientEvent): Buffer {
    const to = new JuteWriter();
    // Clients may compare an event's zxid with those of responses, which are the home cluster's.
    const isHome = position?.cluster === this.#welcome?.cluster && this.#link.isAtHome(path);
    const zxid = position !== undefined && isHome ? shownAt(this.#link.jumps, position.index) : -1;
    replyHeader.write(to, { xid: xid.event, zxid, error: 0 });
    const { paths } = this.#translator;
    watchEvent.write(to, { type, state: connected, path: paths.toClient(path) });
    return to.packet();
  }

  /**
   * Closes the session once it is idle, so that the client first receives all earlier responses.
   */
  #closeWhenIdle(): void {
    if (this.#closing !== undefined && this.#answers.size === 1) this.#link.goodbye();
  }

  #end(reason: IError | undefined): void {
    const code = nameOf(reason);
    if (this.#welcome === undefined && !this.#isReadOnly && this.#mayRead(code)) {
      this.#isReadOnly = true;
      this.#link = this.#connect({ sessionId: 0 });
      // An edge never hosts the session, so its client would return as a reader.
      if (code !== "UNSUPPORTED") this.#readers.add(this);
      return;
    }
    if (this.#closing !== undefined && code === "SESSION_EXPIRED") {
      const { place, xid: id } = this.#closing;
      this.#closing = undefined;
      this.#lastIndex = Math.max(this.#lastIndex, this.#link.endIndex);
      // Without a quorum, a session that began before the outage cannot end.
      const isKept = this.#isReadOnly && this.#greeting.hello?.create !== true;
      this.#reply(place, id, { error: isKept ? errorCode.notReadOnly : 0 });
    } else if (this.#welcome === undefined && isRefused(reason)) {
      this.#outlet.write(expired(this.#greeting));
    }
    this.#outlet.end(reason?.message ?? "the node ended the stream");
  }

  /**
   * Whether the client accepts a node that cannot host a session, such as an edge or a node without
   * a leader.
   */
  #mayRead(code: string | undefined): boolean {
    const isPassive =
      code === "NOT_LEADER" || code === "GLOBAL_UNAVAILABLE" || code === "UNSUPPORTED";
    return this.#greeting.takesReadOnly && isPassive;
  }
}
