import type { History } from "../history/history.ts";
import type { AccessList } from "../nodes/access-list.ts";
import { isWithin } from "../nodes/path.ts";
import type { Stat } from "../nodes/stat.ts";

/** A value with its Stat. The caller must not change the data. */
export interface Value {
  readonly data: Uint8Array;
  readonly stat: Stat;
  /** Access control list of the node while it had this value. */
  readonly acl?: AccessList | undefined;
}

/** Bounds of the remembered values. */
export interface FormerValueLimits {
  readonly countMax: number;
  /** Largest sum of their data. */
  readonly bytesMax: number;
}

/** A value as it was until an index, or undefined if there was none. */
interface Former {
  readonly path: string;
  readonly until: number;
  /** Without its data while `isInHistory`. */
  value: Value | undefined;
  /** Size with the data. */
  readonly bytes: number;
  isInHistory: boolean;
}

/** Approximate memory of a remembered value besides its data. */
const overheadBytes = 300;
/** Values of this size are read from the history when they are needed. */
const largeBytesMin = 64 * 1024;
/** The latest of them stay in memory up to this size, because watchers ask for them at once. */
const recentBytesMax = 2 * 1024 * 1024;
const nothing = new Uint8Array(0);

/**
 * Recently overwritten and deleted values below a path, within bounds. They make the state at a
 * recent index readable. They are local to a replica and not part of its state.
 *
 * The history has large values too, mostly on disk, so they are not kept a second time. If it loses
 * one of them, the states that contain this value can no longer be read.
 */
export class FormerValues {
  readonly #root: string;
  readonly #limits: FormerValueLimits;
  /** Former values by path, oldest first. */
  readonly #byPath = new Map<string, Former[]>();
  /** All of them, oldest first. Those before `#first` are dropped. */
  #order: (Former | undefined)[] = [];
  #first = 0;
  #bytes = 0;
  #floor: number;
  readonly #history: Pick<History, "reaches" | "since">;
  /** Large values that the history has too, oldest first: without their data, and still with it. */
  readonly #inHistory = new Set<Former>();
  readonly #recent = new Set<Former>();
  #recentBytes = 0;

  /** Creates an empty store for the values that change after index `floor`. */
  constructor(
    root: string,
    floor: number,
    limits: FormerValueLimits,
    history: Pick<History, "reaches" | "since">,
  ) {
    this.#history = history;
    this.#root = root;
    this.#floor = floor;
    this.#limits = limits;
  }

  /** Lowest index whose state can be read. */
  get floor(): number {
    for (const former of this.#inHistory) {
      if (!this.#history.reaches(writtenAt(former) - 1)) this.#dropThrough(former);
    }
    return this.#floor;
  }

  concerns(path: string): boolean {
    return isWithin(path, this.#root);
  }

  /** Records a value that was replaced at an index. Of several in one command, the first counts. */
  note(path: string, until: number, value: Value | undefined): void {
    const known = this.#byPath.get(path);
    if (known?.at(-1)?.until === until) return;
    const bytes = overheadBytes + path.length + (value?.data.byteLength ?? 0);
    const former = { path, until, value, bytes, isInHistory: false };
    // Values of other clusters and older ones may not be in the history under this index.
    if (bytes >= largeBytesMin && known?.at(-1)?.until === value?.stat.mzxid) this.#spill(former);
    if (known === undefined) this.#byPath.set(path, [former]);
    else known.push(former);
    this.#order.push(former);
    this.#bytes += bytes;
    const { countMax, bytesMax } = this.#limits;
    while (this.#order.length - this.#first > countMax || this.#bytes > bytesMax) this.#drop();
  }

  /**
   * The value of a path at an index, or undefined if it has not changed since. Also undefined if
   * the value turns out to be lost: `floor` is then beyond the index.
   */
  at(path: string, index: number): Pick<Former, "value"> | undefined {
    const former = this.#byPath.get(path)?.find(({ until }) => until > index);
    if (former === undefined) return undefined;
    if (former.value === undefined || !former.isInHistory) return { value: former.value };
    const data = this.#dataOf(former);
    if (data !== undefined) return { value: { ...former.value, data } };
    this.#dropThrough(former);
    return undefined;
  }

  /** Paths whose values have changed since an index. */
  *changedSince(index: number): Generator<string, undefined> {
    for (const [path, formers] of this.#byPath) {
      if ((formers.at(-1)?.until ?? 0) > index) yield path;
    }
    return undefined;
  }

  /** Takes a value that the history has, and leaves the data of earlier ones to the history. */
  #spill(latest: Former): void {
    this.#recent.add(latest);
    this.#recentBytes += latest.bytes;
    for (const former of this.#recent) {
      if (this.#recentBytes <= recentBytesMax) return;
      this.#recent.delete(former);
      this.#recentBytes -= former.bytes;
      if (former.value === undefined || !this.#history.reaches(writtenAt(former) - 1)) continue;
      former.value = { ...former.value, data: nothing };
      former.isInHistory = true;
      this.#inHistory.add(former);
    }
  }

  #dataOf(former: Former): Uint8Array | undefined {
    const index = writtenAt(former);
    const read = this.#history.since(index - 1);
    if (read.outcome !== "continue") return undefined;
    const change = read.transactions
      .flatMap((entry) => (entry.index === index ? entry.transaction.changes : []))
      .findLast(({ path, stat }) => path === former.path && stat.mzxid === index);
    return change?.data.byteLength === former.value?.stat.dataLength ? change?.data : undefined;
  }

  #dropThrough(former: Former): void {
    while (this.#inHistory.has(former)) this.#drop();
  }

  #drop(): void {
    const oldest = this.#order[this.#first];
    if (oldest === undefined) return;
    this.#order[this.#first] = undefined;
    this.#first += 1;
    this.#bytes -= oldest.bytes;
    if (oldest.isInHistory) this.#inHistory.delete(oldest);
    else if (this.#recent.delete(oldest)) this.#recentBytes -= oldest.bytes;
    this.#floor = oldest.until;
    const same = this.#byPath.get(oldest.path);
    if (same !== undefined && same.length > 1) same.shift();
    else this.#byPath.delete(oldest.path);
    if (this.#first < 1_024 || this.#first * 2 < this.#order.length) return;
    this.#order = this.#order.slice(this.#first);
    this.#first = 0;
  }
}

/** Index at which a value was written. */
function writtenAt({ value }: Former): number {
  return value?.stat.mzxid ?? 0;
}
