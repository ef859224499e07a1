import { LoaderProcess, runLoader } from "./loader-process.ts";
import type { LoadEvents, LoadResult, Workload } from "./workload.ts";

/** A loader that is a Node.js script and reads its plans as JSON. */
export class NodeLoader implements AsyncDisposable {
  readonly #script: string;
  readonly #process: LoaderProcess;

  constructor(script: string, cores?: readonly number[]) {
    this.#script = script;
    this.#process = new LoaderProcess({ command: process.execPath, args: [script], cores });
  }

  /** Runs one plan. A fan-out runs in its own process, whose exit closes the watchers' streams. */
  run(plan: { readonly workload: Workload }, events: LoadEvents): Promise<LoadResult> {
    if (plan.workload.kind === "fan-out") return runLoader(this.#script, plan, events);
    return this.#process.run(JSON.stringify(plan), events);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#process[Symbol.asyncDispose]();
  }
}
