import { type MeasuredLoad, rampUpSeconds, type Stage } from "../row.ts";
import { runSupervised } from "../supervised-load.ts";
import type { Place, System, SystemName } from "../system.ts";
import { processorMs } from "../trials/process-use.ts";
import type { Workload } from "../workload.ts";
import type { Entrant } from "./entrant.ts";
import type { SharedClusters, SharedClustersOptions } from "./shared-clusters.ts";
import { Site } from "./site.ts";

/** Options shared by all turns of a comparison. */
export interface TurnOptions extends SharedClustersOptions {
  readonly rounds: number;
  readonly seconds: number;
  readonly program: string;
  readonly clusters: SharedClusters;
}

/** One entrant's run in one round of a row group. Disposal stops the clusters that it owns. */
export class EntrantRun implements Stage, AsyncDisposable {
  readonly system: SystemName;
  readonly round: number;
  readonly rounds: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly signal: AbortSignal;
  readonly program: string;
  readonly #entrant: Entrant;
  readonly #options: TurnOptions;
  readonly #site: Site;
  readonly #done = new Map<string, Promise<unknown>>();

  constructor(entrant: Entrant, round: number, options: TurnOptions) {
    const { warmUpSeconds } = options;
    this.system = entrant.starter.name;
    this.round = round;
    this.rounds = options.rounds;
    this.seconds = options.seconds;
    this.warmUpSeconds = round === 1 ? warmUpSeconds : Math.min(warmUpSeconds, rampUpSeconds);
    this.signal = options.signal;
    this.program = options.program;
    this.#entrant = entrant;
    this.#options = options;
    this.#site = new Site(entrant, options);
  }

  cluster(): Promise<System> {
    return this.#options.clusters.of(this.#entrant);
  }

  async ownCluster(): Promise<System> {
    await this.#options.clusters.stop();
    return await this.#site.start();
  }

  async place(): Promise<Place> {
    await this.#options.clusters.stop();
    return await this.#site.place();
  }

  /** Stops the entrant's shared cluster, so that its next turn starts a new one. */
  discardCluster(): Promise<void> {
    return this.#options.clusters.stop((entrant) => entrant === this.#entrant);
  }

  async load(system: System, workload: Workload): Promise<MeasuredLoad> {
    const pids = system.servers.map(({ pid }) => pid);
    const usedMs: { before: number; after?: number } = { before: 0 };
    const result = await runSupervised(system, workload, {
      signal: this.signal,
      onMeasuring: () => void (usedMs.before = processorMs(pids)),
      // Exclude draining the load and closing its sessions from the cost per operation.
      onMeasured: () => void (usedMs.after = processorMs(pids)),
    });
    const serversMs = (usedMs.after ?? processorMs(pids)) - usedMs.before;
    const { operations, failures, seconds, processorMs: loaderMs } = result;
    if (operations === 0) throw new Error(`no operation succeeded, and ${failures} failed`);
    return {
      ...result,
      operationsPerSecond: operations / seconds,
      loaderShare: loaderMs / 1_000 / seconds,
      serversShare: serversMs / 1_000 / seconds,
      serverProcessorUsPerOperation: (serversMs * 1_000) / operations,
    };
  }

  once<T>(key: string, work: () => Promise<T>): Promise<T> {
    const known = this.#done.get(key) ?? work();
    this.#done.set(key, known);
    return known as Promise<T>;
  }

  say(line: string): void {
    this.#options.say(`round ${this.round}, ${this.#entrant.name}: ${line}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#site[Symbol.asyncDispose]();
  }
}
