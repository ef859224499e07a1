import type { Socket } from "node:net";
import type { Clock, WriteWindow } from "@meridian/serving";
import {
  type AdmissionControl,
  type Flow,
  type FlowOwner,
  InputAccount,
  largeAnswerBytes,
  largeMessageBytes,
  ownerOfSocket,
  requestCost,
  type Reservation,
} from "@meridian/transport";
import { ForwardedAnswers } from "./forwarded-answers.ts";
import type { DoorContext } from "../node/session-link.ts";
import { ClientIdentities } from "./client-identities.ts";
import { ConnectionCharges, requestBytes } from "./connection-charges.ts";
import { expired, type Greeting, readGreeting } from "./handshake.ts";
import type { HiddenRecords } from "./hidden-records.ts";
import type { Inspector } from "./inspections.ts";
import { JuteError } from "./jute/reader.ts";
import type { Packet } from "./jute/writer.ts";
import type { Traffic } from "./traffic.ts";
import { PacketReader, type Received } from "./packet-reader.ts";
import { isClose } from "./protocol/opcode.ts";
import type { ReadOnlySessions } from "./read-only-sessions.ts";
import type { RootedPaths } from "./rooted-paths.ts";
import type { ZookeeperAccounts } from "./sasl/login.ts";
import { ZookeeperSession } from "./session.ts";
import type { SystemNodes } from "./system-nodes.ts";

/** Maximum outstanding requests per connection. At this limit, the door stops reading from it. */
const openRequestsMax = 4_000;
/** Maximum total size of a connection's outstanding requests. */
const openBytesMax = 1024 * 1024;
/** Maximum number of requests started per step. */
const stepRequests = 16;
/** A connection that has not sent its first packet within this time is closed. */
const greetingMaxMs = 10_000;

/** The parts of a door that a connection depends on. */
export interface ConnectionOptions {
  readonly context: DoorContext;
  /** Returns the platform id, or "" if there is none. */
  readonly platformId?: (() => string) | undefined;
  /** See `ZookeeperDoorOptions`. */
  readonly secretBytes?: ((count: number) => Uint8Array) | undefined;
  readonly paths: RootedPaths;
  readonly system: SystemNodes;
  readonly hidden: HiddenRecords;
  readonly readers: ReadOnlySessions;
  readonly traffic: Traffic;
  /** See `SessionOptions`. */
  readonly window: () => WriteWindow | undefined;
  readonly accounts: ZookeeperAccounts | undefined;
  readonly admission: AdmissionControl;
  /** Maximum packet size; ZooKeeper calls it `jute.maxbuffer`. */
  readonly packetBytesMax: number;
  /** The response to a four-letter word; undefined if the word is unknown. */
  readonly answerWord: (
    word: string,
    inspector: Inspector,
  ) => Promise<string | undefined> | undefined;
  /** Takes over an HTTP connection whose first bytes have not been consumed yet. */
  readonly serveHttp: (inspector: Inspector, isHttp2: boolean) => void;
  readonly onEnd: (reason: string) => void;
  /** Called on an internal error in the door, as opposed to a client error. */
  readonly onFault: (error: unknown) => void;
}

const wordPattern = /^[a-z]{4}$/;

/** Handles one client connection, starting with its first byte. */
export class ZookeeperConnection implements FlowOwner {
  readonly address: string;
  /** The identities authenticated by the client's certificate. */
  readonly identities: readonly string[];
  readonly sinceMs: number;
  /** Number of packets received and sent. */
  received = 0;
  sent = 0;
  session: ZookeeperSession | undefined;
  /** The client version, inferred from its first packet; the protocol does not report it. */
  program = "";
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #options: ConnectionOptions;
  readonly #packets: PacketReader;
  #logins: ClientIdentities | undefined;
  #isBegun = false;
  #isOver = false;
  /** Whether the client has sent a four-letter word. Further input is dropped. */
  #isAnswering = false;
  /** Set while the door finishes the requests of a client that sent a close and hung up. */
  #stopLingering: (() => void) | undefined;
  #isCorked = false;
  #isMuted = false;
  #writtenAtMs = 0;
  /** When the client last sent data, or when reading from it was last resumed. */
  #heardAtMs = 0;
  readonly #flow: Flow;
  /** Whether a read step is queued. It is charged for the work that the previous step started. */
  #isQueued = false;
  #cost = requestCost;
  /** The memory reserved for the next packet, if it is large. */
  #reservation: Reservation | undefined;
  #forwarded: ForwardedAnswers | undefined;
  /** Undefined until the client has asked for a session. */
  #charges: ConnectionCharges | undefined;
  readonly #account: InputAccount;
  readonly #unread = {
    bytes: 0,
    isHeld: false,
    refuse: ({ message }: Error): void => {
      this.#close(message);
      this.#socket.destroy();
      this.#packets.clear();
    },
  };
  readonly #step = (): void => {
    this.#isQueued = false;
    this.#handleInput();
  };

  constructor(socket: Socket, options: ConnectionOptions) {
    this.#socket = socket;
    this.#options = options;
    this.#clock = options.context.clock;
    this.sinceMs = Math.floor(this.#clock.wallMs());
    this.#packets = new PacketReader(options.packetBytesMax);
    this.address = `${socket.remoteAddress ?? ""}:${socket.remotePort ?? 0}`;
    this.identities = ownerOfSocket(socket)?.identities ?? [];
    this.#flow = options.admission.flow(this);
    this.#account = new InputAccount(this.#flow);
    socket.setNoDelay(true);
    socket.setTimeout(greetingMaxMs, () => this.end("the handshake timed out"));
    socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    socket.on("drain", () => {
      this.#forwarded?.onDrain();
      this.session?.drained();
    });
    socket.on("end", () => this.#onInputEnd());
    socket.on("error", () => this.#onHangUp("the connection was lost"));
    socket.on("close", () => this.#onHangUp("the client disconnected"));
  }

  onDelayed(): void {
    this.session?.keepAlive();
  }

  /** Resets the packet counters. */
  resetCounts(): void {
    this.received = 0;
    this.sent = 0;
  }

  /** Closes the connection after flushing pending writes, unless it is muted. */
  end(reason: string): void {
    if (this.#isOver) return;
    this.#close(reason);
    if (this.#isMuted) return void this.#socket.destroy();
    this.#charges?.onEnding();
    this.#socket.end();
    this.#hold(false);
    // A client that stops reading must not hold the socket open.
    this.#socket.setTimeout(greetingMaxMs, () => this.#socket.destroy());
  }

  /** Ends the connection if the door's accounts no longer grant what its client has proved. */
  confirmLogins(): void {
    if (this.#logins?.areOutdated === true) this.end("the logins of the store have changed");
  }

  /**
   * Closes the connection after an internal error in the door. Other connections are unaffected.
   */
  fail(error: unknown): void {
    this.#options.onFault(error);
    this.end("internal error in the ZooKeeper door");
  }

  /** Whether the client has sent a close, even if that has yet to be read. */
  get #hasSentClose(): boolean {
    return this.session !== undefined && (this.session.isClosing || this.#packets.some(isClose));
  }

  /**
   * Handles the client's FIN. The socket closes only some turns later, and a node that has just
   * woken up would send the client's writes meanwhile.
   */
  #onInputEnd(): void {
    if (this.#isOver || this.session === undefined || this.#hasSentClose) return;
    this.end("the client disconnected");
  }

  /**
   * Handles the loss of the socket. If the client has sent a close, its requests are carried out up
   * to that close, for at most one session timeout.
   */
  #onHangUp(reason: string): void {
    const { session } = this;
    if (this.#isOver || this.#stopLingering !== undefined) return;
    if (session === undefined || !this.#hasSentClose) return this.#close(reason);
    const timeoutMs = session.welcome?.timeoutMs || greetingMaxMs;
    this.#stopLingering = this.#clock.after(timeoutMs, () => this.#close(reason));
    session.drained();
  }

  #close(reason: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#stopLingering?.();
    this.#account.set(this.#unread, 0);
    this.#flow.close();
    this.#forwarded?.release();
    this.#charges?.release();
    this.session?.close();
    this.#options.onEnd(reason);
  }

  #receive(chunk: Buffer): void {
    if (this.#isOver || this.#isAnswering) return;
    this.#packets.push(chunk);
    // Tools half-close right after a word, whose answer may wait for admission or another region.
    if (!this.#isBegun && wordPattern.test(this.#packets.peek()?.toString("latin1") ?? "")) {
      this.#socket.allowHalfOpen = true;
    }
    this.#heardAtMs = this.#clock.nowMs();
    this.#reservation?.moved();
    this.#advance();
  }

  /**
   * Resumes reading once the connection is admitted. Until then, backpressure holds back its input.
   */
  #advance(): void {
    if (this.#isQueued || this.#isOver) return;
    this.#isQueued = true;
    // The first packet may come from a client whose session timeout is already running.
    const priority = this.#isBegun ? "request" : "heartbeat";
    if (!this.#flow.run(this.#cost, this.#step, priority)) this.#hold(true);
  }

  #handleInput(): void {
    if (this.#isOver) return;
    try {
      if (this.#isBegun || this.#begin()) this.#read();
      else if (!this.#isOver) this.#hold(false);
    } catch (error) {
      if (error instanceof JuteError) this.end(`malformed packet: ${error.message}`);
      else this.fail(error);
    }
    if (this.#isOver) return;
    this.#account.set(this.#unread, this.#packets.unreadBytes);
  }

  /** Pauses or resumes reading from the client. */
  #hold(isHeld: boolean): void {
    if (isHeld === this.#unread.isHeld) return;
    this.#unread.isHeld = isHeld;
    this.#heardAtMs = this.#clock.nowMs();
    if (isHeld) this.#socket.pause();
    else this.#socket.resume();
  }

  /** Whether the client must wait for responses before more of its requests are started. */
  #isFull(): boolean {
    const { openRequests = 0, openBytes = 0 } = this.session ?? {};
    return openRequests >= openRequestsMax || openBytes >= openBytesMax;
  }

  /** Hands the connection to the HTTP server, which monitoring tools and probes use. */
  #handOver(isHttp2: boolean): void {
    const socket = this.#socket;
    this.#close("the client sent an HTTP request");
    socket.removeAllListeners("data");
    socket.removeAllListeners("timeout");
    socket.pause();
    socket.unshift(this.#packets.takeAll());
    this.#options.serveHttp({ socket, flow: this.#flow }, isHttp2);
  }

  /**
   * Detects the protocol. The first bytes are a four-letter word, the length of the first packet,
   * or the start of an HTTP/1.1 request or an HTTP/2 connection.
   */
  #begin(): boolean {
    const first = this.#packets.peek();
    if (first === undefined) return false;
    const word = first.toString("latin1");
    if (word === "GET " || word === "PRI ") {
      this.#handOver(word === "PRI ");
      return false;
    }
    const inspector = { socket: this.#socket, flow: this.#flow };
    const answer = wordPattern.test(word) ? this.#options.answerWord(word, inspector) : undefined;
    if (answer !== undefined) {
      this.#isAnswering = true;
      this.#countReceived();
      answer.then(
        (text) => {
          if (text === undefined) return;
          this.#options.traffic.sent += 1;
          this.#socket.write(text);
          this.end(`served the four-letter command ${word}`);
        },
        (error: unknown) => this.fail(error),
      );
      return false;
    }
    if (this.#packets.isTooLong) throw new JuteError("the first packet is too long");
    const packet = this.#packets.next();
    if (packet?.kind !== "packet") return false;
    this.#isBegun = true;
    this.#countReceived();
    this.#socket.setTimeout(0);
    const { clusters } = this.#options.context;
    const mark = clusters.markOf(clusters.home);
    const wallMs = Math.floor(this.#clock.wallMs());
    const { platformId, secretBytes } = this.#options;
    this.#greet(readGreeting(packet.bytes, wallMs, mark, platformId?.(), secretBytes));
    return true;
  }

  #greet(greeting: Greeting): void {
    this.program = greeting.knowsReadOnly ? "3.4 or later" : "without read-only mode";
    if (greeting.isForeign) return this.end("the session was opened on another platform");
    if (greeting.hello === undefined) {
      this.#write(expired(greeting));
      return this.end("the session belongs to another platform, or its password is invalid");
    }
    const socket = this.#socket;
    const { context, paths, system, hidden, readers } = this.#options;
    const cut = (reason: string): void => this.#unread.refuse(new Error(reason));
    const charges = (this.#charges = new ConnectionCharges(this.#flow, socket, cut));
    const refusal = charges.enter();
    if (refusal !== undefined) return this.end(refusal);
    const identities = new ClientIdentities(
      socket.remoteAddress ?? "",
      ownerOfSocket(socket),
      this.#options.accounts,
    );
    this.#logins = identities;
    this.session = new ZookeeperSession({
      context,
      paths,
      system,
      hidden,
      readers,
      greeting,
      identities,
      charges,
      traffic: this.#options.traffic,
      window: this.#options.window,
      visitor: {
        address: this.address,
        identities: identities.proved,
        onForwarded: () => {
          if (socket.writableLength >= largeAnswerBytes) this.#answers()?.count();
        },
        admit: (bytes, deliver) => this.#answers()?.admit(bytes, deliver) ?? false,
        get bufferedBytes() {
          return socket.destroyed ? 0 : socket.writableLength;
        },
      },
      outlet: {
        write: (packet) => this.#write(packet),
        resume: () => {
          if (this.#unread.isHeld) this.#advance();
        },
        mute: (isMuted) => this.#mute(isMuted),
        silenceMs: () => this.#clock.nowMs() - this.#writtenAtMs,
        idleMs: () => (this.#unread.isHeld ? 0 : this.#clock.nowMs() - this.#heardAtMs),
        end: (reason) => this.end(reason),
        fail: (error) => this.fail(error),
      },
    });
  }

  #mute(isMuted: boolean): void {
    if (isMuted === this.#isMuted) return;
    this.#isMuted = isMuted;
    if (isMuted) this.#socket.cork();
    else this.#socket.uncork();
  }

  #answers(): ForwardedAnswers | undefined {
    if (this.#isOver) return undefined;
    const cut = (): void => this.#unread.refuse(new Error("unread answers fill the node's memory"));
    return (this.#forwarded ??= new ForwardedAnswers(this.#flow, this.#socket, cut));
  }

  /** Starts a batch of fully received requests, unless too many are outstanding. */
  #read(): void {
    const session = this.session;
    const charges = this.#charges;
    if (session === undefined || charges === undefined) return;
    this.#cost = 0;
    const rest = this.#startSome(session, charges);
    this.#cost ||= requestCost;
    if (!this.#isOver) charges.setRequests(session.heldBytes);
    if (this.#isOver) return;
    session.flush();
    if (this.#reservation !== undefined || rest === "waits") session.keepAlive();
    this.#hold(rest !== "none");
    if (rest === "more" && !this.#isFull() && this.#reservation?.isGranted !== false)
      this.#advance();
  }

  /** Returns whether requests are left, and whether they wait for an open one to be answered. */
  #startSome(session: ZookeeperSession, charges: ConnectionCharges): "none" | "more" | "waits" {
    for (let count = 0; count < stepRequests && !this.#isFull() && this.#hasMemory(); count += 1) {
      if (this.#packets.unreadBytes > 0 && !this.#hasRoom(session, charges)) return "waits";
      const next = this.#packets.next();
      if (next === undefined) return "none";
      this.#start(session, next);
      if (this.#isOver) return "none";
    }
    return "more";
  }

  /** Whether the next request may start before the open ones are answered. */
  #hasRoom(session: ZookeeperSession, charges: ConnectionCharges): boolean {
    const { heldBytes } = session;
    if (heldBytes === 0) return true;
    const { nextLength, nextType } = this.#packets;
    if (!session.mayPipeline(nextType)) return false;
    return charges.hasRoomFor(heldBytes + requestBytes + 2 * nextLength);
  }

  /** Whether the next packet may be read. A large packet requires a memory reservation. */
  #hasMemory(): boolean {
    const { nextLength } = this.#packets;
    if (nextLength < largeMessageBytes) return true;
    this.#reservation ??= this.#flow.reserve(nextLength, () => this.#advance());
    return this.#reservation.isGranted;
  }

  #start(session: ZookeeperSession, next: Received): void {
    const reservation = this.#reservation;
    this.#reservation = undefined;
    reservation?.arrived();
    this.#countReceived();
    this.#cost += requestCost + (next.kind === "packet" ? next.bytes.byteLength : 0);
    if (next.kind === "packet" || next.length >= 0 || session.isClosing)
      session.take(next, reservation);
    else throw new JuteError(`packet too large: ${next.length} bytes`);
  }

  #countReceived(): void {
    this.received += 1;
    this.#options.traffic.received += 1;
  }

  /** Queues a packet. Packets from the same turn are sent together. */
  #write(packet: Packet): void {
    this.sent += 1;
    this.#options.traffic.sent += 1;
    if (!this.#isCorked) {
      this.#isCorked = true;
      this.#writtenAtMs = this.#clock.nowMs();
      const wasBehind = this.#socket.writableLength > 0;
      this.#socket.cork();
      process.nextTick(() => {
        this.#isCorked = false;
        this.#socket.uncork();
        if (this.#isOver) return;
        this.#charges?.onTurnEnd(wasBehind);
        this.#charges?.setRequests(this.session?.heldBytes ?? 0);
        if (this.#unread.isHeld && !this.#isFull()) this.#advance();
      });
    }
    if (!this.#socket.writable) return;
    this.#charges?.onWrite(packet);
    if (Buffer.isBuffer(packet)) this.#socket.write(packet);
    else for (const part of packet) this.#socket.write(part);
  }
}
