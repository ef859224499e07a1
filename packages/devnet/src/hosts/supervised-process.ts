import type { ChildProcess } from "node:child_process";
import { closeSync, openSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { Delays } from "@meridian/transport";

import type { PlannedProcess } from "../picture.ts";

/** Runs a group of a platform's nodes, in a child process or in this one. */
export interface NodeHost {
  readonly plan: PlannedProcess;
  /** Path of the log file. */
  readonly log: string;
  /** Process id, or 0 if the nodes are not running. */
  readonly pid: number;
  /** Starts the nodes unless they are running. Resolves when all have started or failed. */
  start(): Promise<void>;
  /** Kills the nodes. They are not restarted automatically. */
  kill(): Promise<void>;
  /** Stops the nodes gracefully, and kills them if that takes longer than `graceMs`. */
  stop(graceMs: number): Promise<void>;
}

/** Callbacks for a host's lifecycle events. */
export interface ProcessObserver {
  onSpawn(host: NodeHost, pid: number): void;
  onExit(host: NodeHost, exit: ProcessExit): void;
}

/** How a process ended. */
export interface ProcessExit {
  readonly code: number | null;
  readonly signal: string | null;
  /** Whether the process was stopped or killed on purpose. */
  readonly requested: boolean;
  /** Delay before the automatic restart, or undefined if there is none. */
  readonly restartInMs: number | undefined;
  /** The startup error that the process reported, if any. */
  readonly message: string | undefined;
}

/** Callback that reports to the supervisor that a process has started, or why it failed to. */
export type Report = (failure?: string) => void;

/** Options for `SupervisedProcess`. */
export interface SupervisedOptions {
  readonly plan: PlannedProcess;
  /** Files that hold the process id while the process runs. */
  readonly pidFiles: readonly string[];
  /** File that the process's output is appended to. */
  readonly log: string;
  /** Spawns the process. `output` is the file descriptor of its log. */
  readonly launch: (output: number, report: Report) => ChildProcess;
}

/** The backoff before restarting a crashed process. */
const restarts = { minMs: 500, maxMs: 10_000, growth: 2 };
/** Uptime after which the restart backoff resets. */
const healthyMs = 30_000;
/** Size above which a log file is rotated to `.1` when its process starts. */
const logBytesMax = 16 * 1024 * 1024;

/** Supervises one child process, restarting it unless it was stopped on purpose. */
export class SupervisedProcess implements NodeHost {
  readonly plan: PlannedProcess;
  readonly log: string;
  readonly #options: SupervisedOptions;
  readonly #observer: ProcessObserver;
  #child: ChildProcess | undefined;
  #exited: Promise<void> = Promise.resolve();
  #started: Promise<void> = Promise.resolve();
  /** Whether the process should be running. */
  #wanted = false;
  readonly #delays = new Delays(restarts);
  #restartTimer: NodeJS.Timeout | undefined;

  constructor(options: SupervisedOptions, observer: ProcessObserver) {
    this.plan = options.plan;
    this.log = options.log;
    this.#options = options;
    this.#observer = observer;
  }

  /** Process id, or 0 if the process is not running. */
  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  /** Starts the process if needed. Resolves when it has started or failed. */
  start(): Promise<void> {
    this.#wanted = true;
    if (this.#child === undefined) this.#spawn();
    return this.#started;
  }

  /** Sends SIGKILL and disables automatic restart. Resolves when the process has exited. */
  kill(): Promise<void> {
    return this.#end("SIGKILL");
  }

  /** Sends SIGTERM, then SIGKILL after `graceMs`. Resolves when the process has exited. */
  async stop(graceMs: number): Promise<void> {
    const gone = this.#end("SIGTERM");
    const timer = setTimeout(() => this.#child?.kill("SIGKILL"), graceMs);
    await gone;
    clearTimeout(timer);
  }

  #end(signal: NodeJS.Signals): Promise<void> {
    this.#wanted = false;
    clearTimeout(this.#restartTimer);
    this.#child?.kill(signal);
    return this.#exited;
  }

  #spawn(): void {
    const { launch, pidFiles } = this.#options;
    rollOver(this.log);
    const output = openSync(this.log, "a");
    let failure: string | undefined;
    const { promise: started, resolve: onStarted } = Promise.withResolvers<void>();
    this.#started = started;
    const child = launch(output, (reason) => {
      failure = reason ?? failure;
      onStarted();
    });
    closeSync(output);
    this.#child = child;
    const startedAtMs = performance.now();
    for (const file of pidFiles) writeFileSync(file, `${child.pid}\n`);
    if (child.pid !== undefined) this.#observer.onSpawn(this, child.pid);
    this.#exited = new Promise((resolve) => {
      child.once("error", ({ message }) => {
        failure = message;
      });
      child.once("close", (code, signal) => {
        onStarted();
        this.#child = undefined;
        for (const file of pidFiles) rmSync(file, { force: true });
        this.#onExit({ code, signal, failure, ranMs: performance.now() - startedAtMs });
        resolve();
      });
    });
  }

  #onExit(exit: {
    readonly code: number | null;
    readonly signal: string | null;
    readonly failure: string | undefined;
    readonly ranMs: number;
  }): void {
    if (exit.ranMs >= healthyMs) this.#delays.reset();
    const restartInMs = this.#wanted ? this.#delays.nextMs() : undefined;
    if (restartInMs !== undefined) {
      this.#restartTimer = setTimeout(() => this.#spawn(), restartInMs);
    }
    this.#observer.onExit(this, {
      code: exit.code,
      signal: exit.signal,
      requested: !this.#wanted,
      restartInMs,
      message: exit.failure,
    });
  }
}

function rollOver(log: string): void {
  const size = statSync(log, { throwIfNoEntry: false })?.size ?? 0;
  if (size > logBytesMax) renameSync(log, `${log}.1`);
}
