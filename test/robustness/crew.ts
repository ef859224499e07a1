import { setTimeout as sleep } from "node:timers/promises";

import { Random } from "../linearizability/support/random.ts";
import { until } from "../system/support/condition.ts";
import { ignoreRefusal, sessionTimeoutMs } from "./clients/driver.ts";
import type { Check, Findings } from "./findings.ts";

/** An action that one client performs repeatedly. */
export interface Task {
  /** Identifies the task when a hang is reported. */
  readonly name: string;
  /** The guarantee that a hung step violates. Default: `progress`. */
  readonly check?: Check;
  /** Maximum pause between steps. */
  readonly restMsMax: number;
  /** Runs one step. A client error counts as a failed step, which is allowed during faults. */
  step(random: Random): Promise<unknown>;
}

interface Worker {
  readonly task: Task;
  /** Number of steps started. */
  begun: number;
  /** The number of the last successful step. */
  succeeded: number;
  isBusy: boolean;
  failure?: unknown;
}

/** On an idle machine, every task makes progress within this time or a small multiple of it. */
const stepMsMax = 10_000;
/**
 * A busy machine slows all tasks, but cannot explain one task stalling for three session timeouts
 * while most others complete many steps.
 */
const overtaken = { ms: 3 * sessionTimeoutMs, steps: 50 };

/** Runs tasks concurrently, and detects those that hang or always fail. */
export class Crew implements Disposable {
  /** The name of a task that the latest wait was the longest for. */
  slowest = "";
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

  /** Waits until every chosen task has started a step and succeeded. Returns whether all did. */
  advances(isChosen: (task: Task) => boolean = () => true): Promise<boolean> {
    const begun = new Map(this.#workers.map((worker) => [worker, worker.begun]));
    const stepsOf = (worker: Worker): number => worker.succeeded - (begun.get(worker) ?? 0);
    const startedMs = performance.now();
    const isOvertaken = (): boolean => {
      const ahead = this.#workers.filter((worker) => stepsOf(worker) > overtaken.steps);
      return performance.now() - startedMs > overtaken.ms && ahead.length > begun.size / 2;
    };
    return this.#untilAll((worker) => !isChosen(worker.task) || stepsOf(worker) > 0, isOvertaken);
  }

  /** Stops starting steps and waits for those in flight. Returns whether all finished. */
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
      const awaited = this.#workers.find((worker) => !isDone(worker));
      this.slowest = awaited?.task.name ?? this.slowest;
      return this.#error !== undefined || awaited === undefined || isLate() || undefined;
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
