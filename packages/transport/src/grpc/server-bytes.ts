import { constants } from "node:http2";
import type { ServerDuplexStream, ServerWritableStream } from "@grpc/grpc-js";
import { MeridianError } from "@meridian/wire";
import { requestCost } from "../flow.ts";
import type { ByteStream, ByteStreamEvents } from "../streams/byte-stream.ts";
import { chargeOf } from "./charges/call-charge.ts";
import { resetCall, serverInternals, type ServerCallInternals } from "./internals.ts";
import { decompress } from "./input/compressed-input.ts";
import { holdInput } from "./input/held-input.ts";
import { MessageStream } from "./message-stream.ts";
import { faultStatus, statusOf } from "./status.ts";

/** Time allowed for an ended stream to flush its remaining data before it is reset. */
const LINGER_MS = 5000;
/** The errors after which a client resumes its stream at another node. */
const REDIRECTS = new Set(["MOVED", "NOT_LEADER", "GLOBAL_UNAVAILABLE", "REGION_UNAVAILABLE"]);

/** The server's half of a bidirectional call. */
export class ServerBytes implements ByteStream {
  readonly #call: ServerDuplexStream<Buffer, Buffer> | ServerWritableStream<Buffer, Buffer>;
  readonly #internals: ServerCallInternals;
  readonly #messages: MessageStream;
  #events: ByteStreamEvents | undefined;
  #linger: NodeJS.Timeout | undefined;
  #over = false;
  #isHeld = false;
  /** A compressed message and all that has arrived behind it. Nothing is read meanwhile. */
  readonly #backlog: (() => void)[] = [];
  #isQueued = false;
  /** Whether the end of the input waits while that is held. Nothing can be sent after the end. */
  holdsEnd = false;

  constructor(
    call: ServerDuplexStream<Buffer, Buffer> | ServerWritableStream<Buffer, Buffer>,
    messageBytesMax: number,
  ) {
    this.#call = call;
    this.#internals = serverInternals(call);
    this.#messages = new MessageStream(this.#internals.stream, messageBytesMax, {
      received: (bytes) => {
        if (this.#backlog.length > 0) this.#backlog.push(() => this.#events?.received(bytes));
        else if (!this.#over) this.#events?.received(bytes);
      },
      compressed: (bytes) => {
        this.#backlog.push(() => this.#decompress(bytes, messageBytesMax));
        this.#readOn();
      },
      moved: (messageBytes) => {
        if (!this.#over) this.#events?.moved?.(messageBytes);
      },
      refused: (why) => {
        this.#internals.sendStatus({ ...faultStatus(why, messageBytesMax), metadata: null });
      },
      drained: () => {
        if (!this.#over) this.#events?.drained?.();
      },
    });
    call.once("cancelled", () => {
      clearTimeout(this.#linger);
      this.#end(
        new MeridianError("REGION_UNAVAILABLE", "the client cancelled the call or disconnected"),
      );
    });
  }

  get bufferedBytes(): number {
    return this.#messages.bufferedBytes;
  }

  listen(events: ByteStreamEvents): void {
    this.#events = events;
    if (!("read" in this.#call)) return;
    // A client that cancels first signals the end of its messages, just as it would on success.
    this.#internals.stream.once("end", () => {
      const waits = this.#backlog.length > 0 || (this.holdsEnd && this.#isHeld);
      if (waits) this.#backlog.push(() => this.#end(undefined));
      else this.#end(undefined);
    });
    this.#messages.read();
  }

  #decompress(bytes: Buffer, bytesMax: number): void {
    let message: Buffer;
    try {
      message = decompress(bytes, this.#internals.incomingEncoding, bytesMax);
    } catch (error) {
      this.#end(error as MeridianError);
      return this.abort(error as MeridianError);
    }
    this.#events?.received(message);
  }

  /** Works off the backlog, one message in each of the caller's turns, and then reads again. */
  #readOn(): void {
    if (this.#over) this.#backlog.length = 0;
    holdInput(this.#internals.stream, this.#isHeld || this.#backlog.length > 0);
    if (this.#isHeld || this.#isQueued || this.#backlog.length === 0) return;
    this.#isQueued = true;
    const step = (): void => {
      this.#isQueued = false;
      if (!this.#over) this.#backlog.shift()?.();
      this.#readOn();
    };
    const flow = chargeOf(this.#call)?.flow;
    queueMicrotask(() => (flow === undefined ? step() : flow.run(requestCost, step)));
  }

  write(bytes: Buffer): void {
    if (this.#beginAnswer()) this.#messages.write(bytes);
  }

  writeFramed(parts: readonly Buffer[]): void {
    if (this.#beginAnswer()) this.#messages.writeFramed(parts);
  }

  /** Sends the initial metadata once. Returns false if nothing more can be sent. */
  #beginAnswer(): boolean {
    const { stream } = this.#internals;
    // The stream may have been rejected at the HTTP/2 level, without grpc-js knowing.
    if (this.#over || stream.destroyed || stream.writableEnded) return false;
    this.#internals.maybeSendMetadata();
    return true;
  }

  end(): void {
    this.#over = true;
    this.#call.end();
    this.#resetLater();
  }

  #resetLater(): void {
    this.#linger = setTimeout(() => resetCall(this.#call, constants.NGHTTP2_CANCEL), LINGER_MS);
    this.#linger.unref();
  }

  /**
   * Ends the stream with an error. A status must follow all messages written before it, so a client
   * that has stopped reading is disconnected without a status. A status that sends the client
   * elsewhere waits for a while, because it often directly follows a message.
   */
  abort(error: MeridianError): void {
    this.#over = true;
    if (this.bufferedBytes === 0) {
      this.#call.emit("error", statusOf(error));
      return;
    }
    if (REDIRECTS.has(error.code)) {
      this.#call.emit("error", statusOf(error));
      return this.#resetLater();
    }
    const overloaded = error.code === "OVERLOADED";
    const code = overloaded ? constants.NGHTTP2_ENHANCE_YOUR_CALM : constants.NGHTTP2_CANCEL;
    resetCall(this.#call, code);
  }

  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
    this.#readOn();
  }

  defer(task: () => void): void {
    process.nextTick(task);
  }

  #end(error: MeridianError | undefined): void {
    if (this.#over) return;
    this.#over = true;
    this.#events?.ended(error);
  }
}
