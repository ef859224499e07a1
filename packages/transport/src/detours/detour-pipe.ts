import { MeridianError } from "@meridian/wire";
import { type Flow, freeHolding } from "../flow.ts";
import { overloadOf } from "../grpc/charges/call-charge.ts";
import type { Holding } from "../ledger/resources.ts";
import type { ByteStream } from "../streams/byte-stream.ts";

/** Maximum bytes that wait for either side. It exceeds the credit of a change stream. */
const bufferedBytesMax = 16 * 1024 * 1024;
/** The heap of a message that waits, apart from its bytes. */
const messageBytes = 128;

/** Joins a caller's stream to that of the member which serves it. */
export class DetourPipe {
  readonly #near: ByteStream;
  readonly #refuse: () => MeridianError | undefined;
  /** What waits for either side. */
  readonly #output: Holding;
  #far: ByteStream | undefined;
  /** The caller's messages from before `join`. */
  #early: Buffer[] = [];
  #earlyBytes = 0;
  #hasEnded = false;
  #isOver = false;

  /** `refuse` is asked before each message whether the pipe must end. A node has no `flow`. */
  constructor(near: ByteStream, refuse: () => MeridianError | undefined, flow?: Flow) {
    this.#output = flow?.hold("output", () => this.abort(overloadOf(this.#output))) ?? freeHolding;
    this.#near = near;
    this.#refuse = refuse;
    near.listen({
      received: (message) => {
        if (this.#far !== undefined) return this.#pass(message, this.#far);
        this.#early.push(message);
        this.#earlyBytes += message.byteLength + messageBytes;
        this.#count();
        if (this.#earlyBytes > bufferedBytesMax) this.abort(tooSlow());
      },
      drained: () => this.#count(),
      ended: (error) => {
        this.#hasEnded = true;
        if (error !== undefined) this.abort(error);
        else this.#far?.end();
      },
    });
  }

  /** Begins to pass messages. Resolves when the member's stream has ended. */
  join(far: ByteStream): Promise<void> {
    return new Promise((resolve) => {
      far.listen({
        received: (message) => this.#pass(message, this.#near),
        drained: () => this.#count(),
        ended: (error) => {
          if (error !== undefined) this.abort(error);
          else if (!this.#isOver) this.#near.end();
          this.#isOver = true;
          this.#output.release();
          resolve();
        },
      });
      this.#far = far;
      this.#earlyBytes = 0;
      if (this.#isOver) return far.abort(tooSlow());
      for (const message of this.#early.splice(0)) this.#pass(message, far);
      if (this.#hasEnded) far.end();
    });
  }

  /** Ends both streams. */
  abort(error: MeridianError): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#early = [];
    this.#output.release();
    this.#near.abort(error);
    this.#far?.abort(error);
  }

  #pass(message: Buffer, to: ByteStream): void {
    if (this.#isOver) return;
    const refusal = to.bufferedBytes > bufferedBytesMax ? tooSlow() : this.#refuse();
    if (refusal === undefined) to.write(message);
    else
      this.abort(new MeridianError("REGION_UNAVAILABLE", `detour ended: ${refusal.description}`));
    this.#count();
  }

  #count(): void {
    this.#output.set(this.#near.bufferedBytes + (this.#far?.bufferedBytes ?? this.#earlyBytes));
  }
}

function tooSlow(): MeridianError {
  return new MeridianError("OVERLOADED", "one side of a detour reads too slowly");
}
