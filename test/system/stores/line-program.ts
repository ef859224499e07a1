import { type ChildProcess, spawn } from "node:child_process";

import { until } from "../support/condition.ts";

/** Another system's program, whose output is collected. */
export class LineProgram implements Disposable {
  output = "";
  readonly ended: Promise<number | null>;
  readonly #child: ChildProcess;

  constructor(command: string, args: readonly string[], cwd?: string) {
    this.#child = spawn(command, args, { cwd, env: { ...process.env, ETCDCTL_API: "3" } });
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream?.on("data", (chunk: Buffer) => (this.output += chunk.toString()));
    this.ended = new Promise((resolve, reject) => {
      this.#child.once("close", resolve).once("error", reject);
    });
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null;
  }

  async printed(text: string): Promise<void> {
    const isOver = () => this.output.includes(text) || !this.isRunning || undefined;
    const cause = await until(`"${text}" is printed`, 60_000, isOver).catch(String);
    if (!this.output.includes(text)) throw new Error(this.output.slice(-2_000), { cause });
  }

  /** Sends a line to its input. */
  tell(line: string): void {
    this.press(`${line}\n`);
  }

  /** Sends keys to its input, such as Ctrl-C at a terminal. */
  press(keys: string): void {
    this.#child.stdin?.write(keys);
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }
}

export function etcdctl(endpoints: string, ...args: readonly string[]): LineProgram {
  return new LineProgram("etcdctl", [`--endpoints=${endpoints}`, ...args]);
}
