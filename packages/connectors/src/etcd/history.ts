import type { BackendNote } from "@meridian/backends";

/**
 * Bytes of Meridian's writes between two of its own compactions. Each keeps the writes since the
 * one before, so the history has up to twice as many: an eighth of etcd's default quota.
 */
const historyBytes: number = 128 << 20;
const pointsMax = 1_000;

/** The bytes that Meridian has written since a revision. The note carries them to a new leader. */
export interface Written {
  readonly revision: number;
  readonly bytes: number;
}

type Point = Pick<BackendNote, "index" | "revision">;

/** Decides how far to compact etcd, which by default keeps every write until it is out of space. */
export class EtcdHistory {
  written: Written = { revision: 0, bytes: 0 };
  /** The notes as of the first write and of each compaction at a door, oldest first. */
  readonly #points: Point[] = [];
  #last: Point = { index: 0 };
  #asked = 0;

  /** Counts a transaction that has written a note. */
  add({ index, revision = 0 }: BackendNote, bytes: number): void {
    this.#last = { index, revision };
    if (this.#points.length === 0) this.#points.push(this.#last);
    this.written = { ...this.written, bytes: this.written.bytes + bytes };
  }

  /**
   * Returns the revision to compact to now, or 0. `index` is the log index of the last compaction
   * at a door. Its exact revision in etcd is unknown, so etcd keeps a little more.
   */
  due(index: number): number {
    let due = 0;
    if (index > this.#asked) {
      this.#asked = index;
      if (this.#points.length < pointsMax) this.#points.push(this.#last);
      const reached = this.#points.findLastIndex((point) => point.index <= index);
      due = this.#points[reached]?.revision ?? 0;
      this.#points.splice(0, reached);
    }
    if (this.written.bytes < historyBytes) return due;
    due = Math.max(due, this.written.revision);
    this.written = { revision: this.#last.revision ?? 0, bytes: 0 };
    return due;
  }
}
