import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";

import { makeDirectory, OperatorError } from "@meridian/input";

/** The file layout of a local platform's directory. All paths are absolute. */
export class PlatformDirectory {
  readonly path: string;
  #claimed = false;

  constructor(path: string) {
    this.path = resolve(path);
  }

  get topology(): string {
    return join(this.path, "topology.yaml");
  }

  get certificates(): string {
    return join(this.path, "certificates");
  }

  /** Path of the key with which a secure platform issues bearer tokens. */
  get issuingKey(): string {
    return join(this.path, "issuing.key");
  }

  /** Path of the file with the hashes of the static tokens that a secure platform accepts. */
  get tokens(): string {
    return join(this.path, "tokens.json");
  }

  /** The folder for the stores' own certificates and SASL users. */
  get stores(): string {
    return join(this.path, "stores");
  }

  config(node: string): string {
    return join(this.#node(node), "config.yaml");
  }

  data(node: string): string {
    return join(this.#node(node), "data");
  }

  pid(node: string): string {
    return join(this.#node(node), "pid");
  }

  /** Directory of a backend's data and configuration. */
  backend(system: string): string {
    return join(this.path, "backends", system);
  }

  log(process: string): string {
    return join(this.path, "logs", `${process}.log`);
  }

  /** Creates a node's directory and the log directory. */
  prepare(node: string): void {
    mkdirSync(this.#node(node), { recursive: true });
    mkdirSync(join(this.path, "logs"), { recursive: true });
  }

  /**
   * Locks the directory until `release`. A stale lock from a dead process is replaced.
   * @throws {OperatorError} IN_USE if another platform is using the directory.
   */
  claim(): void {
    makeDirectory(this.path);
    const own = JSON.stringify(identityOf(process.pid));
    for (let attempt = 0; attempt < 2; attempt += 1) {
      try {
        writeFileSync(this.#lock, own, { flag: "wx" });
        this.#claimed = true;
        return;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
      }
      const holder = this.#holder();
      if (holder !== undefined) {
        const message =
          `a local platform is already running on ${this.path} (process ${holder}); ` +
          "stop it, or choose another directory with --data";
        throw new OperatorError("IN_USE", message);
      }
      rmSync(this.#lock, { force: true });
    }
    throw new OperatorError("IN_USE", `${this.path} was just claimed by another process`);
  }

  /** Whether this object holds the lock. */
  get claimed(): boolean {
    return this.#claimed;
  }

  /** Releases the lock, if held. */
  release(): void {
    if (this.#claimed) rmSync(this.#lock, { force: true });
    this.#claimed = false;
  }

  get #lock(): string {
    return join(this.path, "lock");
  }

  #node(name: string): string {
    return join(this.path, "nodes", name);
  }

  /** Returns the PID in the lock file, if that process is still running. */
  #holder(): number | undefined {
    let claimed: Partial<ProcessIdentity>;
    try {
      claimed = JSON.parse(readFileSync(this.#lock, "utf8")) as Partial<ProcessIdentity>;
    } catch {
      return undefined;
    }
    if (claimed.pid === undefined || !isAlive(claimed.pid)) return undefined;
    // Compare start times to detect a reused PID.
    return identityOf(claimed.pid).startTicks === claimed.startTicks ? claimed.pid : undefined;
  }
}

/** Identifies a process even across PID reuse, if the operating system supports that. */
interface ProcessIdentity {
  readonly pid: number;
  /** Start time in clock ticks since boot, or 0 if /proc is unavailable. */
  readonly startTicks: number;
}

function identityOf(pid: number): ProcessIdentity {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The name in parentheses may contain spaces, so count fields after it. proc(5), field 22.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return { pid, startTicks: Number(fields[19]) };
  } catch {
    return { pid, startTicks: 0 };
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
