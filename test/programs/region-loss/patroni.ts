import { execFile, execFileSync } from "node:child_process";
import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { until } from "../../system/support/condition.ts";
import { succeeds } from "../../system/support/installed.ts";
import { claimPorts, type Scratch } from "../../system/support/scratch.ts";
import { LoggedProcess } from "../logged-process.ts";
import type { Contender } from "./contest.ts";

const run = promisify(execFile);
const versions = "/usr/lib/postgresql";

/** Describes what Patroni needs but is missing, or returns undefined if it can run. */
export function missingPatroni(): string | undefined {
  if (!existsSync(versions) || !succeeds("/usr/bin/python3", "-c", "import patroni.dcs.etcd3")) {
    return "Patroni: apt-get install patroni postgresql python3-etcd";
  }
  return process.getuid?.() === 0 ? undefined : "root, to run the database as postgres";
}

/**
 * Installs Patroni 3.0.4 over Debian's libraries, and returns its command. Back from a partition,
 * Debian's 3.0.2 can put its name into the leader key without a comparison, and so depose the new
 * primary: https://github.com/patroni/patroni/pull/2689.
 */
export async function installPatroni(scratch: Scratch): Promise<string> {
  const folder = join(scratch.path, "python");
  await run("/usr/bin/python3", ["-m", "venv", "--system-site-packages", folder]);
  await run(join(folder, "bin/pip"), ["install", "--quiet", "--no-deps", "patroni==3.0.4"]);
  return join(folder, "bin/patroni");
}

/** A Patroni cluster member with its PostgreSQL, using its region's door. */
export class PatroniSite implements Contender, AsyncDisposable {
  readonly region: string;
  readonly #port: number;
  readonly #process: LoggedProcess;

  private constructor(region: string, port: number, process: LoggedProcess) {
    this.region = region;
    this.#port = port;
    this.#process = process;
  }

  static async start(
    scratch: Scratch,
    region: string,
    door: string,
    program = "patroni",
  ): Promise<PatroniSite> {
    const account = accountIn(scratch, region);
    const { cwd } = account;
    const port = await claimPorts("servers");
    const file = join(cwd, "patroni.json");
    writeFileSync(file, JSON.stringify(settingsOf(region, cwd, port, door)));
    const process = new LoggedProcess(`${cwd}.log`, [program, file], account);
    return new PatroniSite(region, port, process);
  }

  async leads(): Promise<boolean> {
    return (await this.#sql("select pg_is_in_recovery()")) === "f";
  }

  async write(number: number): Promise<void> {
    await this.#sql(`insert into numbers values (${number})`);
  }

  async read(): Promise<readonly number[]> {
    return (await this.#sql("select * from numbers")).split("\n").map(Number);
  }

  async work(): Promise<void> {
    await this.#sql("create table if not exists numbers (number int)");
    await this.write(0);
  }

  /** Only a synchronous standby may take over. */
  async standBy(): Promise<void> {
    await until(`${this.region} is the synchronous standby`, 90_000, async () => {
      return (await fetch(`http://127.0.0.1:${this.#port + 1}/synchronous`)).ok || undefined;
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#process.stop("SIGTERM");
  }

  /**
   * Runs a statement with psql.
   * @throws {Error} even on a warning, which is how PostgreSQL reports a commit that no standby
   * confirmed.
   */
  async #sql(statement: string): Promise<string> {
    const place = ["-h", "127.0.0.1", "-p", `${this.#port}`, "-U", "postgres"];
    const limit = { timeout: 5_000, killSignal: "SIGKILL" } as const;
    const { stdout, stderr } = await run("psql", [...place, "-XAtc", statement], limit);
    if (stderr.includes("WARNING")) throw new Error(stderr);
    return stdout.trim();
  }
}

/** Creates a member's directory, and returns the `postgres` account that owns it. */
export function accountIn(
  scratch: Scratch,
  name: string,
): { uid: number; gid: number; cwd: string } {
  const [uid = 0, gid = 0] = ["-u", "-g"].map((flag) => {
    return Number(execFileSync("id", [flag, "postgres"], { encoding: "utf8" }));
  });
  const cwd = join(scratch.path, name);
  chmodSync(scratch.path, 0o755);
  mkdirSync(cwd);
  chownSync(cwd, uid, gid);
  return { uid, gid, cwd };
}

/** A member's Patroni configuration. PostgreSQL listens on `port`, the REST API on the next. */
export function settingsOf(name: string, directory: string, port: number, door: string): object {
  const [version = ""] = readdirSync(versions).toSorted().toReversed();
  const [database, api] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
  return {
    scope: "demo",
    name,
    restapi: { listen: api, connect_address: api },
    etcd3: { hosts: [door], use_proxies: true },
    bootstrap: {
      dcs: {
        ttl: 20,
        loop_wait: 2,
        retry_timeout: 8,
        synchronous_mode: true,
        postgresql: { use_pg_rewind: true },
      },
      pg_hba: ["host replication all 127.0.0.1/32 trust", "host all all 127.0.0.1/32 trust"],
    },
    postgresql: {
      listen: database,
      connect_address: database,
      data_dir: join(directory, "data"),
      bin_dir: join(versions, version, "bin"),
      pgpass: join(directory, "pgpass"),
      authentication: { superuser: { username: "postgres" }, replication: { username: "replica" } },
      parameters: { unix_socket_directories: directory },
    },
  };
}
