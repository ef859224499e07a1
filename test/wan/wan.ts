import { type ChildProcessWithoutNullStreams, execFile, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";

import { succeeds } from "../system/support/installed.ts";
import { cleanEnvironment, untilEnd } from "../system/support/program.ts";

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
export class Wan<Site extends string> implements AsyncDisposable {
  readonly #sites: readonly Site[];
  readonly #router: ChildProcessWithoutNullStreams;
  readonly #answers: AsyncIterator<string, undefined>;
  readonly #complaint: Promise<string>;
  readonly #links = new Map<string, Link>();
  /** The running processes, each with the promise of its end. */
  readonly #running = new Map<ChildProcessWithoutNullStreams, Promise<unknown>>();
  #namespaces: readonly string[] = [];

  private constructor(router: string, sites: readonly Site[]) {
    this.#sites = sites;
    this.#router = this.#start([router, `${sites.length}`]);
    this.#answers = createInterface(this.#router.stdout)[Symbol.asyncIterator]();
    this.#complaint = text(this.#router.stderr);
  }

  /** Creates the sites, all linked without delay, loss or limit. */
  static async start<Site extends string>(sites: readonly Site[]): Promise<Wan<Site>> {
    const wan = new Wan(await builtRouter(), sites);
    wan.#namespaces = (await wan.#answer()) as readonly string[];
    return wan;
  }

  /** The first IP address of a site, which owns the whole /24. */
  addressOf(site: Site): string {
    return `10.77.${this.#indexOf(site) + 1}.1`;
  }

  /** The words to put before a command so that it runs in a site. The caller ends that process. */
  launcher(site: Site): readonly string[] {
    return ["nsenter", `--net=${this.#namespaces[this.#indexOf(site)]}`];
  }

  /** Runs a program in a site until it exits. Disposal kills it. */
  run(site: Site, command: readonly string[], stdin = ""): ReturnType<typeof untilEnd> {
    const child = this.#start([...this.launcher(site), ...command]);
    child.stdin.end(stdin);
    return untilEnd(child);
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

  #start([file = "", ...args]: readonly string[]): ChildProcessWithoutNullStreams {
    const child = spawn(file, args, { env: cleanEnvironment() });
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

/** Returns the reason to skip a test that needs a `Wan`, or undefined if it can run. */
export function whyNoWan(): string | undefined {
  if (process.platform === "linux" && !succeeds("ip", "-V"))
    return "needs ip: apt-get install iproute2";
  if (!succeeds("unshare", "--net", "ip", "tuntap", "add", "mode", "tun")) {
    return "network namespaces are not permitted here";
  }
  return succeeds("go", "version") ? undefined : "needs Go: apt-get install golang-go";
}

/** Returns the router's path in Go's build cache. Go builds it only if its sources have changed. */
async function builtRouter(): Promise<string> {
  const options = { cwd: import.meta.dirname };
  const { stdout } = await promisify(execFile)("go", ["tool", "-n", "wan"], options);
  return stdout.trim();
}
