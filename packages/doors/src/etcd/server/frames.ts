import { BegunMessage, decompress, prefixBytes } from "@meridian/transport";
import type { MeridianError } from "@meridian/wire";
import { EtcdError, StatusCode } from "../protocol/status.ts";

/** Reassembles the messages of a gRPC request. */
export class FrameReader {
  readonly #bytesMax: number;
  readonly #encoding: string;
  #begun: BegunMessage | undefined;
  /** The declared length of the latest message; 0 before the first message. */
  announcedBytes = 0;
  /** The messages that need `decompress`. That waits for their turn, as they may swell a lot. */
  compressed: WeakSet<Buffer> | undefined;

  /** `encoding` is the compression that the client declares. */
  constructor(bytesMax: number, encoding: string = "identity") {
    this.#bytesMax = bytesMax;
    this.#encoding = encoding;
  }

  /** Number of buffered bytes of the incomplete message. */
  get unreadBytes(): number {
    return this.#begun?.bytes ?? 0;
  }

  /** Drops the incomplete message. */
  clear(): void {
    this.#begun?.clear();
  }

  /**
   * Adds a chunk, and returns the messages it completes.
   * @throws {EtcdError} if a frame is rejected.
   */
  add(chunk: Buffer): Buffer[] {
    const bytes = this.#begun?.isEmpty === false ? this.#begun.add(chunk) : chunk;
    if (bytes === undefined) return [];
    const found: Buffer[] = [];
    let at = 0;
    let wanted = prefixBytes;
    while (bytes.byteLength - at >= prefixBytes) {
      const flag = bytes[at];
      if (flag !== 0 && (flag !== 1 || this.#encoding !== "gzip"))
        throw unreadable(flag, this.#encoding);
      const length = bytes.readUInt32BE(at + 1);
      if (length > this.#bytesMax) throw tooLarge(length, this.#bytesMax);
      this.announcedBytes = length;
      if (bytes.byteLength - at < prefixBytes + length) {
        wanted += length;
        break;
      }
      const message = bytes.subarray(at + prefixBytes, at + prefixBytes + length);
      if (flag === 1) (this.compressed ??= new WeakSet()).add(message);
      found.push(message);
      at += prefixBytes + length;
    }
    if (at < bytes.byteLength)
      (this.#begun ??= new BegunMessage()).begin(bytes.subarray(at), wanted);
    return found;
  }

  /**
   * Decompresses a message that is among `compressed`.
   * @throws {EtcdError} if it is malformed, or too large.
   */
  decompress(message: Buffer): Buffer {
    try {
      return decompress(message, this.#encoding, this.#bytesMax);
    } catch (cause) {
      if ((cause as MeridianError).code !== "TOO_LARGE") {
        const text = "grpc: failed to decompress the message: it is not valid gzip";
        throw new EtcdError(StatusCode.INTERNAL, text, { cause });
      }
      const text = `grpc: received message after decompression larger than max ${this.#bytesMax}`;
      throw new EtcdError(StatusCode.RESOURCE_EXHAUSTED, text, { cause });
    }
  }
}

function unreadable(flag: number | undefined, encoding: string): EtcdError {
  if (flag !== 1) {
    const message = `grpc: received unexpected payload format ${String(flag)}`;
    return new EtcdError(StatusCode.INTERNAL, message);
  }
  if (encoding === "identity") {
    const message = "grpc: compressed flag set with identity or empty encoding";
    return new EtcdError(StatusCode.INTERNAL, message);
  }
  const message = `grpc: Decompressor is not installed for grpc-encoding "${encoding}"`;
  return new EtcdError(StatusCode.UNIMPLEMENTED, message);
}

function tooLarge(length: number, bytesMax: number): EtcdError {
  const message = `grpc: received message larger than max (${length} vs. ${bytesMax})`;
  return new EtcdError(StatusCode.RESOURCE_EXHAUSTED, message);
}
