import { type Clock, sleep } from "@meridian/serving";
import { bigintOf, type Int64 } from "../protocol/integers.ts";
import { bytesOf, keyOf } from "../protocol/key-bytes.ts";
import type { Header } from "../protocol/messages.ts";
import { loadMemberMethods } from "../protocol/protocol.ts";
import { methodPathOf, type UnaryName } from "../protocol/rules.ts";
import { EtcdError, isMoved, refusal, StatusCode } from "../protocol/status.ts";
import { type Caller, Encoded, type Handlers, type UnaryHandler } from "../server/call.ts";

/** See `turns.proto`. */
export interface Contender {
  readonly name: Uint8Array;
  readonly lease: Int64;
  readonly value: Uint8Array;
  readonly is_candidate: boolean;
  readonly create_revision?: Int64;
  readonly mod_revision?: Int64;
}

/** See `turns.proto`. */
export interface Place {
  readonly header: Header;
  readonly create_revision: Int64;
  readonly mod_revision: Int64;
  readonly is_new: boolean;
  readonly is_behind: boolean;
  readonly is_tied: boolean;
  readonly is_rewritten: boolean;
  readonly is_unwritten: boolean;
}

/** A request of `Lock` or `Campaign`. */
interface TurnRequest {
  readonly name: Uint8Array;
  readonly lease?: Int64;
  readonly value?: Uint8Array;
}

/** What takes the steps, and for how long. */
interface Steps {
  readonly handlers: Handlers;
  readonly clock: Clock;
  /** Aborted once the handlers serve no more. */
  readonly closed: AbortSignal;
}

/** Handlers that include `Lock` and `Campaign`. */
export interface TurnHandlers extends Handlers {
  /**
   * Refuses further calls of both, and ends those that wait. Resolves once they have left their
   * queues, or have failed to. A key that stayed would block its queue until its lease ends.
   */
  dismissWaiters(): Promise<void>;
}

/** etcd's default TTL for locks and campaigns without a lease. */
const ttlSeconds = 60;
/** The number of times that one call joins the queue. Only a tie adds any. */
const writesMax = 2;
/** The number of other calls with the same lease that may write the key before a call does. */
const rivalsMax = 200;
/** How often, and at what interval, a withdrawal is tried while the store takes no writes. */
const withdrawal = { triesMax: 100, pauseMs: 200 };
const nothing = new Uint8Array(0);

/**
 * Adds `Lock` and `Campaign` to handlers that serve their steps. The node that holds the client's
 * connection takes the steps, so a waiter keeps its place when a member is lost or the store moves.
 *
 * A client may call again with the same lease, and so for the same key, while its earlier call is
 * still under way. Four rules keep the earlier call from harming the later one:
 *
 * 1. A call writes over a key only as it has seen that key, so a write that comes late fails.
 * 2. A withdrawal deletes the key only if it still has the revision of the call's own write.
 * 3. A call whose write found the key at the head of the queue never withdraws it.
 * 4. A call wins only while its write is the key's last one. Otherwise it writes the key again.
 */
export function withTurns(handlers: Handlers, clock: Clock, closed: AbortSignal): TurnHandlers {
  const steps = { handlers, clock, closed };
  const unary = new Map(handlers.unary);
  const open = new Map<Turn, Promise<unknown>>();
  let isDismissing = false;
  for (const isCandidate of [false, true]) {
    unary.set(methodPathOf(wholeOf(isCandidate)), (request: TurnRequest, caller) => {
      if (isDismissing) return Promise.reject(refusal("stopped"));
      const turn = new Turn(steps, caller);
      const answer = turn.take(request, isCandidate).finally(() => open.delete(turn));
      open.set(turn, answer);
      return answer;
    });
  }
  const dismissWaiters = async (): Promise<void> => {
    isDismissing = true;
    for (const turn of open.keys()) turn.dismiss();
    await Promise.allSettled(open.values());
  };
  return { unary, streams: handlers.streams, dismissWaiters };
}

/** The method that a contender's client has called. */
export function wholeOf(isCandidate: boolean): UnaryName {
  return isCandidate ? "v3electionpb.Election/Campaign" : "v3lockpb.Lock/Lock";
}

/** A contender's key: the queue's name, a slash, and the lease in hexadecimal. */
export function queueKeyOf({ name, lease }: Pick<Contender, "name" | "lease">): Buffer {
  return bytesOf(`${keyOf(name)}/${bigintOf(lease).toString(16)}`);
}

/** One call of `Lock` or `Campaign`. */
class Turn {
  readonly #steps: Steps;
  readonly #caller: Caller;
  /** The write that this call must withdraw if it does not win. */
  #written: Contender | undefined;
  #isDismissed = false;
  /** Ends the call's wait behind other keys. */
  #interrupt: ((error: Error) => void) | undefined;

  constructor(steps: Steps, caller: Caller) {
    this.#steps = steps;
    this.#caller = caller;
  }

  async take(request: TurnRequest, isCandidate: boolean): Promise<unknown> {
    const { name, value = nothing, lease: given = 0 } = request;
    const lease = bigintOf(given) === 0n ? await this.#grant() : given;
    const contender = { name, lease, value, is_candidate: isCandidate };
    try {
      const { header, create_revision: rev } = await this.#win(contender);
      const key = queueKeyOf(contender);
      return isCandidate ? { header, leader: { name, key, rev, lease } } : { header, key };
    } catch (error) {
      if (!isMoved(error)) await this.#giveUp(error);
      throw error;
    }
  }

  /** Makes the call leave the queue instead of waiting. A write under way may still win. */
  dismiss(): void {
    this.#isDismissed = true;
    this.#interrupt?.(refusal("stopped"));
  }

  async #grant(): Promise<Int64> {
    return (await this.#step<{ ID: Int64 }>("Lease/LeaseGrant", { TTL: ttlSeconds })).ID;
  }

  async #win(contender: Contender): Promise<Place> {
    for (let writes = 0; writes < writesMax && !this.#caller.isGone(); writes += 1) {
      // oxlint-disable-next-line no-await-in-loop -- each write depends on the last
      const place = await this.#contend(contender);
      if (this.#caller.isGone()) break;
      if (!place.is_tied) return place.is_rewritten ? this.#claim(contender, place) : place;
      // oxlint-disable-next-line no-await-in-loop -- as above
      await this.#withdraw();
    }
    throw refusal("timeout");
  }

  /** Writes a key that heads the queue once more, so that no withdrawal under way deletes it. */
  async #claim(contender: Contender, { create_revision }: Place): Promise<Place> {
    this.#written = undefined;
    const claim = { ...contender, create_revision };
    const place = await this.#step<Place>("meridian.door.Turns/Enqueue", claim);
    if (place.is_unwritten) throw refusal("leaseNotFound");
    return place;
  }

  /** Writes the key. It expects that there is none, and then whatever it has found. */
  async #enqueue(contender: Contender): Promise<Place> {
    let expected = contender;
    for (let tries = 0; tries < rivalsMax; tries += 1) {
      // oxlint-disable-next-line no-await-in-loop -- each attempt depends on the last
      const place = await this.#step<Place>("meridian.door.Turns/Enqueue", expected);
      if (!place.is_unwritten) return place;
      if (this.#caller.isGone()) throw refusal("timeout");
      expected = { ...contender, mod_revision: place.mod_revision };
    }
    throw refusal("tooManyRequests");
  }

  /** Writes the key, and waits until it is behind no other. */
  async #contend(contender: Contender): Promise<Place> {
    const place = await this.#enqueue(contender);
    const { create_revision, mod_revision } = place;
    const written = { ...contender, value: nothing, create_revision, mod_revision };
    this.#written = place.is_new || place.is_behind || place.is_tied ? written : undefined;
    if (!place.is_behind) return place;
    if (this.#caller.isGone()) throw refusal("timeout");
    if (this.#isDismissed) throw refusal("stopped");
    return await new Promise<Place>((resolve, reject) => {
      this.#interrupt = reject;
      this.#step<Place>("meridian.door.Turns/Await", written).then(resolve, reject);
    });
  }

  /** Leaves the queue. While the store is unavailable, the client does not wait for that. */
  async #giveUp(cause: unknown): Promise<void> {
    // The client gets the error that has ended its call. A key that stays ends with its lease.
    const left = this.#withdraw().catch(() => undefined);
    if (this.#caller.isGone() || this.#isDismissed || !isPassing(cause)) await left;
  }

  async #withdraw(tries: number = 1): Promise<void> {
    if (this.#written === undefined) return;
    const { clock, closed } = this.#steps;
    try {
      await this.#step("meridian.door.Turns/Withdraw", this.#written, staying(this.#caller));
      this.#written = undefined;
    } catch (error) {
      // All waiters of a lost connection withdraw at once, which may exceed their share of the log.
      if (!isPassing(error) || closed.aborted || tries === withdrawal.triesMax) throw error;
      await sleep(clock, withdrawal.pauseMs);
      await this.#withdraw(tries + 1);
    }
  }

  async #step<T>(name: UnaryName, request: object, caller: Caller = this.#caller): Promise<T> {
    const path = methodPathOf(name);
    const handler = this.#steps.handlers.unary.get(path) as UnaryHandler;
    const answer = await handler(request as never, caller);
    if (!(answer instanceof Encoded)) return answer as T;
    return loadMemberMethods().get(path)?.response.decode(Buffer.concat(answer.parts)) as T;
  }
}

function isPassing(error: unknown): boolean {
  if (!(error instanceof EtcdError)) return false;
  return error.code === StatusCode.UNAVAILABLE || error.code === StatusCode.RESOURCE_EXHAUSTED;
}

/** The same client, for work that goes on after it has left. */
function staying(caller: Caller): Caller {
  const { way, flow, address, certified, identities, token, traceparent } = caller;
  const client = { way, flow, address, certified, identities, token, traceparent };
  const { signal } = new AbortController();
  const life = { deadlineAtMs: Infinity, signal, isGone: () => false, cut: () => undefined };
  return { ...client, ...life, requiresLeader: false };
}
