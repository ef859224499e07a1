import { randomOf } from "@meridian/replica/harness";
import { ClientProcess } from "../platform/client-process.ts";
import { Counter } from "../platform/counter.ts";
import type { Deed } from "../platform/faults.ts";
import { between } from "../platform/shape.ts";
import { Tiers } from "../platform/tiers.ts";
import type { Counts, Trace } from "../scenario.ts";
import { Commits } from "./commits.ts";
import { drawDeeds, endFaults, type Target } from "./faults.ts";
import { drawSmallShape } from "./shape.ts";
import type { Task, Workload, Surroundings } from "./workload.ts";

/** Virtual durations of the fault phase, and of the recovery allowed after it. */
const safetyMs = 20_000;
const livenessMs = 60_000;
const stepMs = 250;

/** One seed: clients do a workload under faults, and must then all come back. */
export class Run {
  readonly #trace: Trace;
  readonly #counter = new Counter();
  readonly #tiers: Tiers;
  readonly #commits = new Commits();
  readonly #work: Workload;
  readonly #processes: ClientProcess[] = [];
  #busy = 0;
  #isOver = false;
  #failure: Error | undefined;

  constructor(seed: number, trace: Trace, workOf: (surroundings: Surroundings) => Workload) {
    this.#trace = trace;
    const shape = drawSmallShape(randomOf(seed ^ 0x5eed));
    trace.setup(JSON.stringify({ ...shape, delaysMs: [...shape.delaysMs] }));
    this.#tiers = new Tiers(seed, shape, (options, part) => this.#commits.watch(options, part));
    this.#work = workOf({ counter: this.#counter, commits: this.#commits });
  }

  async run(): Promise<Counts> {
    await this.#tiers.start();
    await this.#connect();
    const { scene } = this.#tiers;
    const target: Target = {
      tiers: this.#tiers,
      processes: this.#processes,
      counter: this.#counter,
      chance: scene.random,
    };
    const untilMs = this.#nowMs + safetyMs;
    for (const deed of drawDeeds(target, this.#nowMs, safetyMs)) await this.#do(deed, untilMs);
    await this.#runUntil(untilMs);
    this.#tell("faults end");
    await endFaults(target);
    await this.#converge();
    return this.#counter.all;
  }

  get #nowMs(): number {
    return this.#tiers.scene.clock.nowMs();
  }

  async #connect(): Promise<void> {
    const { scene, shape } = this.#tiers;
    const log = { ended: () => undefined };
    for (const [place, region] of shape.clients.entries()) {
      const name = `client-${place + 1}`;
      this.#tiers.join(name, region);
      const process = new ClientProcess(scene, name, region, log);
      const endpoints = [this.#tiers.group(region).names[0] ?? "", "primary-1"];
      await scene.clock.settled(process.connect(endpoints, between(scene.random, 2_000, 5_000)));
      this.#processes.push(process);
    }
    await this.#settled(this.#work.prepare(this.#processes));
    for (const process of this.#processes) this.#employ(process);
  }

  /** Starts several concurrent workers for a client, like a service with many requests. */
  #employ(process: ClientProcess): void {
    for (const [share, task] of this.#work.tasks) {
      if (process.chance() < share) void this.#repeat(process, task);
    }
  }

  async #repeat(process: ClientProcess, task: Task): Promise<void> {
    this.#busy += 1;
    try {
      while (!this.#isOver) {
        await process.runtime.pause(between(process.chance, 1, 600));
        await task(process);
      }
    } catch (error) {
      this.#failure ??= error instanceof Error ? error : new Error(String(error));
    }
    this.#busy -= 1;
  }

  async #do(deed: Deed, untilMs: number): Promise<void> {
    if (deed.atMs >= untilMs) return;
    await this.#runUntil(deed.atMs);
    this.#tell(deed.text);
    await deed.run();
  }

  async #runUntil(atMs: number): Promise<void> {
    while (this.#nowMs < atMs) {
      await this.#tiers.scene.run(Math.min(stepMs, atMs - this.#nowMs));
      await this.#look();
    }
  }

  async #look(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    this.#commits.look();
    await this.#tiers.tend();
  }

  /** Once faults end, all operations must finish, leave no nodes and free every resource. */
  async #converge(): Promise<void> {
    this.#isOver = true;
    this.#work.calm();
    await this.#until("everybody is done", () => this.#busy === 0);
    await this.#until("the platform is up again", () => this.#tiers.isUp);
    await this.#until("nothing is left behind", () => this.#leftBehind === "");
    await this.#settled(Promise.all(this.#processes.map((it) => this.#work.probe(it))));
    await this.#settled(Promise.all(this.#processes.map(({ client }) => client.close())));
    await this.#look();
    this.#work.check();
  }

  /** Describes leftover nodes. A client that holds nothing has none, even in a live session. */
  get #leftBehind(): string {
    return this.#commits.below("").find(({ stat }) => stat.ephemeralOwner !== 0)?.path ?? "";
  }

  async #settled(work: Promise<unknown>): Promise<void> {
    let isDone = false;
    const ended = work.finally(() => {
      isDone = true;
    });
    ended.catch(() => undefined); // The caller gets the error below.
    await this.#until("everything can be had", () => isDone);
    await ended;
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    const endMs = this.#nowMs + livenessMs;
    while (!holds()) {
      await this.#look();
      if (this.#nowMs >= endMs) {
        throw new Error(`not within ${livenessMs} ms: ${what} ${this.#leftBehind}`);
      }
      await this.#tiers.scene.run(stepMs);
    }
  }

  #tell(text: string): void {
    this.#trace.event(`${this.#nowMs.toFixed(3)} ${text}`);
  }
}
