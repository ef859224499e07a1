import { type Position, PositionMap } from "../causality/position.ts";

/**
 * The read progress of a change stream: a position in the followed cluster, plus the last
 * transaction reported from each other cluster. The followed cluster may import many remote
 * transactions in one step. Within such a step, its position alone does not show which of them have
 * been reported.
 */
export class StreamProgress {
  readonly #cluster: string;
  readonly #others = new PositionMap();
  #followed: Position | undefined;
  #list: readonly Position[] | undefined;

  constructor(cluster: string) {
    this.#cluster = cluster;
  }

  /** The position to request from the followed cluster, or undefined if a snapshot is required. */
  get followed(): Position | undefined {
    return this.#followed;
  }

  /** All positions, starting with the followed cluster's. Empty if a snapshot is required. */
  get list(): readonly Position[] {
    if (this.#followed === undefined) return [];
    this.#list ??= [this.#followed, ...this.#others.list()];
    return this.#list;
  }

  /** Forgets all positions. */
  reset(): void {
    this.#followed = undefined;
    this.#others.clear();
    this.#list = undefined;
  }

  /** Adds the positions of a token. */
  takeUp(positions: Iterable<Position>): void {
    for (const position of positions) this.add(position);
  }

  /** Records that everything up to this position was reported. Positions only advance. */
  add(position: Position): void {
    const { cluster, incarnation, index } = position;
    if (cluster === this.#cluster) {
      const known = this.#followed;
      const isNewer =
        known === undefined ||
        known.incarnation < incarnation ||
        (known.incarnation === incarnation && known.index < index);
      if (!isNewer) return;
      this.#followed = { cluster, incarnation, index };
      this.#list = undefined;
    } else if (this.#others.add(cluster, incarnation, index)) this.#list = undefined;
  }

  /**
   * Whether a transaction was reported. Parts of a snapshot have no position and always count as
   * new.
   */
  covers(position: Position): boolean {
    if (position.index === 0) return false;
    if (position.cluster !== this.#cluster) return this.#others.covers(position);
    const known = this.#followed;
    return known?.incarnation === position.incarnation && known.index >= position.index;
  }
}
