/** Maximum number of a cluster's transactions between two marks. */
const spacing = 64;
/**
 * A transaction is also marked if its cluster's previous one is at least this far back in the
 * history, since a quiet cluster would otherwise have few marks.
 */
const gap = 256;

interface Marks {
  readonly incarnation: number;
  /** Log index and sequence number of the cluster's newest transaction. */
  newest: number;
  newestPlace: number;
  /** Number of transactions since the latest mark. */
  unmarked: number;
  /** For each mark, in ascending order: its index, the index before it, and its sequence number. */
  indexes: number[];
  previous: number[];
  places: number[];
}

/**
 * A sparse index of each cluster's transactions in a history. When a node fails, thousands of
 * watches resume at once, and scanning the whole history for each would take too long. Sequence
 * numbers (`place`) only increase, even when the oldest transactions are dropped.
 */
export class HistoryMarks {
  readonly #byCluster = new Map<string, Marks>();

  /** Records the transaction at `place`. Snapshot parts, which have index 0, need no mark. */
  add(cluster: string, incarnation: number, index: number, place: number): void {
    if (index === 0) return;
    let marks = this.#byCluster.get(cluster);
    if (marks?.incarnation !== incarnation) {
      const none = { indexes: [], previous: [], places: [] };
      marks = { incarnation, newest: 0, newestPlace: 0, unmarked: spacing, ...none };
      this.#byCluster.set(cluster, marks);
    }
    marks.unmarked += 1;
    if (marks.unmarked >= spacing || place - marks.newestPlace >= gap) {
      marks.unmarked = 0;
      marks.indexes.push(index);
      marks.previous.push(marks.newest);
      marks.places.push(place);
    }
    marks.newest = index;
    marks.newestPlace = place;
  }

  /**
   * Returns a sequence number before which the cluster has no transaction later than `index`.
   * Returns Infinity if it has no later transaction at all, or 0 if unknown.
   */
  before(cluster: string, incarnation: number, index: number): number {
    const marks = this.#byCluster.get(cluster);
    if (marks === undefined) return Infinity;
    if (marks.incarnation !== incarnation) return 0;
    if (index >= marks.newest) return Infinity;
    let low = 0;
    let high = marks.indexes.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((marks.indexes[middle] ?? Infinity) <= index) low = middle + 1;
      else high = middle;
    }
    // No transaction of the cluster falls between the two marks, however far apart they are.
    if ((marks.previous[low] ?? Infinity) <= index && low > 0) return marks.places[low] ?? 0;
    return low === 0 ? 0 : (marks.places[low - 1] ?? 0);
  }

  /** Clusters with at least one transaction. */
  clusters(): Iterable<string> {
    return this.#byCluster.keys();
  }

  /** Drops the marks before `place`. */
  drop(place: number): void {
    for (const marks of this.#byCluster.values()) {
      const first = marks.places.findIndex((marked) => marked >= place);
      const kept = first === -1 ? marks.places.length : first;
      marks.places = marks.places.slice(kept);
      marks.indexes = marks.indexes.slice(kept);
      marks.previous = marks.previous.slice(kept);
    }
  }

  clear(): void {
    this.#byCluster.clear();
  }
}
