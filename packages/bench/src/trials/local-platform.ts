import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { join } from "node:path";

import { setTimeout as sleep } from "node:timers/promises";
import { connect, type ConnectOptions, type Meridian } from "@meridian/client";
import { type Channel, openChannel } from "@meridian/transport";
import { type IInspectResponse, type IStatusResponse, Tier } from "@meridian/wire";

import type { Stage } from "../row.ts";
import { until } from "../waiting.ts";

/** Addresses by tier and region, without witnesses. */
type Endpoints = Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;

const readyMsMax = 90_000;
const wholeMsMax = 60_000;
const callMs = 30_000;
const statusMs = 2_000;
const stopMsMax = 8_000;
/** Number of output lines to keep for diagnosing a failed start. */
const keptLines = 20;

/**
 * The whole platform as `meridian dev` starts it: three tiers in seven regions on an emulated
 * network, with one process per site. It stops when it is disposed of or this process exits.
 */
export class LocalPlatform implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #signal: AbortSignal;
  readonly #clients: Meridian[] = [];
  readonly #said: string[] = [];
  readonly #onExit = (): void => void this.#child.kill("SIGKILL");
  #endpoints: Endpoints = {};
  #control: Channel | undefined;

  private constructor(child: ChildProcess, signal: AbortSignal) {
    this.#child = child;
    this.#signal = signal;
    process.once("exit", this.#onExit);
  }

  /** Starts a platform in a directory from the stage. Resolves when all nodes are serving. */
  static async start(stage: Stage): Promise<LocalPlatform> {
    const { program, signal } = stage;
    const { directory, basePort } = await stage.place();
    const flags = ["--headless", "--data", join(directory, "platform")];
    const args = [program, "dev", ...flags, "--base-port", String(basePort)];
    const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
    const platform = new LocalPlatform(child, signal);
    try {
      await platform.#untilReady();
      return platform;
    } catch (cause) {
      await platform[Symbol.asyncDispose]();
      throw new Error(
        `the platform failed to start. Its last output:\n${platform.#said.join("\n")}`,
        { cause },
      );
    }
  }

  /** Returns the addresses of a tier's nodes in a region. */
  addresses(tier: "global" | "regional" | "edge", region: string): readonly string[] {
    return this.#endpoints[tier]?.[region] ?? [];
  }

  /** Regions with a cluster of their own. */
  get regions(): readonly string[] {
    return Object.keys(this.#endpoints["regional"] ?? {});
  }

  /** Connects a client in a region. The client is closed when the platform stops. */
  async connect(region: string, options: Partial<ConnectOptions> = {}): Promise<Meridian> {
    const endpoints = this.addresses("regional", region);
    const client = await connect({ endpoints, region, signal: this.#signal, ...options });
    this.#clients.push(client);
    return client;
  }

  /** Returns the current state of the processes and of the links between regions. */
  inspect(): Promise<IInspectResponse> {
    return this.#platform.inspect({ deadlineMs: callMs });
  }

  /** Returns the emulated one-way delay from one region to another. */
  async oneWayMs(from: string, to: string): Promise<number> {
    if (from === to) return 0;
    const { links } = await this.inspect();
    const link = links.find((each) => each.from === from && each.to === to);
    if (link === undefined) throw new Error(`no link from ${from} to ${to}`);
    return link.delayMs;
  }

  /** Kills all processes of a region with SIGKILL. */
  async kill(region: string): Promise<void> {
    await this.#platform.kill({ target: region }, { deadlineMs: callMs });
  }

  /** Restarts the stopped processes of a region. */
  async restart(region: string): Promise<void> {
    await this.#platform.restart({ target: region }, { deadlineMs: callMs });
  }

  /** Returns the status of every node that responds. */
  async statuses(): Promise<readonly (IStatusResponse & { readonly address: string })[]> {
    const addresses = Object.values(this.#endpoints).flatMap((tier) => Object.values(tier).flat());
    const answers = await Promise.all(
      addresses.map(async (address) => {
        const channel = openChannel(address, { connectMs: statusMs });
        try {
          return [{ ...(await channel.status({ deadlineMs: statusMs })), address }];
        } catch {
          return [];
        } finally {
          channel.close();
        }
      }),
    );
    return answers.flat();
  }

  /** Waits until every node is serving, has a leader and its mirrors, and sees no partition. */
  async untilWhole(): Promise<void> {
    const count = Object.values(this.#endpoints).flatMap((tier) => Object.values(tier).flat());
    const wait = { what: "all nodes are serving and have a leader", deadlineMs: wholeMsMax };
    await until({ ...wait, signal: this.#signal, periodMs: 250 }, async () => {
      const nodes = await this.statuses();
      if (nodes.length < count.length) return undefined;
      return nodes.every(isWhole) ? true : undefined;
    });
  }

  /** Transfers leadership of the global tier to a voter in `region`. */
  async leadFrom(region: string): Promise<void> {
    const wait = { what: `${region} leads the global tier`, deadlineMs: wholeMsMax };
    await until({ ...wait, signal: this.#signal, periodMs: 250 }, async () => {
      const nodes = await this.statuses();
      const leader = nodes.find((node) => node.cluster === "global" && node.state === "leader");
      if (leader === undefined) return undefined;
      if (leader.region === region) return true;
      const channel = openChannel(leader.address);
      try {
        await channel.transferLeadership({ region, node: "" }, { deadlineMs: callMs });
      } finally {
        channel.close();
      }
      return undefined;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closing = this.#clients.splice(0).map((client) => client.close());
    await Promise.race([Promise.allSettled(closing), sleep(2_000, undefined, { ref: false })]);
    this.#control?.close();
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      const exit = once(this.#child, "exit");
      this.#child.kill("SIGTERM");
      const isGone = await Promise.race([
        exit.then(() => true),
        sleep(stopMsMax, undefined, { ref: false }),
      ]);
      if (isGone !== true) {
        this.#child.kill("SIGKILL");
        await exit;
      }
    }
    process.off("exit", this.#onExit);
  }

  get #platform(): Channel["platform"] {
    if (this.#control === undefined) throw new Error("the platform is not serving yet");
    return this.#control.platform;
  }

  async #untilReady(): Promise<void> {
    const child = this.#child;
    if (child.stdout === null || child.stderr === null)
      throw new Error("meridian dev has no output pipes");
    createInterface({ input: child.stderr }).on("line", (line) => this.#keep(line));
    createInterface({ input: child.stdout }).on("line", (line) => {
      this.#keep(line);
      this.#onEvent(JSON.parse(line) as DevEvent);
    });
    const what = "the platform is serving";
    await until({ what, deadlineMs: readyMsMax, signal: this.#signal }, () => {
      return this.#control !== undefined || child.exitCode !== null ? true : undefined;
    });
    if (this.#control === undefined)
      throw new Error(`\`meridian dev\` exited with ${child.exitCode}`);
  }

  #onEvent(event: DevEvent): void {
    if (event.event !== "ready") return;
    this.#endpoints = event.endpoints;
    this.#control = openChannel(event.control);
  }

  #keep(line: string): void {
    this.#said.push(line);
    if (this.#said.length > keptLines) this.#said.shift();
  }
}

/** The relevant events of `meridian dev --headless`. */
type DevEvent =
  | { readonly event: "ready"; readonly endpoints: Endpoints; readonly control: string }
  | { readonly event: "starting" | "stopped" };

function isWhole({ tier, leader, partitionState, mirrors }: IStatusResponse): boolean {
  if (tier !== Tier.EDGE && leader === "") return false;
  if (mirrors.some(({ connected }) => !connected)) return false;
  return partitionState === "" || partitionState === "CONNECTED";
}
