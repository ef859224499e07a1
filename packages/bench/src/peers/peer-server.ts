import { existsSync, readFileSync } from "node:fs";

import { OwnProcess } from "../own-process.ts";
import type { ServerProcess, System } from "../system.ts";

/** A util-linux program that makes the kernel kill a server when its parent dies. */
const guard = "/usr/bin/setpriv";
const guardArgs = ["--pdeathsig", "KILL", "--"];

/** Number of lines of a server's output to keep for diagnosing a failed start. */
const keptLines = 20;

/** The time that Kubernetes gives a process to stop. */
const stopMs = 30_000;

/** Options for `PeerServer`. */
export interface PeerServerOptions {
  readonly name: string;
  /** host:port for clients. */
  readonly address: string;
  /** Data directory. */
  readonly data: string;
  /** File that receives the server's output. */
  readonly log: string;
  readonly command: string;
  readonly args: readonly string[];
  /** The cores that the process may use. Default: all. */
  readonly cores?: readonly number[] | undefined;
}

/** A server of a peer or of the floor, in a child process that exits with this process. */
export class PeerServer implements ServerProcess {
  readonly name: string;
  readonly address: string;
  readonly data: string;
  readonly #options: PeerServerOptions;
  readonly #process: OwnProcess;

  constructor(options: PeerServerOptions) {
    this.name = options.name;
    this.address = options.address;
    this.data = options.data;
    this.#options = options;
    this.#process = new OwnProcess(options.log);
  }

  get pid(): number | undefined {
    return this.#process.pid;
  }

  /** The last lines that the server printed. */
  get lastWords(): string {
    const { log } = this.#options;
    if (!existsSync(log)) return "";
    return readFileSync(log, "utf8").trimEnd().split("\n").slice(-keptLines).join("\n");
  }

  start(): void {
    const { command, args, cores } = this.#options;
    const line = existsSync(guard)
      ? { program: guard, args: [...guardArgs, command, ...args] }
      : { program: command, args };
    this.#process.start({ ...line, hasChannel: false, cores });
  }

  /** Stops the server as an operator would, and starts it again. */
  async restart(): Promise<void> {
    await this.#process.stop(stopMs);
    this.start();
  }

  kill(): Promise<void> {
    return this.#process.kill();
  }
}

/** Returns a system once `start` has run. On failure, stops it and quotes its servers' logs. */
export async function started(
  title: string,
  system: Omit<System, "servers"> & { readonly servers: readonly PeerServer[] },
  start: () => Promise<void>,
): Promise<System> {
  try {
    await start();
    return system;
  } catch (error) {
    const words = system.servers.map(({ lastWords }) => lastWords).join("\n");
    await system[Symbol.asyncDispose]();
    throw new Error(`${title} failed to start:\n${words}`, { cause: error });
  }
}
