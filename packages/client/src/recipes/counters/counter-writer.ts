import { hasCode, MeridianError } from "@meridian/wire";
import { kindOf, layoutOf, type Use } from "@meridian/zones";
import { type Creation, isCreation } from "../../operations/creation.ts";
import type { Stat } from "../../operations/receipt.ts";
import type { Done } from "../../operations/result.ts";
import type { OperationOptions, Pinned } from "../../routing/router.ts";
import { Withdrawal } from "../../routing/submission.ts";
import { beginAttempts, PendingWrite, unknownFate } from "../exactly-once/pending-write.ts";
import type { RenewingSessions } from "../recipe-context.ts";
import { refuseSpread } from "../shared-values/stored-layout.ts";
import { needsAcks } from "../waiting/acknowledged.ts";
import { Backoff } from "../waiting/backoff.ts";
import { conditionOn, findBase, findOwnNode, ownHistoryOf } from "../waiting/own-node.ts";
import { mayBeProvisional, refusalOf, requireUse } from "../waiting/zone-use.ts";
import { CounterState } from "./counter-state.ts";

/** Computes a new value from the current one, or returns undefined to leave it unchanged. */
export type CounterStep = (value: number) => number | undefined;

/** The result of a counter update. */
export interface Stepped {
  /** The znode that has the count: the counter's own, or a region's child of it. */
  readonly path: string;
  /** The value before the update. */
  readonly before: number;
  /** The value after the update, or undefined if it was unchanged. */
  readonly after: number | undefined;
  /** The write that carried the update, if its answer has arrived. */
  readonly write?: Done;
}

/** An addition can be merged with those of other regions. Other updates cannot. */
export type CounterUse = Extract<Use, "counter-add" | "counter-set">;

/** The node that this client counts in. */
interface Place {
  readonly path: string;
  /** In an eventual zone, the region that reads and writes the node. */
  readonly pinned: string | undefined;
}

/** The state of the node when it was read. */
interface Base {
  readonly place: Place;
  readonly state: CounterState;
  /** Undefined if the node does not exist. */
  readonly stat: Stat | undefined;
}

/** A write attempt, which either produced this version or had no effect. */
interface Attempt {
  readonly place: Place;
  readonly version: number;
  /** The node that it has changed, unless it has created one. */
  readonly created: Creation | undefined;
  readonly outcomes: Outcomes;
}

type Outcomes = ReadonlyMap<Request, Stepped | MeridianError>;

/** Maximum number of updates in one write. */
const stepsMax = 1_000;
/** Maximum number of queued updates. */
const waitingMax = 16_384;
/** Approximate backoff after a conflict with another client. */
const conflictMs = 4;

/** An update as its caller has asked for it. */
export interface AskedUpdate {
  readonly use: CounterUse;
  readonly step: CounterStep;
  /** See `UpdateLimit.isPatient`. */
  readonly isPatient: boolean;
}

interface Request extends AskedUpdate {
  readonly pending: PendingWrite<Stepped>;
}

/** The updates that one write carries. */
interface Batch {
  readonly use: CounterUse;
  /** The number by which the client's mark names the write. */
  readonly operation: number;
  requests: readonly Request[];
  /** The attempts that may have had an effect. */
  readonly attempts: Attempt[];
  /** Whether the last attempt has lost to another client's write. */
  isContended: boolean;
}

/**
 * Writes one client's updates to one counter. Only one write is in flight at a time, and updates
 * that arrive in the meantime are batched into the next. Each write is conditional on the version
 * that it was computed from, and carries this client's mark. A write and its retry cannot both
 * succeed, even in different sessions.
 */
export class CounterWriter {
  readonly #renewing: RenewingSessions;
  readonly #path: string;
  readonly #writer: string;
  #waiting: Request[] = [];
  #isBusy = false;
  #operation = 0;
  #base: Base | undefined;

  constructor(renewing: RenewingSessions, path: string, writer: string) {
    this.#renewing = renewing;
    this.#path = path;
    this.#writer = writer;
  }

  /** Whether the zone itself merges counts, so that its nodes contain only the number. */
  get #isPlain(): boolean {
    const policy = this.#renewing.context.router.policyOf(this.#path);
    return policy.conflict === "counter" && ["eventual", "provisional"].includes(kindOf(policy));
  }

  /** Unless an eventual zone merges counts, each region has a node that no other one writes. */
  get #place(): Place {
    const { router } = this.#renewing.context;
    const pinned = router.pinOf(this.#path);
    const isOwn = layoutOf(router.policyOf(this.#path)) === "spread";
    return { path: isOwn ? `${this.#path}/${pinned}` : this.#path, pinned };
  }

  /** Whether the writer is unused and can be dropped. */
  get isIdle(): boolean {
    return !this.#isBusy;
  }

  /**
   * Applies an update.
   * @throws {MeridianError} UNKNOWN if the update may have been applied. Any other error, including
   * the signal's abort reason, means that it was not.
   */
  take(update: AskedUpdate, signal: AbortSignal): Promise<Stepped> {
    return new Promise((resolve, reject) => {
      if (this.#waiting.length >= waitingMax) {
        throw new MeridianError(
          "OVERLOADED",
          `${waitingMax} counter updates are queued for ${this.#path}`,
        );
      }
      const pending = new PendingWrite(signal, resolve, reject);
      pending.explainBy(this.#obstacle);
      this.#waiting.push({ ...update, pending });
      if (!this.#isBusy) void this.#work();
    });
  }

  async #work(): Promise<void> {
    this.#isBusy = true;
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      const { use } = first;
      const end = this.#waiting.findIndex((it, at) => it.use !== use || at === stepsMax);
      const some = this.#waiting.splice(0, end === -1 ? stepsMax : end);
      // A write that no caller waits for any more must not hold the later ones up.
      await Promise.race([
        this.#finish(use, some),
        Promise.all(some.map(({ pending }) => pending.ended)),
      ]);
    }
    this.#isBusy = false;
  }

  async #finish(use: CounterUse, requests: readonly Request[]): Promise<void> {
    try {
      for (const [{ pending }, outcome] of await this.#apply(use, requests)) {
        if (outcome instanceof Error) pending.reject(outcome);
        else pending.resolve(outcome);
      }
    } catch (error) {
      for (const { pending } of requests) pending.reject(error as Error);
    }
  }

  async #apply(use: CounterUse, requests: readonly Request[]): Promise<Outcomes> {
    const { context } = this.#renewing;
    const operation = (this.#operation += 1);
    const batch: Batch = { use, operation, requests, attempts: [], isContended: false };
    const conflicts = new Backoff(context.runtime, conflictMs);
    const failures = new Backoff(context.runtime);
    while (batch.requests.some(isOpen)) {
      const { length } = batch.attempts;
      try {
        const outcomes = await this.#attempt(batch);
        if (outcomes === "untellable") break;
        if (outcomes !== undefined) return outcomes;
      } catch (error) {
        if (!hasCode(error, "UNKNOWN")) batch.attempts.length = length;
        else if (this.#isPlain || needsAcks(context, this.#path)) throw error;
        const isInDoubt = batch.attempts.length > 0;
        for (const { pending } of batch.requests) pending.endAttempt(isInDoubt);
        if (error instanceof Withdrawal) continue;
        batch.isContended = hasCode(error, "BAD_VERSION", "NODE_EXISTS", "NO_NODE");
        if (!batch.isContended) this.#refuse(batch, error, isInDoubt);
        await (batch.isContended ? conflicts : failures).wait(error);
      }
    }
    throw unknownFate(
      "its region is lost, all callers canceled it, or the counter has no trace of it",
    );
  }

  /** Writes a batch once, unless an earlier attempt has. Undefined if the node must be read. */
  async #attempt(batch: Batch): Promise<Outcomes | "untellable" | undefined> {
    const { use, operation, attempts } = batch;
    const place = this.#place;
    const known = this.#base;
    this.#base = undefined;
    // Another region cannot tell whether an attempt was counted, nor keep it from counting.
    if (attempts.some((each) => !isSame(each.place, place))) return "untellable";
    // The zone may have changed since the update was queued.
    if (attempts.length === 0) requireUse(this.#renewing.context, this.#path, use);
    const isEither = mayBeProvisional(this.#renewing.context, this.#path, use);
    const isKnown = known !== undefined && isSame(known.place, place) && attempts.length === 0;
    const base = isKnown ? known : await this.#read(place, isEither ? batch : undefined);
    const done = this.#settled(attempts, base, operation);
    if (done !== undefined) return done;
    // The read may have brought a newer zone table.
    if (place.path !== this.#place.path) return undefined;
    // While a write is in doubt, its updates stay together: a retry must write the same value.
    const isInDoubt = attempts.length > 0;
    if (!isInDoubt) batch.requests = batch.requests.filter(isOpen);
    const { value, outcomes } = walk(batch.requests, base);
    // Skip an update only if the value is known to be current, never based on a stale one.
    if (value === undefined) return isKnown ? undefined : outcomes;
    attempts.push({ place, version: versionAfter(base), created: base.stat, outcomes });
    const signal = beginAttempts(batch.requests, isInDoubt, this.#obstacle);
    const how = { signal, atHomeOnly: !isEither, origins: [] };
    return carriedBy(await this.#write(base, value, operation, how), outcomes);
  }

  readonly #obstacle = (): string | undefined =>
    this.#renewing.context.pipelines.whyPaused(this.#path);

  /** Ends the updates that a failure decides. One that is in doubt waits for its home. */
  #refuse({ use, requests }: Batch, error: unknown, isInDoubt: boolean): void {
    if (!this.#renewing.isPassing(error))
      throw isInDoubt ? unknownFate("the counter cannot be read", error) : error;
    const refusal = refusalOf(this.#renewing.context, this.#path, use, error);
    if (refusal === undefined) return;
    const unsent = isInDoubt ? this.#waiting : [...requests, ...this.#waiting];
    for (const { pending, isPatient, use: own } of unsent)
      if (!isPatient && own === use) pending.reject(refusal);
    this.#waiting = this.#waiting.filter(isOpen);
  }

  /** Returns the results of an earlier attempt if that attempt turns out to have succeeded. */
  #settled(
    attempts: readonly Attempt[],
    { state, stat }: Base,
    operation: number,
  ): Outcomes | "untellable" | undefined {
    const last = attempts.at(-1);
    if (last === undefined) return undefined;
    // The zone has got the policy `counter` since, and its nodes have no marks.
    if (this.#isPlain) return "untellable";
    // If the node was recreated, there is no way to tell whether the attempt was counted.
    if (attempts.some(({ created }) => created && !isCreation(stat, created))) return "untellable";
    const done = state.versionOf(this.#writer, operation);
    if (done !== undefined)
      return attempts.find(({ version }) => version === done)?.outcomes ?? "untellable";
    // A node that the attempt has created may have been deleted since, and its mark with it.
    if (last.created === undefined) return "untellable";
    const isUnchanged = stat?.version === last.version - 1;
    return isUnchanged || state.wouldShow(last.version) ? undefined : "untellable";
  }

  /**
   * `either` is set for a write that may be provisional. An addition can build on any count, so a
   * region that may write alone does not wait for what the client has seen elsewhere.
   */
  async #read(place: Place, either: { readonly isContended: boolean } | undefined): Promise<Base> {
    const { context } = this.#renewing;
    const { path, pinned } = place;
    const node = await (either === undefined
      ? findOwnNode(context, path, ownHistoryOf(pinned))
      : findBase(context, path, { isContended: either.isContended, mayBeOlder: true }));
    if (node === undefined) return { place, state: new CounterState(0), stat: undefined };
    // A comparison that fails writes nothing, so the servers could not refuse it.
    if (path === this.#path && pinned === undefined && either === undefined)
      await refuseSpread(context, { type: "counter", path }, node, { consistency: "strict" });
    return { place, state: CounterState.decode(path, node.text), stat: node.stat };
  }

  async #write(
    base: Base,
    value: number,
    operation: number,
    given: OperationOptions & Pinned,
  ): Promise<Done> {
    const { context } = this.#renewing;
    const { client } = context;
    const { place, state, stat } = base;
    const next = state.after(value, this.#writer, operation, versionAfter(base));
    const text = this.#isPlain ? String(value) : next.encode();
    const layout = place.path === this.#path ? "whole" : "spread";
    const how = { ...given, pinned: place.pinned, layout } as const;
    const written =
      stat === undefined
        ? await client.create(place.path, text, { ...how, parents: true })
        : await client.set(place.path, text, { ...how, ...conditionOn(context, place.path, stat) });
    this.#base = { place, state: next, stat: written.stat };
    return written;
  }
}

function versionAfter({ stat }: Base): number {
  return stat === undefined ? 0 : stat.version + 1;
}

function isOpen({ pending }: Request): boolean {
  return !pending.isSettled;
}

/** Applies all updates in order. The value is undefined if none of them changes it. */
function walk(
  requests: readonly Request[],
  { place: { path }, state }: Base,
): { readonly value: number | undefined; readonly outcomes: Outcomes } {
  let before = state.value;
  let isChanged = false;
  const outcomeOf = ({ step }: Request): Stepped | MeridianError => {
    const after = step(before);
    if (after === undefined) return { path, before, after };
    if (!Number.isSafeInteger(after)) return tooLarge(before);
    const stepped = { path, before, after };
    before = after;
    isChanged = true;
    return stepped;
  };
  const outcomes = new Map(requests.map((request) => [request, outcomeOf(request)]));
  return { value: isChanged ? before : undefined, outcomes };
}

function carriedBy(write: Done, outcomes: Outcomes): Outcomes {
  return new Map(
    [...outcomes].map(([request, it]) => [request, it instanceof Error ? it : { ...it, write }]),
  );
}

function tooLarge(value: number): MeridianError {
  return new MeridianError("TOO_LARGE", `the counter would lose precision beyond ${value}`);
}

function isSame(a: Place, b: Place): boolean {
  return a.path === b.path && a.pinned === b.pinned;
}
