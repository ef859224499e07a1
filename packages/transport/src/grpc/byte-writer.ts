import type { Writable } from "node:stream";
import { prefixBytes } from "./message-stream.ts";

/** Passes messages to a gRPC call and counts bytes not yet accepted by the operating system. */
export class ByteWriter {
  readonly #target: Writable;
  #bufferedBytes = 0;

  constructor(target: Writable) {
    this.#target = target;
  }

  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /**
   * `taken` runs when the operating system has accepted the message. It never runs if the call ends
   * before that.
   */
  write(bytes: Buffer, taken?: () => void): void {
    const { byteLength } = bytes;
    this.#bufferedBytes += byteLength + prefixBytes;
    this.#target.write(bytes, (error) => {
      this.#bufferedBytes -= byteLength + prefixBytes;
      if (error !== undefined && error !== null) return;
      taken?.();
    });
  }
}
