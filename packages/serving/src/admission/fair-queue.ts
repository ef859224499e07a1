import { invariant } from "@meridian/transport";

/** The position of an item in a queue. */
export interface Place<Item> {
  /** The queued item, or undefined after its removal. */
  item: Item | undefined;
  readonly flow: object | string;
  /** The item's virtual finish time. */
  readonly tag: number;
  readonly order: number;
}

/**
 * Orders the items of many flows so that each flow gets an equal share of bytes: self-clocked fair
 * queueing (Golestani, 1994). Items of one flow keep their order.
 *
 * Suppose that flow A adds three items of 1,000 bytes, which are tagged 1,000, 2,000 and 3,000.
 * After the first is dequeued, flow B adds an item of 10 bytes. Its tag is 1,010, so it is next.
 */
export class FairQueue<Item> {
  /** A binary heap, ordered by tag and then by insertion order. */
  #heap: Place<Item>[] = [];
  /** The latest tag of each flow with queued items. */
  readonly #tags = new Map<object | string, number>();
  /** The tag of the most recently dequeued item. */
  #virtualTime = 0;
  #order = 0;
  /** Number of queued items. */
  size = 0;

  /** Appends an item to its flow. */
  add(flow: object | string, cost: number, item: Item): Place<Item> {
    invariant(cost >= 0, "every work item has a cost");
    const tag = Math.max(this.#virtualTime, this.#tags.get(flow) ?? 0) + cost;
    this.#tags.set(flow, tag);
    this.#order += 1;
    this.size += 1;
    const place = { item, flow, tag, order: this.#order };
    const heap = this.#heap;
    let at = heap.length;
    for (let above = heap[(at - 1) >> 1]; above && isBefore(place, above);) {
      heap[at] = above;
      at = (at - 1) >> 1;
      above = heap[(at - 1) >> 1];
    }
    heap[at] = place;
    return place;
  }

  /** The next item; undefined if the queue is empty. */
  peek(): Item | undefined {
    while (this.size > 0 && this.#heap[0]?.item === undefined) this.#pop();
    return this.#heap[0]?.item;
  }

  /** Removes and returns the next item. */
  take(): Item | undefined {
    const item = this.peek();
    if (item === undefined) return undefined;
    const place = this.#pop();
    this.#virtualTime = place.tag;
    this.cancel(place);
    return item;
  }

  /** Removes an item before it is dequeued. */
  cancel(place: Place<Item>): void {
    invariant(place.item !== undefined, "an item leaves its queue once");
    place.item = undefined;
    this.size -= 1;
    if (this.size === 0) {
      this.#heap.length = 0;
      this.#tags.clear();
      this.#virtualTime = 0;
    } else if (this.#heap.length > 2 * this.size) this.#dropCancelled();
  }

  /** Drops cancelled items and sorts the rest. A sorted array is a valid heap. */
  #dropCancelled(): void {
    const waiting = this.#heap.filter(({ item }) => item !== undefined);
    this.#heap = waiting.sort((a, b) => (isBefore(a, b) ? -1 : 1));
    this.#tags.clear();
    for (const { flow, tag } of this.#heap) this.#tags.set(flow, tag);
  }

  #pop(): Place<Item> {
    const heap = this.#heap;
    const [first] = heap;
    const last = heap.pop();
    invariant(first !== undefined && last !== undefined, "the heap holds every waiting item");
    if (this.#tags.get(first.flow) === first.tag) this.#tags.delete(first.flow);
    if (heap.length === 0) return first;
    let at = 0;
    for (;;) {
      const left = heap[2 * at + 1];
      const right = heap[2 * at + 2];
      const lower = left && right && isBefore(right, left) ? right : left;
      if (lower === undefined || isBefore(last, lower)) break;
      heap[at] = lower;
      at = 2 * at + (lower === left ? 1 : 2);
    }
    heap[at] = last;
    return first;
  }
}

function isBefore(a: Place<unknown>, b: Place<unknown>): boolean {
  return a.tag < b.tag || (a.tag === b.tag && a.order < b.order);
}
