import { MeridianError, type MeridianErrorOptions } from "@meridian/wire";
import type { ByteStream, ByteStreamEvents } from "../streams/byte-stream.ts";
import type { TransportClock } from "../clock.ts";
import { Pipe, type Link } from "./pipe.ts";

/** One end of an in-process connection. */
export class ConnectionEnd implements ByteStream {
  readonly side: "client" | "server";
  readonly #clock: TransportClock;
  readonly #out: Pipe;
  readonly #changed: () => void;
  #other: ConnectionEnd | undefined;
  #events: ByteStreamEvents | undefined;
  #gone: (() => void) | undefined;
  #sending = true;
  #receiving = true;
  #isHeld = false;
  /** Messages that arrived while the stream was paused, possibly followed by its normal end. */
  #arrived: (Buffer | "end")[] = [];

  constructor(side: "client" | "server", clock: TransportClock, out: Pipe, changed: () => void) {
    this.side = side;
    this.#clock = clock;
    this.#out = out;
    this.#changed = changed;
  }

  join(other: ConnectionEnd): void {
    this.#other = other;
  }

  listen(events: ByteStreamEvents): void {
    this.#events = events;
  }

  /** Sets a callback that runs if the other end aborts or is lost, but not if it ends normally. */
  whenGone(gone: () => void): void {
    this.#gone = gone;
  }

  get bufferedBytes(): number {
    return this.#out.bufferedBytes;
  }

  /** Whether this end has stopped both sending and receiving. */
  get over(): boolean {
    return !this.#sending && !this.#receiving;
  }

  /** Runs a function at the other end, in order with the written messages. */
  signal(run: () => void): void {
    if (this.#sending) this.#out.push(0, run);
  }

  /**
   * `taken` runs when the other end has received the message. It never runs if the connection
   * breaks before that.
   */
  write(bytes: Buffer, taken?: () => void): void {
    if (!this.#sending) return;
    this.#out.push(bytes.byteLength, () => {
      this.#other?.deliver(bytes);
      taken?.();
    });
  }

  end(): void {
    if (!this.#sending) return;
    this.#sending = false;
    if (this.side === "server") this.#receiving = false;
    this.#out.push(0, () => this.#other?.finish(undefined));
    this.#changed();
  }

  /**
   * Ends the connection immediately. The other end receives the error. If there is no error, or if
   * messages are still buffered, it learns only that the connection ended.
   */
  abort(error?: MeridianError): void {
    if (this.over) return;
    this.#sending = false;
    this.#receiving = false;
    const untold = this.side === "client" || this.#out.bufferedBytes > 0;
    if (this.#out.bufferedBytes > 0) this.#out.drop();
    const gaveUp = new MeridianError("REGION_UNAVAILABLE", `the ${this.side} cancelled the stream`);
    const told = untold || error === undefined ? gaveUp : error;
    this.#out.push(0, () => this.#other?.finish(told));
    this.#changed();
  }

  /** Ends the connection as if this end's process or channel had closed. Both ends are notified. */
  lose(error: MeridianError): void {
    const events = this.#receiving ? this.#events : undefined;
    this.abort();
    this.defer(() => events?.ended(error));
  }

  defer(task: () => void): void {
    this.#clock.after(0, task);
  }

  /** Reports that the network has accepted everything written. */
  drain(): void {
    if (this.#sending) this.#events?.drained?.();
  }

  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
    if (!isHeld && this.#arrived.length > 0) this.defer(() => this.#release());
  }

  deliver(bytes: Buffer): void {
    if (this.#isHeld || this.#arrived.length > 0) this.#arrived.push(bytes);
    else if (this.#receiving) this.#events?.received(bytes);
  }

  /**
   * Handles the end of the connection: undefined if the other end closed normally, or else the
   * error.
   */
  finish(error: MeridianError | undefined): void {
    if (error === undefined && (this.#isHeld || this.#arrived.length > 0)) {
      this.#arrived.push("end");
      return;
    }
    this.#arrived = [];
    const told = this.#receiving;
    this.#receiving = false;
    if (error !== undefined || this.side === "client") this.#sending = false;
    if (error !== undefined) this.#gone?.();
    if (told) this.#events?.ended(error);
    this.#changed();
  }

  release(): void {
    this.#out.close();
  }

  /** Delivers the buffered messages, until the stream is paused again. */
  #release(): void {
    while (!this.#isHeld) {
      const next = this.#arrived.shift();
      if (next === undefined) return;
      if (next === "end") return this.finish(undefined);
      if (this.#receiving) this.#events?.received(next);
    }
  }
}

/** Two connected ends, with the pipes between them. */
export class Connection {
  readonly client: ConnectionEnd;
  readonly server: ConnectionEnd;
  readonly #clock: TransportClock;
  readonly #over: () => void;
  #released = false;

  /** `over` runs once, when both ends have finished. */
  constructor(clock: TransportClock, up: Link, down: Link, over: () => void) {
    this.#clock = clock;
    this.#over = over;
    const changed = (): void => {
      if (this.client.over && this.server.over) this.#release();
    };
    this.client = new ConnectionEnd("client", clock, this.#pipe(up, "client"), changed);
    this.server = new ConnectionEnd("server", clock, this.#pipe(down, "server"), changed);
    this.client.join(this.server);
    this.server.join(this.client);
  }

  /** Breaks the connection. Both ends receive an error, and messages in flight are lost. */
  break(why: string, { isUnsent }: MeridianErrorOptions = {}): void {
    this.#release();
    const error = new MeridianError("REGION_UNAVAILABLE", why, { isUnsent });
    this.#clock.after(0, () => {
      this.client.finish(error);
      this.server.finish(error);
    });
  }

  #pipe(link: Link, from: "client" | "server"): Pipe {
    return new Pipe(link, this.#clock, () => this[from].drain());
  }

  #release(): void {
    if (this.#released) return;
    this.#released = true;
    this.client.release();
    this.server.release();
    this.#over();
  }
}
