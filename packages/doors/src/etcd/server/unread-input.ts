import type { Readable } from "node:stream";
import type { InputAccount } from "@meridian/transport";

/** Counts the part of a request that has come. If it is too much, its stream ends. */
export class UnreadInput {
  readonly #account: InputAccount | undefined;
  readonly #message: Parameters<InputAccount["set"]>[0];

  constructor(
    stream: Readable,
    account: InputAccount | undefined,
    refuse: () => void = () => stream.destroy(),
  ) {
    this.#account = account;
    this.#message = {
      bytes: 0,
      atMs: 0,
      refuse,
      get isHeld() {
        return stream.isPaused();
      },
    };
    stream.once("close", () => (this.bytes = 0));
  }

  /** Bytes that are kept until the request is whole. */
  set bytes(bytes: number) {
    this.#account?.set(this.#message, bytes);
  }
}
