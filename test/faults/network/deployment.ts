import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Tls } from "@meridian/transport";

import { LoggedProcess } from "../../programs/logged-process.ts";
import { settlesWithin, until } from "../../system/support/condition.ts";
import { meridianOk, program } from "../../system/support/program.ts";
import type { Wan } from "../../wan/wan.ts";
import type { NameServer } from "./name-server.ts";
import { hostOf, nodes, ports, regions, sites } from "./sites.ts";

/** The root of both doors, which the global tier owns. */
export const root = "/global/app";

/** Every link, in each direction. */
const link = { delayMs: 10, lossPercent: 1 };

/** A rendered fleet with TLS and names. Each node is a process in a site of its own, like a pod. */
export class Deployment implements AsyncDisposable {
  readonly #folder: string;
  readonly #wan: Wan<string>;
  readonly #names: NameServer;
  readonly #running = new Map<string, LoggedProcess>();
  /** The present site of each occupant that has moved. */
  readonly #moved = new Map<string, string>();
  #starts = 0;

  constructor(folder: string, wan: Wan<string>, names: NameServer) {
    this.#folder = folder;
    this.#wan = wan;
    this.#names = names;
  }

  /** The nodes that have ended without `kill`. */
  get dead(): readonly string[] {
    return [...this.#running].filter(([, { isRunning }]) => !isRunning).map(([node]) => node);
  }

  /** The paths of the authority, and of the clients' certificate and key. */
  get tlsFiles(): readonly [string, string, string] {
    const path = (file: string): string => join(this.#folder, "certificates", file);
    return [path("ca.pem"), path("web.pem"), path("web.key")];
  }

  get tls(): Tls {
    const [authority, certificate, key] = this.tlsFiles;
    return {
      authority: readFileSync(authority),
      certificate: readFileSync(certificate),
      key: readFileSync(key),
    };
  }

  /** Renders the fleet with an operator's commands, and starts it. */
  async deploy(): Promise<void> {
    writeFileSync(join(this.#folder, "fleet.yaml"), JSON.stringify(fleetIn(this.#folder)));
    for (const line of [
      "certs init --platform shop",
      "certs issue --fleet fleet.yaml",
      "certs issue web",
      "fleet render fleet.yaml --to out --format config",
    ]) {
      await meridianOk(line.split(" "), { cwd: this.#folder });
    }
    for (const [from, to] of this.#links(sites, sites)) await this.#wan.shape(from, to, link);
    this.publish();
    for (const node of nodes) this.start(node);
  }

  start(node: string): void {
    this.#starts += 1;
    const config = join(this.#folder, "out/config", `${node}.yaml`);
    const server = [process.execPath, program, "server", "--config", config];
    const command = [...this.#wan.launcher(this.#siteOf(node)), ...server];
    this.#running.set(node, new LoggedProcess(join(this.#folder, `${node}.log`), command));
  }

  /** Waits until all nodes listen. */
  async untilStarted(): Promise<void> {
    await until("the nodes have started", 30_000, () => {
      return this.countLogged('"msg":"started"') >= this.#starts || undefined;
    });
  }

  /** @throws {Error} if a node has ended by itself, which its next start would hide. */
  async kill(node: string): Promise<void> {
    this.#requireAlive();
    const running = this.#running.get(node);
    this.#running.delete(node);
    await running?.stop();
  }

  /** Awaits some work. @throws {Error} as soon as a node ends by itself. */
  async whileAlive<T>(work: Promise<T>): Promise<T> {
    while (!(await settlesWithin(work, 1_000))) this.#requireAlive();
    return await work;
  }

  /** Number of lines in the logs of the running nodes that contain a text. */
  countLogged(text: string): number {
    const lines = [...this.#running.values()].flatMap((node) => node.lines());
    return lines.filter((line) => line.includes(text)).length;
  }

  /** Gives two occupants that are not running each other's address. DNS stays as it is. */
  swap(one: string, other: string): void {
    const site = this.#siteOf(one);
    this.#moved.set(one, this.#siteOf(other)).set(other, site);
  }

  /** Enters the present addresses in DNS. */
  publish(): void {
    for (const node of nodes) {
      this.#names.addresses.set(hostOf(node), this.#wan.addressOf(this.#siteOf(node)));
    }
  }

  /** Drops the packets between occupants, until the result is disposed. */
  async cut(
    senders: readonly string[],
    receivers: readonly string[],
    direction: { readonly isOneWay?: boolean } = {},
  ): Promise<AsyncDisposable> {
    const links = this.#links(senders, receivers);
    for (const [from, to] of links) await this.#wan.cut(from, to, direction);
    return {
      [Symbol.asyncDispose]: async () => {
        for (const [from, to] of links) await this.#wan.heal(from, to, direction);
      },
    };
  }

  /** Delays each sync of a node, until the result is disposed. That throws if none was delayed. */
  slowDisk(node: string, syncMs: number): AsyncDisposable {
    const calls = "fsync,fdatasync";
    const tracer = new LoggedProcess(join(this.#folder, "syncs.log"), [
      "strace",
      "--follow-forks",
      `--attach=${this.#running.get(node)?.pid}`,
      `--trace=${calls}`,
      `--inject=${calls}:delay_enter=${syncMs}ms`,
    ]);
    const earlier = tracer.lines().length;
    return {
      async [Symbol.asyncDispose]() {
        await tracer.stop("SIGTERM");
        const output = tracer.lines().slice(earlier).join("\n");
        if (!output.includes("DELAYED")) throw new Error(`no sync was delayed: ${output}`);
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.values()].map((node) => node.stop()));
  }

  #requireAlive(): void {
    const [node] = this.dead;
    if (node !== undefined) throw new Error(`${node} ended by itself; see its log`);
  }

  #siteOf(occupant: string): string {
    return this.#moved.get(occupant) ?? occupant;
  }

  #links(senders: readonly string[], receivers: readonly string[]): (readonly [string, string])[] {
    return senders.flatMap((from) => {
      return receivers.map((to) => [this.#siteOf(from), this.#siteOf(to)] as const);
    });
  }
}

function fleetIn(folder: string): object {
  const [primary, secondary, tertiary] = regions.map((region) => ({ region, voters: 1 }));
  return {
    platform: "shop",
    address: `${hostOf("{node}")}:${ports.native}`,
    data: join(folder, "{node}"),
    certificates: join(folder, "certificates"),
    doors: {
      etcd: { listen: `0.0.0.0:${ports.etcd}`, root },
      zookeeper: { listen: `0.0.0.0:${ports.zookeeper}`, root },
    },
    global: { primary, secondary, tertiary },
    regions: Object.fromEntries(regions.map((region) => [region, { voters: 1 }])),
  };
}
