import { StorageError } from "@meridian/storage";
import { UnreadableValueError } from "@meridian/tree";
import type { Clock } from "@meridian/serving";
import { crash, invariant } from "@meridian/transport";
import type { ReplicaOptions } from "./replica-options.ts";

/** Decides when a replica's loop runs. One turn at a time handles all input that has arrived. */
export class Turns {
  /** Whether the member has yet to be admitted, or has found its data stale. */
  isDormant: boolean;
  isStopped = false;
  readonly #clock: Clock;
  readonly #work: (isDue: boolean) => void;
  readonly #fail: (error: unknown) => void;
  #scheduled = false;
  /** Whether the scheduled turn must run even if the core has nothing to do. */
  #isDue = false;
  #working = false;

  /** `work` is the body of a turn. `fail` stops the member if its data is damaged. */
  constructor(
    { clock, dormant }: Pick<ReplicaOptions, "clock" | "dormant">,
    work: (isDue: boolean) => void,
    fail: (error: unknown) => void,
  ) {
    this.isDormant = dormant;
    this.#clock = clock;
    this.#work = work;
    this.#fail = fail;
  }

  /** Whether the member is stopped or not yet admitted. It then takes no turns. */
  get isIdle(): boolean {
    return this.isDormant || this.isStopped;
  }

  /** Schedules a turn. Unless `isDue` is set, it is skipped if there is no work to do. */
  wake(isDue: boolean = true): void {
    this.#isDue ||= isDue;
    if (this.#scheduled || this.isIdle) return;
    this.#scheduled = true;
    this.#clock.defer(() => this.run(false));
  }

  /** Runs a turn. `isPrompt` saves a pass of the event loop, unless other input waits already. */
  goOn(isPrompt: boolean): void {
    if (!isPrompt || this.#scheduled || this.#working) this.wake(false);
    else this.run(false);
  }

  /** Runs a turn. Damage to an entry that has yet to be applied stops the member. */
  run(isDue: boolean): void {
    this.#scheduled = false;
    this.#isDue ||= isDue;
    if (this.isIdle) return;
    invariant(!this.#working, "a turn ends before the next one begins");
    this.#working = true;
    try {
      const wasDue = this.#isDue;
      this.#isDue = false;
      this.#work(wasDue);
    } catch (error) {
      // The core or the tree is partly updated, so crash rather than let a caller catch the error.
      if (!(error instanceof StorageError || error instanceof UnreadableValueError)) crash(error);
      this.#fail(error);
    } finally {
      this.#working = false;
    }
  }
}
