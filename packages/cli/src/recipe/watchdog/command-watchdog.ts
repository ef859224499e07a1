import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { fileURLToPath } from "node:url";

import { graceMsMax, machineMs, ProcessTree } from "./process-tree.ts";
import { type Orders, verdicts } from "./watch.ts";

/** How a command's processes ended: a verdict of the watchdog, or "unwatched" if that failed. */
export type Verdict = keyof typeof verdicts | "unwatched";

const program = fileURLToPath(new URL("../../../bin/meridian.js", import.meta.url));
const renewalMs = 100;

/**
 * A second process, which terminates a command unless this one keeps confirming the lock. It has a
 * session of its own, so that no signal for this process's group or terminal reaches it.
 */
export class CommandWatchdog {
  /** A text that the command must have in its environment. */
  readonly mark: string = randomUUID();
  readonly #process: ChildProcess;
  readonly #exited: Promise<number | null>;
  readonly #heldForMs: () => number;
  readonly #warningMs: number;
  #pid: number | undefined;

  /** Starts the process. Call it before the command starts. */
  constructor(heldForMs: () => number, sessionTimeoutMs: number) {
    this.#heldForMs = heldForMs;
    // The rest of a short session is needed for its heartbeats.
    this.#warningMs = Math.min(graceMsMax, sessionTimeoutMs / 5);
    this.#process = spawn(process.execPath, [program, "__watchdog"], {
      detached: true,
      stdio: ["pipe", "ignore", "ignore"],
      // The options are meant for the command, and may open a debugger's port.
      env: { ...process.env, NODE_OPTIONS: "" },
    });
    // A broken pipe means that the watchdog has exited, which `watchOver` reports.
    this.#process.stdin?.on("error", () => {});
    this.#exited = new Promise((resolve) => {
      this.#process.once("exit", resolve).once("error", () => resolve(null));
    });
    // If this process is killed before it tells the command's id, the mark is enough.
    this.#order(false);
  }

  /** Guards a command, and resolves when it and its children are gone or have survived SIGKILL. */
  async watchOver(pid: number): Promise<Verdict> {
    this.#pid = pid;
    this.#order(false);
    const renewal = setInterval(() => this.#order(false), renewalMs);
    const code = await this.#exited;
    clearInterval(renewal);
    const [verdict] = Object.entries(verdicts).find(([, own]) => own === code) ?? [];
    if (verdict !== undefined) return verdict as Verdict;
    const killAtMs = machineMs() + Math.min(graceMsMax, this.#heldForMs());
    return (await new ProcessTree(pid, this.mark).terminate(killAtMs)) ? "unwatched" : "survived";
  }

  /** Has the watchdog terminate the command and its children now. */
  terminate(): void {
    // `end` would wait for the next turn, and a note to a stopped terminal can block this one.
    this.#process.stdin?.destroy();
  }

  /** Has the watchdog terminate what the command, which has exited, leaves behind. */
  clearUp(): void {
    this.#order(true);
    this.terminate();
  }

  #order(hasExited: boolean): void {
    const { stdin } = this.#process;
    if (!stdin?.writable || stdin.writableNeedDrain) return;
    // With the clock read first, a pause between the two readings only shortens the time.
    const heldUntilMs = machineMs() + this.#heldForMs();
    const own = { pid: this.#pid, mark: this.mark, warningMs: this.#warningMs };
    stdin.write(`${JSON.stringify({ ...own, heldUntilMs, hasExited } satisfies Orders)}\n`);
  }
}
