import { NodeList } from "./node-list.ts";
import { PartAgent } from "./part-agent.ts";
import { type Part, partsOf } from "./parts.ts";
import { isRefusal, reasonOf } from "./refusal.ts";
import { type AgentOptions, type BackupWorld, type PartResult, pause } from "./world.ts";

/** Interval at which the list of clusters is read, once the platform has answered. */
const listMs = 5_000;
/** The same before its first answer. */
const firstListMs = 1_000;

/**
 * Backs up continuously, and follows the platform as clusters come and go. It waits for a platform
 * or a location that is away. It ends when the signal aborts, or when every part is refused.
 * @throws {MeridianError} if the platform refuses the caller from the start.
 */
export function runAgent(
  world: BackupWorld,
  options: AgentOptions,
): Promise<readonly PartResult[]> {
  return new BackupAgent(world, options).run();
}

class BackupAgent {
  readonly #world: BackupWorld;
  readonly #options: AgentOptions;
  readonly #list: NodeList;
  readonly #parts = new Map<string | undefined, PartAgent>();
  /** The parts of removed clusters, until they have saved their last changes. */
  readonly #leaving = new Set<Promise<unknown>>();
  readonly #over = new AbortController();
  #hasListed = false;
  /** What the agent is waiting for, as the operator was last told. */
  #trouble = "";

  constructor(world: BackupWorld, options: AgentOptions) {
    this.#world = world;
    this.#options = options;
    this.#list = new NodeList(world);
  }

  async run(): Promise<readonly PartResult[]> {
    const { signal } = this.#over;
    const stop = (): void => this.#stop();
    if (this.#options.signal.aborted) stop();
    this.#options.signal.addEventListener("abort", stop);
    try {
      while (!signal.aborted) {
        await this.#follow();
        await pause(this.#world, this.#hasListed ? listMs : firstListMs, signal);
      }
      await Promise.all(this.#leaving);
      return await Promise.all([...this.#parts.values()].map((part) => part.stop()));
    } finally {
      this.#options.signal.removeEventListener("abort", stop);
      stop();
      await this.#list.close();
    }
  }

  #stop(): void {
    this.#over.abort();
    for (const part of this.#parts.values()) void part.stop();
  }

  async #follow(): Promise<void> {
    try {
      await this.#list.refresh();
    } catch (error) {
      const isRecording = [...this.#parts.values()].some((part) => !part.isWaiting);
      if (isRefusal(error) && !isRecording) throw error;
      // Once parts run, each tells of its own cluster.
      if (!this.#hasListed) this.#tell(`${reasonOf(error)}; waiting for it`);
      return;
    }
    if (this.#over.signal.aborted) return;
    const wanted = partsOf(this.#list.nodes, this.#options, this.#world.region);
    for (const part of wanted) if (!this.#parts.has(part.cluster)) this.#add(part);
    for (const [cluster, agent] of this.#parts) {
      const part = wanted.find((it) => it.cluster === cluster);
      if (part === undefined) this.#remove(cluster, agent);
      else agent.part = part;
    }
    const none = `no cluster has a voter in ${this.#options.onlyRegion}; waiting for one`;
    this.#tell(wanted.length === 0 ? none : "");
    this.#hasListed = true;
  }

  #add(part: Part): void {
    if (this.#hasListed) this.#world.note(`${part.cluster} was added; backing it up`);
    const onRefused = (): void => {
      if ([...this.#parts.values()].every((it) => it.isRefused)) this.#stop();
    };
    const { isOfAll, onlyRegion } = this.#options;
    const elsewhere = (own: PartAgent) => {
      if (!isOfAll || onlyRegion !== undefined) return undefined;
      return [...this.#parts.values()].flatMap((it) => (it === own ? [] : it.catalog.manifests));
    };
    const shared = { world: this.#world, options: this.#options, list: this.#list };
    this.#parts.set(part.cluster, new PartAgent({ ...shared, onRefused, elsewhere }, part));
  }

  #remove(cluster: string | undefined, agent: PartAgent): void {
    const { onlyRegion = "the platform" } = this.#options;
    this.#world.note(`${cluster} has left ${onlyRegion}; its backups stay, and are not pruned`);
    this.#parts.delete(cluster);
    const leaving = agent.stop().then(({ error }) => {
      if (error !== undefined) this.#world.note(`${cluster}: ${reasonOf(error)}`);
      this.#leaving.delete(leaving);
    });
    this.#leaving.add(leaving);
  }

  #tell(trouble: string): void {
    if (trouble !== "" && trouble !== this.#trouble) this.#world.note(trouble);
    this.#trouble = trouble;
  }
}
