import { setTimeout as sleep } from "node:timers/promises";

import { MeridianError, type HeldLock } from "@meridian/client";

import type { Random } from "../linearizability/support/random.ts";
import type { Recorder } from "./recorder.ts";

/** The client methods that the lock book uses. */
export interface Locker {
  lock(path: string): { acquire(options: { readonly signal: AbortSignal }): Promise<Held> };
  renew(): void;
  /** What the client does in each turn with the lock. It rejects only to end the run. */
  whileHeld?(): Promise<void>;
}

/** A lock held by a client. Not every client has fencing tokens. */
export type Held = Pick<HeldLock, "isHeld" | "release"> & Partial<Pick<HeldLock, "fencingToken">>;

/** Maximum time to wait in the lock queue. */
const queueMsMax = 8_000;

/** Records who holds a lock, from the holders' point of view, as a `mutex` history. */
export class LockBook {
  readonly path: string;
  readonly #recorder: Recorder;
  readonly #holdMsMax: number;
  /** Holders that have not started to release the lock, by process. */
  readonly #holders = new Map<number, Held>();

  /** `holdMsMax` is the maximum time to hold the lock. */
  constructor(path: string, recorder: Recorder, holdMsMax: number) {
    this.path = path;
    this.#recorder = recorder;
    this.#holdMsMax = holdMsMax;
  }

  /** Acquires the lock, holds it briefly and releases it. Returns whether it was acquired. */
  async visit(client: Locker, random: Random): Promise<boolean> {
    const process = this.#recorder.nextProcess();
    this.#add(process, "invoke", "acquire");
    let held: Held;
    try {
      held = await client.lock(this.path).acquire({ signal: AbortSignal.timeout(queueMsMax) });
    } catch (error) {
      // The client's queue entry may still reach the front before it is removed.
      this.#add(process, "info", "acquire");
      this.#recover(client, error);
      return false;
    }
    this.#settleLost();
    this.#holders.set(process, held);
    this.#recorder.count({ fate: "applied", value: undefined });
    this.#add(process, "ok", "acquire", held.fencingToken);
    await Promise.all([sleep(random.next() * this.#holdMsMax), client.whileHeld?.()]);
    await this.#release(process, held);
    return true;
  }

  async #release(process: number, held: Held): Promise<void> {
    this.#settleLost();
    const isOwn = this.#holders.delete(process);
    if (isOwn) this.#add(process, "invoke", "release");
    await held.release();
    if (isOwn) this.#add(process, "ok", "release");
  }

  /**
   * Records a possible release for each holder that is no longer certain to hold the lock. Every
   * lock user must check its clock: a holder that does not has no guarantee.
   */
  #settleLost(): void {
    for (const [process, held] of this.#holders) {
      if (held.isHeld) continue;
      this.#holders.delete(process);
      this.#add(process, "invoke", "release");
      this.#add(process, "info", "release");
    }
  }

  /** Counts a failed call, and renews an expired session, which only the client's user may do. */
  #recover(client: Locker, error: unknown): void {
    if (error instanceof DOMException) {
      this.#recorder.count({ fate: "unknown", code: "GIVEN_UP" });
      return;
    }
    if (!(error instanceof MeridianError)) throw error;
    this.#recorder.count({ fate: "unknown", code: error.code });
    if (error.code === "SESSION_EXPIRED") client.renew();
  }

  #add(process: number, type: "info" | "invoke" | "ok", f: string, value: unknown = null): void {
    this.#recorder.add({ process, type, f, key: this.path, value });
  }
}
