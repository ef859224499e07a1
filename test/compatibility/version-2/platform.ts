import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import type * as client from "@meridian/client";

import { until } from "../../system/support/condition.ts";
import { cleanEnvironment, program, untilEnd } from "../../system/support/program.ts";
import { withUpgradeSteps } from "../upgrade-steps.ts";
import { addressOf, type Listener, writeConfigurations, writeFleetFile } from "./configurations.ts";

/** The built programs of a release. */
export interface Release {
  /** Path of the `meridian` binary. */
  readonly program: string;
  readonly sdk: Pick<typeof client, "connect">;
}

/** Where a fixture's nodes listen, and how callers reach them. */
export interface Layout {
  addressOf(listener: Listener, basePort: number): string;
  /** Writes the configurations and the fleet file into `folder`. Returns the configurations. */
  writeFiles(folder: string, basePort: number): readonly string[];
  /** The CA certificate, relative to the folder, if clients use TLS. */
  readonly authority?: string;
  /** Whether clients connect without a bearer token. */
  readonly isAnonymous?: boolean;
  /** Variables that replace the default ones of a command line. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
}

/** The layout of the fixture of version 2. */
export const version2: Layout = {
  addressOf,
  writeFiles(folder, basePort) {
    writeFleetFile(folder, basePort);
    return writeConfigurations(folder, basePort);
  },
};

/** The owner of a token in `keys`. `root` is an administrator. */
export type User = "root" | "ann";

/** The fixture's platform in one folder, run by the programs of one release. */
export class Platform {
  readonly folder: string;
  readonly #release: Release;
  readonly #basePort: number;
  readonly #layout: Layout;
  readonly #configurations: readonly string[];
  readonly #clients: client.Meridian[] = [];
  #server: ChildProcess | undefined;
  #log = "";

  /** Writes the configurations and the fleet file into `folder`, but starts nothing. */
  constructor(release: Release, folder: string, basePort: number, layout: Layout = version2) {
    this.folder = folder;
    this.#release = release;
    this.#basePort = basePort;
    this.#configurations = layout.writeFiles(folder, basePort);
    this.#layout = layout;
  }

  /** The `host:port` of a listener. */
  addressOf(listener: Listener): string {
    return this.#layout.addressOf(listener, this.#basePort);
  }

  /** Starts all nodes in one process. `options` are extra arguments for `meridian server`. */
  start(configurations = this.#configurations, options: readonly string[] = []): void {
    const files = configurations.flatMap((file) => ["--config", file]);
    this.#server = spawn(
      process.execPath,
      this.#argumentsOf(["server", ...files, ...options].join(" ")),
      {
        cwd: this.folder,
        env: cleanEnvironment(),
        stdio: ["ignore", "ignore", "pipe"],
      },
    );
    this.#server.stderr?.setEncoding("utf8").on("data", (text: string) => (this.#log += text));
  }

  #argumentsOf(line: string): string[] {
    const given = this.#release.program === program ? withUpgradeSteps(line) : line;
    return [this.#release.program, ...given.split(" ")];
  }

  /** An error with the server's log, once the server has exited. */
  get failure(): Error | undefined {
    if (this.#server === undefined || this.#server.exitCode === null) return undefined;
    return new Error(`the server has exited:\n${this.#log}`);
  }

  /** Closes the clients, then stops the nodes. */
  async stop(): Promise<void> {
    await Promise.allSettled(this.#clients.splice(0).map((each) => each.close()));
    await this.stopNodes();
  }

  /** Freezes the nodes, so that requests to them stay open. Only SIGKILL stops them afterwards. */
  freeze(): void {
    this.#server?.kill("SIGSTOP");
  }

  /** Stops the nodes. The sessions of open clients remain in the stored data. */
  async stopNodes(signal: "SIGKILL" | "SIGTERM" = "SIGTERM"): Promise<void> {
    const server = this.#server;
    if (server?.kill(signal) === true) await once(server, "exit");
  }

  /** Connects a client once its region is serving. `stop` closes it. */
  async connect(region: "us-west" | "eu-west", user: User = "root"): Promise<client.Meridian> {
    const read = (file: string): string => readFileSync(join(this.folder, file), "utf8");
    const { authority, isAnonymous = false } = this.#layout;
    const options = {
      region,
      endpoints: [this.addressOf(`${region}-1`)],
      ...(!isAnonymous && { bearerToken: read(`keys/${user}.token`).trim() }),
      ...(authority !== undefined && { tls: { authority: read(authority) } }),
      sessionTimeoutMs: 3_600_000,
      deadlineMs: 60_000,
      strictDeadlineMs: 60_000,
    };
    const connected = await until<client.Meridian | Error>(`a node in ${region}`, 20_000, () => {
      return this.failure ?? this.#release.sdk.connect(options);
    });
    if (connected instanceof Error) throw connected;
    this.#clients.push(connected);
    return connected;
  }

  /** Starts a command line, split on spaces. By default the caller is `root` in us-west. */
  spawn(line: string) {
    const env = {
      ...cleanEnvironment(),
      MERIDIAN_ENDPOINTS: this.addressOf("us-west-1"),
      MERIDIAN_REGION: "us-west",
      MERIDIAN_TOKEN_FILE: "keys/root.token",
      ...this.#layout.environment,
    };
    return spawn(process.execPath, this.#argumentsOf(line), {
      cwd: this.folder,
      env,
      stdio: ["ignore", "pipe", "pipe"],
      timeout: 120_000,
    });
  }

  /** Runs a command line and returns its stdout. @throws {Error} unless it exits with 0. */
  async run(line: string): Promise<string> {
    const { code, stdout, stderr } = await untilEnd(this.spawn(line));
    if (code === 0) return stdout;
    throw new Error(`meridian ${line}: exit code ${code}\n${stderr}${stdout}`);
  }
}
