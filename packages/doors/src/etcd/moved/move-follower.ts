import {
  type Allowance,
  mayResend,
  type MoveRefusal,
  nextStep,
  type Patience,
  type Trail,
} from "@meridian/routing";
import type { Clock } from "@meridian/serving";
import { refusal } from "../protocol/status.ts";
import type { Caller } from "../server/call.ts";
import type { Conditions } from "../store/conditions.ts";
import type { KeyPlace } from "../store/present-keys.ts";

/** The parts of a door that a call needs while it waits. */
interface Door extends Pick<KeyPlace, "tree"> {
  readonly clock: Clock;
  readonly conditions: Conditions;
}

/** The limits of a call whose keys may change their home. */
export interface MovingCall {
  readonly deadlineAtMs: number;
  /** Counted from the creation of the follower. */
  readonly patience: Patience;
  /** The client that waits for the call, if the call ends with it. */
  readonly caller?: Pick<Caller, "isGone"> | undefined;
}

/** Pause before a home is asked again, if its zone table differs from the local one. */
const movingMs = 50;

/**
 * Takes the steps of one call through a move. The door plans a call on its own copy of the keys, so
 * it turns only to the home that its own zone table names.
 */
export class MoveFollower {
  readonly #door: Door;
  readonly #call: MovingCall;
  readonly #sinceMs: number;
  #trail: Trail | undefined;

  constructor(door: Door, call: MovingCall) {
    this.#door = door;
    this.#call = call;
    this.#sinceMs = door.clock.nowMs();
  }

  /**
   * Resolves when a call that `home` has refused should be planned again. `homeNow` looks the home
   * up in the door's table. Undefined stands for the door's own cluster.
   * @throws {EtcdError} etcd's timeout, if the call has waited too long or its caller has left.
   */
  async after(
    { hint = "", retryAfterMs = 0 }: Partial<MoveRefusal>,
    home: string | undefined,
    homeNow: () => string | undefined,
  ): Promise<void> {
    const { tree, conditions } = this.#door;
    const attempt = {
      ...this.#allowance(),
      cluster: home ?? tree.cluster,
      trail: this.#trail,
      sinceMs: this.#sinceMs,
      patience: this.#call.patience,
    };
    const table = { has: (named: string) => named === (homeNow() ?? tree.cluster) };
    const step = nextStep({ hint, retryAfterMs }, attempt, table);
    if (step.kind === "fail") throw refusal("timeout");
    this.#trail = step.trail;
    if (step.kind === "wait") await conditions.within(() => homeNow() !== home, movingMs);
  }

  /**
   * Ends a call that must not be sent again.
   * @throws {EtcdError} etcd's timeout, if the caller has left or the deadline has passed.
   */
  checkCaller(): void {
    if (!mayResend(this.#allowance())) throw refusal("timeout");
  }

  #allowance(): Allowance {
    const { deadlineAtMs, caller } = this.#call;
    return { nowMs: this.#door.clock.nowMs(), deadlineAtMs, hasLeft: caller?.isGone() === true };
  }
}
