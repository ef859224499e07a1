import type { Manifest } from "./archive/format.ts";
import type { BackupStore } from "./store/store.ts";

/**
 * File name patterns for the restore records. The records are empty files, so a listing provides
 * all the information.
 */
const begun = /^restores\/([^/]+)\/(\d+)\.[^/]+\.begun$/;
const ofEra = /^restores\/([^/]+)\/(\d+)\.(\d+)\.era$/;
const written = /^restores\/(\d+)\.written$/;

/** A cluster member that starts a new incarnation from a backup. */
export interface Beginning {
  readonly cluster: string;
  readonly node: string;
  readonly incarnation: number;
}

/**
 * The history of restores from a store. Each restore skips the numbers that earlier restores may
 * have issued, even if no backup was made in between.
 */
export class Restores {
  readonly #names: readonly string[];

  /** Creates the history from `names`, which lists all files in the store. */
  constructor(names: readonly string[]) {
    this.#names = names.filter((name) => name.startsWith("restores/"));
  }

  /** The highest incarnation that a restore has started, for each cluster. */
  get incarnations(): ReadonlyMap<string, number> {
    const highest = new Map<string, number>();
    for (const name of this.#names) {
      const [, cluster, number] = begun.exec(name) ?? [];
      if (cluster === undefined) continue;
      highest.set(cluster, Math.max(Number(number), highest.get(cluster) ?? 0));
    }
    return highest;
  }

  /**
   * The highest incarnation up to `limit` that a restore has started for a cluster, or 1. `era` is
   * that of the history in question. Restores from two copies of a store begin the same
   * incarnation, so the record of one must not vouch for the other.
   */
  lastBegun(cluster: string, limit: number, era?: number): number {
    const highest = era !== undefined && this.#isOfOther(cluster, limit, era) ? limit - 1 : limit;
    return this.#names.reduce((most, name) => {
      const [, own, number] = begun.exec(name) ?? [];
      return own === cluster && Number(number) <= highest ? Math.max(most, Number(number)) : most;
    }, 1);
  }

  /** Whether an incarnation was recorded only with other eras, and no operator has confirmed it. */
  #isOfOther(cluster: string, incarnation: number, era: number): boolean {
    if (this.#names.includes(confirmationName(cluster, incarnation))) return false;
    const eras = this.#names.flatMap((name) => {
      const [, own, number, recorded] = ofEra.exec(name) ?? [];
      return own === cluster && Number(number) === incarnation ? Number(recorded) : [];
    });
    return eras.length > 0 && !eras.includes(era);
  }

  /** Number of restores into a running platform since a backup began. */
  writtenSince({ startedMs }: Manifest): number {
    return this.#names.filter((name) => Number(written.exec(name)?.[1]) >= startedMs).length;
  }

  /**
   * Number of restores that a backup does not reflect, whether into a new incarnation or into a
   * running platform.
   */
  since(manifest: Manifest): number {
    const known = (cluster: string): number => manifest.incarnations?.[cluster] || 1;
    const steps = [...this.incarnations].map(([cluster, highest]) => highest - known(cluster));
    return Math.max(0, ...steps) + this.writtenSince(manifest);
  }
}

/**
 * Records that a member is `preparing` an incarnation, or that its cluster has `begun` it. Only
 * `begun` records are counted, so that all members compute the same incarnation number while they
 * prepare.
 */
export function recordBeginning(
  store: BackupStore,
  beginning: Beginning,
  stage: "preparing" | "begun",
): Promise<void> {
  return store.write(recordName(beginning, stage), Buffer.alloc(0));
}

/** Records the era in which a restored cluster has elected its leader. See `eraOf`. */
export function recordEra(store: BackupStore, beginning: Beginning, era: number): Promise<void> {
  const { cluster, incarnation } = beginning;
  return store.write(`restores/${cluster}/${incarnation}.${era}.era`, Buffer.alloc(0));
}

/** The name of the file with which an operator confirms that a restore was a real one. */
export function confirmationName(cluster: string, incarnation: number): string {
  return recordName({ cluster, node: "operator", incarnation }, "begun");
}

/** The name of the file that `recordBeginning` writes. */
export function recordName(
  { cluster, node, incarnation }: Beginning,
  stage: "preparing" | "begun",
): string {
  return `restores/${cluster}/${incarnation}.${node}.${stage}`;
}

/** Records a restore into a running platform. */
export function recordWriting(store: BackupStore, nowMs: number): Promise<void> {
  return store.write(`restores/${nowMs}.written`, Buffer.alloc(0));
}
