import type { ClientDuplexStream, StatusObject } from "@grpc/grpc-js";
import type { MeridianError } from "@meridian/wire";
import type { ByteStream, ByteStreamEvents } from "../streams/byte-stream.ts";
import { ByteWriter } from "./byte-writer.ts";
import { clientInternals } from "./internals.ts";
import { MessageStream } from "./message-stream.ts";
import { errorOfStatus, faultStatus } from "./status.ts";

/** Time allowed for the server to end a stream after the client has half-closed it. */
const LINGER_MS = 5000;

/**
 * The client's half of a bidirectional call. Once the server has begun to respond, messages use the
 * call's HTTP/2 stream directly.
 */
export class ClientBytes implements ByteStream {
  readonly #call: ClientDuplexStream<Buffer, Buffer>;
  readonly #writer: ByteWriter;
  readonly #messageBytesMax: number;
  readonly #dnsTrouble: () => string;
  #direct: MessageStream | undefined;

  constructor(
    call: ClientDuplexStream<Buffer, Buffer>,
    messageBytesMax: number,
    dnsTrouble: () => string,
  ) {
    this.#dnsTrouble = dnsTrouble;
    this.#call = call;
    this.#messageBytesMax = messageBytesMax;
    this.#writer = new ByteWriter(call);
    // The status event reports the same errors, as well as successful completion.
    call.on("error", () => undefined);
  }

  get bufferedBytes(): number {
    return this.#writer.bufferedBytes + (this.#direct?.bufferedBytes ?? 0);
  }

  listen(events: ByteStreamEvents): void {
    this.#call.on("data", (bytes: Buffer) => events.received(bytes));
    this.#call.once("metadata", () => this.#goDirect(events));
    this.#call.once("status", (status: StatusObject) => {
      events.ended(status.code === 0 ? undefined : errorOfStatus(status, this.#dnsTrouble()));
    });
  }

  write(bytes: Buffer): void {
    // Messages written before the response began must be sent first.
    if (this.#direct === undefined || this.#writer.bufferedBytes > 0) this.#writer.write(bytes);
    else this.#direct.write(bytes);
  }

  end(): void {
    this.#call.end();
    const linger = setTimeout(() => this.#call.cancel(), LINGER_MS);
    linger.unref();
    this.#call.once("status", () => clearTimeout(linger));
  }

  abort(_error: MeridianError): void {
    this.#call.cancel();
  }

  defer(task: () => void): void {
    process.nextTick(task);
  }

  /** Switches to the HTTP/2 stream once the response has begun, before any of it has been read. */
  #goDirect(events: ByteStreamEvents): void {
    const internals = clientInternals(this.#call);
    if (internals === undefined || internals.unpushedReadMessages.length > 0) return;
    this.#direct = new MessageStream(internals.http2Stream, this.#messageBytesMax, {
      received: (bytes) => events.received(bytes),
      moved: (messageBytes) => events.moved?.(messageBytes),
      refused: (why) => {
        const { code, details } = faultStatus(why, this.#messageBytesMax);
        internals.cancelWithStatus(code, details);
      },
      drained: () => undefined,
    });
    this.#direct.read();
  }
}
