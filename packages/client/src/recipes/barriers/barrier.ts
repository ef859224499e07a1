import { type Creation, isCreation } from "../../operations/creation.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { OperationOptions } from "../../routing/router.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { Recipe } from "../recipe.ts";
import { ensureAbsent, ensurePresent, isAbsent, isPresent } from "../waiting/acknowledged.ts";
import { untilChanged } from "../waiting/node-change.ts";
import { untilDone, untilWritten } from "../waiting/retry.ts";
import { WaitLimit, type WaitOptions } from "../waiting/wait-limit.ts";

/** Until its deadline, the session sends a write again without the risk of a second effect. */
const writeMs = 120_000;

/**
 * A barrier that blocks clients while its znode exists. Waiting requires no session, and survives
 * connection loss.
 *
 * ```ts
 * const barrier = meridian.barrier("/jobs/import/ready");
 * await barrier.wait({ deadlineMs: 60_000 });
 * ```
 */
export class Barrier extends Recipe {
  /** Use `Meridian.barrier` instead of calling this constructor. */
  constructor(context: RecipeContext, path: string) {
    super(context, path);
  }

  /**
   * Raises the barrier. It stays raised until it is lifted, even if this client disconnects.
   * @throws {MeridianError} UNKNOWN if it may have been raised; UNSUPPORTED in an eventual zone;
   * DEADLINE after `deadlineMs`; the signal's abort reason.
   */
  raise(options: WaitOptions = {}): Promise<void> {
    return this.#change(options, ensurePresent, isPresent);
  }

  /**
   * Lifts the barrier, so that all waiting clients continue.
   * @throws {MeridianError} the same errors as `raise`.
   */
  lift(options: WaitOptions = {}): Promise<void> {
    return this.#change(options, ensureAbsent, isAbsent);
  }

  async #change(
    options: WaitOptions,
    write: typeof ensurePresent | typeof ensureAbsent,
    isStored: typeof isPresent,
  ): Promise<void> {
    checkOptions(options, optionNames.operation);
    this.require("barrier");
    const { context, path } = this;
    using limit = new WaitLimit(context.runtime, path, options);
    const { signal } = limit;
    await untilWritten(
      context,
      signal,
      () => write(context, path, { signal, deadlineMs: writeMs }),
      () => isStored(context, path, { signal }),
    );
  }

  /** Whether the barrier is currently raised. */
  async isRaised(options: OperationOptions = {}): Promise<boolean> {
    checkOptions(options, optionNames.operation);
    this.require("barrier");
    const strict = { ...options, consistency: "strict" } as const;
    return (await this.client.exists(this.path, strict)).exists;
  }

  /**
   * Waits until the barrier is lifted, or returns immediately if it is not raised. Raising it again
   * holds up only later waiters.
   * @throws {MeridianError} UNSUPPORTED in an eventual zone; DEADLINE after `deadlineMs`; the
   * signal's abort reason.
   */
  async wait(options: WaitOptions = {}): Promise<void> {
    checkOptions(options, optionNames.operation);
    this.require("barrier");
    using limit = new WaitLimit(this.context.runtime, this.path, options);
    const { signal } = limit;
    let raised: Creation | undefined;
    await untilDone(this.context, signal, async () => {
      for (;;) {
        const reading = { consistency: "strict", signal } as const;
        const { stat } = await this.client.exists(this.path, reading);
        raised ??= stat;
        if (raised === undefined || !isCreation(stat, raised)) return;
        await untilChanged(this.client, this.path, signal, stat);
      }
    });
  }
}
