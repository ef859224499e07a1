import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { connect, type ConnectOptions, type Meridian } from "@meridian/client";
import { openChannel } from "@meridian/transport";
import type { IStatusResponse } from "@meridian/wire";

import { settlesWithin, until } from "./condition.ts";
import { cleanEnvironment, meridian, program, type Ended } from "./program.ts";
import { claimPorts, type Scratch } from "./scratch.ts";

const region = "local";
/** Deadline of a status request. */
const answerMsMax = 3_000;

/** A standalone regional cluster of `meridian server` processes. */
export class Cluster implements AsyncDisposable {
  readonly nodes: readonly Server[];
  readonly #scratch: Scratch;
  readonly #members: readonly Member[];
  readonly #newcomers: Server[] = [];
  readonly #tls: Surroundings["tls"];
  #client: Meridian | undefined;

  private constructor(
    scratch: Scratch,
    members: readonly Member[],
    settings: Settings,
    surroundings: Surroundings,
  ) {
    this.#tls = surroundings.tls;
    this.#scratch = scratch;
    this.#members = members;
    this.nodes = members.map((own) => {
      const config = configOf(own, members, scratch, settings);
      return new Server(scratch, own, config, surroundings);
    });
  }

  /**
   * Starts a cluster with this many voters, and resolves when it accepts writes. `settings` go into
   * each server's configuration, and `surroundings` apply to its process.
   */
  static async start(
    scratch: Scratch,
    voters: number,
    settings: Settings = {},
    surroundings: Surroundings = {},
  ): Promise<Cluster> {
    const base = await claimPorts("servers");
    const names = Array.from({ length: voters }, (_, index) => `local-${index + 1}`);
    const members = names.map((name, index) => ({ name, address: `127.0.0.1:${base + index}` }));
    const cluster = new Cluster(scratch, members, settings, surroundings);
    for (const node of cluster.nodes) node.start();
    try {
      await cluster.untilWritable();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Connects a client, which is closed with the cluster. */
  async client(): Promise<Meridian> {
    const endpoints = this.nodes.map(({ address }) => address);
    this.#client ??= await connect({ endpoints, region, tls: this.#tls });
    return this.#client;
  }

  /**
   * Creates a server without starting it. Its configuration lists the initial members and itself.
   */
  async newcomer(name: string): Promise<Server> {
    const own = { name, address: `127.0.0.1:${await claimPorts("servers")}` };
    const config = configOf(own, [...this.#members, own], this.#scratch);
    const server = new Server(this.#scratch, own, config);
    this.#newcomers.push(server);
    return server;
  }

  /** Environment that points `meridian` at this cluster. */
  get environment(): Readonly<Record<string, string>> {
    const endpoints = this.nodes.map(({ address }) => address).join(",");
    return { MERIDIAN_ENDPOINTS: endpoints, MERIDIAN_REGION: region };
  }

  /** Runs `meridian` against this cluster. */
  run(args: readonly string[], stdin: string | Uint8Array = ""): Promise<Ended> {
    return meridian(args, { stdin, environment: this.environment });
  }

  /** Waits until a write is acknowledged. */
  async untilWritable(): Promise<void> {
    await until("the cluster takes a write", 30_000, async () => {
      const client = await this.client();
      await client.set(`/regions/${region}`, "");
      return true;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#client !== undefined) await settlesWithin(this.#client.close(), 5_000);
    await Promise.all([...this.nodes, ...this.#newcomers].map((node) => node.stop()));
  }
}

/** A node running in its own process. */
export class Server {
  readonly name: string;
  readonly address: string;
  /** Path of the node's configuration file. */
  readonly config: string;
  /** Path of the node's data directory. */
  readonly data: string;
  readonly #log: string;
  readonly #surroundings: Surroundings;
  #child: ChildProcess | undefined;
  #exited: Promise<number | null> = Promise.resolve(null);

  constructor(
    scratch: Scratch,
    { name, address }: Member,
    config: string,
    surroundings: Surroundings = {},
  ) {
    this.name = name;
    this.address = address;
    this.#surroundings = surroundings;
    this.config = join(scratch.path, `${name}.yaml`);
    this.data = join(scratch.path, name);
    this.#log = join(scratch.path, `${name}.log`);
    writeFileSync(this.config, config);
  }

  /** The server's output so far. */
  get output(): string {
    return readFileSync(this.#log, "utf8");
  }

  start(flags: readonly string[] = []): void {
    const output = openSync(this.#log, "a");
    const { launcher = [], environmentOf, programOf } = this.#surroundings;
    const file = programOf?.(this.name) ?? program;
    const server = [process.execPath, file, "server", "--config", this.config, ...flags];
    const [command = "", ...args] = [...launcher, ...server];
    const child = spawn(command, args, {
      env: { ...cleanEnvironment(), ...environmentOf?.(this.name) },
      stdio: ["ignore", output, output],
    });
    closeSync(output);
    this.#child = child;
    this.#exited = new Promise((resolve, reject) => {
      child.once("error", reject);
      child.once("close", resolve);
    });
  }

  /** The id of the server's process, or undefined before its start. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** The exit code or the signal with which the process has ended, or undefined while it runs. */
  get exit(): number | NodeJS.Signals | undefined {
    return this.#child?.exitCode ?? this.#child?.signalCode ?? undefined;
  }

  signal(name: NodeJS.Signals): void {
    this.#child?.kill(name);
  }

  /**
   * Stops the server, with SIGKILL if it does not exit. Returns its exit code; null after a kill.
   */
  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<number | null> {
    this.#child?.kill(signal);
    if (!(await settlesWithin(this.#exited, 5_000))) this.#child?.kill("SIGKILL");
    return await this.#exited;
  }

  /**
   * Returns the node's status. It is requested from this process, because spawning a command would
   * take CPU time from the servers.
   */
  async status(): Promise<IStatusResponse> {
    const channel = openChannel(this.address);
    try {
      return await channel.status({ deadlineMs: answerMsMax });
    } finally {
      channel.close();
    }
  }

  /** Waits for the server to exit on its own, and returns its exit code. */
  async ended(deadlineMs: number): Promise<number | null> {
    if (!(await settlesWithin(this.#exited, deadlineMs))) {
      throw new Error(`it still runs after ${deadlineMs} ms:\n${this.output}`);
    }
    return await this.#exited;
  }
}

/** Extra configuration, either shared by all servers or chosen by server name. */
type Settings = object | ((name: string) => object);

/** Options for the server processes, other than their configuration. */
export interface Surroundings {
  /** Certificates for the cluster's own client. Default: plaintext. */
  readonly tls?: ConnectOptions["tls"];
  /** Returns extra environment variables for the named server. */
  readonly environmentOf?: (name: string) => Readonly<Record<string, string>>;
  /** Returns the named server's executable, to run another release. Default: this build. */
  readonly programOf?: (name: string) => string | undefined;
  /** A wrapper that execs the server, for example with a lower file limit. */
  readonly launcher?: readonly string[];
}

interface Member {
  readonly name: string;
  readonly address: string;
}

/** Returns a configuration as JSON, which is valid YAML. */
function configOf(
  own: Member,
  members: readonly Member[],
  scratch: Scratch,
  settings: Settings = {},
): string {
  const cluster = members.map(({ name, address }) => {
    return { node: name, region, role: "regional-voter", address };
  });
  const config = {
    node: own.name,
    region,
    role: "regional-voter",
    listen: own.address,
    data: join(scratch.path, own.name),
    cluster,
    regions: { [region]: cluster },
    ...(typeof settings === "function" ? settings(own.name) : settings),
  };
  return `${JSON.stringify(config, undefined, 2)}\n`;
}
