import { hasKey, isOneKey, type Key } from "@meridian/tree";
import { bytesOf, keyOf } from "../protocol/key-bytes.ts";
import type { Permit } from "../calls/calls.ts";
import { numberOf } from "../protocol/integers.ts";
import type { WatchCreateRequest, WatchEvent } from "../protocol/messages.ts";
import type { KeyEvent } from "./events.ts";

const noPut = 0;
const noDelete = 1;
/** The heap that a watch takes apart from its keys, with its permit and its place in the index. */
const watchBytes = 800;

/** A single watch on a stream. */
export class DoorWatch<Stream> {
  readonly stream: Stream;
  readonly id: bigint;
  readonly from: Key;
  /** The end of the range, or undefined if it is unbounded. */
  readonly to: Key | undefined;
  readonly wantsProgress: boolean;
  readonly wantsFragments: boolean;
  readonly wantsBefore: boolean;
  /**
   * The first revision that the watch accepts. For an unsynced watch, the first revision it missed.
   */
  next: number;
  /**
   * The start revision that the client requested, as clients see it, or 0 to start now. A revision
   * jump may bring a future start revision closer, so `next` does not skip ahead to it.
   */
  readonly start: number;
  permit: Permit | undefined;
  /** The `EtcdCalls.authority` under which the permit was last confirmed. */
  authority: unknown;
  readonly #skipsPuts: boolean;
  readonly #skipsDeletions: boolean;

  constructor(stream: Stream, id: bigint, request: WatchCreateRequest, next: number) {
    const { key, range_end: rangeEnd } = request;
    this.stream = stream;
    this.id = id;
    this.from = key.byteLength === 0 ? "\0" : keyOf(key);
    const end = keyOf(rangeEnd);
    this.to = end === "" ? `${this.from}\0` : end === "\0" ? undefined : end;
    this.next = next;
    this.start = DoorWatch.startOf(request);
    this.wantsProgress = request.progress_notify === true;
    this.wantsFragments = request.fragment === true;
    this.wantsBefore = request.prev_kv === true;
    this.#skipsPuts = request.filters?.includes(noPut) === true;
    this.#skipsDeletions = request.filters?.includes(noDelete) === true;
  }

  /** The requested start revision, or 0 to start now. */
  static startOf(request: WatchCreateRequest): number {
    return numberOf(request.start_revision);
  }

  /** The memory that the watch keeps alive. The index has a part of its first key. */
  get bytes(): number {
    return watchBytes + 2 * this.from.length + (this.to?.length ?? 0);
  }

  /** The keys as a request has them. The request itself would keep a socket's buffer alive. */
  get key(): Buffer {
    return bytesOf(this.from);
  }

  get range_end(): Buffer {
    return bytesOf(isOneKey(this) ? "" : (this.to ?? "\0"));
  }

  /** Whether the range is empty. */
  get isEmpty(): boolean {
    return this.to !== undefined && this.to <= this.from;
  }

  /** An event as this watch reports it; undefined if the watch filters it out. */
  select({
    key,
    revision,
    isDeletion,
    event,
    before,
    hidden,
  }: KeyEvent): WatchEvent | "denied" | undefined {
    if (revision < this.next || !hasKey(this, key)) return undefined;
    if (event.kv.mod_revision < this.start) return undefined;
    if (isDeletion ? this.#skipsDeletions : this.#skipsPuts) return undefined;
    if (hidden === "event" || (hidden === "before" && this.wantsBefore)) return "denied";
    return this.wantsBefore ? { ...event, prev_kv: before() } : event;
  }
}
