import { mayResend } from "@meridian/routing";
import { MeridianError } from "@meridian/wire";
import type { ConnectionLimits } from "../connection/pipeline-context.ts";
import type { Runtime } from "../runtime.ts";
import { type HeldWrite, type QueueOptions, HeldQueue } from "./held-writes.ts";
import { allowanceOf } from "./moves.ts";
import { SentWrites } from "./sent-writes.ts";

/** A write and its destination. */
export interface ZonedWrite extends HeldWrite {
  readonly path: string;
  readonly reject: (error: Error) => void;
}

/** The parts of the router that the write queues depend on. */
export interface ZoneQueuesOptions<Write extends ZonedWrite> {
  readonly runtime: Runtime;
  /** Limits on the waiting writes. */
  readonly limits: Pick<ConnectionLimits, "outstandingMax" | "outstandingBytesMax">;
  /** Prefix of a path's zone, according to the client's current zone table. */
  readonly prefixOf: (path: string) => string;
  readonly refreshTopology: () => void;
  /** See `QueueOptions`. */
  readonly attempt: QueueOptions<Write>["attempt"];
}

/**
 * After a move, the new home has a backlog of several seconds of writes. During this period, writes
 * that it rejects as overloaded are also queued.
 */
const catchUpMs = 10_000;

/** A client's writes that are waiting for the owner of their zone, in one queue per zone. */
export class ZoneQueues<Write extends ZonedWrite> {
  readonly #options: ZoneQueuesOptions<Write>;
  /**
   * The queues, each keyed by a path in its zone, since the zone may have been unknown when the
   * queue was created.
   */
  readonly #queues = new Map<string, HeldQueue<Write>>();
  /** When each queue closed, keyed like `#queues`. */
  readonly #ended = new Map<string, number>();
  /** Last known owner of each zone that this client has written to, keyed by prefix. */
  readonly #owners = new Map<string, string>();
  readonly #sent = new SentWrites();

  constructor(options: ZoneQueuesOptions<Write>) {
    this.#options = options;
  }

  /**
   * Queues a new write if others in its zone are waiting or are in flight to another owner. Rejects
   * the write if too many are waiting. Returns false if the write can be sent.
   */
  take(write: Write, prefix: string, owner: string): boolean {
    const queue = this.#queueOf(prefix) ?? this.#queueAfterMove(write.path, prefix, owner);
    if (queue === undefined) return false;
    const refusal = this.#refuse(write);
    if (refusal === undefined) queue.add(write);
    else write.reject(refusal);
    return true;
  }

  /** Records a write that is sent, directly or from a queue. */
  sent({ order, path }: Write): void {
    this.#sent.add(order, path);
  }

  /** Records that a write was answered. */
  answered({ order }: Write): void {
    this.#sent.delete(order);
  }

  /**
   * Queues a write whose path has a different owner or currently has none. Otherwise a later write,
   * sent directly to the new owner, would overtake it.
   */
  hold(write: Write, cause: MeridianError, owner: string | undefined): void {
    const queue = this.#queueOf(this.#options.prefixOf(write.path));
    (queue ?? this.#newLine(write.path, cause, owner)).add(write);
  }

  /** Whether a write that was rejected as overloaded can wait in the queue. */
  canWait(write: Write): boolean {
    const allowance = allowanceOf(write, this.#options.runtime);
    if (!mayResend(allowance)) return false;
    for (const [known, endedAtMs] of this.#ended) {
      if (allowance.nowMs - endedAtMs > catchUpMs) this.#ended.delete(known);
    }
    const { prefixOf } = this.#options;
    const prefix = prefixOf(write.path);
    if (this.#queueOf(prefix) !== undefined) return true;
    return [...this.#ended.keys()].some((known) => prefixOf(known) === prefix);
  }

  /** Retries the waiting writes immediately, because the zones have changed. */
  retry(): void {
    for (const queue of this.#queues.values()) queue.retry();
  }

  #refuse({ bytes }: Write): MeridianError | undefined {
    const { outstandingMax, outstandingBytesMax } = this.#options.limits;
    let count = 0;
    let held = bytes;
    for (const queue of this.#queues.values()) {
      count += queue.count;
      held += queue.bytes;
    }
    if (count < outstandingMax && held <= outstandingBytesMax) return undefined;
    const message = `${count} writes are already waiting for zone moves`;
    return new MeridianError("OVERLOADED", message, { retryAfterMs: 100 });
  }

  #queueOf(prefix: string): HeldQueue<Write> | undefined {
    const { prefixOf } = this.#options;
    for (const [path, queue] of this.#queues) if (prefixOf(path) === prefix) return queue;
    return undefined;
  }

  /**
   * Creates a queue for a zone with a new owner. Writes to the previous one may be in flight, and
   * the new one may learn of the move between two writes, refusing only the earlier one.
   */
  #queueAfterMove(path: string, prefix: string, owner: string): HeldQueue<Write> | undefined {
    const before = this.#owners.get(prefix);
    if (before === owner) return undefined;
    this.#owners.set(prefix, owner);
    const { prefixOf } = this.#options;
    const isBehind = this.#sent.some((sent) => prefixOf(sent) === prefix);
    if (before === undefined && !isBehind) return undefined;
    const cause = new MeridianError("MOVED", `${prefix} has moved to ${owner}`, { hint: owner });
    return this.#newLine(path, cause, owner);
  }

  #newLine(path: string, cause: MeridianError, owner: string | undefined): HeldQueue<Write> {
    const { runtime, attempt, prefixOf, refreshTopology } = this.#options;
    const options = {
      owner,
      isBehind: () => this.#sent.some((sent) => prefixOf(sent) === prefixOf(path)),
      runtime,
      attempt,
      hold: (write: Write, again: MeridianError) => this.hold(write, again, undefined),
      onEnd: () => {
        this.#queues.delete(path);
        this.#ended.set(path, runtime.nowMs());
      },
    };
    const queue = new HeldQueue<Write>(options, cause);
    this.#queues.set(path, queue);
    refreshTopology();
    return queue;
  }
}
