import { hasCode, MeridianError } from "@meridian/wire";
import { closed } from "../../connection/request-error.ts";
import { type Creation, creationOf, isCreation } from "../../operations/creation.ts";
import type { NodeValue } from "../../operations/result.ts";
import { textOf } from "../../operations/text.ts";
import type { HeldNode } from "../locks/held-node.ts";
import type { RenewingSessions } from "../recipe-context.ts";
import { needsAcks } from "../waiting/acknowledged.ts";
import { Backoff } from "../waiting/backoff.ts";
import { boundedRelease } from "../waiting/bounded-release.ts";
import { untilDone } from "../waiting/retry.ts";

/**
 * An item that was taken from a queue. No other client receives it until it is released or the
 * session ends. An item that was not acknowledged is redelivered, so processing must be idempotent.
 * Each item is acknowledged once.
 */
export class QueueItem implements AsyncDisposable {
  /** Path of the item's znode. */
  readonly path: string;
  readonly data: Uint8Array;
  /** Aborted when the session ends or the claim is deleted. The item may then be redelivered. */
  readonly lost: AbortSignal;
  /**
   * A fencing token that increases each time the item is delivered. See `HeldLock.fencingToken`.
   */
  readonly fencingToken: number;
  readonly #renewing: RenewingSessions;
  readonly #claim: HeldNode;
  readonly #created: Creation;
  #isOver = false;
  #isDone = false;
  /** Whether an acknowledgement may have been applied without an answer. */
  #isTried = false;
  #acking: Promise<void> | undefined;

  /** Use the methods of a queue instead of calling this constructor. */
  constructor(renewing: RenewingSessions, { path, data, stat }: NodeValue, claim: HeldNode) {
    this.#renewing = renewing;
    this.path = path;
    this.data = data;
    this.#claim = claim;
    this.lost = claim.lost;
    this.fencingToken = claim.fencingToken;
    this.#created = creationOf(stat);
    claim.watchOver();
  }

  /**
   * The data as text, including any byte order mark.
   * @throws {MeridianError} UNSUPPORTED for data that is not UTF-8.
   */
  get text(): string {
    return textOf(this.path, this.data);
  }

  /** Whether the item is guaranteed to be held now, according to the client's own clock. */
  get isHeld(): boolean {
    return !this.#isOver && this.#claim.isHeld;
  }

  /**
   * Why the item's claim may still exist after `release`, or undefined if it does not. See
   * `HeldLock.releaseError`.
   */
  get releaseError(): MeridianError | undefined {
    return this.#claim.releaseError;
  }

  /**
   * Acknowledges the item as processed and removes it from the queue. Does nothing if it is already
   * acknowledged.
   * @throws {MeridianError} SESSION_EXPIRED when the item is lost and will be redelivered; UNKNOWN
   * when the session ended during the removal, which may have succeeded.
   */
  async ack(): Promise<void> {
    if (this.#isDone) return;
    // A second attempt beside the first would take the first one's success for a loss.
    this.#acking ??= this.#claim.leaveBy(() => this.#delete());
    await this.#acking.finally(() => (this.#acking = undefined));
    this.#isOver = true;
    this.#isDone = true;
  }

  async #delete(): Promise<void> {
    const { context } = this.#renewing;
    const { client } = context;
    const backoff = new Backoff(context.runtime);
    for (;;) {
      // After a forward clock jump the lease is uncertain, so let the servers decide.
      if (this.#isOver || !this.#claim.mayLive) throw this.#gone();
      try {
        await client.multi(
          [
            { kind: "delete", path: this.#claim.path, created: this.#claim.created },
            { kind: "delete", path: this.path },
          ],
          { signal: this.lost },
        );
        return;
      } catch (error) {
        if (hasCode(error, "NO_NODE") && this.#isTried && (await this.#isProvenDone())) return;
        if (hasCode(error, "NO_NODE")) {
          if (this.#claim.mayLive && !this.#isOver) this.#claim.noteDeleted();
          throw this.#gone();
        }
        if (hasCode(error, "UNKNOWN")) this.#isTried = true;
        if (!this.#renewing.isPassing(error)) throw error;
        await backoff.wait(error);
      }
    }
  }

  /**
   * Whether an attempt without an answer has succeeded. The claim is gone although its session
   * lives, so this client has deleted it, or else an operator, who may have left the item.
   */
  async #isProvenDone(): Promise<boolean> {
    const { context } = this.#renewing;
    if (!this.#claim.mayLive || needsAcks(context, this.path)) return false;
    const look = () => context.client.exists(this.path, { consistency: "strict" });
    return await untilDone(context, this.lost, look).then(
      ({ stat }) => !isCreation(stat, this.#created),
      () => false,
    );
  }

  /**
   * Returns the item to its original position in the queue. Does nothing if the item is lost. Never
   * rejects.
   */
  async release(): Promise<void> {
    this.#isOver = true;
    await this.#claim.remove();
  }

  /**
   * Like `release`, but waits at most two seconds. If the servers are unreachable, the release
   * continues in the background.
   */
  [Symbol.asyncDispose](): Promise<void> {
    return boundedRelease(this.#renewing.context.runtime, this.release());
  }

  #gone(): MeridianError {
    const why = this.#renewing.context.scope.isClosed ? `${closed().description}: ` : "";
    const message = `${why}${this.path} is no longer held by this client`;
    if (!this.#isTried)
      return new MeridianError("SESSION_EXPIRED", `${message}, and is redelivered if it exists`);
    return new MeridianError("UNKNOWN", `${message}, and may have been acknowledged`);
  }
}
