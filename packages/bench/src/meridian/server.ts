import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { OwnProcess } from "../own-process.ts";
import type { ServerProcess, Solo } from "../system.ts";
import { certificateFiles } from "./certificates.ts";
import { inspectorIn, liveBytesOf } from "./live-memory.ts";

/** A member of a cluster that is started for a comparison. */
export interface Member {
  readonly name: string;
  readonly address: string;
}

/** The location of a server's files, and its optional settings. */
export interface Home {
  readonly directory: string;
  /** Certificate directory, or undefined for plain text. */
  readonly certificates?: string | undefined;
  /** Front door settings, or undefined for no doors. */
  readonly doors?: object | undefined;
  readonly solo?: Solo | undefined;
}

/** Timeout for a server's inspector to open. */
const inspectorMsMax = 10_000;

/** Region of the benchmark cluster. */
export const region = "local";

/** A `meridian server` process with default settings, except for its identity and its peers. */
export class MeridianServer implements ServerProcess {
  readonly name: string;
  readonly address: string;
  readonly data: string;
  readonly #program: string;
  readonly #config: string;
  readonly #log: string;
  readonly #cores: readonly number[] | undefined;
  readonly #process: OwnProcess;
  /** Inspector address of the current process. */
  #inspector: string | undefined;

  constructor(
    program: string,
    { directory, certificates, doors, solo }: Home,
    own: Member,
    members: readonly Member[],
  ) {
    this.name = own.name;
    this.address = own.address;
    this.data = join(directory, own.name);
    this.#program = program;
    this.#cores = solo?.serverCores;
    this.#config = join(directory, `${own.name}.yaml`);
    this.#log = join(directory, `${own.name}.log`);
    this.#process = new OwnProcess(this.#log);
    writeFileSync(
      this.#config,
      configOf(own, members, { directory: this.data, certificates, doors }),
    );
  }

  get pid(): number | undefined {
    return this.#process.pid;
  }

  start(): void {
    // Port 0 lets the inspector pick a free port if `liveBytes` opens it.
    const args = ["--inspect-port=0", this.#program, "server", "--config", this.#config];
    // The IPC channel makes the server exit with this process, even on SIGKILL. It also makes the
    // server ignore Ctrl-C, which the terminal sends to all processes, so this one handles it.
    this.#process.start({ program: process.execPath, args, hasChannel: true, cores: this.#cores });
    this.#inspector = undefined;
  }

  async liveBytes(): Promise<number> {
    const said = readFileSync(this.#log, "utf8").length;
    const untilMs = performance.now() + inspectorMsMax;
    for (;;) {
      // Once open, the inspector stays open, and further signals print nothing.
      this.#process.signal("SIGUSR1");
      const output = readFileSync(this.#log, "utf8");
      this.#inspector = inspectorIn(output.slice(said)) ?? this.#inspector;
      if (this.#inspector !== undefined) return await liveBytesOf(this.#inspector);
      if (performance.now() > untilMs) throw new Error(`${this.name} did not open its inspector`);
      await sleep(50);
    }
  }

  kill(): Promise<void> {
    return this.#process.kill();
  }
}

/** Returns a server's configuration as JSON, which is valid YAML. */
function configOf(
  own: Member,
  members: readonly Member[],
  { directory: data, certificates, doors }: Home,
): string {
  const cluster = members.map(({ name, address }) => {
    return { node: name, region, role: "regional-voter", address };
  });
  const node = { node: own.name, region, role: "regional-voter", listen: own.address };
  const tls = certificates && certificateFiles(certificates, own.name);
  const config = { ...node, data, cluster, regions: { [region]: cluster }, tls, doors };
  return `${JSON.stringify(config, undefined, 2)}\n`;
}
