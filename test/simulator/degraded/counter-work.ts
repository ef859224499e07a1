import type { Ended } from "../platform/client-process.ts";
import { must } from "../platform/failure.ts";
import type { Caller } from "./caller.ts";
import type { Trial } from "./trial.ts";
import type { Work, Workload } from "./work.ts";
import { worldRegions } from "./world.ts";
import { type Fate, fateOf, isApplied } from "./write-work.ts";

/** A counter has every addition that was acknowledged, and none that was refused. */
export const counterWorkload: Workload = {
  name: "counter",
  uses: ["counter-add", "counter-set"],
  begin: (trial) => new CounterWork(trial),
};

/** Each application adds its own power of this number, so the sum shows how often each has. */
const radix = 1_000;

class CounterWork implements Work {
  readonly #trial: Trial;
  readonly #path: string;
  readonly #additions: { readonly caller: Caller; readonly ended: Ended<unknown> }[] = [];
  /** The values that exact updates have produced. */
  readonly #values = new Set<number>();

  constructor(trial: Trial) {
    this.#trial = trial;
    this.#path = `${trial.root}/count`;
  }

  async step(caller: Caller): Promise<void> {
    const counter = caller.client.counter(this.#path);
    const amount = amountOf(caller);
    const ended = await caller.call("counter-add", "add", (options) => {
      return counter.add(amount, { ...options, withReceipt: true });
    });
    this.#additions.push({ caller, ended });
    if (ended.kind === "ok" && ended.value.kind === "exact") this.#reach(ended.value.value);
    if (caller.chance() < 0.5) return;
    const expected = ended.kind === "ok" ? ended.value.value : 0;
    const swap = await caller.call("counter-set", `swap ${expected}`, (options) => {
      return counter.compareAndSet(expected, expected + amount, options);
    });
    if (swap.kind !== "ok" || swap.value) this.#additions.push({ caller, ended: swap });
    if (swap.kind === "ok" && swap.value) this.#reach(expected + amount);
  }

  #reach(value: number): void {
    must(!this.#values.has(value), () => `two exact updates have made the counter ${value}`);
    this.#values.add(value);
  }

  async audit(callers: readonly Caller[]): Promise<void> {
    const fates = new Map<Caller, Fate[]>(callers.map((caller) => [caller, []]));
    for (const { caller, ended } of this.#additions) {
      fates.get(caller)?.push(await fateOf(caller, ended));
    }
    const consistency = this.#trial.rules.consistency === "eventual" ? "regional" : "strict";
    for (const reader of callers) {
      await reader.eventually(async (options) => {
        const sum = await reader.client.counter(this.#path).get({ ...options, consistency });
        for (const [caller, own] of fates) {
          const count = Math.floor(sum / amountOf(caller)) % radix;
          const least = own.filter((fate) => isApplied(fate)).length;
          const most = least + own.filter((fate) => fate === "UNKNOWN").length;
          if (count >= least && count <= most) continue;
          return `the counter has ${count} additions of ${caller.name}, not ${least} to ${most}`;
        }
        return undefined;
      });
    }
  }
}

function amountOf({ process }: Caller): number {
  return radix ** worldRegions.indexOf(process.region);
}
