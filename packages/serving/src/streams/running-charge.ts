import type { Flow, Holding, Resource } from "@meridian/transport";

/** What a stream may hold without a charge, so that a lone small request is never refused. */
export const unchargedBytes: number = 4 * 1024;
/** The least size of a step. Later steps are a quarter of the charge. */
const stepBytesMin = 32 * 1024;
/** The room that items which can wait leave in their caller's share. */
const spareBytes = 2 * 1024 * 1024;

/**
 * Charges many small items of one stream in a few steps, because a call to the ledger would cost
 * as much as a read. Its owner lowers `bytes` directly, and calls `trim` at the end of a turn.
 */
export class RunningCharge {
  /** The size of the items. */
  bytes = 0;
  /** The size up to which `bytes` is paid for. */
  paidBytes: number = unchargedBytes;
  readonly #holding: Holding;

  constructor(flow: Pick<Flow, "hold">, resource: Resource, onRevoked: () => void) {
    this.#holding = flow.hold(resource, onRevoked);
  }

  /**
   * Adds an item, or returns false. An item that can wait leaves room for those that cannot, and
   * counts as no refusal. One that exists already is charged exactly, so that it most likely fits.
   */
  add(bytes: number, item: "new" | "can-wait" | "exists" = "new"): boolean {
    const missing = this.bytes + bytes - this.paidBytes;
    if (missing > 0) {
      const usual = Math.max(stepBytesMin, Math.floor(this.paidBytes / 4));
      const step = item === "exists" ? missing : Math.max(missing, usual);
      if (item === "can-wait" && !this.#holding.hasRoom(step + spareBytes)) return false;
      if (!this.#holding.take(step, Number(this.paidBytes === unchargedBytes))) return false;
      this.paidBytes += step;
    }
    this.bytes += bytes;
    return true;
  }

  /** Returns what is paid for and has gone. */
  trim(): void {
    const isLast = this.bytes <= unchargedBytes;
    const spare = this.paidBytes - (isLast ? unchargedBytes : this.bytes);
    if (spare === 0 || (!isLast && spare < Math.max(stepBytesMin, this.bytes / 2))) return;
    this.#holding.give(spare, Number(isLast));
    this.paidBytes -= spare;
  }

  release(): void {
    this.#holding.release();
  }

  /** See `Holding.refusal`. */
  refusal(): string {
    return this.#holding.refusal();
  }
}
