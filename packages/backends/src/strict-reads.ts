import { type Clock, encodeCommand, type OfferedWrite, type ServingNode } from "@meridian/serving";
import { areNested, isWithin, type Tree } from "@meridian/tree";
import { RecordReader } from "./authority/authority-record.ts";
import { ownStore, type RootPlan } from "./root-plan.ts";

/** The parts of a member that strict reads use. */
export interface ReadingMember {
  readonly cluster: string;
  readonly clock: Clock;
  readonly random: () => number;
  readonly tree: () => Tree;
  /** The log's own read barrier, which ignores backends. */
  readonly barrier: (deadlineAtMs: number, done: (passed: boolean) => void) => void;
  readonly submit: (write: OfferedWrite) => boolean;
}

type Done = Parameters<ServingNode["barrier"]>[1];

interface Reader {
  readonly deadlineAtMs: number;
  readonly done: Done;
}

/** Time after which a round restarts, because the leader may have changed. */
const roundMs = 1_000;
const retryMs = 20;
const readersMax = 100_000;

/**
 * Ensures that strict reads see the writes of a backend's native clients. All waiting reads share
 * one no-op command, which the leader logs only after it has imported the backend's current
 * revision.
 */
export class StrictReads {
  readonly #member: ReadingMember;
  readonly #roots: readonly { readonly plan: RootPlan; readonly reader: RecordReader }[];
  /** Reads queued for the next round while a round is in progress, keyed by the backend's `top`. */
  readonly #next = new Map<string, Reader[]>();

  constructor(member: ReadingMember, plans: readonly RootPlan[]) {
    this.#member = member;
    this.#roots = plans.map((plan) => ({ plan, reader: new RecordReader(plan) }));
  }

  /** See `ServingNode`. */
  barrier(deadlineAtMs: number, done: Done, paths?: () => readonly string[]): void {
    if (paths === undefined) return this.#member.barrier(deadlineAtMs, done);
    const tops = this.#topsOf(paths());
    if (tops.length > 0) return this.#await(tops, deadlineAtMs, done);
    this.#member.barrier(deadlineAtMs, (passed) => {
      // This member knows the authority only once the barrier has passed.
      if (passed) this.#await(this.#topsOf(paths()), deadlineAtMs, done);
      else done(false);
    });
  }

  /** The `top` of each backend that is the authority for a node at or below one of the paths. */
  #topsOf(paths: readonly string[]): readonly string[] {
    const tree = this.#member.tree();
    return this.#roots.flatMap(({ plan, reader }) => {
      const { authority } = reader.read(tree);
      if (authority === ownStore) return [];
      // An authority that was removed from the configuration is about to be replaced by the first
      // store.
      const { top = "" } =
        plan.backends.find(({ name }) => name === authority) ?? plan.backends[0] ?? {};
      const isMet = paths.some((path) => isWithin(path, plan.root) && areNested(path, top));
      return isMet && tree.ownership(plan.root).cluster === this.#member.cluster ? [top] : [];
    });
  }

  #await([top, ...others]: readonly string[], deadlineAtMs: number, last: Done): void {
    if (top === undefined) return last(true);
    const done: Done = (passed, reason) => {
      if (passed) this.#await(others, deadlineAtMs, last);
      else last(false, reason);
    };
    const next = this.#next.get(top);
    if (next === undefined) this.#round(top, [{ deadlineAtMs, done }]);
    else if (next.length < readersMax) next.push({ deadlineAtMs, done });
    else last(false);
  }

  #round(top: string, readers: readonly Reader[]): void {
    const { clock, random, submit } = this.#member;
    this.#next.set(top, []);
    const end = (passed: boolean, reason?: string): void => {
      const isOver = (reader: Reader): boolean => {
        return passed || reason !== undefined || reader.deadlineAtMs <= clock.nowMs();
      };
      const left = [...readers.filter((reader) => !isOver(reader)), ...(this.#next.get(top) ?? [])];
      const over = readers.filter(isOver);
      this.#next.delete(top);
      if (left.length > 0) this.#round(top, left);
      for (const reader of over) reader.done(passed, reason);
    };
    // A random sequence number distinguishes pending writes that have no session.
    const issued = { session: 0, sequence: 1 + Math.floor(random() * 2 ** 52) };
    const operation = {
      kind: "values",
      operations: [{ kind: "expect", path: top, mzxid: 0 }],
    } as const;
    const rest = {
      acknowledged: 0,
      timeMs: Math.floor(clock.wallMs()),
      identities: ["super:node"],
    };
    const isTaken = submit({
      ...issued,
      bytes: encodeCommand({ ...issued, ...rest, operation }),
      deadlineAtMs: clock.nowMs() + roundMs,
      repeatable: true,
      done: (outcome) => {
        // The queue fails all its writes at once when the member stops or installs a snapshot.
        if (outcome.kind !== "applied") return void clock.after(retryMs, () => end(false));
        const { result } = outcome.applied;
        const isRefused = result.kind === "failed" && result.code === "UNKNOWN";
        end(!isRefused, isRefused ? result.message : undefined);
      },
    });
    if (!isTaken) clock.after(retryMs, () => end(false));
  }
}
