/** A set of this size takes a few megabytes. */
const countMax = 2 ** 17;
/** The tag of a command's sequence number. Without a session, it is the command's first byte. */
const sequenceTag = 16;

/**
 * The tickets whose writes the leader appends no more. A ticket holds for one term, so the set
 * lasts as long.
 */
export class VoidedTickets {
  readonly #numbers = new Set<number>();
  #term = 0;

  get isEmpty(): boolean {
    return this.#numbers.size === 0;
  }

  /** Voids a ticket of the present term. Returns false if the set is full. */
  add(number: number, term: number): boolean {
    this.reached(term);
    if (this.#numbers.size < countMax) this.#numbers.add(number);
    return this.#numbers.has(number);
  }

  /** Forgets the tickets of earlier terms. */
  reached(term: number): void {
    if (term <= this.#term) return;
    this.#term = term;
    this.#numbers.clear();
  }

  /** Whether an encoded command has a voided ticket. */
  has(command: Uint8Array): boolean {
    return command[0] === sequenceTag && this.#numbers.has(varintAt(command, 1));
  }
}

/** Reads one number. Decoding each command would slow the leader for the rest of its term. */
function varintAt(bytes: Uint8Array, from: number): number {
  let value = 0;
  for (let at = from, scale = 1; ; at += 1, scale *= 128) {
    const byte = bytes[at] ?? 0;
    value += (byte % 128) * scale;
    if (byte < 128) return value;
  }
}
