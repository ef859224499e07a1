import type { Readable } from "node:stream";
import { type InputAccount, isInputHeld, type UnfinishedMessage } from "@meridian/transport";

/**
 * Counts the part of a request that has come. If it is too much, its stream ends.
 *
 * This is a class because V8 puts the getter of an object literal among its old objects. From there
 * it would keep every call in memory until the next full garbage collection.
 */
export class UnreadInput implements UnfinishedMessage {
  bytes = 0;
  atMs = 0;
  readonly refuse: () => void;
  readonly #stream: Readable;
  readonly #account: InputAccount;

  constructor(
    stream: Readable,
    account: InputAccount,
    refuse: () => void = () => stream.destroy(),
  ) {
    this.#stream = stream;
    this.#account = account;
    this.refuse = refuse;
    stream.once("close", () => this.keep(0));
  }

  get isHeld(): boolean {
    return isInputHeld(this.#stream);
  }

  /** So many bytes are kept until the request is whole. */
  keep(bytes: number): void {
    this.#account.set(this, bytes);
  }
}
