import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { patienceMs, until } from "../support/condition.ts";
import { cleanEnvironment, type Ended, meridian, meridianOk, program } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

/** The parts of a fleet file that a test chooses. */
interface Plan {
  readonly regions: Readonly<Record<string, { readonly voters: number }>>;
  /** The names of the nodes, by the process that runs them. */
  readonly processes: Readonly<Record<string, readonly string[]>>;
  /** Whether each node serves its metrics, on `sparePort`. */
  readonly hasMetrics?: boolean;
  /** Whether the global tier has doors although there are regions. */
  readonly hasGlobalDoors?: boolean;
  /** Limits on each process. By default, it has the machine's. */
  readonly caps?: { readonly heapMiB: number; readonly descriptors: number };
  /** Options for Node.js itself. */
  readonly nodeFlags?: readonly string[];
  readonly [key: string]: unknown;
}

const site = (region: string) => ({ region, voters: 1 });

/** The global tier alone, in the processes `eu`, `us` and `ap`. */
export const threeNodes: Plan = {
  global: { primary: site("eu"), secondary: site("us"), tertiary: site("ap") },
  regions: {},
  processes: { eu: ["eu-global-1"], us: ["us-global-1"], ap: ["ap-global-1"] },
};

/** Two regions and a group. The processes `eu` and `america` have only those homes. */
export const threeHomes: Plan = {
  global: { primary: site("us"), secondary: site("ap"), witnesses: ["sa"] },
  groups: { america: { primary: site("us") } },
  regions: { eu: { voters: 1 }, us: { voters: 1 } },
  processes: {
    us: ["us-1", "us-global-1", "ap-global-1", "sa-witness-1"],
    america: ["us-america-1"],
    eu: ["eu-1"],
  },
};

/** A platform from a fleet file. Each node has a loopback address of its own, and allows stores. */
export class StorePlatform implements AsyncDisposable {
  readonly scratch = new Scratch("stores");
  /** The first port for stores. The 199 after it are allowed too. */
  readonly storePort: number;
  /** The first of a hundred ports that the test may use. */
  readonly sparePort: number;
  /** The release with which nodes start from now on. */
  program: string = program;
  readonly #port: number;
  readonly #names: readonly string[];
  readonly #children = new Map<string, ChildProcess>();
  readonly #plan: Plan;

  private constructor(plan: Plan, port: number) {
    [this.#plan, this.#port, this.storePort, this.sparePort] = [plan, port, port + 1, port + 250];
    this.#names = Object.values(plan.processes).flat();
  }

  static async start(plan: Plan, release: string = program): Promise<StorePlatform> {
    const platform = new StorePlatform(plan, await claimPorts("platform"));
    platform.program = release;
    await platform.render();
    for (const name of Object.keys(plan.processes)) platform.run(name);
    const isUp = async () => (await platform.command("status")).code === 0 || undefined;
    await until("the platform is up", 40_000, isUp);
    return platform;
  }

  /** Writes the configurations with which nodes start from now on. */
  async render(changes: object = {}): Promise<void> {
    const plan = { ...this.#plan, ...changes };
    const {
      processes: _,
      caps: _caps,
      nodeFlags: _flags,
      hasMetrics,
      hasGlobalDoors,
      ...settings
    } = plan;
    const nodes = this.#names.map((name) => [
      name,
      {
        address: `${this.hostOf(name)}:${this.#port}`,
        ...(hasMetrics && { metrics: `${this.hostOf(name)}:${this.sparePort}` }),
      },
    ]);
    const doors = { ports: `${this.storePort}-${this.storePort + 199}` };
    const isSmall = Object.keys(settings.regions).length === 0;
    const fleet = {
      platform: "shop",
      address: "{node}.invalid:7400",
      data: join(this.scratch.path, "{node}"),
      certificates: "off",
      ...(isSmall ? {} : { doors }),
      nodes: Object.fromEntries(nodes) as object,
      ...settings,
      ...((isSmall || hasGlobalDoors) && {
        global: { ...(this.#plan["global"] as object), doors },
      }),
    };
    writeFileSync(this.#file, JSON.stringify(fleet));
    await meridianOk([
      "fleet",
      "render",
      this.#file,
      "--to",
      this.scratch.path,
      "--format",
      "config",
    ]);
  }

  hostOf(node: string): string {
    return `127.0.0.${this.#names.indexOf(node) + 1}`;
  }

  pidOf(name: string): number {
    return this.#children.get(name)?.pid ?? NaN;
  }

  run(name: string, ...flags: readonly string[]): void {
    const nodes = (this.#plan.processes[name] ?? []).flatMap((node) => {
      return ["--config", join(this.scratch.path, "config", `${node}.yaml`)];
    });
    const log = openSync(join(this.scratch.path, `${name}.log`), "a");
    const args = [...(this.#plan.nodeFlags ?? []), this.program, "server", ...nodes, ...flags];
    const options = { env: cleanEnvironment(), stdio: ["ignore", log, log] as never };
    const { caps } = this.#plan;
    if (caps === undefined)
      return void this.#children.set(name, spawn(process.execPath, args, options));
    const script = `ulimit -n ${caps.descriptors} && exec "$0" "$@"`;
    // V8 collects the whole heap each time unless its free part could take the young generation.
    const heap = [`--max-old-space-size=${caps.heapMiB}`, "--max-semi-space-size=8"];
    const capped = [process.execPath, ...heap, ...args];
    this.#children.set(name, spawn("sh", ["-c", script, ...capped], options));
  }

  /** The processes that have ended without being stopped. */
  get dead(): readonly string[] {
    const ended = [...this.#children].filter(([, it]) => (it.exitCode ?? it.signalCode) !== null);
    return ended.map(([name]) => name);
  }

  async stop(name: string, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const child = this.#children.get(name);
    this.#children.delete(name);
    if (child?.kill(signal) === true) await once(child, "close");
  }

  /** Addresses of the nodes that run. */
  get endpoints(): readonly string[] {
    const nodes = [...this.#children.keys()].flatMap((name) => this.#plan.processes[name] ?? []);
    return nodes.map((node) => `${this.hostOf(node)}:${this.#port}`);
  }

  command(...args: readonly string[]): Promise<Ended> {
    const environment = { MERIDIAN_ENDPOINTS: this.endpoints.join() };
    return meridian(args, { environment, deadlineMs: patienceMs(40_000) });
  }

  /** Runs a command that must succeed, and returns its output. */
  async must(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.command(...args);
    if (code !== 0) throw new Error(`meridian ${args.join(" ")}: exit code ${code}\n${stderr}`);
    return stdout;
  }

  /** Creates a store, and returns a function that gives the address of its door at a node. */
  async create(name: string, protocol: string, ...flags: readonly string[]) {
    const args = ["store", "create", name, "--protocol", protocol, ...flags, "-o", "json"];
    const { code, stdout, stderr } = await this.command(...args);
    // With code 8 the store exists, but a node was too busy to confirm its door.
    if (code === 8)
      await until(`${name} has its doors`, 30_000, () => this.must("store", "show", name));
    else if (code !== 0) throw new Error(`store create: exit code ${code}\n${stderr}${stdout}`);
    const { port } = JSON.parse(stdout) as { port: number };
    return (node: string): string => `${this.hostOf(node)}:${port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#children.keys()].map((name) => this.stop(name)));
    await this.scratch[Symbol.asyncDispose]();
  }

  get #file(): string {
    return join(this.scratch.path, "fleet.yaml");
  }
}
