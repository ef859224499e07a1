import { MeridianError } from "@meridian/client";
import type { ClientProcess } from "../platform/client-process.ts";
import type { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import type { Commits } from "./commits.ts";

/** One round of what a client keeps doing. */
export type Task = (process: ClientProcess) => Promise<void>;

/** What a workload counts with, and judges by. */
export interface Surroundings {
  readonly counter: Counter;
  readonly commits: Commits;
}

/** What the clients of a run do. Every method throws if a promise is broken. */
export interface Workload {
  /** The tasks, each with the share of the clients that do it. */
  readonly tasks: readonly (readonly [number, Task])[];
  /** Called before the faults. */
  prepare(processes: readonly ClientProcess[]): Promise<void>;
  /** Called when the faults end. */
  calm(): void;
  /** Called once all tasks have ended: whatever a client asks now must work. */
  probe(process: ClientProcess): Promise<void>;
  /** Called once all clients are closed. */
  check(): void;
}

/** Makes calls on a sound platform. They may fail only while a circuit breaker is still open. */
export async function surely({ runtime }: ClientProcess, calls: () => Promise<unknown>) {
  for (;;) {
    try {
      await calls();
      return;
    } catch (error) {
      must(error instanceof MeridianError && error.retryable, () => String(error));
      await runtime.pause(500);
    }
  }
}
