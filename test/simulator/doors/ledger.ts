import type { GroupMember } from "@meridian/replica";
import { must } from "../platform/failure.ts";

/** What an answer shows of a key. `count` is the number of writes to the key so far. */
export interface Shown {
  readonly value: string;
  readonly count: number;
}

/**
 * Compares answers with the log. Every write has a value of its own, and the log orders the values
 * of a key. The key is linearizable if no answer is behind one that ended before its call began.
 */
export class Ledger {
  readonly #values = new Map<string, string[]>();
  /** The highest count that an answer has shown, by path. */
  readonly #shown = new Map<string, number>();
  readonly #refused = new Set<string>();
  #index = 0;

  /** Records the entries that this member is the first to apply. */
  follow({ replica }: GroupMember): void {
    replica.listen({
      onApplied: (index, { transactions }) => {
        if (index <= this.#index) return;
        this.#index = index;
        for (const { kind, path, data } of transactions.flatMap(({ changes }) => changes)) {
          if (kind !== "deleted") this.valuesOf(path).push(Buffer.from(data).toString());
        }
      },
    });
  }

  /** The values that a path has had, in order. */
  valuesOf(path: string): string[] {
    if (!this.#values.has(path)) this.#values.set(path, []);
    return this.#values.get(path)!;
  }

  /** Records the start of a call, and returns the function that judges its answer. */
  begin(path: string): (shown: Shown) => void {
    const least = this.#shown.get(path) ?? 0;
    return ({ value, count }) => {
      const logged = this.valuesOf(path)[count - 1] ?? "";
      must(value === logged, () => `write ${count} of ${path} is "${logged}", not "${value}"`);
      must(count >= least, () => `${path} was shown at write ${count}, after write ${least}`);
      this.#shown.set(path, Math.max(count, this.#shown.get(path) ?? 0));
    };
  }

  /** Records that a client was told that its write had no effect. */
  refused(value: string): void {
    this.#refused.add(value);
  }

  /** Checks that no write was applied twice, or despite a refusal. */
  check(): void {
    for (const [path, values] of this.#values) {
      for (const [place, value] of values.entries()) {
        if (!value.startsWith(valueMark)) continue;
        must(values.indexOf(value) === place, () => `${value} was applied twice to ${path}`);
        must(!this.#refused.has(value), () => `${value} was refused, but applied to ${path}`);
      }
    }
  }
}

/** Begins the values of clients, as opposed to the platform's own records. */
export const valueMark = "#";
