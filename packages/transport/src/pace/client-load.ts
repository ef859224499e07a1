import type { BulkWork } from "./bulk-work.ts";

/** A client counts as interactive again this long after its last bulk work. */
const bulkClientMs = 1_000;
/** A client with more open requests than this is not interactive. */
const interactiveRequestsMax = 32;
/** The same for a new client, because hundreds of them may start at the same moment. */
const newcomer = { requestsMax: 4, forMs: 1_000 };

/** Tells whether one client is interactive, so that its own bulk work never yields to it. */
export class ClientLoad {
  readonly #bulk: BulkWork;
  readonly #newUntilMs: number;
  #bulkAtMs = -Infinity;

  constructor(bulk: BulkWork) {
    this.#bulk = bulk;
    this.#newUntilMs = bulk.nowMs() + newcomer.forMs;
  }

  /** Whether so many requests are too many for a client that has only just connected. */
  isNewBurst(requests: number): boolean {
    return requests > newcomer.requestsMax && this.#bulk.nowMs() < this.#newUntilMs;
  }

  /**
   * Requests other than heartbeats have arrived. With them, `open` have no answer yet. Returns
   * whether these are too many for an interactive client.
   */
  noteRequests(open: number): boolean {
    const isBurst = open > interactiveRequestsMax || this.isNewBurst(open);
    if (isBurst) this.noteBulk();
    else if (this.#bulk.nowMs() - this.#bulkAtMs >= bulkClientMs) this.#bulk.noteInteractive(this);
    return isBurst;
  }

  /** The client causes bulk work. */
  noteBulk(): void {
    this.#bulkAtMs = this.#bulk.nowMs();
    this.#bulk.retract(this);
  }
}
