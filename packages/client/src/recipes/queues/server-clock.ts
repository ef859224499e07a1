import { unlessExists, unlessMissing } from "@meridian/wire";
import { failUnsent } from "../../connection/request-error.ts";
import type { RenewingSessions } from "../recipe-context.ts";

/** How often the client asks the servers for the time. */
const validMs = 60_000;
/** Clocks that differ by no more than this are considered equal. */
const sameMs = 5_000;
/** A write that takes longer than this is repeated, at most `writesMax` times in all. */
const slowMs = 1_000;
const writesMax = 3;

/**
 * The clock of a delay queue. Servers report their time in the response to a write, so all clients
 * of a queue use the same clock. The error is at most the duration of the write, and a slow
 * write moves the clock only as far as its duration cannot explain.
 *
 * The clock cannot jump. Between writes, the client measures elapsed time locally. If a server then
 * reports a very different time, that server's clock has been changed. The new time is accepted
 * only if the wall clock of this machine agrees.
 */
export class ServerClock {
  readonly #renewing: RenewingSessions;
  readonly #path: string;
  /** The servers' time minus the runtime clock. */
  #offsetMs: number | undefined;
  #measuredAtMs = -Infinity;
  /** Total time that the machine had been suspended when the offset was measured. */
  #suspendedMs = 0;

  /** Writes to the node at `path` to learn the time, normally once a minute. */
  constructor(renewing: RenewingSessions, path: string) {
    this.#renewing = renewing;
    this.#path = path;
  }

  /** Milliseconds since 1970. */
  async nowMs(signal: AbortSignal): Promise<number> {
    const { runtime, suspensions } = this.#renewing.context;
    const nowMs = runtime.nowMs();
    const isOld = nowMs - this.#measuredAtMs > validMs;
    if (isOld || suspensions.totalMs(nowMs) !== this.#suspendedMs) await this.#measure(signal);
    return runtime.nowMs() + (this.#offsetMs ?? 0);
  }

  async #measure(signal: AbortSignal): Promise<void> {
    const { runtime, suspensions } = this.#renewing.context;
    let leastMs = -Infinity;
    let mostMs = Infinity;
    for (let count = 0; count < writesMax && mostMs - leastMs > slowMs; count += 1) {
      const sentAtMs = runtime.nowMs();
      const toldMs = await this.#write(signal).catch((error: unknown) => {
        signal.throwIfAborted();
        return failUnsent(error);
      });
      if (runtime.nowMs() - sentAtMs > mostMs - leastMs) continue;
      leastMs = toldMs - runtime.nowMs();
      mostMs = toldMs - sentAtMs;
    }
    const heardAtMs = runtime.nowMs();
    const suspendedMs = suspensions.totalMs(heardAtMs);
    const guessMs = this.#offsetMs ?? (leastMs + mostMs) / 2;
    const offsetMs = Math.min(Math.max(guessMs, leastMs), mostMs);
    const serverMs = heardAtMs + offsetMs;
    const aheadMs = offsetMs - (this.#offsetMs ?? offsetMs);
    const isBelieved =
      isSame(aheadMs, 0) ||
      isSame(aheadMs, suspendedMs - this.#suspendedMs) ||
      isSame(serverMs, runtime.wallMs?.() ?? serverMs);
    if (isBelieved) this.#offsetMs = offsetMs;
    this.#suspendedMs = suspendedMs;
    this.#measuredAtMs = heardAtMs;
  }

  async #write(signal: AbortSignal): Promise<number> {
    const { client } = this.#renewing.context;
    for (;;) {
      const written =
        (await client.set(this.#path, "", { signal }).catch(unlessMissing)) ??
        (await client.create(this.#path, "", { parents: true, signal }).catch(unlessExists));
      if (written !== undefined) return written.stat.mtimeMs;
    }
  }
}

function isSame(aMs: number, bMs: number): boolean {
  return Math.abs(aMs - bMs) <= sameMs;
}
