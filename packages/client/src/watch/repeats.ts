import type { Position } from "../causality/position.ts";
import { decodeOverhang, type Overhang } from "../causality/token.ts";

/** Stands for the index of a copy, whose events have none. */
const unknown = Number.MAX_SAFE_INTEGER;

/**
 * Finds the events that a resumed watch may repeat. Its positions stay behind its events within a
 * transaction, and while its region copies a zone. Such events are marked and not dropped, because
 * the next node may have some that the last one lacked.
 */
export class Repeats {
  /** The highest index that was reported, by cluster. */
  readonly #reported: Map<string, number>;
  /** The overhang when the watch last resumed. */
  #doubted: Map<string, number> | undefined;

  /** `token` is the one from which the watch starts, or "". */
  constructor(token: string) {
    this.#reported = new Map(token === "" ? undefined : decodeOverhang(token));
  }

  /** Records that the watch is opened at a node, from these positions. */
  resume(from: readonly Position[]): void {
    const overhang = this.beyond(from);
    this.#doubted = overhang && new Map(overhang);
    for (const { cluster } of from) this.#doubted?.set(cluster, overhang?.get(cluster) ?? -1);
  }

  /** Records the events of one transaction. Returns whether they may have been reported before. */
  report(position: Position | undefined): boolean {
    if (position === undefined) return false;
    const { cluster, index } = position;
    const doubted = this.#doubted?.get(cluster) ?? this.#doubted?.get("") ?? -1;
    const highest = Math.max(this.#reported.get(cluster) ?? 0, doubted, index || unknown);
    this.#reported.set(cluster, highest);
    return index <= doubted;
  }

  /** Records a progress notification, whose positions cover the copies before it. */
  progress(positions: readonly Position[]): void {
    for (const { cluster } of positions) {
      const doubted = this.#doubted?.get(cluster) ?? this.#doubted?.get("");
      // The cluster that had no position has one now.
      if (this.#doubted?.has(cluster) === false && this.#reported.delete(""))
        this.#reported.set(cluster, Math.max(this.#reported.get(cluster) ?? 0, doubted ?? 0));
      if (doubted === unknown) this.#doubted?.set(cluster, -1);
      if (this.#reported.get(cluster) === unknown) this.#reported.delete(cluster);
    }
  }

  /** What was reported beyond these positions, or undefined if nothing was. */
  beyond(positions: readonly Position[]): Overhang | undefined {
    let overhang: Map<string, number> | undefined;
    for (const [cluster, index] of this.#reported) {
      const known = positions.find((it) => it.cluster === cluster);
      if (known !== undefined && known.index >= index) continue;
      const key = known === undefined ? "" : cluster;
      overhang ??= new Map();
      overhang.set(key, Math.max(index, overhang.get(key) ?? 0));
    }
    return overhang;
  }
}
