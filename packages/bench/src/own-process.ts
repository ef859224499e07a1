import { type ChildProcess, spawn, type StdioOptions } from "node:child_process";
import { closeSync, openSync } from "node:fs";

import { pinned } from "./cores.ts";

/** A command to run, and how it is tied to this process. */
export interface Command {
  readonly program: string;
  readonly args: readonly string[];
  /** Whether the child has an IPC channel, through which it detects the exit of this process. */
  readonly hasChannel: boolean;
  /** The cores that the process may use. Default: all. */
  readonly cores?: readonly number[] | undefined;
}

/** A child process that logs to a file and does not outlive this process. */
export class OwnProcess {
  readonly #log: string;
  #child: ChildProcess | undefined;
  #exited: Promise<unknown> = Promise.resolve();
  readonly #onExit = (): void => this.signal("SIGKILL");

  /** Creates a process whose output is appended to the file `log`. */
  constructor(log: string) {
    this.#log = log;
  }

  /** Process id, or undefined if the process is not running. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Starts the process, or restarts it after it has exited. */
  start({ program, args, hasChannel, cores }: Command): void {
    const output = openSync(this.#log, "a");
    const stdio: StdioOptions = ["ignore", output, output, ...(hasChannel ? ["ipc" as const] : [])];
    const child = spawn(...pinned(program, args, cores), { stdio });
    closeSync(output);
    process.once("exit", this.#onExit);
    this.#child = child;
    this.#exited = new Promise((resolve) => {
      child.once("error", resolve);
      child.once("close", resolve);
    }).finally(() => {
      process.off("exit", this.#onExit);
      if (this.#child === child) this.#child = undefined;
    });
  }

  /** Sends a signal. Does nothing if the process is not running. */
  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  /** Sends SIGTERM, and SIGKILL after `graceMs`. Resolves when the process has exited. */
  async stop(graceMs: number): Promise<void> {
    const timer = setTimeout(() => this.signal("SIGKILL"), graceMs);
    this.signal("SIGTERM");
    await this.#exited;
    clearTimeout(timer);
  }

  /** Kills the process. Resolves when it has exited. */
  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await this.#exited;
  }
}
