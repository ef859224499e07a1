import { type ChildProcess, spawn, type SpawnOptions } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";

import { settlesWithin } from "../system/support/condition.ts";
import { cleanEnvironment } from "../system/support/program.ts";

/** The user and directory that a program runs with. */
type Account = Pick<SpawnOptions, "uid" | "gid" | "cwd">;

/** A program that runs in the background, and whose output is appended to a file. */
export class LoggedProcess implements AsyncDisposable {
  readonly #log: string;
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;

  constructor(log: string, [program = "", ...args]: readonly string[], account: Account = {}) {
    this.#log = log;
    const output = openSync(log, "a");
    const env = cleanEnvironment();
    this.#child = spawn(program, args, { ...account, env, stdio: ["ignore", output, output] });
    closeSync(output);
    this.#ended = new Promise((resolve, reject) => {
      this.#child.once("error", reject).once("exit", resolve);
    });
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** The signal or the exit code with which the program has ended; null while it runs. */
  get end(): string | number | null {
    return this.#child.signalCode ?? this.#child.exitCode;
  }

  /** Returns the lines logged so far. */
  lines(): readonly string[] {
    return readFileSync(this.#log, "utf8").split("\n").slice(0, -1);
  }

  /** Stops the program, by force if necessary. */
  async stop(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    this.#child.kill(signal);
    if (!(await settlesWithin(this.#ended, 20_000))) this.#child.kill("SIGKILL");
    await this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

/** Converts options to arguments. Paths stay separate words, so `Scratch` can find the process. */
export function flagsOf(options: Readonly<Record<string, string | number | boolean>>): string[] {
  return Object.entries(options).flatMap(([name, value]) => {
    return typeof value === "boolean" ? [`--${name}=${value}`] : [`--${name}`, String(value)];
  });
}
