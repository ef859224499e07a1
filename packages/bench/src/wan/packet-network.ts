import {
  type ChildProcessWithoutNullStreams,
  execFile,
  spawn,
  spawnSync,
} from "node:child_process";
import { dirname } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";

import { programPath } from "../programs.ts";

/** What a link does to the packets of each direction. Every default is 0. */
interface Shape {
  /** The one-way delay. */
  readonly delayMs?: number;
  readonly lossPercent?: number;
  /** Megabits a second, or 0 for no limit. */
  readonly rateMbit?: number;
}

interface Link extends Shape {
  readonly isCut?: boolean;
}

interface Direction {
  /** Changes only the direction from the first site to the second. Default: both. */
  readonly isOneWay?: boolean;
}

/** A network of packets between sites, each a network namespace that reaches only the others. */
export class PacketNetwork<Site extends string> implements AsyncDisposable {
  readonly #sites: readonly Site[];
  readonly #router: ChildProcessWithoutNullStreams;
  readonly #answers: AsyncIterator<string, undefined>;
  readonly #complaint: Promise<string>;
  readonly #links = new Map<string, Link>();
  /** The running processes, each with the promise of its end. */
  readonly #running = new Map<ChildProcessWithoutNullStreams, Promise<unknown>>();
  #namespaces: readonly string[] = [];

  protected constructor(router: string, sites: readonly Site[]) {
    this.#sites = sites;
    this.#router = this.spawn([router, `${sites.length}`]);
    this.#answers = createInterface(this.#router.stdout)[Symbol.asyncIterator]();
    this.#complaint = text(this.#router.stderr);
  }

  /** Creates the sites, all linked without delay, loss or limit. */
  static async start<Site extends string>(sites: readonly Site[]): Promise<PacketNetwork<Site>> {
    return await new PacketNetwork(await builtRouter(), sites).opened();
  }

  /** The first IP address of a site, which owns the whole /24. */
  addressOf(site: Site): string {
    return `10.77.${this.#indexOf(site) + 1}.1`;
  }

  /** The words to put before a command so that it runs in a site. The caller ends that process. */
  launcher(site: Site): readonly [string, ...string[]] {
    return ["nsenter", `--net=${this.#namespaces[this.#indexOf(site)]}`];
  }

  /** Replaces the delay, loss and rate of a link. A link that is cut stays cut. */
  shape(from: Site, to: Site, shape: Shape, direction: Direction = {}): Promise<void> {
    return this.#change(from, to, { delayMs: 0, lossPercent: 0, rateMbit: 0, ...shape }, direction);
  }

  /** Silently drops all packets of a link, including those in flight. */
  cut(from: Site, to: Site, direction: Direction = {}): Promise<void> {
    return this.#change(from, to, { isCut: true }, direction);
  }

  /** Ends a cut. The link keeps its shape. */
  heal(from: Site, to: Site, direction: Direction = {}): Promise<void> {
    return this.#change(from, to, { isCut: false }, direction);
  }

  /** The bytes delivered in one direction so far, with IP headers and retransmissions. */
  async bytes(from: Site, to: Site): Promise<number> {
    const bytes = (await this.#ask({})) as readonly (readonly number[])[];
    return bytes[this.#indexOf(from)]?.[this.#indexOf(to)] ?? 0;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.#running.keys()) child.kill("SIGKILL");
    await Promise.all(this.#running.values());
  }

  /** Resolves when the router has created the sites. */
  protected async opened(): Promise<this> {
    this.#namespaces = (await this.#answer()) as readonly string[];
    return this;
  }

  /** Starts a process that disposal kills. */
  protected spawn(
    [file = "", ...args]: readonly string[],
    env: NodeJS.ProcessEnv = process.env,
  ): ChildProcessWithoutNullStreams {
    const child = spawn(file, args, { env });
    // A process that ends early closes the pipe. Its output says why.
    child.stdin.on("error", () => {});
    const ended = new Promise((resolve) => child.once("exit", resolve).once("error", resolve));
    this.#running.set(
      child,
      ended.then(() => this.#running.delete(child)),
    );
    return child;
  }

  async #change(
    from: Site,
    to: Site,
    change: Link,
    { isOneWay = false }: Direction,
  ): Promise<void> {
    const key = `${from} ${to}`;
    const shape = { ...this.#links.get(key), ...change };
    this.#links.set(key, shape);
    await this.#ask({ from: this.#indexOf(from), to: this.#indexOf(to), shape });
    if (!isOneWay) await this.#change(to, from, change, { isOneWay: true });
  }

  #ask(command: object): Promise<unknown> {
    this.#router.stdin.write(`${JSON.stringify(command)}\n`);
    return this.#answer();
  }

  async #answer(): Promise<unknown> {
    const { value } = await this.#answers.next();
    if (value === undefined) throw new Error(`the router has ended: ${await this.#complaint}`);
    return JSON.parse(value);
  }

  #indexOf(site: Site): number {
    const index = this.#sites.indexOf(site);
    if (index < 0) throw new Error(`there is no site ${site}`);
    return index;
  }
}

/** Returns what this machine lacks for a `PacketNetwork`, or undefined if it lacks nothing. */
export function whyNoPacketNetwork(): string | undefined {
  if (process.platform !== "linux") return "needs Linux, for its network namespaces";
  if (!succeeds("ip", "-V")) return "needs ip: apt-get install iproute2";
  if (!succeeds("nsenter", "-V")) return "needs nsenter: apt-get install util-linux";
  if (!succeeds("unshare", "--net", "ip", "tuntap", "add", "mode", "tun")) {
    return "needs network namespaces and /dev/net/tun: run as root, or in a privileged container";
  }
  return succeeds("go", "version") ? undefined : "needs Go 1.27: see https://go.dev/doc/install";
}

/** Returns the router's path in Go's build cache. Go builds it only if its sources have changed. */
export async function builtRouter(): Promise<string> {
  const options = { cwd: dirname(programPath("wanModule")) };
  try {
    const { stdout } = await promisify(execFile)("go", ["tool", "-n", "wan"], options);
    return stdout.trim();
  } catch (cause) {
    throw new Error(`cannot build the router, which needs Go 1.27: ${String(cause)}`, { cause });
  }
}

function succeeds(program: string, ...args: readonly string[]): boolean {
  return spawnSync(program, args, { stdio: "ignore" }).status === 0;
}
