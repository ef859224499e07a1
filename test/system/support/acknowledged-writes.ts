import { setTimeout as sleep } from "node:timers/promises";

import { MeridianError, type Meridian } from "@meridian/client";

import { until } from "./condition.ts";

/** Deadline of one write, long enough for any load. */
const readyMsMax = 15_000;

/** Options for the workload. */
export interface WorkloadOptions {
  /** Parent of the new nodes, which is created first. Its zone decides which tier is under load. */
  readonly directory: string;
  /** The writing clients. Each creates one node at a time. */
  readonly clients: readonly Meridian[];
  /** Interval between the starts of a client's writes. */
  readonly paceMs: number;
  readonly deadlineMs?: number;
}

/** Writes whose outcome contradicts their response. Both lists are empty if all is well. */
export interface BrokenWord {
  /** Acknowledged, but missing. */
  readonly missing: readonly string[];
  /** Rejected, but applied. */
  readonly applied: readonly string[];
}

/** The completion time and latency of an acknowledged write. */
interface Acknowledgement {
  readonly atMs: number;
  readonly tookMs: number;
}

/**
 * Writes continuously and records what was acknowledged. Every write creates its own node, so a
 * later write cannot hide a lost one.
 */
export class AcknowledgedWrites implements AsyncDisposable {
  readonly #options: WorkloadOptions;
  readonly #acknowledged = new Set<string>();
  readonly #refused = new Map<string, MeridianError>();
  readonly #unknown = new Set<string>();
  readonly #acknowledgements: Acknowledgement[] = [];
  #writers: Promise<unknown> = Promise.resolve();
  #isStopped = false;
  #failure: Error | undefined;

  private constructor(options: WorkloadOptions) {
    this.#options = options;
  }

  /** Creates the directory and starts writing. */
  static async start(options: WorkloadOptions): Promise<AcknowledgedWrites> {
    const workload = new AcknowledgedWrites(options);
    const [client] = options.clients;
    await until("the directory is there", readyMsMax, async () => {
      await client?.create(options.directory, "", { parents: true }).catch((error: unknown) => {
        // An earlier attempt that got no response may have created the directory.
        if (!(error instanceof MeridianError) || error.code !== "NODE_EXISTS") throw error;
      });
      return true;
    });
    const writers = options.clients.map((client, number) => workload.#write(client, number));
    workload.#writers = Promise.all(writers);
    return workload;
  }

  /** How many writes were acknowledged so far. */
  get count(): number {
    return this.#acknowledged.size;
  }

  /** Error codes of the writes rejected so far. */
  get refusals(): readonly string[] {
    return [...this.#refused.values()].map(({ code }) => code);
  }

  /** Number of writes with an unknown outcome. */
  get unknowns(): number {
    return this.#unknown.size;
  }

  /** Longest time without an acknowledgement in `[fromMs, toMs)` of `performance.now()`. */
  longestPauseMs(fromMs: number, toMs: number = performance.now()): number {
    const within = this.#acknowledgements
      .map(({ atMs }) => atMs)
      .filter((atMs) => atMs >= fromMs && atMs < toMs);
    const times = [fromMs, ...within, toMs];
    return Math.max(...times.slice(1).map((atMs, index) => atMs - (times[index] ?? atMs)));
  }

  /** Highest latency of the acknowledged writes that ended at `fromMs` or later. */
  slowestMs(fromMs: number): number {
    const ended = this.#acknowledgements.filter(({ atMs }) => atMs >= fromMs);
    return Math.max(0, ...ended.map(({ tookMs }) => tookMs));
  }

  /** Waits until a write that starts after this call is acknowledged. */
  async untilNext(): Promise<void> {
    // Each client may have one earlier write in flight.
    const earlier = this.count + this.#options.clients.length;
    await until("a new write is acknowledged", readyMsMax, () => this.count > earlier || undefined);
  }

  /** Stops writing, and waits for the pending writes. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#writers;
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Compares the tree with the recorded responses. Call it after `stop`. */
  async broken(reader: Meridian): Promise<BrokenWord> {
    const { names } = await until("the reader has an answer", readyMsMax, () => {
      return reader.children(this.#options.directory);
    });
    const present = new Set(names);
    return {
      missing: [...this.#acknowledged].filter((name) => !present.has(name)),
      applied: [...this.#refused.keys()].filter((name) => present.has(name)),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#writers;
  }

  async #write(client: Meridian, writer: number): Promise<void> {
    const { directory, paceMs, deadlineMs } = this.#options;
    for (let number = 0; !this.#isStopped; number += 1) {
      const name = `${writer}-${number}`;
      const startedMs = performance.now();
      try {
        await client.create(`${directory}/${name}`, name, { deadlineMs });
        const atMs = performance.now();
        this.#acknowledged.add(name);
        this.#acknowledgements.push({ atMs, tookMs: atMs - startedMs });
      } catch (error) {
        if (!this.#note(name, error)) return;
      }
      await sleep(Math.max(0, startedMs + paceMs - performance.now()));
    }
  }

  /** Records a failed write. Returns whether the writer can continue. */
  #note(name: string, error: unknown): boolean {
    if (!(error instanceof MeridianError)) {
      this.#failure = error instanceof Error ? error : new Error(String(error));
      return false;
    }
    if (error.code === "UNKNOWN") this.#unknown.add(name);
    else this.#refused.set(name, error);
    return true;
  }
}
