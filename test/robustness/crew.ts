import { setTimeout as sleep } from "node:timers/promises";

import { Random } from "../linearizability/support/random.ts";
import { until } from "../system/support/condition.ts";
import { ignoreRefusal, sessionTimeoutMs } from "./clients/driver.ts";
import type { Check, Findings } from "./findings.ts";

/** Something that one client does again and again. */
export interface Task {
  /** Names the task in the report of a hang. */
  readonly name: string;
  /** The promise that a step without an end breaks. Default: `progress`. */
  readonly check?: Check;
  /** Longest rest between two steps. */
  readonly restMsMax: number;
  /** A step that rejects with an error of a client has failed, which faults excuse. */
  step(random: Random): Promise<unknown>;
}

interface Worker {
  readonly task: Task;
  /** Counts the steps that have begun. */
  begun: number;
  /** The number of the last step that has succeeded. */
  succeeded: number;
  isBusy: boolean;
  failure?: unknown;
}

/** On an idle machine every task gets on within this time, or a few times that. */
const stepMsMax = 10_000;
/**
 * A busy machine stretches that time, but it does not explain one task that stands still for three
 * session timeouts while most others do many steps.
 */
const overtaken = { ms: 3 * sessionTimeoutMs, steps: 50 };

/** Runs tasks beside each other, and notices those that hang or only fail. */
export class Crew implements Disposable {
  readonly #workers: readonly Worker[];
  readonly #findings: Findings;
  #isOver = false;
  #error: Error | undefined;

  constructor(tasks: readonly Task[], seed: number, findings: Findings) {
    this.#findings = findings;
    this.#workers = tasks.map((task) => ({ task, begun: 0, succeeded: 0, isBusy: false }));
    const seeds = new Random(seed);
    for (const worker of this.#workers) {
      this.#work(worker, new Random(seeds.below(2 ** 31))).catch((cause: unknown) => {
        this.#error ??= new Error(`${worker.task.name} has failed`, { cause });
      });
    }
  }

  /** Waits until every task has begun a step and succeeded in it. Returns whether all have. */
  advances(): Promise<boolean> {
    const begun = new Map(this.#workers.map((worker) => [worker, worker.begun]));
    const stepsOf = (worker: Worker): number => worker.succeeded - (begun.get(worker) ?? 0);
    const startedMs = performance.now();
    const isOvertaken = (): boolean => {
      const ahead = this.#workers.filter((worker) => stepsOf(worker) > overtaken.steps);
      return performance.now() - startedMs > overtaken.ms && ahead.length > begun.size / 2;
    };
    return this.#untilAll((worker) => stepsOf(worker) > 0, isOvertaken);
  }

  /** Begins no more steps, and waits for the open ones. Returns whether all have ended. */
  stops(): Promise<boolean> {
    this.#isOver = true;
    return this.#untilAll(({ isBusy }) => !isBusy);
  }

  [Symbol.dispose](): void {
    this.#isOver = true;
  }

  async #work(worker: Worker, random: Random): Promise<void> {
    while (!this.#isOver) {
      worker.begun += 1;
      worker.isBusy = true;
      try {
        await worker.task.step(random);
        worker.succeeded = worker.begun;
      } catch (error) {
        ignoreRefusal(error);
        worker.failure = error;
      }
      worker.isBusy = false;
      await sleep(random.next() * worker.task.restMsMax);
    }
  }

  async #untilAll(
    isDone: (worker: Worker) => boolean,
    isLate = (): boolean => false,
  ): Promise<boolean> {
    await until("all tasks get on", stepMsMax, () => {
      return this.#error !== undefined || this.#workers.every(isDone) || isLate() || undefined;
    }).catch(() => {});
    if (this.#error !== undefined) throw this.#error;
    const stuck = this.#workers.filter((worker) => !isDone(worker));
    this.#findings.note("progress", undefined);
    for (const { task, isBusy, failure } of stuck) {
      const last = failure instanceof Error ? `; its last error: ${failure.message}` : "";
      const text = `${task.name} ${isBusy ? "hangs" : "only fails"}${last}`;
      this.#findings.note(task.check ?? "progress", text);
    }
    return stuck.length === 0;
  }
}
