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
  #taken: (() => void) | undefined;

  constructor(call: ClientWritableStream<Buffer>) {
    this.#call = call;
    this.#writer = new ByteWriter(call);
  }

  get bufferedBytes(): number {
    return (this.#direct ?? this.#writer).bufferedBytes;
  }

  /**
   * Writes the parts of a message that has its prefix; see `framed`. `taken` runs once the parts
   * may be reused. It never runs if the call ends before that, or another message comes first.
   */
  write(parts: readonly Buffer[], taken?: () => void): void {
    const straight = this.#direct ?? this.#straight();
    this.#taken = taken;
    if (straight !== undefined) straight.writeFramed(parts);
    else this.#writer.write(Buffer.concat(parts).subarray(prefixBytes), taken);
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
    const drained = (): void => this.#taken?.();
    return new MessageStream(stream, 0, { received: none, refused: none, drained });
  }
}
