import { isWithin } from "../nodes/path.ts";
import type { Stat } from "../nodes/stat.ts";

/** A value with its Stat. The caller must not change the data. */
export interface Value {
  readonly data: Uint8Array;
  readonly stat: Stat;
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
  readonly value: Value | undefined;
}

/** Approximate memory of a remembered value besides its data. */
const overheadBytes = 300;

/**
 * Recently overwritten and deleted values below a path, within bounds. They make the state at a
 * recent index readable. They are local to a replica and not part of its state.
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

  /** Creates an empty store for the values that change after index `floor`. */
  constructor(root: string, floor: number, limits: FormerValueLimits) {
    this.#root = root;
    this.#floor = floor;
    this.#limits = limits;
  }

  /** Lowest index whose state can be read. */
  get floor(): number {
    return this.#floor;
  }

  concerns(path: string): boolean {
    return isWithin(path, this.#root);
  }

  /** Records a value that was replaced at an index. Of several in one command, the first counts. */
  note(path: string, until: number, value: Value | undefined): void {
    const known = this.#byPath.get(path);
    if (known?.at(-1)?.until === until) return;
    const former = { path, until, value };
    if (known === undefined) this.#byPath.set(path, [former]);
    else known.push(former);
    this.#order.push(former);
    this.#bytes += sizeOf(former);
    const { countMax, bytesMax } = this.#limits;
    while (this.#order.length - this.#first > countMax || this.#bytes > bytesMax) this.#drop();
  }

  /** The value of a path at an index, or undefined if it has not changed since. */
  at(path: string, index: number): Pick<Former, "value"> | undefined {
    return this.#byPath.get(path)?.find(({ until }) => until > index);
  }

  /** Paths whose values have changed since an index. */
  *changedSince(index: number): Generator<string, undefined> {
    for (const [path, formers] of this.#byPath) {
      if ((formers.at(-1)?.until ?? 0) > index) yield path;
    }
    return undefined;
  }

  #drop(): void {
    const oldest = this.#order[this.#first];
    if (oldest === undefined) return;
    this.#order[this.#first] = undefined;
    this.#first += 1;
    this.#bytes -= sizeOf(oldest);
    this.#floor = oldest.until;
    const same = this.#byPath.get(oldest.path);
    if (same !== undefined && same.length > 1) same.shift();
    else this.#byPath.delete(oldest.path);
    if (this.#first < 1_024 || this.#first * 2 < this.#order.length) return;
    this.#order = this.#order.slice(this.#first);
    this.#first = 0;
  }
}

function sizeOf({ path, value }: Former): number {
  return overheadBytes + path.length + (value?.data.byteLength ?? 0);
}
