import type { Readable } from "node:stream";
import { type InputAccount, isInputHeld, type UnfinishedMessage } from "@meridian/transport";

/**
 * Tracks the partially received bytes of a request, and ends its stream if the node refuses them.
 *
 * This is a class because V8 allocates the getter of an object literal in the old generation. From
 * there the getter would retain every call until the next full garbage collection.
 */
export class UnreadInput implements UnfinishedMessage {
  bytes = 0;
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

  /** Records how many bytes of the incomplete request are buffered. */
  keep(bytes: number): void {
    this.#account.set(this, bytes);
  }
}
