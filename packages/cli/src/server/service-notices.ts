import { spawn } from "node:child_process";
import type { Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";

const readyPollMs = 250;

/** Sends each line of its input to systemd. It outlasts the signal that stops the service. */
const relay = `trap '' INT TERM; while read -r state; do systemd-notify --pid=$PPID "$state"; done`;

/**
 * Reports service state to systemd under `Type=notify`. Node cannot send Unix datagrams, so a shell
 * runs `systemd-notify` for it. Construct this before any data is loaded: starting a process copies
 * the parent's page tables on the event loop, which takes 300 ms at 1.6 GiB.
 */
export class ServiceNotices {
  /** The shell's input; undefined without systemd. The shell ends when this closes. */
  readonly #input: Writable | undefined;
  readonly #watchdogMs: number;
  #watchdog: NodeJS.Timeout | undefined;

  constructor(env: NodeJS.ProcessEnv = process.env) {
    this.#watchdogMs = Number(env["WATCHDOG_USEC"] ?? 0) / 1000;
    if (env["NOTIFY_SOCKET"] === undefined) return;
    const shell = spawn("/bin/sh", ["-c", relay], { env, stdio: ["pipe", "ignore", "inherit"] });
    shell.on("error", report).unref();
    this.#input = shell.stdin.on("error", report);
  }

  /**
   * Starts watchdog pings if enabled, and reports readiness once `isReady` says so. If the event
   * loop hangs, the pings stop and systemd restarts the service. Never rejects.
   */
  async readyWhen(isReady: () => Promise<boolean>): Promise<void> {
    const input = this.#input;
    if (input === undefined) return;
    const ping = (): void => {
      if (input.writableLength === 0) this.#send("WATCHDOG=1");
    };
    // Ping at a quarter of the timeout, so that two lost pings are tolerated.
    if (this.#watchdogMs > 0) this.#watchdog = setInterval(ping, this.#watchdogMs / 4).unref();
    this.#send("STATUS=waiting to join its cluster and catch up");
    while (input.writable && !(await isReady().catch(report))) {
      await sleep(readyPollMs, undefined, { ref: false });
    }
    this.#send("STATUS=");
    this.#send("READY=1");
  }

  /** Reports that the service is shutting down. */
  stopping(): void {
    clearInterval(this.#watchdog);
    this.#send("STOPPING=1");
    this.#input?.end();
  }

  #send(state: string): void {
    if (this.#input?.writable === true) this.#input.write(`${state}\n`);
  }
}

function report({ message }: Error): false {
  process.stderr.write(`cannot notify systemd: ${message}\n`);
  return false;
}
