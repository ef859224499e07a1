import { sitesOf } from "@meridian/serving";
import { type Failure, refuseManager, zonesPath } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import { RegionsAsked, silentMs } from "../platform/regions-asked.ts";
import { tablePosition } from "../platform/table-position.ts";
import type { ZoneCheckOptions } from "./zone-check.ts";

/**
 * Keeps tenants from the platform's tables while etcd's authentication closes a root in another
 * cluster. Only the clusters that hold a root know of that, so the tables' owner asks them all.
 */
export class ClosedRoots {
  readonly #options: ZoneCheckOptions;
  readonly #asked: RegionsAsked;
  /** The clusters whose last answer named a closed root. It stands while they are silent. */
  readonly #closing = new Set<string>();

  constructor(options: ZoneCheckOptions) {
    const { member, others, clock } = options;
    this.#options = options;
    this.#asked = new RegionsAsked(others, () => tablePosition(member), clock);
  }

  /** Returns a refusal if a caller may not change the table at a path. */
  async refuse(identities: readonly string[], path: string): Promise<Failure | undefined> {
    const { tree } = this.#options.member;
    const refusal = refuseManager(tree.rules, identities, path);
    if (refusal === undefined) return undefined;
    const { groups } = sitesOf(this.#options.topology(), tree.regions);
    const clusters = [...tree.regions, ...groups.keys().filter((it) => tree.isGroup(it))];
    const others = clusters.filter((it) => it !== tree.cluster);
    await Promise.all(others.map((cluster) => this.#ask(cluster)));
    return others.some((it) => this.#closing.has(it)) ? refusal : undefined;
  }

  async #ask(cluster: string): Promise<void> {
    const untilMs = this.#options.clock.nowMs() + silentMs;
    try {
      const { hasClosedRoot } = await this.#asked.copy(cluster, zonesPath, untilMs);
      if (hasClosedRoot) this.#closing.add(cluster);
      else this.#closing.delete(cluster);
    } catch (error) {
      // A cluster that is cut off, or has not joined yet, must not stop all changes of the tables.
      if (!(error instanceof MeridianError)) throw error;
    }
  }
}
