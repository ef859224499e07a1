import { type Flow, type Holding, overloadOf, requestCost } from "@meridian/transport";
import type { MeridianError } from "@meridian/wire";

/** The memory of a consumer, with the stream that carries it if another node has passed it on. */
const consumerBytes = 12 * 1024;
/** The heap that one byte of a request may take once it is decoded into short strings. */
const decodedFactor = 12;

/** What a client's change stream holds in the ledger, and the turns in which it is served. */
export class ConsumerCharge {
  readonly #flow: Flow;
  readonly #stream: Holding;
  readonly #output: Holding;
  readonly #end: (error: MeridianError) => void;
  readonly #step: () => void;
  #isQueued = false;
  #owesBookmark = false;

  /** `pump` sends what is due, and returns the bytes that the client has not read. */
  constructor(
    flow: Flow,
    pump: (bookmark: boolean) => number,
    end: (error: MeridianError) => void,
  ) {
    this.#flow = flow;
    this.#end = end;
    this.#stream = flow.hold("streams", () => end(overloadOf(this.#stream)));
    this.#output = flow.hold("output", () => end(overloadOf(this.#output)));
    this.#step = () => {
      const bookmark = this.#owesBookmark;
      this.#isQueued = this.#owesBookmark = false;
      this.#output.set(pump(bookmark));
    };
  }

  /** Charges the stream. If it does not fit, ends the stream and returns false. */
  open(requestBytes: number): boolean {
    if (this.#stream.take(consumerBytes + decodedFactor * requestBytes)) return true;
    this.#end(overloadOf(this.#stream));
    return false;
  }

  /** Pumps in the caller's next turn, however often this is called until then. */
  wake(bookmark: boolean): void {
    this.#owesBookmark ||= bookmark;
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#flow.run(requestCost, this.#step);
  }

  release(): void {
    this.#stream.release();
    this.#output.release();
  }
}
