import { spawn } from "node:child_process";

import { until } from "./condition.ts";
import { cleanEnvironment } from "./program.ts";

const lineMsMax = 60_000;

/** The output and exit code of a command line. */
export interface LineEnd {
  readonly output: string;
  readonly code: number;
}

/**
 * One bash process for many command lines. Background jobs keep running until it is disposed of.
 */
export class Shell implements Disposable {
  readonly #child: ReturnType<typeof spawn>;
  #output = "";
  #count = 0;

  constructor(folder: string, environment: Readonly<Record<string, string>>) {
    this.#child = spawn("bash", ["--noprofile", "--norc"], {
      cwd: folder,
      env: { ...cleanEnvironment(), ...environment },
      stdio: ["pipe", "pipe", "pipe"],
      detached: true,
    });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on("data", (chunk: Buffer) => (this.#output += chunk.toString()));
    }
  }

  /** All output so far, including that of background jobs. */
  get output(): string {
    return this.#output;
  }

  /** Runs a line and waits for it to finish. */
  async run(line: string, deadlineMs = lineMsMax): Promise<LineEnd> {
    this.#count += 1;
    const mark = `--- end of line ${this.#count}:`;
    const from = this.#output.length;
    this.#child.stdin?.write(`${line}\necho "${mark} $?"\n`);
    return await until(`the end of ${line}`, deadlineMs, () => {
      const output = this.#output.slice(from);
      const code = new RegExp(`${mark} (\\d+)`).exec(output)?.[1];
      return code === undefined ? undefined : { output, code: Number(code) };
    });
  }

  /** Stops the shell and everything that it started. */
  [Symbol.dispose](): void {
    const { pid } = this.#child;
    if (pid !== undefined) process.kill(-pid, "SIGKILL");
  }
}
