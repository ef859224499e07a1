import type { FrameStream } from "@meridian/transport";

interface Item {
  readonly bytes: number;
  /** Undefined while the item stands for writes that are unsettled. */
  send: (() => void) | undefined;
}

/** Delays the output of a stream, in order, until the writes that it reveals have settled. */
export class HeldOutput {
  /** The size of the delayed output. The stream's owner must count it as unread. */
  bytes = 0;
  readonly #items: Item[] = [];
  readonly #onDrain: () => void;
  #last: Promise<unknown> | undefined;

  constructor(onDrain: () => void) {
    this.#onDrain = onDrain;
  }

  get isHolding(): boolean {
    return this.#items.length > 0;
  }

  /** Delays all later output until the result of `Settlement.wait` resolves. */
  until(wait: Promise<unknown> | undefined): void {
    if (wait === undefined || wait === this.#last) return;
    const item: Item = { bytes: 0, send: undefined };
    this.#last = wait;
    this.#items.push(item);
    void wait.then(() => {
      item.send = () => {};
      const end = this.#items.findIndex(({ send }) => send === undefined);
      for (const { bytes, send } of this.#items.splice(0, end < 0 ? Infinity : end)) {
        this.bytes -= bytes;
        send?.();
      }
      this.#onDrain();
    });
  }

  /** Calls `send` now, or when its turn has come. */
  add(bytes: number, send: () => void): void {
    if (!this.isHolding) return send();
    this.bytes += bytes;
    this.#items.push({ bytes, send });
  }
}

/** A stream whose frames can be delayed. It takes the place of one that first needs that. */
export class HeldStream<Frame> extends HeldOutput implements FrameStream<Frame> {
  readonly #stream: FrameStream<Frame>;
  readonly #sizeOf: (frame: Frame) => number;

  constructor(stream: FrameStream<Frame>, sizeOf: (frame: Frame) => number, onDrain: () => void) {
    super(onDrain);
    this.#stream = stream;
    this.#sizeOf = sizeOf;
  }

  get bufferedBytes(): number {
    return this.bytes + this.#stream.bufferedBytes;
  }

  send(frame: Frame): void {
    this.add(this.isHolding ? this.#sizeOf(frame) : 0, () => this.#stream.send(frame));
  }

  close(error?: Error): void {
    this.add(0, () => this.#stream.close(error));
  }
}
