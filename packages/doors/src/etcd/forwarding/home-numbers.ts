import { eraOf } from "@meridian/wire";

/** The Raft term and the revision that a member or a mirror reports. A mirror's term is 0. */
export interface Numbers {
  readonly term: number;
  readonly revision: number;
}

/**
 * The highest numbers that a door has heard from each home of its store, in that home's last era.
 * The door puts them into the headers that it writes itself.
 *
 * They are kept apart as cluster ids are. Suppose a store moves from eu, in term 9, to us, in term
 * 2. If the door showed term 9 with the id of us, a client would shun every member of us as stale.
 */
export class HomeNumbers {
  readonly #byCluster = new Map<string, Numbers>();

  /** Returns zeros for a cluster that has reported nothing. */
  of(cluster: string): Numbers {
    return this.#byCluster.get(cluster) ?? { term: 0, revision: 0 };
  }

  /** Records a report of a cluster's member or mirror. */
  hear(cluster: string, { term, revision }: Numbers): void {
    const known = this.of(cluster);
    const isOtherEra = term > 0 && eraOf(term) !== eraOf(known.term);
    if (isOtherEra) this.#byCluster.set(cluster, { term, revision });
    else if (term > known.term || revision > known.revision) {
      this.#byCluster.set(cluster, {
        term: Math.max(term, known.term),
        revision: Math.max(revision, known.revision),
      });
    }
  }
}
