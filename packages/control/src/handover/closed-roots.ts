import { sitesOf } from "@meridian/serving";
import { type Failure, refuseManager, zonesPath } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import { RegionsAsked } from "../platform/regions-asked.ts";
import { tablePosition } from "../platform/table-position.ts";
import type { ZoneCheckOptions } from "./zone-check.ts";

/**
 * Keeps tenants from the platform's tables while etcd's authentication closes a root in another
 * cluster. Only the clusters that hold a root know of that, so the tables' owner asks them all,
 * and needs the answer of each.
 */
export class ClosedRoots {
  readonly #options: ZoneCheckOptions;
  readonly #asked: RegionsAsked;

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
    const answers = await Promise.all(others.map((it) => this.#hasClosedRoot(it)));
    if (answers.includes(true)) return refusal;
    const silent = others[answers.indexOf(undefined)];
    if (silent === undefined) return undefined;
    const cause = `${silent} does not respond, and may have a closed root`;
    return { ...refusal, message: `${cause}: ${refusal.message}` };
  }

  /** Returns undefined if the cluster does not tell. */
  async #hasClosedRoot(cluster: string): Promise<boolean | undefined> {
    try {
      return (await this.#asked.copyIfAny(cluster, zonesPath))?.hasClosedRoot;
    } catch (error) {
      if (error instanceof MeridianError) return undefined;
      throw error;
    }
  }
}
