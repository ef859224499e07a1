import { getHeapStatistics } from "node:v8";
import { MeridianError, type Codec, type Encodable, WireError } from "@meridian/wire";
import { largeAnswerBytes } from "../flow.ts";
import { framed } from "../grpc/message-stream.ts";
import { checkInvariant } from "../invariant.ts";
import type { ByteStream } from "./byte-stream.ts";
import { fromHandler } from "../calls/unsent-calls.ts";
import { internalError, refusalOf } from "../refusal.ts";
import type { AcceptedStream, Caller, FrameHandler } from "./stream.ts";

/** The message types and limits of a stream, as seen from one side. */
export interface FrameShape<In, Out> {
  readonly incoming: Codec<In>;
  readonly outgoing: Codec<Out>;
  /** Maximum message size in either direction. */
  readonly messageBytesMax: number;
  readonly side: "client" | "server";
  /**
   * Splits a message that is too large to decode in one step; returns undefined for other messages.
   */
  readonly portionsOf?: ((bytes: Buffer) => Buffer[] | undefined) | undefined;
  /** Decodes enough of a message with too many parts that its handler can refuse it. */
  readonly outlineOf?: ((bytes: Buffer, partsMax: number) => In | undefined) | undefined;
}

/**
 * A stream of frames over a stream of bytes. It ends exactly once: by `close`, by the other side,
 * or by a failure. The handler then receives `onClose`, but never synchronously from one of its own
 * calls.
 */
export class FramedStream<In, Out> implements AcceptedStream<Encodable<Out>> {
  readonly #bytes: ByteStream;
  readonly #shape: FrameShape<In, Out>;
  #handler: FrameHandler<In> | undefined;
  /** Whether the sending half has ended. */
  #ended = false;
  /** Whether the handler has received `onClose`, or is about to. */
  #closed = false;
  #isHeld = false;
  /** Portions queued while the stream is paused, and the messages that arrived after them. */
  #portions: Buffer[] = [];
  /** Number of deliveries that wait for the handler's `admit`. */
  #unadmitted = 0;

  constructor(bytes: ByteStream, shape: FrameShape<In, Out>) {
    this.#bytes = bytes;
    this.#shape = shape;
  }

  /** Starts delivering frames. Must be called once, before control returns to the network. */
  receive(handler: FrameHandler<In>): void {
    checkInvariant(this.#handler === undefined, "a stream has one handler");
    this.#handler = handler;
    this.#bytes.listen({
      received: (bytes) => this.#received(bytes),
      moved: (messageBytes) => {
        if (!this.#closed) this.#handler?.onPart?.(messageBytes);
      },
      drained: () => {
        if (!this.#closed) this.#handler?.onDrain?.();
      },
      ended: (error) => {
        // If the client has stopped sending, the server has no reason to continue.
        if (error === undefined && this.#shape.side === "server") this.#bytes.end();
        this.#ended = true;
        if (this.#unadmitted === 0) this.#finish(error);
        else this.#admit(0, () => this.#finish(error));
      },
    });
  }

  get bufferedBytes(): number {
    return this.#bytes.bufferedBytes;
  }

  send(frame: Encodable<Out>): void {
    if (this.#ended) return;
    const { outgoing, messageBytesMax } = this.#shape;
    if (this.#bytes.writeFramed === undefined) return this.sendEncoded(outgoing.encode(frame));
    const message = framed(outgoing, frame);
    const error = tooLarge(message, outgoing.name, messageBytesMax);
    if (error === undefined) this.#bytes.writeFramed(message.parts);
    else this.close(error);
  }

  sendEncoded(bytes: Buffer): void {
    if (this.#ended) return;
    const error = tooLarge(bytes, this.#shape.outgoing.name, this.#shape.messageBytesMax);
    if (error === undefined) this.#bytes.write(bytes);
    else this.close(error);
  }

  hold(isHeld: boolean): void {
    if (this.#closed || isHeld === this.#isHeld) return;
    this.#isHeld = isHeld;
    if (isHeld || this.#portions.length === 0) this.#bytes.hold?.(isHeld);
    else this.#bytes.defer(() => this.#deliverPortions());
  }

  close(error?: Error): void {
    if (error !== undefined) {
      if (this.#closed) return;
      this.#ended = true;
      this.#bytes.abort(fromHandler(refusalOf(error) ?? internalError()));
      this.#finish(error);
    } else if (!this.#ended) {
      this.#ended = true;
      this.#bytes.end();
      // A client still receives the server's remaining frames.
      if (this.#shape.side === "server") this.#finish(undefined);
    }
  }

  #admit(byteLength: number, deliver: () => void): void {
    this.#unadmitted += 1;
    this.#handler?.admit?.(byteLength, () => {
      this.#unadmitted -= 1;
      deliver();
    });
  }

  #received(bytes: Buffer): void {
    const mayWait = this.#handler?.admit !== undefined && !this.#closed;
    if (mayWait && (bytes.byteLength >= largeAnswerBytes || this.#unadmitted > 0))
      return this.#admit(bytes.byteLength, this.#deliver.bind(this, bytes));
    const { portionsOf, messageBytesMax } = this.#shape;
    const portions = bytes.byteLength > messageBytesMax ? undefined : portionsOf?.(bytes);
    if (portions === undefined && this.#portions.length === 0) return this.#deliver(bytes);
    this.#portions.push(...(portions ?? [bytes]));
    this.#deliverPortions();
  }

  #deliverPortions(): void {
    while (!this.#isHeld && !this.#closed) {
      const portion = this.#portions.shift();
      if (portion === undefined) return this.#bytes.hold?.(false);
      this.#deliver(portion);
    }
  }

  #deliver(bytes: Buffer): void {
    if (this.#closed) return;
    const { incoming, messageBytesMax, side } = this.#shape;
    const caller = side === "server" ? noCaller : undefined;
    let frame: In;
    try {
      frame = decodeBounded(bytes, incoming, messageBytesMax, caller);
    } catch (error) {
      return this.#deliverOutline(bytes, error);
    }
    this.#handler?.onFrame(frame, bytes.byteLength);
  }

  /** Handles a message that could not be decoded. Unless it has an outline, the stream ends. */
  #deliverOutline(bytes: Buffer, error: unknown): void {
    const hasTooMany = error instanceof WireError && error.code === "TOO_MANY_PARTS";
    const outline = hasTooMany ? this.#shape.outlineOf?.(bytes, parts.countMax) : undefined;
    if (outline !== undefined) return this.#handler?.onFrame(outline, bytes.byteLength);
    const refusal = refusalOf(error);
    if (refusal === undefined) throw error;
    this.close(refusal);
  }

  #finish(error: Error | undefined): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#portions = [];
    this.#bytes.defer(() => this.#handler?.onClose(error));
  }
}

/** The heap of a nested message. Those of one request may take a twentieth of the heap. */
const parts = { bytes: 192, countMax: Math.floor(getHeapStatistics().heap_size_limit / 4_096) };
/** The handler of a stream charges its frames itself. */
const noCaller = {};

/**
 * Decodes a message, subject to a size limit. The parts of a request are limited too, and are
 * charged to its `caller`.
 * @throws {MeridianError} TOO_LARGE if it is longer than `bytesMax`; OVERLOADED.
 * @throws {WireError} if it is malformed, or has too many parts.
 */
export function decodeBounded<T>(
  bytes: Buffer,
  codec: Codec<T>,
  bytesMax: number,
  caller?: Pick<Caller, "keep">,
): T {
  const error = tooLarge(bytes, codec.name, bytesMax);
  if (error !== undefined) throw error;
  if (caller === undefined || bytes.byteLength < parts.bytes) return codec.decode(bytes);
  const budget = { left: parts.countMax };
  const message = codec.decode(bytes, budget);
  caller.keep?.(bytes.byteLength + (parts.countMax - budget.left) * parts.bytes);
  return message;
}

/** The error for a message that exceeds the size limit, or undefined if it does not. */
export function tooLarge(
  { byteLength }: Pick<Buffer, "byteLength">,
  name: string,
  bytesMax: number,
): MeridianError | undefined {
  if (byteLength <= bytesMax) return undefined;
  return new MeridianError(
    "TOO_LARGE",
    `${name} of ${byteLength} bytes exceeds the limit of ${bytesMax}`,
  );
}
