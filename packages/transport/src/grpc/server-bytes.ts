import { constants } from "node:http2";
import type { ServerDuplexStream, ServerWritableStream } from "@grpc/grpc-js";
import { MeridianError } from "@meridian/wire";
import type { ByteStream, ByteStreamEvents } from "../streams/byte-stream.ts";
import { resetCall, serverInternals, type ServerCallInternals } from "./internals.ts";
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

  constructor(
    call: ServerDuplexStream<Buffer, Buffer> | ServerWritableStream<Buffer, Buffer>,
    messageBytesMax: number,
  ) {
    this.#call = call;
    this.#internals = serverInternals(call);
    this.#messages = new MessageStream(this.#internals.stream, messageBytesMax, {
      received: (bytes) => {
        if (!this.#over) this.#events?.received(bytes);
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
    const call = this.#call;
    if (!("read" in call)) return;
    const { stream, incomingEncoding } = this.#internals;
    // A client that cancels first signals the end of its messages, just as it would on success.
    if (incomingEncoding === "identity") {
      stream.once("end", () => this.#end(undefined));
      this.#messages.read();
      return;
    }
    call.once("end", () => this.#end(undefined));
    call.on("data", (bytes: Buffer) => {
      if (!this.#over) events.received(bytes);
    });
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
    const call = this.#call;
    const { stream, incomingEncoding } = this.#internals;
    if (incomingEncoding === "identity") holdInput(stream, isHeld);
    else if (!("read" in call)) return;
    else if (isHeld) call.pause();
    else call.resume();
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
