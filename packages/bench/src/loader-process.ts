import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";

import { pinned } from "./cores.ts";
import type { LoadEvents, LoadResult } from "./workload.ts";

/** A program that generates load. */
export interface LoaderProgram {
  readonly command: string;
  readonly args: readonly string[];
  /** The cores that the process may use. Default: all. */
  readonly cores?: readonly number[] | undefined;
}

/** A line of JSON that a loader prints. */
export type LoaderMessage =
  | { readonly event: "measuring" }
  | { readonly event: "measured" }
  | ({ readonly event: "result" } & LoadResult)
  | { readonly event: "failed"; readonly message: string };

/** Number of lines of a loader's standard error to keep for diagnosing a failure. */
const keptLines = 20;

/**
 * A process that runs one task after another. It reads each task as a line of standard input,
 * responds with `LoaderMessage`s, and exits when its input ends.
 *
 * The process outlives a task because a turn is too short for a JIT compiler to warm up. It is
 * started for the first task, and restarted for the next one if it has died.
 */
export class LoaderProcess implements AsyncDisposable {
  readonly #program: LoaderProgram;
  readonly #errorLines: string[] = [];
  readonly #kill = (): void => void this.#child?.kill("SIGKILL");
  #child: ChildProcessWithoutNullStreams | undefined;
  #exited: Promise<void> = Promise.resolve();
  #onMessage: (message: LoaderMessage) => void = () => {};

  constructor(program: LoaderProgram) {
    this.#program = program;
  }

  /** Runs one task. Rejects if it fails or the process exits. Aborting kills the process. */
  async run(task: string, { signal, onMeasuring, onMeasured }: LoadEvents): Promise<LoadResult> {
    signal.throwIfAborted();
    const child = this.#child ?? this.#start();
    signal.addEventListener("abort", this.#kill, { once: true });
    try {
      const answered = new Promise<LoadResult>((resolve, reject) => {
        this.#onMessage = (message) => {
          if (message.event === "measuring") onMeasuring?.();
          if (message.event === "measured") onMeasured?.();
          if (message.event === "failed") reject(new Error(`the load failed: ${message.message}`));
          if (message.event !== "result") return;
          const { event: _, ...result } = message;
          resolve(result);
        };
      });
      child.stdin.write(`${task}\n`);
      const result = await Promise.race([answered, this.#exited.then(() => undefined)]);
      if (result !== undefined) return result;
      signal.throwIfAborted();
      throw new Error(["the loader exited without a result", ...this.#errorLines].join("\n"));
    } finally {
      signal.removeEventListener("abort", this.#kill);
      this.#onMessage = () => {};
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#kill();
    await this.#exited;
  }

  #start(): ChildProcessWithoutNullStreams {
    const { command, args, cores } = this.#program;
    const child = spawn(...pinned(command, args, cores));
    this.#child = child;
    this.#errorLines.length = 0;
    process.once("exit", this.#kill);
    // If the loader has died, writing to its closed pipe fails. `run` reports the exit instead.
    child.stdin.on("error", () => {});
    createInterface({ input: child.stderr }).on("line", (line) => {
      this.#errorLines.push(line);
      if (this.#errorLines.length > keptLines) this.#errorLines.shift();
    });
    createInterface({ input: child.stdout }).on("line", (line) => {
      // A JVM may print warnings of its own.
      if (line.startsWith('{"event"')) this.#onMessage(JSON.parse(line) as LoaderMessage);
    });
    this.#exited = new Promise<void>((resolve) => {
      child.once("error", (error) => {
        this.#errorLines.push(error.message);
        resolve();
      });
      child.once("close", () => resolve());
    }).finally(() => {
      process.off("exit", this.#kill);
      this.#child = undefined;
    });
    return child;
  }
}

/** Runs one plan in a new Node.js loader, then kills the loader, which closes its connections. */
export async function runLoader(
  script: string,
  plan: object,
  events: LoadEvents,
): Promise<LoadResult> {
  await using loader = new LoaderProcess({ command: process.execPath, args: [script] });
  return await loader.run(JSON.stringify(plan), events);
}
