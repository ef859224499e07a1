import { rehearse, sustainLoad } from "../rehearsal.ts";
import type { System } from "../system.ts";
import type { Entrant } from "./entrant.ts";
import { Site, type SiteOptions } from "./site.ts";

/** Options for `SharedClusters`. */
export interface SharedClustersOptions extends SiteOptions {
  readonly warmUpSeconds: number;
  /** Duration of the load that the cluster of a sustained entrant gets after its rehearsal. */
  readonly sustainedSeconds: number;
  readonly say: (line: string) => void;
}

/** One cluster per entrant, reused across turns and rows. It idles during other entrants' turns. */
export class SharedClusters implements AsyncDisposable {
  readonly #options: SharedClustersOptions;
  readonly #running = new Map<Entrant, { readonly site: Site; readonly system: System }>();

  constructor(options: SharedClustersOptions) {
    this.#options = options;
  }

  /** Returns an entrant's cluster, starting it and warming it up if it is not running. */
  async of(entrant: Entrant): Promise<System> {
    const running = this.#running.get(entrant);
    if (running !== undefined) return running.system;
    const site = new Site(entrant, this.#options);
    try {
      const system = await site.start();
      const what = entrant.isSolo ? "one server" : "a three-node cluster";
      this.#options.say(`${entrant.name}: ${what} is running`);
      await rehearse(system, this.#options);
      if (entrant.isSustained) {
        const { sustainedSeconds, signal, say } = this.#options;
        say(`${entrant.name}: under load for ${sustainedSeconds} s`);
        await sustainLoad(system, sustainedSeconds, signal);
      }
      this.#running.set(entrant, { site, system });
      return system;
    } catch (error) {
      await site[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Stops the clusters of the matching entrants, or all clusters by default. */
  async stop(matches: (entrant: Entrant) => boolean = () => true): Promise<void> {
    for (const [entrant, { site }] of this.#running) {
      if (!matches(entrant)) continue;
      this.#running.delete(entrant);
      await site[Symbol.asyncDispose]();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
