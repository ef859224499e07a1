import type { Jumps } from "./jumps.ts";
import { addHash, finishHash, type Hash, hashNumber, hashText, newHash } from "../nodes/hash.ts";

/**
 * What a door needs, besides a cluster's changes, to report that cluster's numbers from a mirror.
 * It enters the mirror's log before the first change that depends on it.
 */
export interface Numbering {
  readonly origin: string;
  readonly incarnation: number;
  readonly jumps: Jumps;
  /** Whether the owner of a key may differ from the id of its lease; see `hasHashedId`. */
  readonly hasHashedLeases: boolean;
}

/** The numberings of the mirrored clusters. Within an incarnation, each only grows. */
export class Numberings {
  all: readonly Numbering[] = [];

  of(origin: string, incarnation: number): Numbering | undefined {
    return this.all.find((it) => it.origin === origin && it.incarnation === incarnation);
  }

  /** Whether `add` would change nothing. */
  includes({ origin, incarnation, jumps, hasHashedLeases }: Numbering): boolean {
    const known = this.of(origin, incarnation);
    if (jumps.length > (known?.jumps.length ?? 0)) return false;
    return !hasHashedLeases || known?.hasHashedLeases === true;
  }

  /** Merges a report, which may come from a member that lags. */
  add(told: Numbering): void {
    const { origin, incarnation } = told;
    const known = this.of(origin, incarnation) ?? told;
    const { jumps } = told.jumps.length > known.jumps.length ? told : known;
    const hasHashedLeases = told.hasHashedLeases || known.hasHashedLeases;
    const others = this.all.filter((it) => it.origin !== origin);
    this.all = [...others, { origin, incarnation, jumps, hasHashedLeases }];
  }

  /** For the digest of a replica. */
  hash(): Hash {
    const sum: Hash = { low: 0, high: 0 };
    for (const { origin, incarnation, jumps, hasHashedLeases } of this.all) {
      const hash = newHash();
      hashText(hash, origin);
      const offsets = jumps.flatMap(({ index, offset }) => [index, offset]);
      for (const it of [incarnation, Number(hasHashedLeases), ...offsets]) hashNumber(hash, it);
      finishHash(hash);
      addHash(sum, hash);
    }
    return sum;
  }
}
