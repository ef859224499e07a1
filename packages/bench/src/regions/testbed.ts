import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";

import { LoaderProcess } from "../loader-process.ts";
import { PeerServer } from "../peers/peer-server.ts";
import { programPath } from "../programs.ts";
import type { PacketNetwork } from "../wan/packet-network.ts";
import type { LoadResult } from "../workload.ts";
import type { Column, Deployment, Ground } from "./deployment.ts";
import { links, type Site } from "./geography.ts";
import type { Plan, Task } from "./loader.ts";
import type { Manner } from "./rows.ts";

/** Options for `Testbed`. */
export interface TestbedOptions {
  /** The parent of the testbed's directory. */
  readonly directory: string;
  readonly program: string;
  readonly signal: AbortSignal;
}

/** The time that a plan may take beyond its load. It exceeds the loader's own deadlines. */
const graceMs = 60_000;
const lastWordsLengthMax = 300;

/** One deployment and its clients on a network. Disposal ends them and removes their data. */
export class Testbed implements AsyncDisposable {
  readonly #network: PacketNetwork<Site>;
  readonly #signal: AbortSignal;
  readonly #directory: string;
  readonly #deployment: Deployment;
  #servers: PeerServer[] = [];
  readonly #loaders = new Map<string, LoaderProcess>();
  readonly #removeData = (): void =>
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 5 });

  constructor(
    network: PacketNetwork<Site>,
    deploy: (ground: Ground) => Deployment,
    { directory, program, signal }: TestbedOptions,
  ) {
    this.#network = network;
    this.#signal = signal;
    this.#directory = mkdtempSync(join(directory, "meridian-regions-"));
    process.once("exit", this.#removeData);
    const hostOf = (site: Site): string => network.addressOf(site);
    this.#deployment = deploy({ directory: this.#directory, program, hostOf });
  }

  /** Starts the servers. Resolves when the intended voter leads. */
  async start(): Promise<void> {
    await this.shape(0);
    this.#launch(false);
    await this.untilLed();
    this.#launch(true);
  }

  /** Resolves when the intended voter leads. */
  async untilLed(): Promise<void> {
    const { protocol, voters, servers } = this.#deployment;
    await this.#run("leader", servers[0]?.site ?? "east", { kind: "lead", protocol, voters });
  }

  /** Gives every link a share of lost packets, and its delay or else `delayMs`. */
  async shape(lossPercent: number, delayMs?: number): Promise<void> {
    for (const [from, to, usualMs] of links) {
      const roundTripMs = this.#deployment.roundTripMs?.(from, to) ?? usualMs;
      await this.#network.shape(from, to, { delayMs: delayMs ?? roundTripMs / 2, lossPercent });
    }
  }

  /** Silently drops all packets from and to a site. */
  async isolate(site: Site): Promise<void> {
    for (const [from, to] of links)
      if (from === site || to === site) await this.#network.cut(from, to);
  }

  /** Kills the servers of a site. Its network stays, so their connections are reset. */
  async kill(site: Site): Promise<void> {
    const lost = this.#serversIn(site);
    this.#servers = this.#servers.filter((server) => !lost.includes(server));
    await Promise.all(lost.map((server) => server.kill()));
  }

  /** Stops all servers of a site at once with SIGTERM, and starts each again when it has exited. */
  async restart(site: Site): Promise<void> {
    await Promise.all(this.#serversIn(site).map((server) => server.restart()));
  }

  /** Runs a task at the client of a column in a site. Rejects with the cause of a failure. */
  run(
    column: Column,
    site: Site,
    task: Task & Manner,
    onMeasuring?: () => void,
  ): Promise<LoadResult> {
    const target = this.#deployment.targetOf(column, site);
    if (task.isJson !== true) return this.#run(column, site, { ...task, target }, onMeasuring);
    const json = { ...target, protocol: "json", parent: "/json" } as const;
    return this.#run(`${column} json`, site, { ...task, target: json }, onMeasuring);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#loaders.values()].map((loader) => loader[Symbol.asyncDispose]()));
    await Promise.all(this.#servers.map((server) => server.kill()));
    this.#removeData();
    process.off("exit", this.#removeData);
  }

  #serversIn(site: Site): readonly PeerServer[] {
    return this.#servers.filter(({ address }) => address === this.#network.addressOf(site));
  }

  #launch(areLate: boolean): void {
    for (const { name, site, command: words, isLate = false } of this.#deployment.servers) {
      if (isLate !== areLate) continue;
      const [command, ...args] = [...this.#network.launcher(site), ...words];
      const files = { data: this.#directory, log: join(this.#directory, `${name}.log`) };
      const address = this.#network.addressOf(site);
      const server = new PeerServer({ name, address, ...files, command, args });
      this.#servers.push(server);
      server.start();
    }
  }

  async #run(
    owner: string,
    site: Site,
    plan: Plan,
    onMeasuring = (): void => {},
  ): Promise<LoadResult> {
    const words = [process.execPath, programPath("regionsLoader")];
    const [command, ...args] = [...this.#network.launcher(site), ...words];
    const loader = this.#loaders.getOrInsertComputed(
      `${owner} ${site}`,
      () => new LoaderProcess({ command, args }),
    );
    const loadSeconds = plan.kind === "load" ? plan.load.warmUpSeconds + plan.load.seconds : 0;
    const deadlineMs = graceMs + 1_000 * (plan.kind === "steady" ? plan.seconds : loadSeconds);
    const deadline = AbortSignal.timeout(deadlineMs);
    try {
      const signal = AbortSignal.any([this.#signal, deadline]);
      return await loader.run(JSON.stringify(plan), { signal, onMeasuring });
    } catch (cause) {
      const dead = this.#servers.find(({ pid }) => pid === undefined);
      if (dead !== undefined) {
        const lastWords = dead.lastWords.slice(-lastWordsLengthMax);
        throw new Error(`${dead.name} exited; its log ends with "${lastWords}"`, { cause });
      }
      if (deadline.aborted) throw new Error(`no result within ${deadlineMs / 1_000} s`, { cause });
      throw cause;
    }
  }
}
