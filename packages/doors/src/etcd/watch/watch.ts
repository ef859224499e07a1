import type { Key } from "../keys/key-path.ts";
import { keyOf } from "../keys/key-path.ts";
import { numberOf } from "../protocol/integers.ts";
import type { WatchCreateRequest, WatchEvent } from "../protocol/messages.ts";
import type { KeyEvent } from "./events.ts";

const [noPut, noDelete] = [0, 1];

/** One watch of a stream. */
export class Watch {
  readonly id: number;
  readonly from: Key;
  /** Undefined: to the end. */
  readonly to: Key | undefined;
  readonly wantsProgress: boolean;
  readonly wantsFragments: boolean;
  /** First revision that it has not been told of. */
  next: number;
  readonly #withBefore: boolean;
  readonly #filters: readonly number[];

  constructor(id: number, request: WatchCreateRequest, next: number) {
    const { key, range_end: rangeEnd } = request;
    this.id = id;
    this.from = key.byteLength === 0 ? "\0" : keyOf(key);
    const end = keyOf(rangeEnd);
    this.to = end === "" ? `${this.from}\0` : end === "\0" ? undefined : end;
    this.next = next;
    this.wantsProgress = request.progress_notify === true;
    this.wantsFragments = request.fragment === true;
    this.#withBefore = request.prev_kv === true;
    this.#filters = request.filters ?? [];
  }

  /** Requested from this revision on; 0: from now on. */
  static startOf(request: WatchCreateRequest): number {
    return numberOf(request.start_revision);
  }

  /** No key can lie in its range. */
  get isEmpty(): boolean {
    return this.to !== undefined && this.to <= this.from;
  }

  /** Whether a key concerns it. */
  covers(key: Key): boolean {
    return key >= this.from && (this.to === undefined || key < this.to);
  }

  /** Whether one of these keys, in ascending order, concerns it. */
  coversAny(keys: readonly Key[]): boolean {
    let [low, high] = [0, keys.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((keys[middle] as Key) < this.from) low = middle + 1;
      else high = middle;
    }
    return low < keys.length && this.covers(keys[low] as Key);
  }

  /** An event as this watch reports it; undefined if it does not. */
  select({ key, revision, isDeletion, event, before }: KeyEvent): WatchEvent | undefined {
    if (revision < this.next || !this.covers(key)) return undefined;
    if (this.#filters.includes(isDeletion ? noDelete : noPut)) return undefined;
    return this.#withBefore ? { ...event, prev_kv: before() } : event;
  }
}
