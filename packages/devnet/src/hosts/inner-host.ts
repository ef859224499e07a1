import { rmSync, writeFileSync } from "node:fs";

import type { RunningNode } from "@meridian/server";

import type { NodeHost, ProcessObserver } from "./supervised-process.ts";
import type { PlannedProcess } from "../picture.ts";

/** Options for `InnerHost`. */
export interface InnerHostOptions {
  readonly plan: PlannedProcess;
  /** One PID file per node, present while the node runs. */
  readonly pidFiles: readonly string[];
  readonly log: string;
  /** Starts the nodes. Rejects with an error message meant for the operator. */
  readonly start: () => Promise<RunningNode>;
}

/** Runs nodes in the platform's own process, so that a small platform is a single process. */
export class InnerHost implements NodeHost {
  readonly plan: PlannedProcess;
  readonly log: string;
  readonly #options: InnerHostOptions;
  readonly #observer: ProcessObserver;
  #running: Promise<RunningNode> | undefined;

  constructor(options: InnerHostOptions, observer: ProcessObserver) {
    this.plan = options.plan;
    this.log = options.log;
    this.#options = options;
    this.#observer = observer;
  }

  get pid(): number {
    return this.#running === undefined ? 0 : process.pid;
  }

  /** Starts the nodes. Rejects on failure, which would otherwise go unreported. */
  async start(): Promise<void> {
    if (this.#running !== undefined) {
      await this.#running;
      return;
    }
    const running = this.#options.start();
    this.#running = running;
    const node = await running;
    for (const file of this.#options.pidFiles) writeFileSync(file, `${process.pid}\n`);
    this.#observer.onSpawn(this, process.pid);
    node.failed.catch((error: Error) => void this.#end(false, error.message));
  }

  kill(): Promise<void> {
    return this.#end(true);
  }

  stop(): Promise<void> {
    return this.#end(true);
  }

  async #end(requested: boolean, message?: string): Promise<void> {
    const running = this.#running;
    if (running === undefined) return;
    this.#running = undefined;
    for (const file of this.#options.pidFiles) rmSync(file, { force: true });
    const node = await running.catch(() => undefined);
    await node?.close();
    const exit = { code: requested ? 0 : 1, signal: null, restartInMs: undefined };
    this.#observer.onExit(this, { ...exit, requested, message });
  }
}
