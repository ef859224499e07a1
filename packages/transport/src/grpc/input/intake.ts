import type { ServerHttp2Stream } from "node:http2";
import type { MeridianError } from "@meridian/wire";
import type { UnfinishedMessage } from "../../input-account.ts";
import { refuseStream } from "../admission/refuse-stream.ts";
import { prefixBytes } from "../message-stream.ts";
import { isInputHeld } from "./held-input.ts";

/** Memory overhead of a part, so that many small parts are counted at their real size. */
export const pieceBytes = 200;

/** The received part of a stream's current message. */
export class Intake implements UnfinishedMessage {
  bytes = 0;
  isRefused = false;
  /** Memory used by the parts that have arrived. */
  receivedBytes = 0;
  readonly #stream: ServerHttp2Stream;
  readonly #prefix = Buffer.alloc(prefixBytes);
  #prefixed = 0;
  /** Number of bytes of the message that have yet to arrive. */
  missingBytes = 0;
  #heldBytes = 0;

  constructor(stream: ServerHttp2Stream) {
    this.#stream = stream;
  }

  get isHeld(): boolean {
    return isInputHeld(this.#stream);
  }

  /**
   * Returns the bytes that have arrived while the node holds the stream, up to the window in which
   * they were sent. What Node.js reads ahead beyond that is not charged to the client.
   */
  countHeld(windowBytes: number): number {
    this.#heldBytes = Math.min(this.#stream.readableLength, Math.max(this.#heldBytes, windowBytes));
    return this.#heldBytes;
  }

  /**
   * Processes a chunk of a call's single request. Returns the request's length if the chunk
   * completes its prefix, which a window or a read may have split, and otherwise 0.
   */
  takePrefix(piece: Buffer): number {
    if (this.#prefixed === prefixBytes) return 0;
    this.#prefixed += piece.copy(this.#prefix, this.#prefixed);
    return this.#prefixed === prefixBytes ? this.#prefix.readUInt32BE(1) : 0;
  }

  /** Processes a chunk received on a streaming call. */
  take(piece: Buffer): void {
    let at = 0;
    let begunAt = this.#prefixed > 0 ? -1 : 0;
    while (at < piece.byteLength) {
      if (this.#prefixed < prefixBytes) {
        const end = Math.min(piece.byteLength, at + prefixBytes - this.#prefixed);
        this.#prefixed += piece.copy(this.#prefix, this.#prefixed, at, end);
        at = end;
        if (this.#prefixed === prefixBytes) this.missingBytes = this.#prefix.readUInt32BE(1);
      }
      const taken = Math.min(this.missingBytes, piece.byteLength - at);
      at += taken;
      this.missingBytes -= taken;
      if (this.#prefixed < prefixBytes || this.missingBytes > 0) break;
      this.#prefixed = 0;
      begunAt = at;
    }
    if (begunAt === -1) this.receivedBytes += piece.byteLength + pieceBytes;
    else this.receivedBytes = begunAt === at ? 0 : at - begunAt + pieceBytes;
  }

  /** Ends the stream, with a status if the response has not begun. */
  refuse(error: MeridianError): void {
    this.isRefused = true;
    refuseStream(this.#stream, error);
  }
}
