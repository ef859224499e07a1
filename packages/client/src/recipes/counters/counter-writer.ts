import { MeridianError } from "@meridian/wire";
import { PendingWrite, unknownFate } from "../exactly-once/pending-write.ts";
import type { RenewingSessions } from "../recipe-context.ts";
import { needsAcks } from "../waiting/acknowledged.ts";
import { Backoff } from "../waiting/backoff.ts";
import { readOwnNode } from "../waiting/own-node.ts";
import { hasCode } from "../waiting/retry.ts";
import { CounterState } from "./counter-state.ts";

/** Computes a new value from the current one, or returns undefined to leave it unchanged. */
export type CounterStep = (value: number) => number | undefined;

/** The result of a counter update. */
export interface Stepped {
  /** The value before the update. */
  readonly before: number;
  /** The value after the update, or undefined if it was unchanged. */
  readonly after: number | undefined;
}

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
  /** The node's version, or -1 if it does not exist. */
  readonly version: number;
  /** Distinguishes the node from an earlier one at the same path. 0 if it does not exist. */
  readonly czxid: number;
}

/** A write attempt, which either produced this version or had no effect. */
interface Attempt {
  readonly place: Place;
  readonly version: number;
  readonly czxid: number;
  readonly outcomes: readonly Outcome[];
}

type Outcome = Stepped | MeridianError;

/** Maximum number of updates in one write. */
const stepsMax = 1_000;
/** Maximum number of queued updates. */
const waitingMax = 16_384;
/** Approximate backoff after a conflict with another client. */
const conflictMs = 4;

interface Request {
  readonly step: CounterStep;
  readonly pending: PendingWrite<Stepped>;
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
    const { consistency, conflict } = this.#renewing.context.router.policyOf(this.#path);
    return consistency === "eventual" && conflict === "counter";
  }

  /** Unless an eventual zone merges counts, each region has a node that no other one writes. */
  get #place(): Place {
    const pinned = this.#renewing.context.router.pinOf(this.#path);
    const isOwn = pinned !== undefined && !this.#isPlain;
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
  take(step: CounterStep, signal: AbortSignal): Promise<Stepped> {
    return new Promise((resolve, reject) => {
      if (this.#waiting.length >= waitingMax) {
        throw new MeridianError(
          "OVERLOADED",
          `${waitingMax} counter updates are queued for ${this.#path}`,
        );
      }
      this.#waiting.push({ step, pending: new PendingWrite(signal, resolve, reject) });
      if (!this.#isBusy) void this.#work();
    });
  }

  async #work(): Promise<void> {
    this.#isBusy = true;
    while (this.#waiting.length > 0) {
      const some = this.#waiting.splice(0, stepsMax);
      const open = some.filter(({ pending }) => !pending.isSettled);
      if (open.length === 0) continue;
      // These updates now succeed or fail together, because a retry must write the same value.
      const obstacle = () => this.#renewing.context.pipelines.whyPaused(this.#path);
      for (const { pending } of open) pending.send(obstacle);
      try {
        const outcomes = await this.#apply(open);
        for (const [place, { pending }] of open.entries()) {
          const outcome = outcomes[place] ?? unknownFate("the result does not contain the update");
          if (outcome instanceof Error) pending.reject(outcome);
          else pending.resolve(outcome);
        }
      } catch (error) {
        this.#base = undefined;
        for (const { pending } of open) pending.reject(error as Error);
      }
    }
    this.#isBusy = false;
  }

  async #apply(requests: readonly Request[]): Promise<readonly Outcome[]> {
    this.#operation += 1;
    const operation = this.#operation;
    const attempts: Attempt[] = [];
    const { runtime } = this.#renewing.context;
    const conflicts = new Backoff(runtime, conflictMs);
    const failures = new Backoff(runtime);
    let base = this.#base;
    let isFresh = false;
    while (requests.some(({ pending }) => !pending.isSettled)) {
      const { length } = attempts;
      try {
        const place = this.#place;
        // Another region cannot tell whether an attempt was counted, nor keep it from counting.
        if (attempts.some((each) => !isSame(each.place, place))) break;
        if (base === undefined || !isSame(base.place, place)) {
          base = await this.#read(place);
          isFresh = true;
        }
        const done = this.#settled(attempts, base, operation);
        if (done === "untellable") break;
        if (done !== undefined) return done;
        const { value, outcomes } = walk(requests, base.state.value);
        if (value === undefined) {
          // Skip an update only if the value is known to be current, never based on a stale one.
          if (isFresh) return outcomes;
          base = undefined;
          continue;
        }
        const { version, czxid } = base;
        attempts.push({ place, version: version + 1, czxid, outcomes });
        this.#base = await this.#write(base, value, operation);
        return outcomes;
      } catch (error) {
        base = undefined;
        if (!hasCode(error, "UNKNOWN")) attempts.length = length;
        else if (needsAcks(this.#renewing.context, this.#path)) throw error;
        const isConflict = hasCode(error, "BAD_VERSION", "NODE_EXISTS", "NO_NODE");
        if (isConflict) await conflicts.wait(error);
        else if (this.#renewing.isPassing(error)) await failures.wait(error);
        else throw attempts.length === 0 ? error : unknownFate("the counter cannot be read", error);
      }
    }
    throw unknownFate(
      "its region is lost, all callers canceled it, or too many others have counted since",
    );
  }

  /** Returns the results of an earlier attempt if that attempt turns out to have succeeded. */
  #settled(
    attempts: readonly Attempt[],
    { state, czxid }: Base,
    operation: number,
  ): readonly Outcome[] | "untellable" | undefined {
    const [first] = attempts;
    if (first === undefined) return undefined;
    if (this.#isPlain) return "untellable";
    // If the node was recreated, there is no way to tell whether the attempt was counted.
    if (attempts.some((each) => each.czxid !== 0 && each.czxid !== czxid)) return "untellable";
    const fate = state.fateOf(this.#writer, operation, first.version - 1);
    if (fate === "not done") return undefined;
    return attempts.find(({ version }) => version === fate)?.outcomes ?? "untellable";
  }

  async #read(place: Place): Promise<Base> {
    try {
      const { path, pinned } = place;
      const { text, stat } = await readOwnNode(this.#renewing.context, path, { pinned });
      const state = CounterState.decode(path, text);
      return { place, state, version: stat.version, czxid: stat.czxid };
    } catch (error) {
      if (!hasCode(error, "NO_NODE")) throw error;
      return { place, state: new CounterState(0), version: -1, czxid: 0 };
    }
  }

  async #write({ place, state, version }: Base, value: number, operation: number): Promise<Base> {
    const { client } = this.#renewing.context;
    const { path, pinned } = place;
    const next = state.after(value, this.#writer, operation, version + 1);
    const text = this.#isPlain ? String(value) : next.encode();
    const { stat } =
      version === -1
        ? await client.create(path, text, { parents: true, pinned })
        : await client.set(path, text, { version, pinned });
    return { place, state: next, version: stat.version, czxid: stat.czxid };
  }
}

/** Applies all updates in order. The value is undefined if none of them changes it. */
function walk(
  requests: readonly Request[],
  from: number,
): { readonly value: number | undefined; readonly outcomes: readonly Outcome[] } {
  let before = from;
  let isChanged = false;
  const outcomes = requests.map(({ step }): Outcome => {
    const after = step(before);
    if (after === undefined) return { before, after };
    if (!Number.isSafeInteger(after)) return tooLarge(before);
    const stepped = { before, after };
    before = after;
    isChanged = true;
    return stepped;
  });
  return { value: isChanged ? before : undefined, outcomes };
}

function tooLarge(value: number): MeridianError {
  return new MeridianError("TOO_LARGE", `the counter would lose precision beyond ${value}`);
}

function isSame(a: Place, b: Place): boolean {
  return a.path === b.path && a.pinned === b.pinned;
}
