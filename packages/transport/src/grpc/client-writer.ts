import type { ClientWritableStream } from "@grpc/grpc-js";
import { ByteWriter } from "./byte-writer.ts";
import { clientInternals } from "./internals.ts";
import { MessageStream, prefixBytes } from "./message-stream.ts";

/**
 * Writes messages to a call that responds only when it ends. The writer uses the call's HTTP/2
 * stream directly as soon as the stream exists and all earlier messages have been sent.
 */
export class ClientWriter {
  readonly #call: ClientWritableStream<Buffer>;
  readonly #writer: ByteWriter;
  #direct: MessageStream | undefined;

  constructor(call: ClientWritableStream<Buffer>) {
    this.#call = call;
    this.#writer = new ByteWriter(call);
  }

  get bufferedBytes(): number {
    return (this.#direct ?? this.#writer).bufferedBytes;
  }

  /** Writes the parts of a message that has its prefix; see `framed`. */
  write(parts: readonly Buffer[]): void {
    const straight = this.#direct ?? this.#straight();
    if (straight === undefined) this.#writer.write(Buffer.concat(parts).subarray(prefixBytes));
    else straight.writeFramed(parts);
  }

  #straight(): MessageStream | undefined {
    if (this.#writer.bufferedBytes > 0) return undefined;
    this.#direct ??= this.#open();
    return this.#direct;
  }

  #open(): MessageStream | undefined {
    const stream = clientInternals(this.#call)?.http2Stream;
    if (stream === undefined) return undefined;
    const none = (): void => undefined;
    return new MessageStream(stream, 0, { received: none, refused: none, drained: none });
  }
}
