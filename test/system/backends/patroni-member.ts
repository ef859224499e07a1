import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { LoggedProcess } from "../../programs/logged-process.ts";
import { accountIn, settingsOf } from "../../programs/region-loss/patroni.ts";
import { patienceMs, until } from "../support/condition.ts";
import type { Scratch } from "../support/scratch.ts";

const run = promisify(execFile);

/** A Patroni cluster member. Patroni can restart while its PostgreSQL keeps running. */
export class PatroniMember implements AsyncDisposable {
  readonly name: string;
  readonly #port: number;
  readonly #account: ReturnType<typeof accountIn>;
  readonly #file: string;
  #patroni: LoggedProcess | undefined;

  /** The member uses `port` and the next port. */
  constructor(scratch: Scratch, name: string, port: number) {
    this.name = name;
    this.#port = port;
    this.#account = accountIn(scratch, name);
    this.#file = join(this.#account.cwd, "patroni.json");
  }

  /** Starts or restarts Patroni with the given etcd hosts, and waits until it has `role`. */
  async runAt(hosts: readonly string[], role: "leader" | "secondary"): Promise<void> {
    await this.#patroni?.stop("SIGTERM");
    const { cwd } = this.#account;
    // Without `use_proxies`, Patroni replaces the hosts with the members that they list.
    const settings = { ...settingsOf(this.name, cwd, this.#port, ""), etcd3: { hosts } };
    writeFileSync(this.#file, JSON.stringify(settings));
    this.#patroni = new LoggedProcess(`${cwd}.log`, ["patroni", this.#file], this.#account);
    await this.untilCycles(1, role);
  }

  /** Waits until Patroni has confirmed its role `count` more times, once per `loop_wait`. */
  async untilCycles(count: number, role: "leader" | "secondary"): Promise<void> {
    const confirmation = new RegExp(`no action\\. I am \\(${this.name}\\), (the|a) ${role}`);
    const from = this.log.length;
    await until(`${this.name} is ${role}`, 30_000, () => {
      const lines = this.log.slice(from);
      if (lines.filter((line) => confirmation.test(line)).length >= count) return true;
      throw new Error(lines.slice(-20).join("\n"));
    });
  }

  /** The lines logged by all of the member's Patroni processes and by its PostgreSQL. */
  get log(): readonly string[] {
    return this.#patroni?.lines() ?? [];
  }

  /** Runs `patronictl` with this member's configuration. */
  async control(...args: readonly string[]): Promise<string> {
    return (await run("patronictl", ["-c", this.#file, ...args])).stdout;
  }

  /**
   * Runs a statement with psql.
   * @throws {Error} even on a warning, which is how PostgreSQL reports a commit that no standby
   * confirmed.
   */
  async sql(statement: string): Promise<string> {
    const database = `postgresql://postgres@127.0.0.1:${this.#port}`;
    const timeout = Math.round(patienceMs(30_000));
    const { stdout, stderr } = await run("psql", ["-XAtc", statement, database], { timeout });
    if (stderr !== "") throw new Error(stderr);
    return stdout.trim();
  }

  /** Stops Patroni, which stops PostgreSQL unless the cluster is paused. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#patroni?.stop("SIGTERM");
  }
}
