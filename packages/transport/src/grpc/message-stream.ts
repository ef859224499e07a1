import { Buffer } from "node:buffer";
import type { Http2Stream } from "node:http2";
import type { Allocator, Codec, Encodable } from "@meridian/wire";
import { largeMessageBytes } from "../flow.ts";
import { BegunMessage } from "./input/begun-message.ts";
import { removeReader } from "./internals.ts";

/** Length of a gRPC message's prefix, which holds a compression flag and the message length. */
export const prefixBytes = 5;

/** Callbacks for a message stream's events. */
export interface MessageEvents {
  received(bytes: Buffer): void;
  /** Receives a compressed message. Without this, such a message is refused. */
  readonly compressed?: ((bytes: Buffer) => void) | undefined;
  /**
   * Called when part of a message has arrived. `messageBytes` is the full length of the message.
   */
  moved?(messageBytes: number): void;
  /**
   * Called when the stream receives a message that it cannot accept. The stream then stops reading.
   */
  refused(why: MessageFault): void;
  /** Called when the operating system has accepted all written data. */
  drained(): void;
}

/** Why a message was not accepted. */
export type MessageFault = "too-large" | "compressed";

/**
 * Reads and writes gRPC messages directly on an HTTP/2 stream that grpc-js has opened. grpc-js
 * itself needs several turns of the event loop and a dozen objects for each message in either
 * direction, which is most of the cost of a frame with one request.
 */
export class MessageStream {
  readonly #stream: Http2Stream;
  readonly #bytesMax: number;
  readonly #events: MessageEvents;
  readonly #allocator: Allocator;
  #bufferedBytes = 0;
  readonly #begun = new BegunMessage();
  #isReading = false;

  /**
   * Creates a stream that reads nothing until `read` is called. `bytesMax` is the maximum message
   * size. Received messages are copied into buffers from `allocator`.
   */
  constructor(
    stream: Http2Stream,
    bytesMax: number,
    events: MessageEvents,
    allocator: Allocator = Buffer,
  ) {
    this.#allocator = allocator;
    this.#stream = stream;
    this.#bytesMax = bytesMax;
    this.#events = events;
  }

  /** Bytes written here that the operating system has not accepted yet. */
  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /**
   * Starts reading in place of the previous reader, which must have delivered everything it read.
   */
  read(): void {
    this.#isReading = true;
    removeReader(this.#stream);
    this.#stream.on("data", (bytes: Buffer) => this.#receive(bytes));
    this.#stream.once("close", () => this.#begun.clear());
    this.#stream.resume();
  }

  /** Writes a message. Does nothing if the stream has ended. */
  write(message: Buffer): void {
    if (message.byteLength >= largeMessageBytes) return this.writeParts([message]);
    this.#put(frameOf(message));
  }

  /** Writes a message in several parts without copying them. */
  writeParts(parts: readonly Buffer[]): void {
    this.writeFramed(framedParts(parts));
  }

  /** Writes the parts of a message that has its prefix; see `framed`. */
  writeFramed(parts: readonly Buffer[]): void {
    if (parts.length === 1) return this.#put(parts[0] as Buffer);
    this.#stream.cork();
    for (const part of parts) this.#put(part);
    this.#stream.uncork();
  }

  #put(bytes: Buffer): void {
    const { byteLength } = bytes;
    if (this.#stream.destroyed || this.#stream.closed) return;
    this.#bufferedBytes += byteLength;
    this.#stream.write(bytes, (error) => {
      this.#bufferedBytes -= byteLength;
      if (this.#bufferedBytes === 0 && (error === undefined || error === null)) {
        this.#events.drained();
      }
    });
  }

  #receive(arrived: Buffer): void {
    if (!this.#isReading) return;
    if (this.#begun.isEmpty) return this.#split(arrived, false);
    const whole = this.#begun.add(arrived);
    if (whole === undefined) this.#events.moved?.(this.#begun.wantedBytes);
    else this.#split(whole, true);
  }

  /** Splits bytes into messages. `isOwn` means that no other stream shares their buffer. */
  #split(bytes: Buffer, isOwn: boolean): void {
    let at = 0;
    let wanted = prefixBytes;
    while (bytes.byteLength - at >= prefixBytes) {
      wanted = prefixBytes + bytes.readUInt32BE(at + 1);
      if (wanted - prefixBytes > this.#bytesMax) return this.#refuse("too-large");
      const isPlain = bytes[at] === 0;
      if (!isPlain && this.#events.compressed === undefined) return this.#refuse("compressed");
      if (bytes.byteLength - at < wanted) break;
      let message = bytes.subarray(at + prefixBytes, at + wanted);
      // Received bytes are part of a larger buffer, which a message must not keep alive.
      if (!isOwn || wanted < largeMessageBytes || wanted * 2 < bytes.byteLength) {
        const copy = this.#allocator.allocUnsafe(message.byteLength);
        copy.set(message);
        message = copy;
      }
      at += wanted;
      wanted = prefixBytes;
      if (isPlain) this.#events.received(message);
      else this.#events.compressed?.(message);
    }
    if (at === bytes.byteLength) return;
    this.#begun.begin(bytes.subarray(at), wanted);
  }

  #refuse(why: MessageFault): void {
    this.#isReading = false;
    this.#events.refused(why);
  }
}

/** Copies a message behind its gRPC prefix. */
export function frameOf(message: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(prefixBytes + message.byteLength);
  // This repeats `putPrefix`, to save a call for each frame.
  bytes[0] = 0;
  for (let at = 1; at < prefixBytes; at += 1) bytes[at] = message.byteLength >>> (32 - 8 * at);
  bytes.set(message, prefixBytes);
  return bytes;
}

/** Prepends the gRPC prefix to the parts of a message, without copying them. */
export function framedParts(parts: readonly Buffer[]): readonly Buffer[] {
  const byteLength = parts.reduce((sum, part) => sum + part.byteLength, 0);
  const prefix = Buffer.allocUnsafe(prefixBytes);
  putPrefix(prefix, byteLength);
  return [prefix, ...parts];
}

/** A message with its gRPC prefix, in the parts that go to the socket. */
export interface Framed {
  readonly parts: readonly Buffer[];
  /** Length of the message without its prefix. */
  readonly byteLength: number;
}

/** Encodes a message behind its prefix. Large values are referenced, and must not change. */
export function framed<T>(codec: Codec<T>, message: Encodable<T>): Framed {
  const parts = codec.encodeParts(message, prefixBytes);
  let byteLength = -prefixBytes;
  for (const part of parts) byteLength += part.byteLength;
  putPrefix(parts[0] as Buffer, byteLength);
  return { parts, byteLength };
}

/** Writes the flag of an uncompressed message, and its length in big-endian order. */
function putPrefix(bytes: Buffer, byteLength: number): void {
  bytes[0] = 0;
  for (let at = 1; at < prefixBytes; at += 1) bytes[at] = byteLength >>> (32 - 8 * at);
}
