/** Minimum table size. All table sizes are powers of two. */
const slotsMin = 8;
/** A table larger than this is released once it is empty. */
const idleSlotsMax = 4_096;
/**
 * 2^32 divided by the golden ratio, which spreads numbers over all slots regardless of their
 * stride.
 */
const spread = 0x9e37_79b1;

/**
 * A hash table of open requests by number, designed for thousands of insertions and deletions per
 * millisecond.
 *
 * A `Map` replaces its table after about as many deletions as it has entries, and each old table
 * points to the next one. Once a table has survived a full garbage collection, minor collections
 * retain everything that any later table ever held, until the next full collection. For a client
 * that reads, this adds a third to the work. This table reuses its slots instead.
 */
export class OpenRequests<Value extends object> {
  #numbers: number[] = emptySlots(slotsMin, 0);
  #values: (Value | undefined)[] = emptySlots(slotsMin, undefined);
  #shift = shiftFor(slotsMin);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(number: number): Value | undefined {
    return this.#values[this.#slotOf(number)];
  }

  /** Adds a request, or replaces the one with this number. */
  set(number: number, value: Value): void {
    let slot = this.#slotOf(number);
    if (this.#values[slot] === undefined) {
      this.#size += 1;
      if (this.#size * 2 > this.#values.length) {
        this.#grow();
        slot = this.#slotOf(number);
      }
    }
    this.#numbers[slot] = number;
    this.#values[slot] = value;
  }

  /** Removes the request with this number. Returns whether there was one. */
  delete(number: number): boolean {
    const slot = this.#slotOf(number);
    if (this.#values[slot] === undefined) return false;
    this.#size -= 1;
    if (this.#size === 0 && this.#values.length > idleSlotsMax) this.clear();
    else this.#vacate(slot);
    return true;
  }

  clear(): void {
    this.#resize(slotsMin);
    this.#size = 0;
  }

  /** All requests, in ascending order of number. */
  values(): Value[] {
    const found: { readonly number: number; readonly value: Value }[] = [];
    for (const [slot, value] of this.#values.entries()) {
      if (value !== undefined) found.push({ number: this.#numbers[slot] ?? 0, value });
    }
    return found.sort((a, b) => a.number - b.number).map(({ value }) => value);
  }

  /** The slot that holds a number, or the free slot where it belongs. */
  #slotOf(number: number): number {
    const values = this.#values;
    const last = values.length - 1;
    let slot = Math.imul(number, spread) >>> this.#shift;
    while (values[slot] !== undefined && this.#numbers[slot] !== number) slot = (slot + 1) & last;
    return slot;
  }

  /** Frees a slot, and shifts back later entries that the gap would make unreachable. */
  #vacate(freed: number): void {
    const values = this.#values;
    const last = values.length - 1;
    let gap = freed;
    for (let slot = (gap + 1) & last; values[slot] !== undefined; slot = (slot + 1) & last) {
      const number = this.#numbers[slot] ?? 0;
      const home = Math.imul(number, spread) >>> this.#shift;
      // The probe sequence for this entry starts after the gap, so it never crosses the gap.
      if (((slot - home) & last) < ((slot - gap) & last)) continue;
      this.#numbers[gap] = number;
      values[gap] = values[slot];
      gap = slot;
    }
    values[gap] = undefined;
  }

  #grow(): void {
    const numbers = this.#numbers;
    const values = this.#values;
    this.#resize(2 * values.length);
    for (const [from, value] of values.entries()) {
      if (value === undefined) continue;
      const number = numbers[from] ?? 0;
      const slot = this.#slotOf(number);
      this.#numbers[slot] = number;
      this.#values[slot] = value;
    }
  }

  #resize(slots: number): void {
    this.#numbers = emptySlots(slots, 0);
    this.#values = emptySlots(slots, undefined);
    this.#shift = shiftFor(slots);
  }
}

function emptySlots<Item>(slots: number, item: Item): Item[] {
  return Array.from({ length: slots }, () => item);
}

/** The shift that reduces a 32-bit hash to a slot index. */
function shiftFor(slots: number): number {
  return Math.clz32(slots - 1);
}
